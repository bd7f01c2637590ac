#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/routes.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using gateway::s3::Level;
using gateway::s3::Support;
using test::Answer;
using test::S3World;

TEST_CASE("every operation of the table that has no function is 501 and changes nothing") {
  S3World world;
  world.put("/bucket");
  world.put("/bucket/key", "old");
  for (const auto& route : gateway::s3::routes()) {
    CHECK((route.run == nullptr) == (route.support == Support::none));
    if (route.run) continue;
    INFO(route.name);
    std::string target = route.level == Level::object ? "/bucket/key" : route.level == Level::bucket ? "/bucket" : "/";
    if (!route.query.empty()) target.append("?").append(route.query);
    S3World::Headers headers;
    if (!route.header.empty()) headers.push_back({std::string(route.header), "x"});
    const Answer answer = world.send(std::string(route.method), target, headers, "new");
    CHECK(answer.status == 501);
    CHECK(answer.code() == "NotImplemented");
    CHECK_FALSE(answer.element("Header").empty());
    CHECK(answer.element("additionalMessage").find(route.name) != std::string::npos);
  }
  CHECK(world.get("/bucket/key").body == "old");
}

TEST_CASE("operations have distinct names, and each request selects one") {
  std::vector<std::string> names, requests;
  for (const auto& route : gateway::s3::routes()) {
    names.emplace_back(route.name);
    requests.push_back(std::to_string(static_cast<int>(route.level)) + std::string(route.method) + "?" +
                       std::string(route.query) + "+" + std::string(route.header));
  }
  for (auto* list : {&names, &requests}) {
    std::sort(list->begin(), list->end());
    CHECK(std::adjacent_find(list->begin(), list->end()) == list->end());
  }
}

TEST_CASE("a sub-resource on the wrong method or level is not allowed, and never the plain operation") {
  S3World world;
  world.put("/bucket");
  world.put("/bucket/key", "old");
  for (const auto& [method, target] : std::vector<std::pair<std::string, std::string>>{{"PUT", "/bucket/key?policy"},
                                                                                       {"PUT", "/bucket/key?versions"},
                                                                                       {"DELETE", "/bucket/key?acl"},
                                                                                       {"DELETE", "/bucket?acl"},
                                                                                       {"PUT", "/bucket/key?attributes"},
                                                                                       {"POST", "/bucket?acl"},
                                                                                       {"HEAD", "/bucket/key?uploads"},
                                                                                       {"PUT", "/bucket?delete"}}) {
    INFO(method << " " << target);
    CHECK(world.send(method, target, {}, method == "PUT" ? std::optional<std::string>("new") : std::nullopt).status == 405);
  }
  CHECK(world.put("/bucket/key?partNumber=1", "new").code() == "InvalidArgument");
  CHECK(world.get("/bucket?acl&policy").code() == "InvalidArgument");
  CHECK(world.get("/bucket/key").body == "old");
}

TEST_CASE("unknown parameters mean nothing") {
  S3World world;
  world.put("/bucket");
  CHECK(world.put("/bucket/key?x-id=PutObject", "text").status == 200);
  CHECK(world.get("/bucket/key?x-id=GetObject&foo=bar&flag").body == "text");
}

TEST_CASE("headers that cannot be honoured are refused by name") {
  S3World world;
  world.put("/bucket");
  for (const auto& header : S3World::Headers{{"x-amz-bucket-namespace", "account-regional"},
                                             {"x-amz-rename-source", "key"}}) {
    INFO(header.name);
    const Answer answer = world.put("/bucket/key", "text", {header});
    CHECK(answer.status == 501);
    CHECK(answer.code() == "NotImplemented");
    CHECK(answer.element("Header") == header.name);
    CHECK_FALSE(answer.element("additionalMessage").empty());
  }
  CHECK(world.get("/bucket/key").status == 404);
}

TEST_CASE("headers that hold as things are pass") {
  S3World world;
  CHECK(world.put("/bucket", "", {{"x-amz-acl", "private"}, {"x-amz-bucket-object-lock-enabled", "false"}}).status == 200);
  const Answer put = world.put("/bucket/key", "text",
                               {{"x-amz-acl", "private"},
                                {"x-amz-server-side-encryption", "AES256"},
                                {"x-amz-request-payer", "requester"},
                                {"x-amz-storage-class", "STANDARD"}});
  CHECK(put.status == 200);
  CHECK(put.header("x-amz-server-side-encryption") == "AES256");
}

TEST_CASE("what a presigned URL carries in place of headers counts like headers") {
  S3World world;
  world.put("/bucket");
  const auto put = [&](const std::string& parameter) {
    test::FakeExchange exchange(test::presign(world.head("PUT", "/bucket/key?" + parameter, {{"content-length", "4"}})),
                                {"text"});
    return world.run(exchange);
  };
  CHECK(put("x-amz-tagging=a%3Db").status == 200);
  CHECK(world.get("/bucket/key").header("x-amz-tagging-count") == "1");
  CHECK(put("x-amz-acl=public-read").code() == "AccessControlListNotSupported");
  CHECK(put("x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32").status == 200);
  CHECK(put("x-amz-meta-colour=blue&x-amz-storage-class=STANDARD").status == 200);
  CHECK(world.get("/bucket/key").header("x-amz-meta-colour") == "blue");
  CHECK(put("X-Amz-Meta-Colour=red").status == 200);
  CHECK(world.get("/bucket/key").header("x-amz-meta-colour") == "red");
}

TEST_CASE("configuration that is absent says so, and configuration that holds is told") {
  S3World world;
  world.put("/bucket");
  world.put("/bucket/key", "x");
  for (const auto& [query, code] :
       std::vector<std::pair<std::string, std::string>>{{"policy", "NoSuchBucketPolicy"},
                                                        {"lifecycle", "NoSuchLifecycleConfiguration"},
                                                        {"replication", "ReplicationConfigurationNotFoundError"},
                                                        {"object-lock", "ObjectLockConfigurationNotFoundError"},
                                                        {"publicAccessBlock", "NoSuchPublicAccessBlockConfiguration"}}) {
    INFO(query);
    const Answer answer = world.get("/bucket?" + query);
    CHECK(answer.status == 404);
    CHECK(answer.code() == code);
    CHECK(answer.element("BucketName") == "bucket");
    CHECK(world.get("/missing?" + query).code() == "NoSuchBucket");
  }
  CHECK(world.get("/bucket?versioning")
            .body.find("<VersioningConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
                       "</VersioningConfiguration>") != std::string::npos);
  CHECK(world.get("/bucket?encryption").element("SSEAlgorithm") == "AES256");
  CHECK(world.get("/bucket?ownershipControls").element("ObjectOwnership") == "BucketOwnerEnforced");
  for (const char* query : {"notification", "logging", "accelerate"}) {
    CHECK(world.get(std::string("/bucket?") + query).status == 200);
  }
  for (const std::string query : {"analytics", "inventory", "metrics", "intelligent-tiering"}) {
    INFO(query);
    CHECK(world.get("/bucket?" + query).element("IsTruncated") == "false");
    CHECK(world.get("/bucket?" + query + "&id=x").code() == "NoSuchConfiguration");
  }
  CHECK(world.get("/bucket/key?retention").code() == "InvalidRequest");  // the bucket has no locks
}

TEST_CASE("the headers in a URL of Signature Version 2 count as far as they are signed") {
  S3World world;
  world.put("/bucket");
  const std::string expires = std::to_string(test::kNow / 1'000'000 + 60);
  const std::string text = "PUT\n\n\n" + expires + "\nx-amz-meta-a:1\nx-amz-meta-b:2\n/bucket/key";
  const std::string signature = percent_encode(base64_encode(as_bytes(hmac_sha1(test::kSecretKey, text))), Slash::encode);
  const std::string url =
      "/bucket/key?AWSAccessKeyId=" + std::string(test::kAccessKey) + "&Expires=" + expires + "&Signature=" + signature;
  const auto put = [&](const std::string& rest) { return world.send_unsigned("PUT", url + rest, {{"content-length", "0"}}); };
  CHECK(put("&x-amz-meta-a=1&x-amz-meta-b=2&X-Amz-Meta-A=added").status == 200);
  CHECK(world.get("/bucket/key").header("x-amz-meta-a") == "1");
  CHECK(put("&x-amz-meta-a=1&x-amz-meta-b=2&x-amz-meta-c=3").status == 403);
  CHECK(put("&x-amz-meta-a=1%0Ax-amz-meta-b%3A2").status == 400);
}

TEST_CASE("acceleration can be turned off, as it is, but not on") {
  S3World world;
  const auto set = [&](const std::string& to) {
    return world.put("/bucket?accelerate", "<AccelerateConfiguration><Status>" + to + "</Status></AccelerateConfiguration>");
  };
  CHECK(set("Suspended").code() == "NoSuchBucket");
  world.put("/bucket");
  CHECK(set("Suspended").status == 200);
  CHECK(set("Enabled").status == 501);
  CHECK(set("enabled").code() == "MalformedXML");
}

TEST_CASE("a range of an object does not replace the whole") {
  S3World world;
  world.put("/bucket");
  CHECK(world.put("/bucket/key", "text", {{"content-range", "bytes 0-3/4"}}).status == 200);
  for (const char* range : {"bytes 4-7/8", "bytes 0-3/8", "bytes 0-3/*", "bytes 0-7/8"}) {
    INFO(range);
    CHECK(world.put("/bucket/key", "more", {{"content-range", range}}).status == 501);
  }
  CHECK(world.get("/bucket/key").body == "text");
}
