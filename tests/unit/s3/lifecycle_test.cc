// Lifecycle rules as clients set and read them: what is taken, what is refused and how.
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/bucket/lifecycle_body.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

std::string lifecycle_document(const std::string& rules) {
  return "<LifecycleConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + rules + "</LifecycleConfiguration>";
}
std::string lifecycle_rule(const std::string& content) {
  return "<Rule><ID>r</ID><Status>Enabled</Status>" + content + "</Rule>";
}

const std::string kNoCondition = "<Filter></Filter>";
const std::string kOneDay = "<Expiration><Days>1</Days></Expiration>";
const std::string kTag = "<Tag><Key>k</Key><Value>v</Value></Tag>";

}  // namespace

TEST_CASE("a bucket has the lifecycle rules that it was given, until they are deleted") {
  S3World world;
  world.put("/box");
  CHECK(world.get("/box?lifecycle").code() == "NoSuchLifecycleConfiguration");
  CHECK(world.send("DELETE", "/box?lifecycle").status == 204);

  const std::string rules = lifecycle_document(
      "<Rule><ID>logs &amp; more</ID><Filter><And><Prefix>logs/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag>"
      "<Tag><Key>l</Key><Value></Value></Tag><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan>"
      "<ObjectSizeLessThan>1000</ObjectSizeLessThan></And></Filter><Status>Enabled</Status>"
      "<Expiration><Date>2030-01-01T00:00:00.000Z</Date></Expiration><NoncurrentVersionExpiration>"
      "<NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>5</NewerNoncurrentVersions>"
      "</NoncurrentVersionExpiration></Rule>"
      "<Rule><ID>uploads</ID><Filter></Filter><Status>Disabled</Status><AbortIncompleteMultipartUpload>"
      "<DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>"
      "<Rule><ID>markers</ID><Filter><Prefix></Prefix></Filter><Status>Enabled</Status><Expiration>"
      "<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration></Rule>");
  const Answer put = world.put("/box?lifecycle", rules);
  CHECK(put.status == 200);
  CHECK(put.header("x-amz-transition-default-minimum-object-size") == "all_storage_classes_128K");
  const Answer read = world.get("/box?lifecycle");
  CHECK(read.status == 200);
  CHECK(read.body.ends_with(rules));
  CHECK(read.header("x-amz-transition-default-minimum-object-size") == "all_storage_classes_128K");

  CHECK(world.send("DELETE", "/box?lifecycle").status == 204);
  CHECK(world.get("/box?lifecycle").code() == "NoSuchLifecycleConfiguration");
}

TEST_CASE("the older form, with a prefix alone, comes back as it was") {
  S3World world;
  world.put("/box");
  const std::string rules =
      lifecycle_document("<Rule><ID>old</ID><Prefix>tmp/</Prefix><Status>Enabled</Status>" + kOneDay + "</Rule>");
  CHECK(world.put("/box?lifecycle", rules).status == 200);
  CHECK(world.get("/box?lifecycle").body.ends_with(rules));
}

TEST_CASE("rules without an id get one each") {
  S3World world;
  world.put("/box");
  const std::string nameless = "<Rule><Filter></Filter><Status>Enabled</Status>" + kOneDay + "</Rule>";
  CHECK(world.put("/box?lifecycle", lifecycle_document(nameless + nameless)).status == 200);
  const auto ids = world.get("/box?lifecycle").elements("ID");
  REQUIRE(ids.size() == 2);
  CHECK_FALSE(ids[0].empty());
  CHECK(ids[0] != ids[1]);
}

TEST_CASE("from which size on objects would move is read back as it was set") {
  S3World world;
  world.put("/box");
  const S3World::Headers by_class = {{"x-amz-transition-default-minimum-object-size", "varies_by_storage_class"}};
  CHECK(world.put("/box?lifecycle", lifecycle_document(lifecycle_rule(kNoCondition + kOneDay)), by_class).status == 200);
  CHECK(world.get("/box?lifecycle").header(by_class[0].name) == "varies_by_storage_class");
  const S3World::Headers unknown = {{"x-amz-transition-default-minimum-object-size", "any"}};
  CHECK(world.put("/box?lifecycle", lifecycle_document(lifecycle_rule(kNoCondition + kOneDay)), unknown)
            .code() == "InvalidRequest");
}

TEST_CASE("transitions lead to classes that there are, and come back as they were set") {
  S3World world;
  world.data.classes = {"GLACIER_IR", "REDUCED_REDUNDANCY", "STANDARD_IA"};
  world.put("/box");
  const auto move = [](const std::string& when, const std::string& where) {
    return "<Transition>" + when + "<StorageClass>" + where + "</StorageClass></Transition>";
  };
  const std::string good =
      kNoCondition + move("<Days>0</Days>", "STANDARD_IA") + move("<Days>90</Days>", "GLACIER_IR") +
      "<NoncurrentVersionTransition><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions>"
      "<StorageClass>REDUCED_REDUNDANCY</StorageClass></NoncurrentVersionTransition><Expiration><Days>91</Days></Expiration>";
  CHECK(world.put("/box?lifecycle", lifecycle_document(lifecycle_rule(good))).status == 200);
  const std::string read = world.get("/box?lifecycle").body;
  CHECK(read.ends_with(good.substr(kNoCondition.size()) + "</Rule></LifecycleConfiguration>"));
  const std::string by_date = move("<Date>2030-01-01T00:00:00.000Z</Date>", "STANDARD_IA");
  CHECK(world.put("/box?lifecycle", lifecycle_document(lifecycle_rule("<Prefix></Prefix>" + by_date))).status == 200);

  const std::string later = move("<Days>90</Days>", "STANDARD_IA");
  struct Case {
    std::string actions;
    const char* code;
  };
  for (const Case& c : {Case{move("<Days>1</Days>", "ONEZONE_IA"), "InvalidStorageClass"},
                        Case{move("<Days>1</Days>", "GLACIER"), "InvalidStorageClass"},
                        Case{move("<Days>1</Days>", "STANDARD"), "InvalidStorageClass"},
                        Case{move("<Days>1</Days>", ""), "InvalidStorageClass"},
                        Case{move("", "STANDARD_IA"), "MalformedXML"},
                        Case{"<Transition><Days>1</Days></Transition>", "MalformedXML"},
                        Case{move("<Days>-1</Days>", "STANDARD_IA"), "InvalidArgument"},
                        Case{later + later, "InvalidRequest"},
                        Case{later + move("<Days>90</Days>", "GLACIER_IR"), "InvalidArgument"},
                        Case{later + "<Expiration><Days>90</Days></Expiration>", "InvalidArgument"},
                        Case{by_date + "<Expiration><Days>90</Days></Expiration>", "InvalidRequest"},
                        Case{"<NoncurrentVersionTransition><StorageClass>GLACIER_IR</StorageClass></NoncurrentVersionTransition>",
                             "MalformedXML"}}) {
    INFO(c.actions);
    CHECK(world.put("/box?lifecycle", lifecycle_document(lifecycle_rule(kNoCondition + c.actions))).code() == c.code);
  }
}

TEST_CASE("rules that are wrong or cannot be carried out are refused, and the old ones stay") {
  S3World world;
  world.put("/box");
  const std::string good = lifecycle_document(lifecycle_rule(kNoCondition + kOneDay));
  world.put("/box?lifecycle", good);
  const auto expiration = [](const std::string& content) { return kNoCondition + "<Expiration>" + content + "</Expiration>"; };
  const auto noncurrent = [](const std::string& content) {
    return kNoCondition + "<NoncurrentVersionExpiration>" + content + "</NoncurrentVersionExpiration>";
  };
  const auto filter = [](const std::string& content) { return "<Filter>" + content + "</Filter>" + kOneDay; };
  const std::string abortion =
      "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>";
  const std::string markers = "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>";
  struct Case {
    std::string rules;
    const char* code;
  };
  const Case cases[] = {
      {"", "MalformedXML"},
      {"<Rules></Rules>", "MalformedXML"},
      {lifecycle_rule(kNoCondition), "InvalidRequest"},
      {lifecycle_rule("<Prefix></Prefix>" + filter("<Prefix>a</Prefix>")), "MalformedXML"},
      {lifecycle_rule(kNoCondition + kOneDay) + lifecycle_rule(kNoCondition + kOneDay), "InvalidArgument"},
      {"<Rule><ID>a</ID><Status>enabled</Status>" + kNoCondition + kOneDay + "</Rule>", "MalformedXML"},
      {"<Rule><ID>a</ID>" + kNoCondition + kOneDay + "</Rule>", "MalformedXML"},
      {"<Rule><ID>" + std::string(256, 'a') + "</ID><Status>Enabled</Status>" + kNoCondition + kOneDay +
           "</Rule>",
       "InvalidArgument"},
      {lifecycle_rule(expiration("<Days>0</Days>")), "InvalidArgument"},
      {lifecycle_rule(expiration("<Days>-1</Days>")), "InvalidArgument"},
      {lifecycle_rule(expiration("<Days>2147483648</Days>")), "InvalidArgument"},
      {lifecycle_rule(expiration("<Days>soon</Days>")), "MalformedXML"},
      {lifecycle_rule(expiration("<Days>1</Days><Date>2030-01-01T00:00:00Z</Date>")), "MalformedXML"},
      {lifecycle_rule(
           expiration("<Days>1</Days><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>")),
       "MalformedXML"},
      {lifecycle_rule(expiration("")), "MalformedXML"},
      {lifecycle_rule(expiration("<Date>2030-01-01T00:00:01Z</Date>")), "InvalidArgument"},
      {lifecycle_rule(expiration("<Date>1.1.2030</Date>")), "MalformedXML"},
      {lifecycle_rule(noncurrent("<NewerNoncurrentVersions>0</NewerNoncurrentVersions>")), "InvalidArgument"},
      {lifecycle_rule(noncurrent("<NoncurrentDays>0</NoncurrentDays>")), "InvalidArgument"},
      {lifecycle_rule(filter("<Prefix>a</Prefix>" + kTag)), "MalformedXML"},
      {lifecycle_rule(filter("<And></And>")), "MalformedXML"},
      {lifecycle_rule(filter("<And>" + kTag + kTag + "</And>")), "InvalidRequest"},
      {lifecycle_rule(filter("<Tag><Key></Key><Value>v</Value></Tag>")), "InvalidRequest"},
      {lifecycle_rule(filter("<And><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan><ObjectSizeLessThan>9</"
                             "ObjectSizeLessThan></And>")),
       "InvalidRequest"},
      {lifecycle_rule("<Filter>" + kTag + "</Filter>" + abortion), "InvalidRequest"},
      {lifecycle_rule("<Filter><ObjectSizeLessThan>9</ObjectSizeLessThan></Filter>" + abortion),
       "InvalidRequest"},
      {lifecycle_rule("<Filter>" + kTag + "</Filter>" + markers), "InvalidRequest"},
      {lifecycle_rule(kNoCondition +
                      "<Transition><Days>30</Days><StorageClass>GLACIER</StorageClass></Transition>"),
       "InvalidStorageClass"},
      {lifecycle_rule(kNoCondition + kOneDay +
                      "<NoncurrentVersionTransition><NoncurrentDays>30</NoncurrentDays>"
                      "<StorageClass>STANDARD_IA</StorageClass></NoncurrentVersionTransition>"),
       "InvalidStorageClass"},
      {lifecycle_rule(kNoCondition + kOneDay + "<Unknown>1</Unknown>"), "MalformedXML"},
  };
  for (const Case& c : cases) {
    INFO(c.rules);
    const Answer answer = world.put("/box?lifecycle", lifecycle_document(c.rules));
    CHECK(answer.status == 400);
    CHECK(answer.code() == c.code);
  }
  std::string many;
  for (int i = 0; i <= 1000; ++i) many += "<Rule><Status>Enabled</Status>" + kNoCondition + kOneDay + "</Rule>";
  CHECK(world.put("/box?lifecycle", lifecycle_document(many)).code() == "MalformedXML");
  CHECK(world.get("/box?lifecycle").body.ends_with(good.substr(good.find("<Expiration>"))));
}

TEST_CASE("clients are told when an object expires and an upload is aborted") {
  S3World world;
  world.put("/box");
  CHECK_FALSE(world.put("/box/logs/a", "text").has("x-amz-expiration"));
  const std::string abortion =
      "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>";
  world.put(
      "/box?lifecycle",
      lifecycle_document("<Rule><ID>a b</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter>" +
                         kOneDay + abortion + "</Rule>"));
  const WallMicros day = 86'400'000'000, midnight = world.clock.wall() / day * day;
  const std::string expected = "expiry-date=\"" + http_date(midnight + 2 * day) + "\", rule-id=\"a%20b\"";
  CHECK(world.put("/box/logs/a", "text").header("x-amz-expiration") == expected);
  CHECK(world.get("/box/logs/a").header("x-amz-expiration") == expected);
  CHECK(world.send("HEAD", "/box/logs/a").header("x-amz-expiration") == expected);
  CHECK_FALSE(world.put("/box/photo", "text").has("x-amz-expiration"));
  const Answer upload = world.send("POST", "/box/logs/film?uploads");
  CHECK(upload.header("x-amz-abort-date") == http_date(midnight + 3 * day));
  CHECK(upload.header("x-amz-abort-rule-id") == "a%20b");
}
