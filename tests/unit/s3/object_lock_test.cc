// Object lock as clients see it. What a lock forbids is tested with the metadata.
#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

constexpr std::string_view kMode = "x-amz-object-lock-mode", kUntil = "x-amz-object-lock-retain-until-date";

struct LockedWorld : S3World {
  LockedWorld() { CHECK(put("/bucket", "", {{"x-amz-bucket-object-lock-enabled", "true"}}).status == 200); }
  std::string in_days(int days) const { return iso_date(clock.wall() + static_cast<WallMicros>(days) * 86'400'000'000); }
  Answer lock(const std::string& mode, int days, Headers headers = {}) {
    return put("/bucket/key?retention",
               "<Retention><Mode>" + mode + "</Mode><RetainUntilDate>" + in_days(days) + "</RetainUntilDate></Retention>",
               std::move(headers));
  }
  Answer remove(const std::string& id, Headers headers = {}) {
    return send("DELETE", "/bucket/key?versionId=" + id, std::move(headers));
  }
};

std::string lock_rule(const std::string& inner) {
  return "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>" + inner +
         "</DefaultRetention></Rule></ObjectLockConfiguration>";
}

}  // namespace

TEST_CASE("a bucket with locks keeps versions and goes on to do so") {
  LockedWorld world;
  CHECK(world.get("/bucket?versioning").element("Status") == "Enabled");
  CHECK(world.get("/bucket?object-lock").element("ObjectLockEnabled") == "Enabled");
  const Answer suspend =
      world.put("/bucket?versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>");
  CHECK(suspend.status == 409);
  CHECK(suspend.code() == "InvalidBucketState");
  world.put("/plain");
  CHECK(world.get("/plain?object-lock").code() == "ObjectLockConfigurationNotFoundError");
  CHECK(world.put("/plain?object-lock", lock_rule("<Mode>GOVERNANCE</Mode><Days>1</Days>")).code() == "InvalidBucketState");
  CHECK(world.put("/plain/key", "text", {{std::string(kMode), "GOVERNANCE"}, {std::string(kUntil), world.in_days(1)}}).code() ==
        "InvalidRequest");
  CHECK(world.get("/plain/key?retention").code() == "InvalidRequest");
}

TEST_CASE("what a bucket locks by default holds for each new version") {
  LockedWorld world;
  CHECK(world.put("/bucket?object-lock", lock_rule("<Mode>COMPLIANCE</Mode><Days>0</Days>")).code() == "InvalidRetentionPeriod");
  CHECK(world.put("/bucket?object-lock", lock_rule("<Mode>compliance</Mode><Days>1</Days>")).code() == "MalformedXML");
  CHECK(world.put("/bucket?object-lock", lock_rule("<Mode>COMPLIANCE</Mode><Days>1</Days><Years>1</Years>"))
            .code() == "MalformedXML");
  CHECK(world.put("/bucket?object-lock", lock_rule("<Mode>COMPLIANCE</Mode><Days>2</Days>")).status == 200);
  CHECK(world.get("/bucket?object-lock").element("Days") == "2");
  const std::string id = world.put("/bucket/key", "text").header("x-amz-version-id");
  const Answer head = world.send("HEAD", "/bucket/key");
  CHECK(head.header(kMode) == "COMPLIANCE");
  CHECK(head.header(kUntil) == world.in_days(2));
  CHECK(world.remove(id).code() == "AccessDenied");
  CHECK(world.remove(id, {{"x-amz-bypass-governance-retention", "true"}}).code() == "AccessDenied");
  world.clock.advance(std::chrono::hours(48));
  CHECK(world.remove(id).status == 204);
}

TEST_CASE("governance is shortened by who bypasses it, and compliance by nobody") {
  LockedWorld world;
  const std::string id = world.put("/bucket/key", "text").header("x-amz-version-id");
  CHECK(world.get("/bucket/key?retention").code() == "NoSuchObjectLockConfiguration");
  CHECK(world.lock("GOVERNANCE", -1).code() == "InvalidArgument");
  CHECK(world.lock("GOVERNANCE", 5).status == 200);
  CHECK(world.get("/bucket/key?retention").element("Mode") == "GOVERNANCE");
  CHECK(world.lock("GOVERNANCE", 3).code() == "AccessDenied");
  CHECK(world.lock("GOVERNANCE", 3, {{"x-amz-bypass-governance-retention", "true"}}).status == 200);
  CHECK(world.lock("COMPLIANCE", 6).code() == "AccessDenied");
  CHECK(world.lock("COMPLIANCE", 6, {{"x-amz-bypass-governance-retention", "true"}}).status == 200);
  CHECK(world.lock("COMPLIANCE", 5, {{"x-amz-bypass-governance-retention", "true"}}).code() == "AccessDenied");
  CHECK(world.send("DELETE", "/bucket/key").status == 204);  // a marker is always allowed
  CHECK(world.get("/bucket/key?versionId=" + id).body == "text");
  CHECK(world.lock("COMPLIANCE", 9).status == 405);  // nothing locks a marker
}

TEST_CASE("a legal hold keeps a version until it is taken off") {
  LockedWorld world;
  const auto hold = [&](const std::string& status) {
    return world.put("/bucket/key?legal-hold", "<LegalHold><Status>" + status + "</Status></LegalHold>");
  };
  const std::string id = world.put("/bucket/key", "text", {{"x-amz-object-lock-legal-hold", "ON"}}).header("x-amz-version-id");
  CHECK(world.get("/bucket/key?legal-hold").element("Status") == "ON");
  CHECK(world.get("/bucket/key").header("x-amz-object-lock-legal-hold") == "ON");
  CHECK(world.remove(id, {{"x-amz-bypass-governance-retention", "true"}}).code() == "AccessDenied");
  CHECK(hold("on").code() == "MalformedXML");
  CHECK(hold("OFF").status == 200);
  CHECK(world.remove(id).status == 204);
}

TEST_CASE("to make a bucket with locks takes more than to make a bucket") {
  S3World world;
  const std::string policy = R"({"Statement":{"Effect":"Allow","Action":"s3:CreateBucket","Resource":"*"}})";
  world.credentials.add("AKIAALICE", test::user("acme", "alice", policy));
  world.sender = "AKIAALICE";
  CHECK(world.put("/bucket", "", {{"x-amz-bucket-object-lock-enabled", "true"}}).code() == "AccessDenied");
  CHECK(world.put("/bucket").status == 200);
}
