// What the audit log is told of S3 requests, and what a strict one holds back.
#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/fake_trail.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::FakeTrail;
using test::S3World;

namespace {

struct AuditWorld {
  FakeTrail trail;
  S3World s3{{}, &trail};
  const FakeTrail::Kept& last() const { return trail.kept.back(); }
};

}  // namespace

TEST_CASE("a request is recorded once, with who sent it and what became of it") {
  AuditWorld world;
  world.s3.put("/bucket");
  world.s3.put("/bucket/a%20b", "12345", {{"user-agent", "test/1"}});
  REQUIRE(world.trail.kept.size() == 2);
  CHECK(world.last().type == "s3");
  CHECK(world.last().source == "192.0.2.7:50312");
  CHECK(world.last().tenant == "acme");
  CHECK(world.last().principal == "arn:aws:iam::acme:root");
  CHECK(world.last().access_key == test::kAccessKey);
  CHECK(world.last().operation == "PutObject");
  CHECK(world.last().bucket == "bucket");
  CHECK(world.last().key == "a b");
  CHECK(world.last().user_agent == "test/1");
  CHECK(world.last().status == 200);
  CHECK(world.last().bytes_in == 5);
  CHECK(world.last().error.empty());
  world.s3.get("/bucket/a%20b");
  CHECK(world.last().operation == "GetObject");
  CHECK(world.last().bytes_out == 5);
  world.s3.get("/bucket/missing?versionId=null");
  CHECK(world.last().status == 404);
  CHECK(world.last().error == "NoSuchVersion");
  CHECK(world.last().version == "null");
  CHECK(world.trail.kept.size() == 4);
}

TEST_CASE("refused requests are recorded with the access key that they name, and no signature") {
  AuditWorld world;
  world.s3.send_unsigned("GET", "/bucket/key");
  CHECK(world.last().error == "AccessDenied");
  CHECK(world.last().access_key.empty());
  CHECK(world.last().tenant.empty());
  const std::string signature(64, 'a');
  const std::string authorization = "AWS4-HMAC-SHA256 Credential=STRANGER/20130524/us-east-1/s3/aws4_request, "
                                    "SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature=" + signature;
  world.s3.send_unsigned("GET", "/bucket/key", {{"x-amz-date", "20130524T000000Z"}, {"x-amz-content-sha256", "UNSIGNED-PAYLOAD"},
                                                {"authorization", authorization}});
  CHECK(world.last().error == "InvalidAccessKeyId");
  CHECK(world.last().access_key == "STRANGER");
  CHECK(world.last().bucket == "bucket");
  world.s3.send_unsigned("GET", "/bucket/key?AWSAccessKeyId=OTHER&Expires=1&Signature=" + signature);
  CHECK(world.last().access_key == "OTHER");
  world.s3.send_unsigned("GET", "/bucket/key?X-Amz-Credential=THIRD%2F20130524&X-Amz-Signature=" + signature);
  CHECK(world.last().access_key == "THIRD");
  world.s3.send_unsigned("GET", "/%zz?X-Amz-Signature=" + signature);
  CHECK(world.last().path == "/%zz");
  CHECK(world.trail.kept.size() == 5);
}

TEST_CASE("what others do in a tenant's bucket says whose it is") {
  AuditWorld world;
  world.s3.put("/bucket");
  CHECK(world.last().owner.empty());
  CHECK(world.s3.send_unsigned("GET", "/acme:bucket/key").status == 403);
  CHECK(world.last().owner == "acme");
}

TEST_CASE("health checks are not recorded") {
  AuditWorld world;
  CHECK(world.s3.send_unsigned("GET", "/health/live").status == 200);
  CHECK(world.trail.kept.empty());
}

TEST_CASE("each key of a deletion of many has a record") {
  AuditWorld world;
  world.s3.put("/bucket");
  world.s3.put("/bucket/a", "1");
  const std::string body =
      "<Delete><Object><Key>a</Key></Object><Object><Key>b</Key><VersionId>x</VersionId></Object></Delete>";
  world.s3.send("POST", "/bucket?delete", {{"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))}}, body);
  REQUIRE(world.trail.kept.size() == 5);
  CHECK(world.trail.kept[2].operation == "DeleteObjects");
  CHECK(world.trail.kept[2].key == "a");
  CHECK(world.trail.kept[2].error.empty());
  CHECK(world.trail.kept[3].key == "b");
  CHECK(world.trail.kept[3].error == "NoSuchVersion");
  CHECK(world.last().key.empty());
  CHECK(world.last().status == 200);
}

TEST_CASE("a copy says where it came from") {
  AuditWorld world;
  world.s3.put("/bucket");
  world.s3.put("/bucket/a", "1");
  world.s3.put("/bucket/b", "", {{"x-amz-copy-source", "/bucket/a"}});
  CHECK(world.last().detail == "/bucket/a");
}

TEST_CASE("with a strict log a change is answered when its record is durable, and what changes nothing as ever") {
  AuditWorld world;
  world.trail.strict = true;
  CHECK(world.s3.put("/bucket").status == 200);
  CHECK(world.last().durable);
  const Answer answer = world.s3.put("/bucket/a", "1");
  CHECK(answer.status == 200);
  CHECK(answer.has("etag"));
  CHECK(world.last().durable);
  CHECK(world.s3.get("/bucket/a").body == "1");
  CHECK_FALSE(world.last().durable);
  CHECK(world.s3.put("/other/a", "1").code() == "NoSuchBucket");
  CHECK_FALSE(world.last().durable);
  CHECK(world.trail.kept.size() == 4);
}

TEST_CASE("when a strict log breaks during a change, the client is not told that it was made") {
  AuditWorld world;
  world.s3.put("/bucket");
  world.trail.strict = world.trail.breaks = true;
  const Answer answer = world.s3.put("/bucket/a", "1");
  CHECK(answer.status == 503);
  CHECK(answer.code() == "ServiceUnavailable");
  CHECK_FALSE(answer.has("etag"));
  CHECK(world.trail.kept.size() == 2);
}

TEST_CASE("while a strict log does not work nothing is changed, and all can be read") {
  AuditWorld world;
  world.s3.put("/bucket");
  world.s3.put("/bucket/a", "1");
  world.trail.strict = true;
  world.trail.working = false;
  CHECK(world.s3.put("/bucket/a", "2").status == 503);
  CHECK(world.s3.send("DELETE", "/bucket/a").status == 503);
  CHECK(world.last().error == "ServiceUnavailable");
  CHECK(world.s3.get("/bucket/a").body == "1");
  world.trail.strict = false;
  CHECK(world.s3.put("/bucket/a", "2").status == 200);
}
