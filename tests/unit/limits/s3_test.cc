// What clients see of quotas and rates.
#include "limits_world.h"

namespace gabion::test {
namespace {

TEST_CASE("what is over a quota of bytes is refused, what frees or replaces it is not") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  CHECK(w.put("/bucket/a", 600).status == 200);
  const Answer refused = w.put("/bucket/b", 401);
  CHECK(refused.status == 403);
  CHECK(refused.code() == "QuotaExceeded");
  CHECK(w.put("/bucket/b", 400).status == 200);
  CHECK(w.put("/bucket/a", 599).status == 200);
  CHECK(w.put("/bucket/a", 600).status == 200);
  CHECK(w.put("/bucket/a", 601).code() == "QuotaExceeded");
  CHECK(w.put("/bucket/empty", 0).status == 200);
  CHECK(w.send("GET", "/bucket/a").status == 200);
  CHECK(w.send("DELETE", "/bucket/a").status == 204);
  CHECK(w.put("/bucket/c", 600).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(10);
  w.tell();
  CHECK(w.put("/bucket/c", 500).status == 200);  // less than there was, though over the quota
  CHECK(w.put("/bucket/d", 1).code() == "QuotaExceeded");
  w.acme.tenant.clear_limits();
  w.tell();
  CHECK(w.put("/bucket/d", 5000).status == 200);
}

TEST_CASE("a quota counts from the first request after a restart") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  REQUIRE(w.put("/bucket/a", 900).status == 200);
  w.restart();
  CHECK(w.put("/bucket/b", 101).code() == "QuotaExceeded");
  w.restart();
  CHECK(w.put("/bucket/b", 100).status == 200);
}

TEST_CASE("objects, buckets, and a bucket of its own have quotas") {
  LimitsWorld w;
  w.acme.tenant.mutable_limits()->set_buckets(2);
  w.limits_of_bucket("few").set_objects(1);
  w.tell();
  CHECK(w.put("/few", 0).status == 200);
  CHECK(w.put("/many", 0).status == 200);
  const Answer third = w.put("/third", 0);
  CHECK(third.status == 400);
  CHECK(third.code() == "TooManyBuckets");
  CHECK(w.put("/few", 0).code() != "TooManyBuckets");  // it has that one
  CHECK(w.put("/few/a", 1).status == 200);
  CHECK(w.put("/few/b", 1).code() == "QuotaExceeded");
  CHECK(w.put("/few/a", 2).status == 200);
  CHECK(w.send("POST", "/few/big?uploads", {}, "").code() == "QuotaExceeded");
  CHECK(w.put("/many/a", 1).status == 200);
  CHECK(w.put("/many/b", 1).status == 200);
}

TEST_CASE("a copy counts as much as what it is of") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  REQUIRE(w.put("/bucket/a", 400).status == 200);
  const S3World::Headers source = {{"x-amz-copy-source", "bucket/a"}};
  CHECK(w.put("/bucket/b", 0, source).status == 200);
  CHECK(w.put("/bucket/c", 0, source).code() == "QuotaExceeded");
}

TEST_CASE("a body of unknown length is refused when it has passed the quota") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  const S3World::Headers chunked = {{"transfer-encoding", "chunked"}};
  const std::string piece(400, 'x');
  CHECK(w.send("PUT", "/bucket/a", chunked, piece + piece, {piece, piece}).status == 200);
  CHECK(w.send("PUT", "/bucket/b", chunked, piece, {piece}).code() == "QuotaExceeded");
  CHECK(w.base.data.counts().dropped == 1);
}

TEST_CASE("an upload from a form counts like any other") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  const std::string policy = R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:PutObject",)"
                             R"("Resource":"arn:aws:s3:::bucket/*"}})";
  REQUIRE(w.send("PUT", "/bucket?policy", {}, policy).status == 204);
  w.limits_of_bucket("bucket").set_bytes(1000);
  w.tell();
  const auto post = [&](const std::string& key) {
    const std::string part = "--frontier\r\nContent-Disposition: form-data; name=";
    const std::string form = part + "\"key\"\r\n\r\n" + key + "\r\n" + part + "\"file\"; filename=\"a\"\r\n\r\n" +
                             std::string(600, 'x') + "\r\n--frontier--\r\n";
    const S3World::Headers headers = {{"content-type", "multipart/form-data; boundary=frontier"},
                                      {"content-length", std::to_string(form.size())}};
    return w.run(w.base.head("POST", "/acme:bucket", headers), {form});
  };
  CHECK(post("a").status == 204);
  CHECK(post("a").status == 204);
  CHECK(post("b").code() == "QuotaExceeded");
}

TEST_CASE("every version counts until it is removed for good") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  const std::string enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  REQUIRE(w.send("PUT", "/bucket?versioning", {}, enabled).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  const std::string first = w.put("/bucket/a", 400).header("x-amz-version-id");
  CHECK(w.put("/bucket/a", 400).status == 200);
  CHECK(w.put("/bucket/a", 400).code() == "QuotaExceeded");
  CHECK(w.send("DELETE", "/bucket/a").status == 204);  // leaves a marker, and frees nothing
  CHECK(w.put("/bucket/a", 400).code() == "QuotaExceeded");
  CHECK(w.send("DELETE", "/bucket/a?versionId=" + first).status == 204);
  CHECK(w.put("/bucket/a", 400).status == 200);
}

TEST_CASE("while a group of the metadata does not answer, nothing is let in that may be over a quota") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.acme.tenant.mutable_limits()->set_bytes(1000);
  w.tell();
  w.counted.down = true;
  CHECK(w.put("/bucket/a", 1).code() == "ServiceUnavailable");
  w.counted.down = false;
  CHECK(w.put("/bucket/a", 1).status == 200);
  w.counted.down = true;
  CHECK(w.put("/bucket/b", 900).status == 200);  // by what is known
  CHECK(w.put("/bucket/c", 100).code() == "ServiceUnavailable");
  CHECK(w.send("GET", "/bucket/a").status == 200);
}

TEST_CASE("requests over a rate are told to slow down") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.limits_of_bucket("bucket").set_requests_per_second(3);
  w.tell();
  for (int i = 0; i < 3; ++i) CHECK(w.put("/bucket/a", 1).status == 200);
  const Answer refused = w.put("/bucket/a", 1);
  CHECK(refused.status == 503);
  CHECK(refused.code() == "SlowDown");
  CHECK(refused.header("Retry-After") == "1");
  CHECK(w.put("/other", 0).status == 200);
  w.base.clock.advance(std::chrono::seconds(1));
  CHECK(w.put("/bucket/a", 1).status == 200);
}

TEST_CASE("strangers who are refused use up nothing of a tenant's rate") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0, {{"x-amz-object-ownership", "ObjectWriter"}}).status == 200);
  w.acme.tenant.mutable_limits()->set_requests_per_second(3);
  w.tell();
  for (int i = 0; i < 10; ++i) CHECK(w.run(w.base.head("GET", "/acme:bucket/a"), {}).code() == "AccessDenied");
  CHECK(w.put("/bucket/a", 1).status == 200);
}

TEST_CASE("a page of a website is one request") {
  LimitsWorld w;
  REQUIRE(w.put("/site", 0).status == 200);
  const std::string website = "<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument></WebsiteConfiguration>";
  REQUIRE(w.send("PUT", "/site?website", {}, website).status == 200);
  w.limits_of_bucket("site").set_requests_per_second(3);
  w.tell();
  const auto visit = [&] { return w.run(w.base.head("GET", "/", {{"host", "site.web.example.com"}}), {}).status; };
  for (int i = 0; i < 3; ++i) CHECK(visit() == 403);
  CHECK(visit() == 503);
}

TEST_CASE("without any limit the metadata is not asked for what is stored") {
  LimitsWorld w;
  REQUIRE(w.put("/bucket", 0).status == 200);
  w.limits_of_bucket("bucket").set_requests_per_second(1000);
  w.tell();
  for (int i = 0; i < 10; ++i) CHECK(w.put("/bucket/a", 1000).status == 200);
  CHECK(w.counted.readings == 0);
}

}  // namespace
}  // namespace gabion::test
