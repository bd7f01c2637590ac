// Who may do what to buckets and objects by their ACLs: every kind of sender, for every ACL, ownership setting and public access
// block. What must come of it is written down in the tables, a letter for each sender: 'A' when he is let in.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "tests/support/helpers/run.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

// In the order of the letters. The bucket is acme's.
constexpr std::string_view kAclSenders[] = {"",            // nobody: without credentials
                                         test::kAccessKey,  // acme's root
                                         "ACME-NOBODY",     // a user of acme without policies
                                         "ACME-USER",       // a user of acme who may do everything, as far as acme is concerned
                                         "OTHER",       "OTHER-NOBODY", "OTHER-USER",  // the same of another tenant
                                         "THIRD"};          // the root of a third one

constexpr std::string_view kEverything = R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}})";
constexpr std::string_view kToAll = R"({{"Statement":{{"Effect":"{}","Principal":{},"Action":{},
                                        "Resource":["arn:aws:s3:::bucket","arn:aws:s3:::bucket/*"]}}}})";

struct AclMatrixWorld : S3World {
  AclMatrixWorld() {
    credentials.add("ACME-NOBODY", test::user("acme", "nobody"));
    credentials.add("ACME-USER", test::user("acme", "user", std::string(kEverything)));
    credentials.add("OTHER", gateway::iam::root_of("other", "default"));
    credentials.add("OTHER-NOBODY", test::user("other", "nobody"));
    credentials.add("OTHER-USER", test::user("other", "user", std::string(kEverything)));
    credentials.add("THIRD", gateway::iam::root_of("third", "default"));
    REQUIRE(put("/bucket").status == 200);
    bucket_ = test::run(metadata.bucket(Context(), "acme:bucket")).value().id();
  }

  // Every setting is the bucket's owner's to change at any time.
  void set(metadata::DocumentKind kind, const std::string& text) {
    metadata::Command command;
    command.mutable_set_document()->set_bucket(bucket_);
    command.mutable_set_document()->set_kind(kind);
    command.mutable_set_document()->set_content(text);
    metadata.apply(command);
  }
  void set_policy(const std::string& effect, const std::string& principal, const std::string& actions) {
    set(metadata::DOCUMENT_POLICY, fmt::format(kToAll, effect, principal, actions));
  }
  Answer as(std::string_view who, const std::string& method, const std::string& target, Headers headers = {},
            std::optional<std::string> body = {}) {
    sender = who;
    const Answer answer = send(method, target, std::move(headers), std::move(body));
    sender = test::kAccessKey;
    return answer;
  }

 private:
  metadata::BucketId bucket_ = 0;
};

struct Request {
  const char* method;
  const char* target;
  S3World::Headers headers;
  std::optional<std::string> body;
};

// A letter for each sender.
std::string who_may(AclMatrixWorld& world, const Request& request) {
  std::string out;
  for (const std::string_view who : kAclSenders) {
    const int status = world.as(who, request.method, request.target, request.headers, request.body).status;
    out.push_back(status == 403 ? '.' : status < 300 ? 'A' : '?');
  }
  return out;
}

constexpr const char* kNone = "........";
constexpr const char* kOwn = ".A.A....";     // those of acme whom acme lets
constexpr const char* kOthers = "....A.A.";  // the same of the other tenant
constexpr const char* kBoth = ".A.AA.A.";
constexpr const char* kEveryone = "AAAAA.AA";     // but a user whose own tenant does not let him reach out

struct ObjectCase {
  const char* ownership;
  const char* writer;
  S3World::Headers headers;  // of the upload
  const char* read;
  const char* read_acl;
  const char* write_acl;
};

const std::string kAllUsers = "uri=\"http://acs.amazonaws.com/groups/global/AllUsers\"";

const std::vector<ObjectCase>& object_cases() {
  const char* acme = test::kAccessKey.data();
  static const std::vector<ObjectCase> cases = {
      {"ObjectWriter", acme, {}, kOwn, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "private"}}, kOwn, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "public-read"}}, kEveryone, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "public-read-write"}}, kEveryone, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "authenticated-read"}}, ".AAAA.AA", kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "bucket-owner-read"}}, kOwn, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-acl", "aws-exec-read"}}, kOwn, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-grant-read", "id=\"other\""}}, kBoth, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-grant-read-acp", "id=other"}}, kOwn, kBoth, kOwn},
      {"ObjectWriter", acme, {{"x-amz-grant-write-acp", "id=other"}}, kOwn, kOwn, kBoth},
      {"ObjectWriter", acme, {{"x-amz-grant-write", "id=other"}}, kOwn, kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-grant-full-control", "id=\"other\""}}, kBoth, kBoth, kBoth},
      {"ObjectWriter", acme, {{"x-amz-grant-read", "id=other, id=third"}}, ".A.AA.AA", kOwn, kOwn},
      {"ObjectWriter", acme, {{"x-amz-grant-read-acp", kAllUsers}}, kOwn, kEveryone, kOwn},
      {"ObjectWriter", "OTHER", {}, kOthers, kOthers, kOthers},
      {"ObjectWriter", "OTHER-USER", {}, kOthers, kOthers, kOthers},
      {"ObjectWriter", "OTHER", {{"x-amz-acl", "bucket-owner-read"}}, kBoth, kOthers, kOthers},
      {"ObjectWriter", "OTHER", {{"x-amz-acl", "bucket-owner-full-control"}}, kBoth, kBoth, kBoth},
      {"ObjectWriter", "OTHER", {{"x-amz-acl", "public-read"}}, "AA.AAAAA", kOthers, kOthers},
      {"ObjectWriter", "", {}, kOwn, kOwn, kOwn},
      {"BucketOwnerPreferred", "OTHER", {}, kOthers, kOthers, kOthers},
      {"BucketOwnerPreferred", "OTHER", {{"x-amz-acl", "bucket-owner-full-control"}}, kOwn, kOwn, kOwn},
      {"BucketOwnerPreferred", acme, {{"x-amz-acl", "public-read"}}, kEveryone, kOwn, kOwn},
      {"removed", "OTHER", {}, kOthers, kOthers, kOthers},
      {"removed", acme, {{"x-amz-acl", "public-read"}}, kEveryone, kOwn, kOwn},
      {"", "OTHER", {}, kOwn, kOwn, kOwn},
      {"", "OTHER", {{"x-amz-acl", "bucket-owner-full-control"}}, kOwn, kOwn, kOwn},
  };
  return cases;
}

std::string describe(const ObjectCase& c) {
  std::string out = fmt::format("ownership '{}', written by '{}'", c.ownership, c.writer);
  for (const auto& header : c.headers) out += fmt::format(", {}: {}", header.name, header.value);
  return out;
}

void upload(AclMatrixWorld& world, const ObjectCase& c) {
  world.set_policy("Allow", "\"*\"", R"(["s3:PutObject","s3:PutObjectAcl"])");
  world.set(metadata::DOCUMENT_OWNERSHIP, c.ownership);
  REQUIRE(world.as(c.writer, "PUT", "/acme:bucket/key", c.headers, "text").status == 200);
  world.set(metadata::DOCUMENT_POLICY, "");
}

}  // namespace

TEST_CASE("objects are read and shared by whom their ACLs and owners let in, and by nobody else") {
  for (const ObjectCase& c : object_cases()) {
    INFO(describe(c));
    AclMatrixWorld world;
    upload(world, c);
    CHECK(who_may(world, {"GET", "/acme:bucket/key", {}, {}}) == c.read);
    CHECK(who_may(world, {"HEAD", "/acme:bucket/key", {}, {}}) == c.read);
    CHECK(who_may(world, {"GET", "/acme:bucket/key?attributes", {{"x-amz-object-attributes", "ETag"}}, {}}) == c.read);
    CHECK(who_may(world, {"GET", "/acme:bucket/key?acl", {}, {}}) == c.read_acl);
    // Whoever may change it sets what it was.
    const std::string_view owner = std::string_view(c.read_acl) == kOthers ? "OTHER" : test::kAccessKey;
    const Answer acl = world.as(owner, "GET", "/acme:bucket/key?acl");
    CHECK(who_may(world, {"PUT", "/acme:bucket/key?acl", {}, acl.body}) == c.write_acl);
  }
}

TEST_CASE("copies are made of what their maker may read") {
  for (const ObjectCase& c : object_cases()) {
    INFO(describe(c));
    AclMatrixWorld world;
    upload(world, c);
    REQUIRE(world.as("OTHER", "PUT", "/copies").status == 200);
    const auto copy = [&](std::string_view who) {
      return world.as(who, "PUT", "/other:copies/copy", {{"x-amz-copy-source", "acme:bucket/key"}}, "").status == 200;
    };
    CHECK(copy("OTHER") == (c.read[4] == 'A'));
    CHECK(copy("OTHER-USER") == (c.read[6] == 'A'));
    if (c.read[4] == 'A') CHECK(world.as("OTHER", "GET", "/copies/copy?acl").elements("Permission").size() == 1);
  }
}

namespace {

struct BucketCase {
  const char* acl;  // as x-amz-acl, or a header of its own with its value
  const char* list;
  const char* write;
  const char* read_acl;
  const char* write_acl;
};

constexpr BucketCase kBucketCases[] = {
    {"private", kOwn, kOwn, kOwn, kOwn},
    {"public-read", kEveryone, kOwn, kOwn, kOwn},
    {"public-read-write", kEveryone, kEveryone, kOwn, kOwn},
    {"authenticated-read", ".AAAA.AA", kOwn, kOwn, kOwn},
    {"log-delivery-write", kOwn, kOwn, kOwn, kOwn},
    {"bucket-owner-full-control", kOwn, kOwn, kOwn, kOwn},
    {"x-amz-grant-read id=other", kBoth, kOwn, kOwn, kOwn},
    {"x-amz-grant-write id=other", kOwn, kBoth, kOwn, kOwn},
    {"x-amz-grant-read-acp id=other", kOwn, kOwn, kBoth, kOwn},
    {"x-amz-grant-write-acp id=other", kOwn, kOwn, kOwn, kBoth},
    {"x-amz-grant-full-control id=other", kBoth, kBoth, kBoth, kBoth},
};

S3World::Headers headers_of(std::string_view acl) {
  const auto words = split(acl, ' ');
  if (words.size() == 1) return {{"x-amz-acl", std::string(acl)}};
  return {{std::string(words[0]), std::string(words[1])}};
}

}  // namespace

TEST_CASE("buckets are listed, written and shared by whom their ACLs let in, and by nobody else") {
  for (const BucketCase& c : kBucketCases) {
    INFO(c.acl);
    AclMatrixWorld world;
    world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
    const S3World::Headers headers = headers_of(c.acl);
    REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", headers).status == 200);
    CHECK(who_may(world, {"GET", "/acme:bucket", {}, {}}) == c.list);
    CHECK(who_may(world, {"HEAD", "/acme:bucket", {}, {}}) == c.list);
    CHECK(who_may(world, {"GET", "/acme:bucket?uploads", {}, {}}) == c.list);
    CHECK(who_may(world, {"PUT", "/acme:bucket/key", {}, "text"}) == c.write);
    CHECK(who_may(world, {"POST", "/acme:bucket/key?uploads", {}, ""}) == c.write);
    CHECK(who_may(world, {"DELETE", "/acme:bucket/key", {}, {}}) == c.write);
    CHECK(who_may(world, {"GET", "/acme:bucket?acl", {}, {}}) == c.read_acl);
    CHECK(who_may(world, {"PUT", "/acme:bucket?acl", headers, {}}) == c.write_acl);
    CHECK(who_may(world, {"GET", "/acme:bucket?ownershipControls", {}, {}}) == kOwn);
    CHECK(who_may(world, {"PUT", "/acme:bucket?ownershipControls", {}, "<OwnershipControls/>"}) == ".?.?....");
    // A bucket whose ACLs do not count any more.
    world.set(metadata::DOCUMENT_OWNERSHIP, "");
    CHECK(who_may(world, {"GET", "/acme:bucket", {}, {}}) == kOwn);
    CHECK(who_may(world, {"PUT", "/acme:bucket/key", {}, "text"}) == kOwn);
  }
}

TEST_CASE("a public access block keeps out whom only the public's rights let in") {
  AclMatrixWorld world;
  world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
  const auto who_reads = [&] { return who_may(world, {"GET", "/acme:bucket/key", {}, {}}); };
  const auto who_lists = [&] { return who_may(world, {"GET", "/acme:bucket", {}, {}}); };
  const std::string grants = "id=other, " + kAllUsers;
  REQUIRE(world.put("/bucket/key", "text", {{"x-amz-grant-read", grants}}).status == 200);
  REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-grant-read", grants}}).status == 200);
  // The switches: BlockPublicAcls, IgnorePublicAcls, BlockPublicPolicy, RestrictPublicBuckets.
  for (const auto& [switches, expected] : std::map<std::string, std::string>{{"", kEveryone},
                                                                             {"0000", kEveryone},
                                                                             {"1000", kEveryone},
                                                                             {"0100", kBoth},
                                                                             {"0010", kEveryone},
                                                                             {"0001", kEveryone},
                                                                             {"1111", kBoth}}) {
    INFO(switches);
    world.set(metadata::DOCUMENT_PUBLIC_ACCESS, switches);
    CHECK(who_reads() == expected);
    CHECK(who_lists() == expected);
  }
  // Policies. One that names tenants is not public, and goes on as it is.
  world.set(metadata::DOCUMENT_OWNERSHIP, "");
  for (const auto& [switches, expected] :
       std::map<std::string, std::string>{{"", kEveryone}, {"1110", kEveryone}, {"0001", ".AAA...."}, {"1111", ".AAA...."}}) {
    INFO(switches);
    world.set(metadata::DOCUMENT_PUBLIC_ACCESS, switches);
    world.set_policy("Allow", "\"*\"", R"("s3:*")");
    CHECK(who_reads() == expected);
    CHECK(who_lists() == expected);
    world.set_policy("Allow", R"({"AWS":"other"})", R"("s3:*")");
    CHECK(who_reads() == kBoth);
  }
}

TEST_CASE("a denial wins over every ACL, and a policy permits nothing about what others own in the bucket") {
  AclMatrixWorld world;
  world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
  REQUIRE(world.put("/bucket/open", "text", {{"x-amz-acl", "public-read"}}).status == 200);
  REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-acl", "public-read-write"}}).status == 200);
  REQUIRE(world.as("OTHER", "PUT", "/acme:bucket/others", {}, "text").status == 200);
  CHECK(who_may(world, {"GET", "/acme:bucket/open", {}, {}}) == kEveryone);

  world.set_policy("Deny", "\"*\"", R"("s3:*")");
  CHECK(who_may(world, {"GET", "/acme:bucket/open", {}, {}}) == kNone);
  CHECK(who_may(world, {"GET", "/acme:bucket/others", {}, {}}) == kNone);
  CHECK(who_may(world, {"GET", "/acme:bucket", {}, {}}) == kNone);
  CHECK(who_may(world, {"PUT", "/acme:bucket/new", {}, "text"}) == kNone);

  world.set_policy("Allow", "\"*\"", R"("s3:*")");
  CHECK(who_may(world, {"GET", "/acme:bucket/open", {}, {}}) == kEveryone);
  CHECK(who_may(world, {"GET", "/acme:bucket/others", {}, {}}) == kOthers);
}

TEST_CASE("who has no credentials says with the upload alone who may read it, where an ACL lets him write") {
  AclMatrixWorld world;
  world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
  REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-acl", "public-read-write"}}).status == 200);
  const S3World::Headers open = {{"x-amz-acl", "public-read"}};
  REQUIRE(world.as("", "PUT", "/acme:bucket/key", open, "text").status == 200);
  CHECK(who_may(world, {"GET", "/acme:bucket/key", {}, {}}) == kEveryone);
  CHECK(world.as("", "PUT", "/acme:bucket/key?acl", open).code() == "AccessDenied");
  world.set_policy("Deny", "\"*\"", R"("s3:PutObjectAcl")");
  CHECK(world.as("", "PUT", "/acme:bucket/key", open, "text").code() == "AccessDenied");
  world.set_policy("Allow", "\"*\"", R"("s3:PutObject")");
  REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-acl", "private"}}).status == 200);
  CHECK(world.as("", "PUT", "/acme:bucket/key", open, "text").code() == "AccessDenied");
}

TEST_CASE("who has no credentials cannot say as what an open object is sent") {
  AclMatrixWorld world;
  world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
  REQUIRE(world.put("/bucket/open", "text", {{"x-amz-acl", "public-read"}}).status == 200);
  const std::string as_page = "/acme:bucket/open?response-content-type=text/html";
  CHECK(world.as("", "GET", as_page).code() == "InvalidRequest");
  CHECK(world.as("THIRD", "GET", as_page).header("content-type") == "text/html");
}

TEST_CASE("whether a key exists is told to those who may list the bucket") {
  AclMatrixWorld world;
  world.set(metadata::DOCUMENT_OWNERSHIP, "ObjectWriter");
  REQUIRE(world.put("/bucket/secret", "text").status == 200);
  for (const char* rest : {"", "?acl", "?attributes"}) {
    INFO(rest);
    const auto ask = [&](std::string_view who, const std::string& key) {
      return world.as(who, "GET", "/acme:bucket/" + key + rest, {{"x-amz-object-attributes", "ETag"}});
    };
    REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-acl", "private"}}).status == 200);
    for (const std::string_view who : {"", "OTHER", "ACME-NOBODY"}) {
      CHECK(ask(who, "secret").code() == "AccessDenied");
      CHECK(ask(who, "missing").code() == "AccessDenied");
    }
    CHECK(ask("", "secret").element("Message") == ask("", "missing").element("Message"));
    REQUIRE(world.as(test::kAccessKey, "PUT", "/bucket?acl", {{"x-amz-acl", "public-read"}}).status == 200);
    CHECK(ask("", "secret").code() == "AccessDenied");
    CHECK(ask("", "missing").code() == "NoSuchKey");
  }
}
