// What one API writes, the other reads.
#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

struct BothWorld : SwiftWorld {
  BothWorld() {
    use_default_tenant();
    put("/both");
  }
};

TEST_CASE("swift and S3 have the same metadata") {
  BothWorld world;
  world.put("/both/a", "text", {{"x-object-meta-color", "red"}, {"cache-control", "no-cache"}, {"content-type", "a/b"}});
  const Answer through_s3 = world.s3("GET", "/both/a");
  CHECK(through_s3.header("x-amz-meta-color") == "red");
  CHECK(through_s3.header("cache-control") == "no-cache");
  CHECK(through_s3.header("content-type") == "a/b");
  world.s3("PUT", "/both/b", {{"x-amz-meta-size", "big"}, {"content-encoding", "gzip"}, {"x-amz-tagging", "k=v"}}, "text");
  CHECK(world.head("/both/b").header("x-object-meta-size") == "big");
  CHECK(world.head("/both/b").header("content-encoding") == "gzip");
  world.post("/both/b");
  CHECK(world.s3("HEAD", "/both/b").header("x-amz-tagging-count") == "1");
}

TEST_CASE("swift shows an S3 multipart object as a large object without segments") {
  BothWorld world;
  const std::string upload = world.s3("POST", "/both/big?uploads").element("UploadId");
  const std::string etag = world.s3("PUT", "/both/big?partNumber=1&uploadId=" + upload, {}, "text").header("etag");
  const std::string parts = "<Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part>";
  world.s3("POST", "/both/big?uploadId=" + upload, {}, "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>");
  const Answer answer = world.get("/both/big");
  CHECK(answer.body == "text");
  CHECK(answer.header("x-static-large-object") == "True");
  CHECK(answer.header("etag") == world.s3("HEAD", "/both/big").header("etag"));
  CHECK(world.get("/both/big?part-number=1").header("x-parts-count") == "1");
  CHECK(world.get("/both/big?multipart-manifest=get").body == "[]");
  CHECK(world.put("/both/moved?multipart-manifest=put", "[]").status == 400);
  world.send("COPY", "/both/big?multipart-manifest=get", {{"destination", "both/copy"}});
  CHECK(world.get("/both/copy").body == "text");
  world.put("/both/joined?multipart-manifest=put", R"([{"path":"/both/copy"},{"path":"/both/copy"}])");
  CHECK(world.s3("GET", "/both/joined").body == "texttext");
  CHECK(world.remove("/both/big?multipart-manifest=delete").body.starts_with("Number Deleted: 1\n"));
}

TEST_CASE("swift never serves an object that is encrypted with a customer's key") {
  BothWorld world;
  const std::string key(32, 'k');
  const std::string sse = "x-amz-server-side-encryption-customer-";
  const SwiftWorld::Headers headers{{sse + "algorithm", "AES256"},
                                    {sse + "key", base64_encode(as_bytes(key))},
                                    {sse + "key-md5", base64_encode(as_bytes(md5(as_bytes(key))))}};
  REQUIRE(world.s3("PUT", "/both/secret", headers, "text").status == 200);
  world.put("/both/link", "", {{"x-symlink-target", "both/secret"}});
  world.put("/both/dynamic", "", {{"x-object-manifest", "both/secret"}});
  for (const char* path : {"/both/secret", "/both/link", "/both/dynamic"}) CHECK(world.get(path).status == 400);
  CHECK(world.send("COPY", "/both/secret", {{"destination", "both/copy"}}).status == 400);
  CHECK(world.remove("/both/secret").status == 204);
}

TEST_CASE("a bucket policy holds for swift, also its conditions on listings") {
  BothWorld world;
  const std::string policy = R"({"Statement":[
      {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::both/fixed/*"},
      {"Effect":"Deny","Principal":"*","Action":"s3:ListBucket","Resource":"arn:aws:s3:::both",
       "Condition":{"StringNotLike":{"s3:prefix":"open/*"}}}]})";
  REQUIRE(world.s3("PUT", "/both?policy", {}, policy).status == 204);
  CHECK(world.put("/both/fixed/a").status == 403);
  CHECK(world.put("/both/open/a").status == 201);
  CHECK(world.get("/both?prefix=open/").body == "open/a\n");
  CHECK(world.get("/both?prefix=open/&path=fixed").status == 403);
}

}  // namespace
}  // namespace gabion::test
