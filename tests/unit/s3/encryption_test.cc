// Which encryption an object gets, what its headers say, and who may read it.
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/encryption.h"
#include "tests/support/helpers/run.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

using Headers = S3World::Headers;

gateway::s3::Options in_clear() {
  gateway::s3::Options options;
  options.customer_keys_in_clear = true;
  return options;
}

struct EncryptionWorld : S3World {
  EncryptionWorld() : S3World(in_clear()) { put("/bucket"); }
};

std::string key_of(char letter) { return std::string(32, letter); }

Headers by_key(const std::string& key, const std::string& prefix = "x-amz-") {
  const std::string name = prefix + "server-side-encryption-customer-";
  return {{name + "algorithm", "AES256"},
          {name + "key", base64_encode(as_bytes(key))},
          {name + "key-MD5", base64_encode(as_bytes(md5(as_bytes(key))))}};
}

metadata::Object stored_in(EncryptionWorld& world, const std::string& key) {
  const auto bucket = test::run(world.metadata.bucket(Context{}, "acme:bucket"));
  return *test::run(world.metadata.object(Context{}, bucket->id(), key, metadata::Metadata::With::manifest));
}

Headers joined(Headers one, const Headers& other) {
  one.insert(one.end(), other.begin(), other.end());
  return one;
}

const Headers kA = by_key(key_of('a')), kB = by_key(key_of('b'));
const Headers kFromA = by_key(key_of('a'), "x-amz-copy-source-");

std::string default_by(const std::string& algorithm, const std::string& key = "") {
  return "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>" + algorithm +
         "</SSEAlgorithm>" + (key.empty() ? "" : "<KMSMasterKeyID>" + key + "</KMSMasterKeyID>") +
         "</ApplyServerSideEncryptionByDefault><BucketKeyEnabled>true</BucketKeyEnabled></Rule>"
         "</ServerSideEncryptionConfiguration>";
}

std::string complete_body(const std::vector<std::string>& etags) {
  std::string body = "<CompleteMultipartUpload>";
  for (std::size_t i = 0; i < etags.size(); ++i) {
    body += "<Part><PartNumber>" + std::to_string(2 * i + 1) + "</PartNumber><ETag>" + etags[i] + "</ETag></Part>";
  }
  return body + "</CompleteMultipartUpload>";
}

}  // namespace

TEST_CASE("an object under a client's key is read with this key alone, and its bytes are nowhere below in the clear") {
  EncryptionWorld world;
  const Answer put = world.put("/bucket/key", "0123456789 and more than a block", kA);
  REQUIRE(put.status == 200);
  CHECK(put.header("x-amz-server-side-encryption-customer-algorithm") == "AES256");
  CHECK(put.header("x-amz-server-side-encryption-customer-key-MD5") == kA[2].value);
  CHECK_FALSE(put.has("x-amz-server-side-encryption"));
  CHECK(put.header("ETag") != "\"" + hex_encode(as_bytes(md5(as_bytes("0123456789 and more than a block")))) + "\"");
  const metadata::Object stored = stored_in(world, "key");
  CHECK(stored.manifest.inline_data().find("0123") == std::string::npos);
  CHECK(stored.version.SerializeAsString().find(key_of('a')) == std::string::npos);

  const Answer got = world.get("/bucket/key", kA);
  CHECK(got.body == "0123456789 and more than a block");
  CHECK(got.header("ETag") == put.header("ETag"));
  CHECK(world.get("/bucket/key", joined(kA, {{"range", "bytes=15-20"}})).body == "more t");
  CHECK(world.send("HEAD", "/bucket/key", kA).status == 200);
  CHECK(world.get("/bucket/key").code() == "InvalidRequest");
  CHECK(world.send("HEAD", "/bucket/key").status == 400);
  CHECK(world.get("/bucket/key", kB).code() == "AccessDenied");
  CHECK(world.get("/bucket/key?attributes", {{"x-amz-object-attributes", "ETag"}}).code() == "InvalidRequest");
}

TEST_CASE("a client's key comes with all its headers, over TLS unless configured otherwise, and only where it is needed") {
  EncryptionWorld world;
  world.put("/bucket/plain", "text");
  CHECK(world.get("/bucket/plain", kA).code() == "InvalidRequest");
  for (std::size_t missing = 0; missing < kA.size(); ++missing) {
    Headers headers = kA;
    headers.erase(headers.begin() + static_cast<std::ptrdiff_t>(missing));
    CHECK(world.put("/bucket/key", "text", headers).code() == "InvalidArgument");
  }
  Headers wrong = kA;
  wrong[2] = kB[2];
  CHECK(world.put("/bucket/key", "text", wrong).code() == "InvalidArgument");
  wrong = kA;
  wrong[0].value = "AES128";
  CHECK(world.put("/bucket/key", "text", wrong).code() == "InvalidEncryptionAlgorithmError");
  CHECK(world.put("/bucket/key", "text", by_key("too short")).code() == "InvalidArgument");
  CHECK(world.put("/bucket/key", "text", joined(kA, {{"x-amz-server-side-encryption", "AES256"}})).code() == "InvalidArgument");
  S3World strict;
  strict.put("/bucket");
  const Answer refused = strict.put("/bucket/key", "text", kA);
  CHECK(refused.code() == "InvalidRequest");
  CHECK(refused.body.find("secure connection") != std::string::npos);
}

TEST_CASE("parts under a client's key have the upload's, and ranges over them are right") {
  EncryptionWorld world;
  const std::string id = world.send("POST", "/bucket/key?uploads", kA).element("UploadId");
  const auto part = [&](int number) { return "/bucket/key?partNumber=" + std::to_string(number) + "&uploadId=" + id; };
  const std::string big(5 * MiB + 7, 'x');
  CHECK(world.put(part(1), big).code() == "InvalidRequest");
  CHECK(world.put(part(1), big, kB).code() == "InvalidRequest");
  const Answer one = world.put(part(1), big, kA), two = world.put(part(3), "0123456789", kA);
  REQUIRE(one.status == 200);
  const std::string parts = complete_body({one.header("ETag"), two.header("ETag")});
  CHECK(world.send("POST", "/bucket/key?uploadId=" + id, {}, parts).status == 200);
  CHECK(world.get("/bucket/key", kA).body == big + "0123456789");
  const std::string over = "bytes=" + std::to_string(big.size() - 2) + "-" + std::to_string(big.size() + 3);
  CHECK(world.get("/bucket/key", joined(kA, {{"range", over}})).body == "xx0123");
  CHECK(world.get("/bucket/key?partNumber=2", kA).body == "0123456789");

  const Answer copied = world.put("/bucket/copy", "", joined(joined({{"x-amz-copy-source", "bucket/key"}}, kFromA), kB));
  CHECK(copied.status == 200);
  CHECK(world.get("/bucket/copy", joined(kB, {{"range", over}})).body == "xx0123");
}

TEST_CASE("a part that is sent again is encrypted anew, so that both together tell nothing") {
  EncryptionWorld world;
  const std::string id = world.send("POST", "/bucket/key?uploads", kA).element("UploadId");
  const auto stored = [&] {
    const auto all = test::run(world.metadata.manifests(Context(), metadata::kRootGroup, 0, 100)).value();
    REQUIRE(all.size() == 1);
    return test::run(world.metadata.manifest(Context(), metadata::kRootGroup, all[0].id)).value().inline_data();
  };
  const std::string target = "/bucket/key?partNumber=1&uploadId=" + id;
  world.put(target, "0123456789", kA);
  const std::string first = stored();
  const Answer again = world.put(target, "0123456789", kA);
  CHECK(stored() != first);
  CHECK(world.send("POST", "/bucket/key?uploadId=" + id, {}, complete_body({again.header("ETag")})).status == 200);
  CHECK(world.get("/bucket/key", kA).body == "0123456789");
}

TEST_CASE("a copy has the encryption that it asks for, whatever its source has") {
  EncryptionWorld world;
  const Headers source{{"x-amz-copy-source", "bucket/secret"}};
  world.put("/bucket/secret", "text", kA);
  CHECK(world.put("/bucket/copy", "", source).code() == "InvalidRequest");
  CHECK(world.put("/bucket/copy", "", joined(source, by_key(key_of('b'), "x-amz-copy-source-"))).code() == "AccessDenied");
  CHECK(world.put("/bucket/open", "", joined(source, kFromA)).status == 200);
  CHECK(world.get("/bucket/open").body == "text");
  CHECK(world.put("/bucket/closed", "", joined({{"x-amz-copy-source", "bucket/open"}}, kB)).status == 200);
  CHECK(world.get("/bucket/closed", kB).body == "text");
  CHECK(world.get("/bucket/closed").code() == "InvalidRequest");

  const std::string id = world.send("POST", "/bucket/parts?uploads", kB).element("UploadId");
  const Answer part = world.put("/bucket/parts?partNumber=1&uploadId=" + id, "", joined(joined(source, kFromA), kB));
  REQUIRE(part.status == 200);
  CHECK(world.send("POST", "/bucket/parts?uploadId=" + id, {}, complete_body({part.element("ETag")})).status == 200);
  CHECK(world.get("/bucket/parts", kB).body == "text");
}

TEST_CASE("a named key is the tenant's, is used below and told in answers") {
  EncryptionWorld world;
  const std::string arn = "arn:aws:kms:us-east-1:acme:key/invoices";
  for (const std::string& id : {std::string("invoices"), std::string("alias/invoices"), arn}) {
    const Answer put = world.put("/bucket/key", "text", {{"x-amz-server-side-encryption", "aws:kms"},
                                                         {"x-amz-server-side-encryption-aws-kms-key-id", id}});
    REQUIRE(put.status == 200);
    CHECK(put.header("x-amz-server-side-encryption-aws-kms-key-id") == arn);
  }
  CHECK(stored_in(world, "key").manifest.wrapped_key().starts_with("acme/invoices#"));
  const Answer head = world.send("HEAD", "/bucket/key");
  CHECK(head.header("x-amz-server-side-encryption") == "aws:kms");
  CHECK(head.header("x-amz-server-side-encryption-aws-kms-key-id") == arn);
  CHECK(world.get("/bucket/key").body == "text");
  CHECK(world.put("/bucket/copy", "", {{"x-amz-copy-source", "bucket/key"}}).status == 200);
  CHECK(stored_in(world, "copy").manifest.wrapped_key().starts_with("acme#"));

  const auto asked = [&](const std::string& id) {
    return world.put("/bucket/key", "text", {{"x-amz-server-side-encryption", "aws:kms"},
                                             {"x-amz-server-side-encryption-aws-kms-key-id", id}}).code();
  };
  CHECK(asked("arn:aws:kms:us-east-1:other:key/invoices") == "AccessDenied");
  CHECK(asked("no/such key") == "KMS.NotFoundException");
  CHECK(asked("arn:aws:s3:::bucket") == "InvalidArgument");
  world.data.fail_writes(Error(Errc::not_found, "there is none"));
  CHECK(asked("absent") == "KMS.NotFoundException");
}

TEST_CASE("the default of a bucket holds where a request says nothing") {
  EncryptionWorld world;
  CHECK(world.get("/bucket?encryption").element("SSEAlgorithm") == "AES256");
  REQUIRE(world.put("/bucket?encryption", default_by("aws:kms", "invoices")).status == 200);
  const Answer told = world.get("/bucket?encryption");
  CHECK(told.element("SSEAlgorithm") == "aws:kms");
  CHECK(told.element("KMSMasterKeyID") == "invoices");
  CHECK(told.element("BucketKeyEnabled") == "true");
  const Answer put = world.put("/bucket/key", "text");
  CHECK(put.header("x-amz-server-side-encryption") == "aws:kms");
  CHECK(put.header("x-amz-server-side-encryption-bucket-key-enabled") == "true");
  CHECK(world.put("/bucket/own", "text", {{"x-amz-server-side-encryption", "AES256"}}).header("x-amz-server-side-encryption") ==
        "AES256");
  CHECK(world.send("POST", "/bucket/parts?uploads").header("x-amz-server-side-encryption") == "aws:kms");
  CHECK(world.send("DELETE", "/bucket?encryption").status == 204);
  CHECK(world.put("/bucket/key", "text").header("x-amz-server-side-encryption") == "AES256");
  CHECK(world.put("/bucket?encryption", default_by("AES256", "invoices")).code() == "InvalidArgument");
  CHECK(world.put("/bucket?encryption", default_by("ROT13")).code() == "MalformedXML");
  CHECK(world.put("/bucket?encryption", "<ServerSideEncryptionConfiguration/>").code() == "MalformedXML");
  CHECK(world.put("/bucket?encryption", default_by("aws:kms:dsse")).status == 501);
}

TEST_CASE("encryption that is none is refused") {
  EncryptionWorld world;
  const auto method = [&](const std::string& name) {
    return world.put("/bucket/key", "x", {{"x-amz-server-side-encryption", name}});
  };
  CHECK(method("ROT13").code() == "InvalidArgument");
  CHECK(method("aws:kms:dsse").status == 501);
  CHECK(world.put("/bucket/key", "x", {{"x-amz-server-side-encryption-aws-kms-key-id", "k"}}).code() == "InvalidArgument");
  world.put("/bucket/key", "x");
  CHECK(world.get("/bucket/key", {{"x-amz-server-side-encryption", "AES256"}}).code() == "InvalidArgument");
}

TEST_CASE("a bucket key is used as the request says, or else the bucket") {
  EncryptionWorld world;
  REQUIRE(world.put("/bucket?encryption", default_by("aws:kms", "alias/invoices")).status == 200);
  CHECK(world.get("/bucket?encryption").element("KMSMasterKeyID") == "alias/invoices");
  const std::string enabled = "x-amz-server-side-encryption-bucket-key-enabled";
  const Headers named{{"x-amz-server-side-encryption", "aws:kms"}, {"x-amz-server-side-encryption-context", "e30="}};
  CHECK(world.put("/bucket/key", "text", named).header(enabled) == "true");
  CHECK_FALSE(world.put("/bucket/key", "text", {{enabled, "false"}}).has(enabled));
}

TEST_CASE("a key that does not exist is refused where there are no bytes, too") {
  EncryptionWorld world;
  world.put("/bucket/empty", "");
  const Headers named{{"x-amz-server-side-encryption", "aws:kms"}, {"x-amz-server-side-encryption-aws-kms-key-id", "invoices"}};
  CHECK(world.put("/bucket/key", "", named).status == 200);
  world.data.fail_writes(Error(Errc::not_found, "there is none"));
  CHECK(world.put("/bucket/key", "", named).code() == "KMS.NotFoundException");
  CHECK(world.put("/bucket/key", "", joined(named, {{"x-amz-copy-source", "bucket/empty"}})).code() == "KMS.NotFoundException");
  CHECK(world.send("POST", "/bucket/key?uploads", named).code() == "KMS.NotFoundException");
}

TEST_CASE("an encryption context is kept with its object, and readers need not know it") {
  EncryptionWorld world;
  const std::string name = "x-amz-server-side-encryption-context";
  const auto with = [&](const std::string& json) {
    return Headers{{"x-amz-server-side-encryption", "aws:kms"}, {name, base64_encode(as_bytes(json))}};
  };
  const Headers sent = with(R"({"team":"a"})");
  const std::string context = sent.back().value;
  CHECK(world.put("/bucket/key", "text", sent).header(name) == context);
  CHECK(world.send("POST", "/bucket/parts?uploads", sent).header(name) == context);
  CHECK(stored_in(world, "key").version.encryption().find(context) != std::string::npos);
  CHECK(world.get("/bucket/key").body == "text");
  CHECK_FALSE(world.get("/bucket/key").has(name));
  for (const char* json : {"{", "[]", R"({"team":1})"}) {
    CHECK(world.put("/bucket/key", "text", with(json)).code() == "InvalidArgument");
  }
  CHECK(world.put("/bucket/key", "text", {{name, context}}).code() == "InvalidArgument");
  CHECK(world.put("/bucket/key", "text", joined(kA, {{name, context}})).code() == "InvalidArgument");
}
