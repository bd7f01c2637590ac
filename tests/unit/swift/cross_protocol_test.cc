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

TEST_CASE("an S3 conditional write names a link by the ETag that S3 shows for it") {
  BothWorld world;
  world.put("/both/part/1", "text");
  const auto make_links = [&] {
    world.put("/both/static?multipart-manifest=put", R"([{"path":"/both/part/1"}])");
    world.put("/both/dynamic", "", {{"x-object-manifest", "both/part/"}});
    world.put("/both/symlink", "", {{"x-symlink-target", "both/part/1"}});
  };
  for (const auto& [method, status] : {std::pair("PUT", 200), std::pair("DELETE", 204)}) {
    make_links();
    for (const char* path : {"/both/static", "/both/dynamic", "/both/symlink"}) {
      CAPTURE(method, path);
      CHECK(world.s3(method, path, {{"if-match", md5_hex("other")}}).status == 412);
      CHECK(world.s3(method, path, {{"if-match", world.s3("HEAD", path).header("etag")}}).status == status);
    }
  }
  make_links();
  metadata::Command replacement;
  world.metadata.before_commit(
      [&](const metadata::Command& command) {
        replacement.mutable_put_object()->set_bucket(command.put_object().bucket());
        replacement.mutable_put_object()->set_key("symlink");
        replacement.mutable_put_object()->mutable_version()->set_etag(md5(as_bytes(std::string_view())));
        return command.has_put_object();
      },
      [&] { world.metadata.apply(replacement); });
  CHECK(world.s3("PUT", "/both/symlink", {{"if-match", md5_hex("text")}}).status == 412);
}

TEST_CASE("a rename across groups keeps its source if a POST has cancelled the expiry meanwhile") {
  BothWorld world;
  world.put("/both/old", "text", {{"x-delete-after", "10"}});
  world.metadata.renames_across_groups = true;
  metadata::Command post;
  world.metadata.before_commit(
      [&](const metadata::Command& command) {
        post.mutable_change_version()->set_bucket(command.put_object().bucket());
        post.mutable_change_version()->set_key("old");
        post.mutable_change_version()->mutable_attributes();
        return command.has_put_object();
      },
      [&] { world.metadata.apply(post); });
  CHECK(world.s3("PUT", "/both/new?renameObject", {{"x-amz-rename-source", "old"}}).status == 200);
  world.advance(std::chrono::seconds(20));
  CHECK(world.get("/both/old").body == "text");
}

TEST_CASE("an account's quota for a storage policy counts its containers of that policy, through both APIs") {
  BothWorld world;
  world.data.classes.insert("STANDARD_IA");
  for (const char* path : {"/cold", "/colder"}) world.put(path, "", {{"x-storage-policy", "STANDARD_IA"}});
  const SwiftWorld::Headers quotas{{"x-account-quota-bytes-policy-standard_ia", "6"},
                                   {"x-account-quota-count-policy-standard_ia", "2"}};
  CHECK(world.post("", quotas).status == 204);
  CHECK(world.head("").header("x-account-quota-bytes-policy-standard_ia") == "6");
  CHECK(world.put("/both/a", "1234567").status == 201);
  CHECK(world.put("/cold/a", "1234").status == 201);
  CHECK(world.put("/colder/a", "123").body == "the account's quota for STANDARD_IA is 6 bytes");
  CHECK(world.s3("PUT", "/colder/a", {}, "123").status == 403);
  CHECK(world.put("/colder/a", "12").status == 201);
  CHECK(world.put("/cold/a", "4321").status == 201);
  world.post("", {{"x-remove-account-quota-bytes-policy-standard_ia", "x"}});
  CHECK(world.put("/cold/a", "1234567").status == 201);
  CHECK(world.put("/cold/b", "").status == 413);
}

TEST_CASE("the tags of an object are not copied through a symlink, and a policy on them governs its expiry") {
  BothWorld world;
  world.s3("PUT", "/both/tagged", {{"x-amz-tagging", "keep=yes"}}, "text");
  world.put("/both/link", "", {{"x-symlink-target", "both/tagged"}});
  REQUIRE(world.s3("PUT", "/both/copy", {{"x-amz-copy-source", "/both/link"}}).status == 200);
  CHECK(world.s3("GET", "/both/copy?tagging").body.find("keep") == std::string::npos);
  const std::string policy = R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject",
      "Resource":"arn:aws:s3:::both/*","Condition":{"StringEquals":{"s3:ExistingObjectTag/keep":"yes"}}}})";
  REQUIRE(world.s3("PUT", "/both?policy", {}, policy).status == 204);
  CHECK(world.post("/both/tagged", {{"x-delete-after", "10"}}).status == 403);
  CHECK(world.post("/both/copy", {{"x-delete-after", "10"}}).status == 202);
}

}  // namespace
}  // namespace gabion::test
