// Tags of objects and buckets, and what policies can make of them.
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/tags.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

std::string tagging(const std::vector<std::pair<std::string, std::string>>& tags) {
  std::string out = "<Tagging><TagSet>";
  for (const auto& [key, value] : tags) out += "<Tag><Key>" + key + "</Key><Value>" + value + "</Value></Tag>";
  return out + "</TagSet></Tagging>";
}

// "a=b,c=d" of a GetObjectTagging.
std::string tags_of(S3World& world, const std::string& target) {
  const Answer answer = world.get(target + "?tagging");
  if (answer.status != 200) return answer.code();
  const auto keys = answer.elements("Key"), values = answer.elements("Value");
  std::string out;
  for (std::size_t i = 0; i < keys.size(); ++i) out += (i == 0 ? "" : ",") + keys[i] + "=" + values[i];
  return out;
}

std::string repeated(int count, const std::string& text) {
  std::string out;
  for (int i = 0; i < count; ++i) out += text;
  return out;
}

}  // namespace

TEST_CASE("an object has the tags that it was given last, and nothing else of it changes") {
  S3World world;
  world.put("/box");
  world.put("/box/key", "text", {{"x-amz-tagging", "team=storage&note=a%20b+c"}, {"x-amz-meta-a", "b"}});
  CHECK(tags_of(world, "/box/key") == "team=storage,note=a b c");
  const Answer before = world.get("/box/key");
  CHECK(before.header("x-amz-tagging-count") == "2");
  world.clock.advance(std::chrono::hours(1));
  CHECK(world.put("/box/key?tagging", tagging({{"stage", "test"}})).status == 200);
  CHECK(tags_of(world, "/box/key") == "stage=test");
  const Answer after = world.send("HEAD", "/box/key");
  CHECK(after.header("x-amz-tagging-count") == "1");
  CHECK(after.header("Last-Modified") == before.header("Last-Modified"));
  CHECK(after.header("x-amz-meta-a") == "b");
  CHECK(world.send("DELETE", "/box/key?tagging").status == 204);
  CHECK(tags_of(world, "/box/key").empty());
  CHECK_FALSE(world.get("/box/key").has("x-amz-tagging-count"));
  CHECK(world.put("/box/none?tagging", tagging({{"a", "b"}})).code() == "NoSuchKey");
  CHECK(tags_of(world, "/box/none") == "NoSuchKey");
}

TEST_CASE("tags keep to AWS's limits") {
  S3World world;
  world.put("/box");
  world.put("/box/key", "text");
  const std::string umlauts = repeated(128, "ä");  // characters count, not bytes
  std::vector<std::pair<std::string, std::string>> many;
  for (int i = 0; i < 10; ++i) many.emplace_back("key" + std::to_string(i), "");
  CHECK(world.put("/box/key?tagging", tagging(many)).status == 200);
  many.emplace_back("one", "more");
  CHECK(world.put("/box?tagging", tagging(many)).status == 204);
  for (const auto& [body, code] : std::vector<std::pair<std::string, std::string>>{
           {tagging(many), "InvalidTag"},
           {tagging({{"a", "1"}, {"a", "2"}}), "InvalidTag"},
           {tagging({{"aws:a", "1"}}), "InvalidTag"},
           {tagging({{"", "1"}}), "InvalidTag"},
           {tagging({{"a", "{}"}}), "InvalidTag"},
           {tagging({{umlauts + "x", "1"}}), "InvalidTag"},
           {tagging({{"a", repeated(257, "v")}}), "InvalidTag"},
           {"<Tagging><TagSet><Tag><Key>a</Key></Tag></TagSet></Tagging>", "MalformedXML"},
           {"<Tagging><Tag/></Tagging>", "MalformedXML"},
           {"", "MalformedXML"}}) {
    INFO(body);
    CHECK(world.put("/box/key?tagging", body).code() == code);
  }
  CHECK(world.put("/box/key?tagging", tagging({{umlauts, repeated(256, "v")}})).status == 200);
  for (const char* header : {"a=1&a=2", "a=%zz", "=1", "a=1,b=2"}) {
    INFO(header);
    CHECK(world.put("/box/key", "text", {{"x-amz-tagging", header}}).code() == "InvalidArgument");
  }
  CHECK(world.put("/box/key", "text", {{"x-amz-tagging", "a=%7B"}}).code() == "InvalidTag");
}

TEST_CASE("a copy has its source's tags or its own, and a multipart object those that it was begun with") {
  S3World world;
  world.put("/box");
  world.put("/box/source", "text", {{"x-amz-tagging", "a=1"}});
  const auto copy = [&](S3World::Headers headers) {
    headers.push_back({"x-amz-copy-source", "/box/source"});
    const Answer answer = world.put("/box/copy", "", std::move(headers));
    return answer.status == 200 ? tags_of(world, "/box/copy") : answer.code();
  };
  CHECK(copy({}) == "a=1");
  CHECK(copy({{"x-amz-metadata-directive", "REPLACE"}}) == "a=1");
  CHECK(copy({{"x-amz-tagging", "b=2"}}) == "a=1");
  CHECK(copy({{"x-amz-tagging", "b=2"}, {"x-amz-tagging-directive", "REPLACE"}}) == "b=2");
  CHECK(copy({{"x-amz-tagging-directive", "REPLACE"}}).empty());
  CHECK(copy({{"x-amz-tagging-directive", "MOVE"}}) == "InvalidArgument");

  const Answer begun = world.send("POST", "/box/parts?uploads", {{"x-amz-tagging", "c=3"}}, "");
  const std::string upload = "/box/parts?uploadId=" + begun.element("UploadId");
  const Answer part = world.put(upload + "&partNumber=1", "text");
  world.send("POST", upload, {}, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part.header("ETag") +
                                     "</ETag></Part></CompleteMultipartUpload>");
  CHECK(tags_of(world, "/box/parts") == "c=3");
}

TEST_CASE("a bucket has tags, from its creation if it is told to") {
  S3World world;
  CHECK(world.put("/box", "<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>1</Value></Tag></Tags>"
                          "</CreateBucketConfiguration>").status == 200);
  CHECK(tags_of(world, "/box") == "a=1");
  CHECK(world.put("/box?tagging", tagging({{"b", "2"}})).status == 204);
  CHECK(tags_of(world, "/box") == "b=2");
  CHECK(world.send("DELETE", "/box?tagging").status == 204);
  CHECK(tags_of(world, "/box") == "NoSuchTagSet");
}

TEST_CASE("policies decide by the tags that an object has, and by those that it is given") {
  S3World world;
  world.put("/box");
  world.put("/box/open", "text", {{"x-amz-tagging", "Access=public"}});
  world.put("/box/closed", "text", {{"x-amz-tagging", "Access=staff"}});
  world.put("/box/plain", "text");
  const auto policy = [&](const std::string& effect, const std::string& action, const std::string& condition) {
    const std::string text = R"({"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::box/*"},
        {"Effect":")" + effect + R"(","Principal":"*","Action":")" + action +
                             R"(","Resource":"arn:aws:s3:::box/*","Condition":)" +
                             condition + "}]}";
    REQUIRE(world.put("/box?policy", text).status == 204);
  };
  policy("Deny", "s3:GetObject", R"({"StringNotEquals":{"s3:ExistingObjectTag/access":"public"}})");
  CHECK(world.send_unsigned("GET", "/acme:box/open").status == 200);
  CHECK(world.send_unsigned("GET", "/acme:box/closed").status == 403);
  CHECK(world.send_unsigned("GET", "/acme:box/plain").status == 403);
  // Also when it is only the source of a copy.
  world.credentials.add("BOB", test::user("acme", "bob", R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}})"));
  world.sender = "BOB";
  CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", "/box/open"}}).status == 200);
  CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", "/box/closed"}}).status == 403);

  world.sender = test::kAccessKey;
  policy("Deny", "s3:PutObjectTagging", R"({"StringEquals":{"s3:RequestObjectTag/access":"public"}})");
  world.sender = "BOB";
  CHECK(world.put("/box/new", "text", {{"x-amz-tagging", "access=public"}}).status == 403);
  CHECK(world.put("/box/new", "text", {{"x-amz-tagging", "access=staff"}}).status == 200);
  CHECK(world.put("/box/new?tagging", tagging({{"access", "public"}})).status == 403);
  CHECK(world.put("/box/new?tagging", tagging({{"access", "staff"}})).status == 200);

  world.sender = test::kAccessKey;
  policy("Deny", "s3:PutObjectTagging", R"({"ForAnyValue:StringNotEquals":{"s3:RequestObjectTagKeys":["team","stage"]}})");
  world.sender = "BOB";
  CHECK(world.put("/box/new?tagging", tagging({{"team", "a"}, {"stage", "b"}})).status == 200);
  CHECK(world.put("/box/new?tagging", tagging({{"team", "a"}, {"other", "b"}})).status == 403);

  // A copy is given those of its source, whatever a header says that it takes no notice of.
  const auto copy = [&](const std::string& source) {
    return world.put("/box/copy", "", {{"x-amz-copy-source", "/box/" + source}, {"x-amz-tagging", "access=staff"}}).status;
  };
  world.sender = test::kAccessKey;
  for (const char* action : {"s3:PutObjectTagging", "s3:PutObject"}) {
    policy("Deny", action, R"({"StringEquals":{"s3:RequestObjectTag/access":"public"}})");
    CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", "/box/open"}}).status == 403);
    CHECK(copy("open") == 403);
    CHECK(copy("closed") == 200);
  }
  policy("Deny", "s3:PutObject", R"({"StringNotEquals":{"s3:RequestObjectTag/access":"staff"}})");
  CHECK(copy("plain") == 403);
}
