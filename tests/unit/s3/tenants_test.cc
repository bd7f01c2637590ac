// Tenants that do not trust each other: nobody reaches, or learns of, what is another's, whatever identifier he gets hold of.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/crypto/digest.h"
#include "gateway/s3/access.h"
#include "tests/support/helpers/run.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

// Two tenants, each with a bucket of the same name and an object of the same key in it.
struct TwoTenants : S3World {
  TwoTenants() {
    credentials.add("OTHER", gateway::iam::root_of("other", "default"));
    credentials.add("THIRD", gateway::iam::root_of("third", "default"));
    for (const char* who : {"OTHER", test::kAccessKey.data()}) {
      sender = who;
      put("/photos");
      put("/photos/key", std::string("of ") + who);
    }
    sender = "OTHER";
  }
  // How many stored pieces are under the key of each tenant.
  std::map<std::string, int> pieces() {
    std::map<std::string, int> out;
    const auto all = test::run(metadata.manifests(Context(), metadata::kRootGroup, 0, 100));
    for (const auto& listed : all.value()) {
      const std::string& key = listed.manifest.wrapped_key();  // TENANT#BUCKET
      if (listed.manifest.slices().empty()) ++out[key.substr(0, key.find('#'))];
    }
    return out;
  }
  Answer as_owner(const std::string& method, const std::string& target, const std::string& body = {}, Headers headers = {}) {
    sender = test::kAccessKey;
    const Answer out = send(method, target, std::move(headers), method == "GET" ? std::nullopt : std::optional(body));
    sender = "OTHER";
    return out;
  }
};

constexpr std::string_view kAll = R"({"Statement":{"Effect":"Allow","Principal":{"AWS":"other"},"Action":"s3:*",
    "Resource":["arn:aws:s3:::photos","arn:aws:s3:::photos/*"]}})";

}  // namespace

TEST_CASE("bucket names live inside their tenant") {
  TwoTenants world;
  CHECK(world.get("/photos/key").body == "of OTHER");
  CHECK(world.get("/other:photos/key").body == "of OTHER");
  CHECK(world.as_owner("GET", "/photos/key").body == "of " + std::string(test::kAccessKey));
  const Answer all = world.get("/");
  CHECK(all.elements("Name") == std::vector<std::string>{"photos"});
  CHECK(all.element("ID") == "other");
  CHECK(world.put("/photos").code() == "BucketAlreadyOwnedByYou");
  CHECK(world.put("/acme:new").code() == "AccessDenied");
}

TEST_CASE("tenants that share names find each other's buckets by them, as accounts of AWS do") {
  S3World world;
  world.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  gateway::iam::TenantTraits shared("acme");
  shared.shares_names = true;
  world.credentials.traits_of = {{"acme", shared}, {"other", shared}};
  REQUIRE(world.put("/photos").status == 200);
  world.put("/photos/key", "text");
  world.sender = "OTHER";
  CHECK(world.put("/photos").code() == "BucketAlreadyExists");
  CHECK(world.get("/photos/key").code() == "AccessDenied");
  CHECK(world.get("/nothing/key").code() == "NoSuchBucket");
  CHECK(world.put("/theirs").status == 200);
  CHECK(world.get("/").elements("Name") == std::vector<std::string>{"theirs"});
  world.sender = test::kAccessKey;
  CHECK(world.get("/").elements("Name") == std::vector<std::string>{"photos"});
  CHECK(world.get("/acme:photos/key").body == "text");
  CHECK(world.get("/theirs").code() == "AccessDenied");
  world.put("/photos?policy", std::string(kAll));
  // One name is one bucket to both, also in the policies of their users.
  world.credentials.add("ALICE", test::user("other", "alice", R"({"Statement":{"Effect":"Allow","Action":"s3:GetObject",
                                                                 "Resource":"arn:aws:s3:::photos/*"}})"));
  world.sender = "ALICE";
  CHECK(world.get("/photos/key").body == "text");
  world.sender = "OTHER";
  CHECK(world.send("DELETE", "/theirs").status == 204);
  // Which names they have is between them.
  world.credentials.add("THIRD", gateway::iam::root_of("third", "default"));
  world.sender = "THIRD";
  CHECK(world.get("/acme:nothing").code() == "AccessDenied");
  CHECK(world.send_unsigned("GET", "/acme:nothing").code() == "AccessDenied");
}

TEST_CASE("what a tenant keeps from the public is kept in all its buckets") {
  S3World world;
  const S3World::Headers open{{"x-amz-acl", "public-read"}, {"x-amz-object-ownership", "ObjectWriter"}};
  REQUIRE(world.put("/open", "", open).status == 200);
  world.put("/open/key", "text", {{"x-amz-acl", "public-read"}});
  CHECK(world.send_unsigned("GET", "/acme:open/key").body == "text");
  world.credentials.traits_of.emplace("acme", gateway::iam::TenantTraits("acme")).first->second.public_access = "1111";
  CHECK(world.send_unsigned("GET", "/acme:open/key").code() == "AccessDenied");
  CHECK(world.put("/open/key", "text", {{"x-amz-acl", "public-read"}}).code() == "AccessDenied");
  CHECK(world.put("/more", "", open).code() == "AccessDenied");
  CHECK(world.get("/open?publicAccessBlock").code() == "NoSuchPublicAccessBlockConfiguration");
}

TEST_CASE("a bucket of another tenant that exists and one that does not are the same to who may not use it") {
  TwoTenants world;
  const std::string ownership = GENERATE("BucketOwnerEnforced", "ObjectWriter");
  REQUIRE(world.as_owner("PUT", "/private", "", {{"x-amz-object-ownership", ownership}}).status == 200);
  REQUIRE(world.as_owner("PUT", "/private/key", "text").status == 200);
  const std::string body = "<Delete><Object><Key>key</Key></Object></Delete>";
  const S3World::Headers digest = {{"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))}};
  struct Case {
    const char* method;
    const char* rest;
    std::optional<std::string> body;
    S3World::Headers headers;
  };
  const Case cases[] = {
      {"GET", "", {}, {}},
      {"HEAD", "", {}, {}},
      {"GET", "/key", {}, {}},
      {"GET", "/none", {}, {}},
      {"GET", "/key?versionId=null", {}, {}},
      {"GET", "/key?versionId=damaged", {}, {}},
      {"GET", "/key?attributes", {}, {}},
      {"PUT", "/key?acl", "not XML", {}},
      {"HEAD", "/key", {}, {}},
      {"PUT", "/key", "text", {}},
      {"DELETE", "/key", {}, {}},
      {"DELETE", "", {}, {}},
      {"GET", "?policy", {}, {}},
      {"PUT", "?policy", "{}", {}},
      {"GET", "?uploads", {}, {}},
      {"POST", "/key?uploads", "", {}},
      {"POST", "?delete", body, digest},
      {"POST", "?delete", "not XML", {{"content-md5", base64_encode(as_bytes(md5(as_bytes("not XML"))))}}},
      {"POST", "?delete", "without a digest", {}},
      {"GET", "?list-type=2&continuation-token=damaged", {}, {}},
      {"GET", "?max-keys=x", {}, {}},
  };
  // It takes the same time, as far as that is what is read meanwhile.
  std::string reads;
  world.metadata.on_read = [&reads](const char* what) { reads.append(what).append(" "); };
  for (const char* sender : {"OTHER", ""}) {
    world.sender = sender;
    for (const Case& c : cases) {
      INFO(ownership << ": " << c.method << " " << c.rest << " by '" << sender << "'");
      const Answer there = world.send(c.method, std::string("/acme:private") + c.rest, c.headers, c.body);
      const std::string read_there = std::exchange(reads, {});
      const Answer absent = world.send(c.method, std::string("/acme:nothing") + c.rest, c.headers, c.body);
      CHECK(read_there == std::exchange(reads, {}));
      CHECK(there.status == 403);
      CHECK(absent.status == 403);
      CHECK(there.element("Code") == absent.element("Code"));
      CHECK(there.element("Message") == absent.element("Message"));
    }
  }
  world.sender = "OTHER";
  const auto copy = [&](const std::string& source) {
    return world.put("/photos/copy", "", {{"x-amz-copy-source", source}, {"x-amz-server-side-encryption", "none"}}).code();
  };
  CHECK(copy("acme:private/key") == copy("acme:nothing/key"));
  CHECK(world.as_owner("GET", "/private/key").status == 200);
}

TEST_CASE("a deletion of many keys is refused before its body is read, whether or not another tenant has the bucket") {
  TwoTenants world;
  const std::string to_somebody = R"({"Statement":[
      {"Effect":"Allow","Principal":{"AWS":"third"},"Action":"s3:*","Resource":"arn:aws:s3:::photos/*"},
      {"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"},
      {"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::photos/*"}]})";
  const auto reads = [&](const std::string& sender, const std::string& bucket) {
    test::SignOptions options;
    options.access_key = sender;
    const std::string body = "<Delete/>";
    auto head = world.head("POST", "/acme:" + bucket + "?delete",
                           {{"content-length", "9"}, {"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))}});
    test::FakeExchange exchange(sender.empty() ? std::move(head) : test::sign(std::move(head), options), {body});
    CHECK(world.run(exchange).code() == "AccessDenied");
    return exchange.body_reads();
  };
  for (const std::string& policy : {std::string(), to_somebody}) {
    if (!policy.empty()) REQUIRE(world.as_owner("PUT", "/photos?policy", policy).status == 204);
    for (const char* sender : {"OTHER", ""}) {
      INFO("'" << sender << "', policy: " << policy);
      CHECK(reads(sender, "photos") == 0);
      CHECK(reads(sender, "nothing") == 0);
    }
  }
}

TEST_CASE("uploads, parts and tokens of another tenant open nothing") {
  TwoTenants world;
  const std::string upload = world.as_owner("POST", "/photos/key?uploads").element("UploadId");
  REQUIRE(!upload.empty());
  const std::string query = "?uploadId=" + upload;
  // Against his own bucket of the same name and key, and against the other's.
  CHECK(world.put("/photos/key" + query + "&partNumber=1", "x").code() == "NoSuchUpload");
  CHECK(world.get("/photos/key" + query).code() == "NoSuchUpload");
  CHECK(world.send("DELETE", "/photos/key" + query).code() == "NoSuchUpload");
  CHECK(world.put("/acme:photos/key" + query + "&partNumber=1", "x").code() == "AccessDenied");
  CHECK(world.get("/acme:photos/key" + query).code() == "AccessDenied");
  CHECK(world.send("DELETE", "/acme:photos/key" + query).code() == "AccessDenied");
  CHECK(world.as_owner("GET", "/photos/key" + query).status == 200);

  world.as_owner("PUT", "/photos/secret", "x");
  const std::string token = world.as_owner("GET", "/photos?list-type=2&max-keys=1").element("NextContinuationToken");
  REQUIRE(!token.empty());
  CHECK(world.get("/photos?list-type=2&continuation-token=" + token).body.find("secret") == std::string::npos);
}

TEST_CASE("the id of another tenant's version opens nothing") {
  TwoTenants world;
  const std::string enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  REQUIRE(world.as_owner("PUT", "/photos?versioning", enabled).status == 200);
  REQUIRE(world.put("/photos?versioning", enabled).status == 200);
  const std::string id = world.as_owner("PUT", "/photos/key", "secret").header("x-amz-version-id");
  REQUIRE(!id.empty());
  const std::string version = "?versionId=" + id;
  // Of his own bucket of the same name and key, and of the other's.
  CHECK(world.get("/photos/key" + version).code() == "NoSuchVersion");
  CHECK(world.get("/photos/key" + version + "&tagging").code() == "NoSuchVersion");
  CHECK(world.put("/photos/copy", "", {{"x-amz-copy-source", "photos/key" + version}}).code() == "NoSuchVersion");
  world.send("DELETE", "/photos/key" + version);
  CHECK(world.get("/acme:photos/key" + version).code() == "AccessDenied");
  CHECK(world.get("/acme:photos/key" + version + "&tagging").code() == "AccessDenied");
  CHECK(world.put("/photos/copy", "", {{"x-amz-copy-source", "acme:photos/key" + version}}).code() == "AccessDenied");
  CHECK(world.send("DELETE", "/acme:photos/key" + version).code() == "AccessDenied");
  CHECK(world.as_owner("GET", "/photos/key" + version).body == "secret");
}

TEST_CASE("a presigned URL opens what its signer may open, and nothing else") {
  TwoTenants world;
  const auto open = [&](const std::string& signer, const std::string& target, const std::string& instead) {
    test::SignOptions options;
    options.access_key = signer;
    auto head = test::presign(world.head("GET", target), "3600", options);
    head.target.replace(0, target.size(), instead);
    test::FakeExchange exchange(head);
    return world.run(exchange);
  };
  const std::string owner(test::kAccessKey);
  CHECK(open(owner, "/photos/key", "/photos/key").body == "of " + owner);
  CHECK(open("OTHER", "/photos/key", "/photos/key").body == "of OTHER");
  CHECK(open("OTHER", "/acme:photos/key", "/acme:photos/key").code() == "AccessDenied");
  CHECK(open("OTHER", "/photos/key", "/acme:photos/key").code() == "SignatureDoesNotMatch");
  CHECK(open(owner, "/photos/key", "/photos/other").code() == "SignatureDoesNotMatch");
}

TEST_CASE("copies take nothing out of another tenant's bucket without its permission") {
  TwoTenants world;
  const std::string upload = world.send("POST", "/photos/big?uploads", {}, "").element("UploadId");
  const std::string part = "/photos/big?partNumber=1&uploadId=" + upload;
  for (const char* source : {"acme:photos/key", "/acme:photos/key", "acme%3Aphotos/key", "acme:photos/key?versionId=null",
                             "acme:photos/none", "acme:nothing/key"}) {
    INFO(source);
    CHECK(world.put("/photos/copy", "", {{"x-amz-copy-source", source}}).code() == "AccessDenied");
    CHECK(world.put(part, "", {{"x-amz-copy-source", source}}).code() == "AccessDenied");
  }
  CHECK(world.put("/acme:photos/copy", "", {{"x-amz-copy-source", "photos/key"}}).code() == "AccessDenied");
}

TEST_CASE("what is copied from another tenant is written anew, under the key of its new one") {
  TwoTenants world;
  REQUIRE(world.as_owner("PUT", "/photos?policy", std::string(kAll)).status == 204);
  CHECK(world.put("/photos/copy", "", {{"x-amz-copy-source", "acme:photos/key"}}).status == 200);
  CHECK(world.get("/photos/copy").body == "of " + std::string(test::kAccessKey));
  const std::string upload = world.send("POST", "/photos/big?uploads", {}, "").element("UploadId");
  const Answer part = world.put("/photos/big?partNumber=1&uploadId=" + upload, "", {{"x-amz-copy-source", "acme:photos/key"}});
  CHECK(part.status == 200);
  const std::string done = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part.element("ETag") +
                           "</ETag></Part></CompleteMultipartUpload>";
  CHECK(world.send("POST", "/photos/big?uploadId=" + upload, {}, done).status == 200);
  CHECK(world.get("/photos/big").body == "of " + std::string(test::kAccessKey));
  CHECK(world.pieces() == std::map<std::string, int>{{"acme", 1}, {"other", 3}});
  CHECK(world.put("/acme:photos/back", "", {{"x-amz-copy-source", "photos/key"}}).status == 200);
  CHECK(world.put("/photos/again", "", {{"x-amz-copy-source", "photos/key"}}).status == 200);  // shares what is stored
  CHECK(world.pieces() == std::map<std::string, int>{{"acme", 2}, {"other", 3}});
}

TEST_CASE("a permission reaches across tenants, and what is written there is its owner's") {
  TwoTenants world;
  world.as_owner("PUT", "/photos?policy", std::string(kAll));
  CHECK(world.put("/acme:photos/new", "x").status == 200);
  const Answer listed = world.as_owner("GET", "/photos?list-type=2&fetch-owner=true&prefix=new");
  CHECK(listed.element("ID") == "acme");
  CHECK(world.get("/acme:photos").element("Name") == "acme:photos");
  CHECK(world.get("/").elements("Name").size() == 1);
}

TEST_CASE("a policy of one's own about a bucket is not about another tenant's of the same name") {
  TwoTenants world;
  REQUIRE(world.as_owner("PUT", "/photos?policy", std::string(kAll)).status == 204);
  struct Case {
    const char* resource;
    int own;
    int others;
  };
  constexpr Case kCases[] = {
      {"arn:aws:s3:::photos/*", 200, 403},
      {"arn:aws:s3:::acme:photos/*", 403, 200},
      {"arn:aws:s3:::other:photos/*", 403, 403},
      {"arn:aws:s3:::*", 200, 200},
  };
  for (const Case& c : kCases) {
    INFO(c.resource);
    const std::string begin = R"({"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":")";
    world.credentials.add("ALICE", test::user("other", "alice", begin + c.resource + "\"}}"));
    world.sender = "ALICE";
    CHECK(world.get("/photos/key").status == c.own);
    CHECK(world.get("/other:photos/key").status == c.own);
    CHECK(world.get("/acme:photos/key").status == c.others);
  }
}

TEST_CASE("refusals leave at the same time, whatever there is") {
  TwoTenants world;
  REQUIRE(world.get("/photos/key").status == 200);
  REQUIRE(world.clock.slept == Duration::zero());
  const std::string path = GENERATE("/acme:photos/key", "/acme:photos/none", "/acme:none/key", "/nobody:none/key");
  const bool copies = GENERATE(false, true);
  const std::chrono::microseconds reading(GENERATE(7, 5300));
  world.metadata.on_read = [&](const char*) { world.clock.advance(reading); };
  const TimePoint begin = world.clock.now();
  CHECK((copies ? world.put("/photos/copy", "", {{"x-amz-copy-source", path}}) : world.get(path)).status == 403);
  const Duration worked = world.clock.now() - begin;
  REQUIRE(worked > Duration::zero());
  CHECK((worked + world.clock.slept) % gateway::s3::kRefusalTime == Duration::zero());
  CHECK(world.clock.slept < gateway::s3::kRefusalTime);
}

TEST_CASE("the expected owner of a bucket is a tenant") {
  TwoTenants world;
  CHECK(world.get("/photos/key", {{"x-amz-expected-bucket-owner", "other"}}).status == 200);
  CHECK(world.get("/photos/key", {{"x-amz-expected-bucket-owner", "acme"}}).code() == "AccessDenied");
  const S3World::Headers wrong = {{"x-amz-copy-source", "photos/key"}, {"x-amz-source-expected-bucket-owner", "acme"}};
  CHECK(world.put("/photos/copy", "", wrong).code() == "AccessDenied");
}

TEST_CASE("a refusal within the own tenant says what is missing, and others hear nothing") {
  TwoTenants world;
  world.credentials.add("ALICE", test::user("other", "alice"));
  world.sender = "ALICE";
  const std::string own = world.get("/photos/key").element("Message");
  CHECK(own.find("arn:aws:iam::other:user/alice is not authorized to perform: s3:GetObject on resource") != std::string::npos);
  CHECK(own.find("no identity-based policy allows it") != std::string::npos);
  CHECK(world.get("/acme:photos/key").element("Message") == "Access Denied");
}

TEST_CASE("many keys are deleted as far as each may be") {
  TwoTenants world;
  world.put("/photos/mine", "x");
  world.credentials.add("ALICE", test::user("other", "alice", R"({"Statement":{"Effect":"Allow","Action":"s3:DeleteObject",
                                                                 "Resource":"arn:aws:s3:::photos/mine"}})"));
  world.sender = "ALICE";
  const std::string body = "<Delete><Object><Key>key</Key></Object><Object><Key>mine</Key></Object></Delete>";
  const Answer answer =
      world.send("POST", "/photos?delete", {{"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))}}, body);
  CHECK(answer.status == 200);
  CHECK(answer.element("Deleted") == "<Key>mine</Key>");
  CHECK(answer.element("Error").find("<Key>key</Key><Code>AccessDenied</Code>") == 0);
  world.sender = "OTHER";
  CHECK(world.get("/photos/key").status == 200);
  CHECK(world.get("/photos/mine").status == 404);
}
