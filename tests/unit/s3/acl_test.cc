// ACLs, ownership controls and public access blocks as values and on the wire. Who is let in by them: acl_matrix_test.cc.
#include "gateway/s3/vocabulary.h"

#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "gateway/http/relayed_exchange.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using namespace gabion::gateway::s3;
using test::Answer;
using test::S3World;

namespace {

const std::string kOwner = "<Owner><ID>acme</ID></Owner>";

std::string grant(const std::string& type, const std::string& grantee, const std::string& permission) {
  return fmt::format(R"(<Grant><Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="{}">{}</Grantee>)"
                     "<Permission>{}</Permission></Grant>",
                     type, grantee, permission);
}

std::string policy(const std::string& grants, const std::string& owner = kOwner) {
  return "<AccessControlPolicy xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + owner + "<AccessControlList>" + grants +
         "</AccessControlList></AccessControlPolicy>";
}

// A bucket with ACLs and an object in it.
struct AclWorld : S3World {
  AclWorld() {
    credentials.add("OTHER", gateway::iam::root_of("other", "default"));
    REQUIRE(put("/bucket", "", {{"x-amz-object-ownership", "ObjectWriter"}}).status == 200);
    REQUIRE(put("/bucket/key", "text").status == 200);
  }
};

constexpr const char* kTargets[] = {"/bucket?acl", "/bucket/key?acl"};

}  // namespace

TEST_CASE("an ACL is stored as it was set") {
  for (const Acl& acl : {Acl(), Acl::private_to("acme"), *Acl::canned("public-read-write", AclOf::bucket, "acme", "acme"),
                         Acl({{Permission::read_acp, "other"}, {Permission::write_acp, "other"}, {Permission::read, "@"}})}) {
    CHECK_FALSE(acl.encode().empty());
    CHECK(decode_acl(acl.encode())->grants == acl.grants);
  }
  CHECK(decode_acl("?other;Fother;")->grants.empty());
  CHECK(acl_of_object("", "acme").is_private_to("acme"));
  CHECK_FALSE(acl_of_object(";", "acme").is_private_to("acme"));
}

TEST_CASE("canned ACLs are shown as the grants that they stand for") {
  AclWorld world;
  struct Case {
    const char* name;
    std::vector<std::string> on_bucket, on_object;
  };
  const std::vector<Case> cases = {
      {"private", {"FULL_CONTROL"}, {"FULL_CONTROL"}},
      {"public-read", {"FULL_CONTROL", "READ"}, {"FULL_CONTROL", "READ"}},
      {"public-read-write", {"FULL_CONTROL", "READ", "WRITE"}, {"FULL_CONTROL", "READ", "WRITE"}},
      {"authenticated-read", {"FULL_CONTROL", "READ"}, {"FULL_CONTROL", "READ"}},
      {"aws-exec-read", {"FULL_CONTROL"}, {"FULL_CONTROL"}},
      {"bucket-owner-read", {"FULL_CONTROL"}, {"FULL_CONTROL"}},
      {"log-delivery-write", {"FULL_CONTROL", "WRITE", "READ_ACP"}, {}},
      {"unknown", {}, {}},
  };
  for (const Case& c : cases) {
    for (const char* target : kTargets) {
      INFO(c.name << " " << target);
      const auto& expected = target == kTargets[0] ? c.on_bucket : c.on_object;
      const Answer set = world.send("PUT", target, {{"x-amz-acl", c.name}});
      if (expected.empty()) CHECK(set.code() == "InvalidArgument");
      else CHECK(world.get(target).elements("Permission") == expected);
    }
  }
}

TEST_CASE("an ACL that was read can be written back, with everything in it") {
  AclWorld world;
  const std::string all = grant("CanonicalUser", "<ID>acme</ID>", "FULL_CONTROL") +
                          grant("CanonicalUser", "<ID>other</ID><DisplayName>x</DisplayName>", "READ_ACP") +
                          grant("Group", "<URI>http://acs.amazonaws.com/groups/global/AuthenticatedUsers</URI>", "READ");
  for (const char* target : kTargets) {
    INFO(target);
    REQUIRE(world.put(target, policy(all)).status == 200);
    const Answer acl = world.get(target);
    CHECK(acl.elements("Permission") == std::vector<std::string>{"FULL_CONTROL", "READ_ACP", "READ"});
    CHECK(acl.elements("ID") == std::vector<std::string>{"acme", "acme", "other"});
    CHECK(acl.element("URI") == "http://acs.amazonaws.com/groups/global/AuthenticatedUsers");
    CHECK(acl.body.find("xsi:type=\"Group\"") != std::string::npos);
    REQUIRE(world.put(target, acl.body).status == 200);
    CHECK(world.get(target).body == acl.body);
    // No grants at all: the owner goes on owning it.
    REQUIRE(world.put(target, policy("")).status == 200);
    CHECK(world.get(target).elements("Permission").empty());
  }
  CHECK(world.get("/bucket/key").header("last-modified") == http_date(world.clock.wall()));
}

TEST_CASE("a tenant may be named by its address of email") {
  AclWorld world;
  world.credentials.emails.emplace("people@other.example", "other");
  for (const char* target : kTargets) {
    INFO(target);
    REQUIRE(world.put(target, policy(grant("AmazonCustomerByEmail", "<EmailAddress>people@other.example</EmailAddress>", "READ")))
                .status == 200);
    CHECK(world.get(target).body.find("CanonicalUser\"><ID>other</ID>") != std::string::npos);
    REQUIRE(world.send("PUT", target, {{"x-amz-grant-write-acp", "emailAddress=people@other.example"}}).status == 200);
    CHECK(world.get(target).elements("Permission") == std::vector<std::string>{"WRITE_ACP"});
  }
}

TEST_CASE("an ACL that makes no sense is refused, and says why") {
  AclWorld world;
  const std::string id = "<ID>acme</ID>";
  const std::pair<std::string, const char*> bodies[] = {
      {"<x/>", "MalformedACLError"},
      {"not XML", "MalformedACLError"},
      {"<AccessControlPolicy/>", "MalformedACLError"},
      {policy("", ""), "MalformedACLError"},
      {policy("<Other/>"), "MalformedACLError"},
      {policy(grant("CanonicalUser", id, "EVERYTHING")), "MalformedACLError"},
      {policy(grant("", id, "READ")), "MalformedACLError"},
      {policy(grant("Group", id, "READ")), "MalformedACLError"},
      {policy(grant("CanonicalUser", "<ID>nobody-here</ID>", "READ")), "InvalidArgument"},
      {policy(grant("Group", "<URI>http://acs.amazonaws.com/groups/global/None</URI>", "READ")), "InvalidArgument"},
      {policy(grant("AmazonCustomerByEmail", "<EmailAddress>a@b.example</EmailAddress>", "READ")),
       "UnresolvableGrantByEmailAddress"},
      {policy(grant("CanonicalUser", id, "READ"), "<Owner><ID>other</ID></Owner>"), "AccessDenied"},
      {"", "MissingSecurityHeader"},
  };
  const std::tuple<const char*, const char*, const char*> headers[] = {
      {"x-amz-grant-read", "id=nobody-here", "InvalidArgument"},
      {"x-amz-grant-read", "acme", "InvalidArgument"},
      {"x-amz-grant-read", "", "MissingSecurityHeader"},
      {"x-amz-grant-read", "uri=\"everybody\"", "InvalidArgument"},
      {"x-amz-grant-read", "emailAddress=\"a@b.example\"", "UnresolvableGrantByEmailAddress"},
      {"x-amz-grant-all", "id=acme", "NotImplemented"},
  };
  for (const char* target : kTargets) {
    for (const auto& [body, code] : bodies) {
      INFO(target << " " << body);
      CHECK(world.put(target, body).code() == code);
    }
    for (const auto& [name, value, code] : headers) {
      INFO(target << " " << name << ": " << value);
      CHECK(world.send("PUT", target, {{name, value}}).code() == code);
    }
    CHECK(world.put(target, policy(""), {{"x-amz-acl", "private"}}).code() == "UnexpectedContent");
    CHECK(world.send("PUT", target, {{"x-amz-acl", "private"}, {"x-amz-grant-read", "id=acme"}}).code() == "InvalidRequest");
    CHECK(world.get(target).elements("Permission") == std::vector<std::string>{"FULL_CONTROL"});
  }
  CHECK(world.get("/bucket/missing?acl").code() == "NoSuchKey");
  CHECK(world.put("/bucket/missing?acl", "", {{"x-amz-acl", "private"}}).code() == "NoSuchKey");
}

TEST_CASE("where the bucket's owner owns everything there are no ACLs but his") {
  S3World world;
  world.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  REQUIRE(world.put("/bucket").status == 200);
  REQUIRE(world.put("/bucket/key", "text").status == 200);
  for (const char* target : {"/bucket?acl", "/bucket/key?acl"}) {
    INFO(target);
    const Answer acl = world.get(target);
    CHECK(acl.elements("Permission") == std::vector<std::string>{"FULL_CONTROL"});
    // What holds may be asked for, as many tools do.
    CHECK(world.put(target, acl.body).status == 200);
    CHECK(world.send("PUT", target, {{"x-amz-acl", "private"}}).status == 200);
    CHECK(world.send("PUT", target, {{"x-amz-acl", "bucket-owner-full-control"}}).status == 200);
    CHECK(world.send("PUT", target, {{"x-amz-acl", "public-read"}}).code() == "AccessControlListNotSupported");
    CHECK(world.put(target, policy(grant("CanonicalUser", "<ID>other</ID>", "READ"))).code() == "AccessControlListNotSupported");
  }
  for (const char* target : {"/bucket/new", "/bucket/new?uploads"}) {
    const auto write = [&](const char* acl) {
      const bool is_upload = std::string_view(target).ends_with("uploads");
      return world.send(is_upload ? "POST" : "PUT", target, {{"x-amz-acl", acl}}, "");
    };
    CHECK(write("public-read").code() == "AccessControlListNotSupported");
    CHECK(write("bucket-owner-full-control").status == 200);
  }
  CHECK(world.put("/open", "", {{"x-amz-acl", "public-read"}}).code() == "InvalidBucketAclWithObjectOwnership");
  CHECK(world.get("/open").code() == "NoSuchBucket");
}

TEST_CASE("a bucket is made with the ownership and the ACL that its maker asks for, or the node's ownership") {
  gateway::s3::Options options;
  options.object_ownership = Ownership::object_writer;
  S3World world(options);
  const auto ownership = [&](const std::string& bucket) {
    return world.get(bucket + "?ownershipControls").element("ObjectOwnership");
  };
  REQUIRE(world.put("/usual", "", {{"x-amz-acl", "public-read"}}).status == 200);
  CHECK(ownership("/usual") == "ObjectWriter");
  CHECK(world.get("/usual?acl").elements("Permission") == std::vector<std::string>{"FULL_CONTROL", "READ"});
  REQUIRE(world.put("/strict", "", {{"x-amz-object-ownership", "BucketOwnerEnforced"}}).status == 200);
  CHECK(ownership("/strict") == "BucketOwnerEnforced");
  REQUIRE(world.put("/preferred", "", {{"x-amz-object-ownership", "BucketOwnerPreferred"}}).status == 200);
  CHECK(ownership("/preferred") == "BucketOwnerPreferred");
  CHECK(world.put("/wrong", "", {{"x-amz-object-ownership", "Mine"}}).code() == "InvalidArgument");

  // Beside CreateBucket itself, these need permissions of their own.
  world.credentials.add("MAKER", test::user("acme", "maker", R"({"Statement":{"Effect":"Allow","Action":"s3:CreateBucket",
                                                                "Resource":"*"}})"));
  world.sender = "MAKER";
  CHECK(world.put("/made").status == 200);
  CHECK(world.put("/made-open", "", {{"x-amz-acl", "public-read"}}).code() == "AccessDenied");
  CHECK(world.put("/made-own", "", {{"x-amz-object-ownership", "ObjectWriter"}}).code() == "AccessDenied");
}

TEST_CASE("ownership controls are set and removed, but do not take away an ACL that grants something") {
  AclWorld world;
  const auto controls = [](const std::string& ownership) {
    return "<OwnershipControls><Rule><ObjectOwnership>" + ownership + "</ObjectOwnership></Rule></OwnershipControls>";
  };
  const std::string target = "/bucket?ownershipControls";
  REQUIRE(world.send("PUT", "/bucket?acl", {{"x-amz-acl", "public-read"}}).status == 200);
  CHECK(world.put(target, controls("BucketOwnerEnforced")).code() == "InvalidBucketAclWithObjectOwnership");
  REQUIRE(world.send("PUT", "/bucket?acl", {{"x-amz-acl", "private"}}).status == 200);
  for (const char* ownership : {"BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"}) {
    CHECK(world.put(target, controls(ownership)).status == 200);
    CHECK(world.get(target).element("ObjectOwnership") == ownership);
  }
  CHECK(world.send("DELETE", target).status == 204);
  CHECK(world.get(target).code() == "OwnershipControlsNotFoundError");
  CHECK(world.send("PUT", "/bucket?acl", {{"x-amz-acl", "public-read"}}).status == 200);
  for (const std::string& body : {controls("removed"), controls(""), std::string("<OwnershipControls/>"), std::string("x")}) {
    CHECK(world.put(target, body).code() == "MalformedXML");
  }
}

TEST_CASE("a public access block refuses new ACLs and policies that are public") {
  AclWorld world;
  const std::string target = "/bucket?publicAccessBlock";
  CHECK(world.get(target).code() == "NoSuchPublicAccessBlockConfiguration");
  const std::string all = "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>"
                          "<BlockPublicPolicy>TRUE</BlockPublicPolicy></PublicAccessBlockConfiguration>";
  REQUIRE(world.put(target, all).status == 200);
  const Answer block = world.get(target);
  CHECK(block.element("BlockPublicAcls") == "true");
  CHECK(block.element("IgnorePublicAcls") == "false");
  CHECK(block.element("BlockPublicPolicy") == "true");
  CHECK(block.element("RestrictPublicBuckets") == "false");

  const auto to = [](const std::string& principal) {
    return R"({"Statement":{"Effect":"Allow","Principal":)" + principal +
           R"(,"Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/*"}})";
  };
  CHECK(world.put("/bucket?policy", to("\"*\"")).code() == "AccessDenied");
  CHECK(world.put("/bucket?policy", to(R"({"AWS":"other"})")).status == 204);
  for (const char* acl : {"public-read", "authenticated-read"}) {
    CHECK(world.put("/bucket/new", "text", {{"x-amz-acl", acl}}).code() == "AccessDenied");
    for (const char* of : kTargets) CHECK(world.send("PUT", of, {{"x-amz-acl", acl}}).code() == "AccessDenied");
  }
  CHECK(world.put("/bucket/new", "text", {{"x-amz-grant-read", "id=other"}}).status == 200);

  CHECK(world.put(target, "<PublicAccessBlockConfiguration><BlockPublicAcls>1</BlockPublicAcls></PublicAccessBlockConfiguration>")
            .code() == "MalformedXML");
  CHECK(world.send("DELETE", target).status == 204);
  CHECK(world.get(target).code() == "NoSuchPublicAccessBlockConfiguration");
  CHECK(world.put("/bucket?policy", to("\"*\"")).status == 204);
}

TEST_CASE("what others write is listed as theirs, and has the ACL that its upload asked for") {
  AclWorld world;
  const S3World::Headers grants = {{"x-amz-grant-write", "id=other"}, {"x-amz-grant-full-control", "id=acme"}};
  REQUIRE(world.send("PUT", "/bucket?acl", grants).status == 200);
  world.sender = "OTHER";
  REQUIRE(world.put("/acme:bucket/theirs", "text").status == 200);
  const Answer begun = world.send("POST", "/acme:bucket/parts?uploads", {{"x-amz-acl", "bucket-owner-read"}}, "");
  const std::string upload = begun.element("UploadId");
  const std::string query = "/acme:bucket/parts?uploadId=" + upload;
  CHECK(world.get(query).element("Owner").find("<ID>other</ID>") == 0);
  world.sender = test::kAccessKey;
  CHECK(world.get("/bucket?uploads").element("Owner").find("<ID>other</ID>") == 0);
  CHECK(world.get("/bucket?versions").elements("ID") == std::vector<std::string>{"acme", "other"});
  world.sender = "OTHER";
  const std::string etag = world.put(query + "&partNumber=1", "text").header("etag");
  const std::string done = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag +
                           "</ETag></Part></CompleteMultipartUpload>";
  REQUIRE(world.send("POST", query, {}, done).status == 200);
  world.sender = test::kAccessKey;
  CHECK(world.get("/bucket").elements("ID") == std::vector<std::string>{"acme", "other", "other"});
  CHECK(world.get("/bucket/parts").body == "text");
  CHECK(world.get("/bucket/theirs").code() == "AccessDenied");
  // The bucket's owner may always clean up.
  CHECK(world.send("DELETE", "/bucket/theirs").status == 204);
}

TEST_CASE("an ACL that is sent slowly is not given to what has replaced its object meanwhile") {
  struct Slow final : gateway::http::RelayedExchange {
    Slow(test::FakeExchange& own, test::FakeExchange& o, test::S3World& w) : RelayedExchange(own), other(o), server(w) {}
    task<Result<ByteView>> read_body() override {
      if (!other.responded()) co_await server.handler.handle(other);
      co_return co_await inner_.read_body();
    }
    test::FakeExchange& other;
    test::S3World& server;
  };
  test::S3World world;
  world.put("/bucket", "", {{"x-amz-object-ownership", "ObjectWriter"}});
  world.put("/bucket/key", "", {{"x-amz-grant-write-acp", "uri=http://acs.amazonaws.com/groups/global/AllUsers"}});
  const std::string body = world.get("/bucket/key?acl").body;
  test::FakeExchange change(world.head("PUT", "/acme:bucket/key?acl", {{"content-length", std::to_string(body.size())}}), {body});
  test::FakeExchange replacement(test::presign(world.head("PUT", "/bucket/key", {{"content-length", "6"}})), {"secret"});
  Slow slow(change, replacement, world);
  sim::SimWorld(1).run(world.handler.handle(slow));
  CHECK(replacement.status() == 200);
  CHECK(change.status() == 403);
}
