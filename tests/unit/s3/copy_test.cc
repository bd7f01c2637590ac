#include <catch2/catch_test_macros.hpp>

#include "tests/support/helpers/run.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

const std::string kSourceEtag = "\"781e5e245d69b566979b86e28d23f2c7\"";
const std::string kOtherEtag = "\"00000000000000000000000000000000\"";

struct CopyWorld : S3World {
  CopyWorld() {
    put("/from");
    put("/dest");
    put("/from/source", "0123456789", {{"content-type", "text/plain"}, {"x-amz-meta-a", "1"}});
    clock.advance(std::chrono::hours(1));
  }
  Answer copy(const std::string& target, const std::string& source, Headers headers = {}) {
    headers.push_back({"x-amz-copy-source", source});
    return put(target, "", std::move(headers));
  }
};

}  // namespace

TEST_CASE("a copy has the bytes and the metadata of its source, and no bytes move") {
  CopyWorld world;
  const Answer copied = world.copy("/dest/copy", "/from/source");
  CHECK(copied.status == 200);
  CHECK(copied.element("ETag") == "&quot;781e5e245d69b566979b86e28d23f2c7&quot;");
  CHECK(copied.element("LastModified") == "2013-05-24T01:00:00.000Z");
  CHECK(copied.element("ChecksumType") == "FULL_OBJECT");
  CHECK(world.data.counts().opened == 1);
  CHECK(world.data.counts().reads == 0);
  const Answer get = world.get("/dest/copy");
  CHECK(get.body == "0123456789");
  CHECK(get.header("ETag") == kSourceEtag);
  CHECK(get.header("Content-Type") == "text/plain");
  CHECK(get.header("x-amz-meta-a") == "1");
  CHECK(get.header("Last-Modified") == "Fri, 24 May 2013 01:00:00 GMT");
  world.send("DELETE", "/from/source");
  CHECK(world.get("/dest/copy").body == "0123456789");
}

TEST_CASE("REPLACE takes the metadata of the request and drops the source's") {
  CopyWorld world;
  CHECK(world.copy("/dest/copy", "from/source", {{"x-amz-metadata-directive", "REPLACE"}, {"x-amz-meta-b", "2"}}).status ==
        200);
  const Answer get = world.get("/dest/copy");
  CHECK(get.header("Content-Type") == "binary/octet-stream");
  CHECK_FALSE(get.has("x-amz-meta-a"));
  CHECK(get.header("x-amz-meta-b") == "2");
  CHECK(world.copy("/dest/copy", "from/source", {{"x-amz-metadata-directive", "MERGE"}}).code() == "InvalidArgument");
}

TEST_CASE("a copy onto itself must change something") {
  CopyWorld world;
  const Answer refused = world.copy("/from/source", "from/source");
  CHECK(refused.code() == "InvalidRequest");
  CHECK(refused.element("Message").starts_with("This copy request is illegal because"));
  CHECK(world.copy("/from/source", "from/source", {{"x-amz-acl", "private"}}).code() == "InvalidRequest");
  CHECK(world.copy("/from/source", "from/source", {{"x-amz-metadata-directive", "REPLACE"}, {"x-amz-meta-c", "3"}}).status ==
        200);
  CHECK(world.get("/from/source").header("x-amz-meta-c") == "3");
  CHECK(world.get("/from/source").body == "0123456789");
  CHECK(world.copy("/from/source", "from/source", {{"x-amz-storage-class", "STANDARD"}}).status == 200);
}

TEST_CASE("every condition on the source that fails is 412") {
  CopyWorld world;
  struct Case {
    S3World::Headers headers;
    std::string condition;
  };
  for (const Case& c : std::vector<Case>{
           {{{"x-amz-copy-source-if-match", kOtherEtag}}, "x-amz-copy-source-If-Match"},
           {{{"x-amz-copy-source-if-none-match", kSourceEtag}}, "x-amz-copy-source-If-None-Match"},
           {{{"x-amz-copy-source-if-unmodified-since", "Thu, 23 May 2013 00:00:00 GMT"}},
            "x-amz-copy-source-If-Unmodified-Since"},
           {{{"x-amz-copy-source-if-modified-since", "Fri, 24 May 2013 00:00:00 GMT"}},
            "x-amz-copy-source-If-Modified-Since"},
           {{{"x-amz-copy-source-if-none-match", kSourceEtag},
             {"x-amz-copy-source-if-modified-since", "Thu, 23 May 2013 00:00:00 GMT"}},
            "x-amz-copy-source-If-None-Match"},
       }) {
    const Answer answer = world.copy("/dest/copy", "from/source", c.headers);
    CHECK(answer.status == 412);
    CHECK(answer.element("Condition") == c.condition);
  }
  CHECK(world
            .copy("/dest/copy", "from/source",
                  {{"x-amz-copy-source-if-match", kSourceEtag},
                   {"x-amz-copy-source-if-unmodified-since", "Thu, 23 May 2013 00:00:00 GMT"}})
            .status == 200);
}

TEST_CASE("conditions on the destination are decided with the copy") {
  CopyWorld world;
  CHECK(world.copy("/dest/copy", "from/source", {{"if-match", kSourceEtag}}).code() == "NoSuchKey");
  CHECK(world.copy("/dest/copy", "from/source", {{"if-none-match", "*"}}).status == 200);
  CHECK(world.copy("/dest/copy", "from/source", {{"if-none-match", "*"}}).status == 412);
  CHECK(world.copy("/dest/copy", "from/source", {{"if-match", kSourceEtag}}).status == 200);
}

TEST_CASE("what is missing is named") {
  CopyWorld world;
  CHECK(world.copy("/dest/copy", "nowhere/source").code() == "NoSuchBucket");
  CHECK(world.copy("/nowhere/copy", "from/source").code() == "NoSuchBucket");
  const Answer missing = world.copy("/dest/copy", "from/missing");
  CHECK(missing.code() == "NoSuchKey");
  CHECK(missing.element("Key") == "missing");
  CHECK(world.copy("/dest/copy", "rubbish").code() == "InvalidArgument");
  CHECK(world.copy("/dest/copy", "from/source?versionId=abc").code() == "InvalidArgument");
  CHECK(world.copy("/dest/copy", "from/source", {{"x-amz-source-expected-bucket-owner", "x"}}).code() == "AccessDenied");
}

TEST_CASE("a copy whose source is replaced meanwhile copies the new one") {
  CopyWorld world;
  world.metadata.before_commit([](const metadata::Command& command) { return command.put_object().has_share(); },
                               [&] { world.put("/from/source", "new bytes"); });
  CHECK(world.copy("/dest/copy", "from/source").status == 200);
  CHECK(world.get("/dest/copy").body == "new bytes");
}

TEST_CASE("a checksum that the source lacks is computed from its bytes") {
  CopyWorld world;
  world.put("/from/letters", "abcdefg");
  const Answer copied = world.copy("/dest/copy", "from/letters", {{"x-amz-checksum-algorithm", "SHA1"}});
  CHECK(copied.element("ChecksumSHA1") == "L7XhNBn8iSRoZeejJPR27GJOh0A=");
  CHECK(world.data.counts().reads == 1);
  CHECK(world.send("HEAD", "/dest/copy", {{"x-amz-checksum-mode", "ENABLED"}}).header("x-amz-checksum-sha1") ==
        "L7XhNBn8iSRoZeejJPR27GJOh0A=");
}

TEST_CASE("an empty object is copied too") {
  CopyWorld world;
  world.put("/from/empty", "");
  CHECK(world.copy("/dest/empty", "from/empty").status == 200);
  CHECK(world.get("/dest/empty").status == 200);
}

TEST_CASE("what another bucket shares is not lost with the key of the bucket that it was written in") {
  CopyWorld world;
  const auto key_of = [&world](const std::string& bucket, const std::string& object) {
    const auto id = test::run(world.metadata.bucket(Context(), "acme:" + bucket))->id();
    return test::run(world.metadata.object(Context(), id, object, metadata::Metadata::With::manifest))->manifest.wrapped_key();
  };
  const std::string its_own = key_of("from", "source");
  CHECK(its_own.starts_with("acme#"));
  CHECK(world.copy("/from/same", "from/source").status == 200);
  CHECK(key_of("from", "same") == its_own);
  CHECK(world.copy("/dest/copy", "from/source").status == 200);
  CHECK(key_of("dest", "copy") == "acme");
}

TEST_CASE("a copy that takes long is answered before it is over, and tells in its body how it ended") {
  test::S3World world;
  world.put("/bucket");
  world.put("/bucket/source", "text");
  const auto copy = [&] {
    world.data.before_read = [&] { world.clock.advance(std::chrono::seconds(21)); };
    const test::Answer answer =
        world.put("/bucket/copy", "", {{"x-amz-copy-source", "bucket/source"}, {"x-amz-checksum-algorithm", "SHA256"}});
    CHECK(answer.status == 200);
    CHECK(answer.body.size() == answer.content_length);
    CHECK(answer.body.starts_with(R"(<?xml version="1.0" encoding="UTF-8"?> )"));
    CHECK(answer.body.rfind("<?xml") == 0);
    return answer;
  };
  world.data.fail_reads(Error(Errc::unavailable, "no drives"));
  CHECK(copy().body.ends_with("</Error>"));
  CHECK(world.get("/bucket/copy").status == 404);
  world.data.fail_reads(std::nullopt);
  CHECK(copy().body.ends_with("</CopyObjectResult>"));
  CHECK(world.get("/bucket/copy").body == "text");
}
