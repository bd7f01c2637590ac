// RenameObject, and appends by PutObject.
#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

struct RenamingWorld : S3World {
  RenamingWorld() {
    put("/bucket");
    put("/bucket/old", "text", {{"x-amz-meta-a", "1"}, {"x-amz-tagging", "k=v"}});
  }
  Answer rename(const std::string& from, const std::string& to, Headers headers = {}) {
    headers.push_back({"x-amz-rename-source", from});
    return send("PUT", "/bucket/" + to + "?renameObject", std::move(headers));
  }
  Answer append(const std::string& key, const std::string& body, std::uint64_t offset, Headers headers = {}) {
    headers.push_back({"x-amz-write-offset-bytes", std::to_string(offset)});
    return put("/bucket/" + key, body, std::move(headers));
  }
};

}  // namespace

TEST_CASE("an object gets another name and keeps what it is") {
  RenamingWorld world;
  world.put("/bucket/new%20one", "replaced");
  const Answer before = world.get("/bucket/old");
  CHECK(world.rename("old", "new%20one").status == 200);
  CHECK(world.get("/bucket/old").code() == "NoSuchKey");
  const Answer after = world.get("/bucket/new%20one");
  CHECK(after.body == "text");
  for (const char* name : {"ETag", "x-amz-meta-a", "x-amz-tagging-count"}) CHECK(after.header(name) == before.header(name));
  CHECK(world.rename("new%20one", "a/b").status == 200);
  CHECK(world.get("/bucket/a/b").body == "text");
}

TEST_CASE("a renaming is refused for what is wrong with it") {
  RenamingWorld world;
  world.put("/bucket/new", "there");
  const std::string etag = world.get("/bucket/old").header("ETag");
  CHECK(world.rename("none", "x").code() == "NoSuchKey");
  CHECK(world.rename("old", "old").code() == "InvalidRequest");
  CHECK(world.rename("%zz", "x").code() == "InvalidArgument");
  CHECK(world.rename("", "x").code() == "InvalidArgument");
  CHECK(world.rename("old", "x", {{"x-amz-client-token", "a b"}}).code() == "InvalidArgument");
  const std::string now = http_date(world.clock.wall()), earlier = http_date(world.clock.wall() - 3'600'000'000);
  const std::pair<const char*, std::string> failing[] = {
      {"if-none-match", "*"},
      {"if-match", "\"other\""},
      {"if-modified-since", now},
      {"if-unmodified-since", earlier},
      {"x-amz-rename-source-if-match", "\"other\""},
      {"x-amz-rename-source-if-none-match", etag},
      {"x-amz-rename-source-if-modified-since", now},
      {"x-amz-rename-source-if-unmodified-since", earlier},
  };
  for (const auto& [name, value] : failing) {
    INFO(name);
    CHECK(world.rename("old", "new", {{name, value}}).code() == "PreconditionFailed");
  }
  CHECK(world.rename("old", "missing", {{"if-modified-since", earlier}}).code() == "PreconditionFailed");
  CHECK(world.get("/bucket/new").body == "there");
  CHECK(world.rename("old", "new", {{"x-amz-rename-source-if-match", etag}, {"if-modified-since", earlier}}).status == 200);
}

TEST_CASE("a client that did not hear of its renaming may ask again") {
  RenamingWorld world;
  const S3World::Headers token{{"x-amz-client-token", "once"}};
  CHECK(world.rename("old", "new", token).status == 200);
  CHECK(world.rename("old", "new", token).status == 200);
  CHECK(world.rename("old", "other", token).code() == "IdempotencyParameterMismatch");
  CHECK(world.rename("old", "new").code() == "NoSuchKey");
  world.put("/bucket/old", "another");
  CHECK(world.rename("old", "new", token).status == 200);
  CHECK(world.get("/bucket/old").body == "another");
}

TEST_CASE("a renaming is of the object that was looked at") {
  RenamingWorld world;
  const auto is_renaming = [](const metadata::Command& command) { return command.has_rename_object(); };
  world.metadata.before_commit(is_renaming, [&] { world.put("/bucket/old", "newer"); });
  CHECK(world.rename("old", "new").status == 200);
  CHECK(world.get("/bucket/new").body == "newer");
}

TEST_CASE("who renames an object may write the new name, and read and delete the old one") {
  RenamingWorld world;
  const auto allowed = [&](const std::string& actions, const std::string& resource) {
    const std::string policy =
        R"({"Statement":[{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::bucket/new"},)"
        R"({"Effect":"Allow","Action":[)" + actions + R"(],"Resource":"arn:aws:s3:::bucket/)" + resource + "\"}]}";
    world.credentials.add("ALICE", test::user("acme", "alice", policy));
    world.sender = "ALICE";
    const int status = world.rename("old", "new").status;
    world.sender = test::kAccessKey;
    return status;
  };
  CHECK(allowed(R"("s3:GetObject")", "old") == 403);
  CHECK(allowed(R"("s3:DeleteObject")", "old") == 403);
  CHECK(allowed(R"("s3:GetObject","s3:DeleteObject")", "other") == 403);
  CHECK(allowed(R"("s3:GetObject","s3:DeleteObject")", "old") == 200);
}

TEST_CASE("bytes are appended at the end, and nowhere else") {
  RenamingWorld world;
  CHECK(world.append("log", "one\n", 1).code() == "InvalidWriteOffset");
  CHECK(world.append("log", "one\n", 0, {{"x-amz-meta-a", "1"}}).status == 200);
  const Answer second = world.append("log", "two\n", 4);
  CHECK(second.status == 200);
  CHECK(second.header("x-amz-object-size") == "8");
  CHECK(world.append("log", "three\n", 4).code() == "InvalidWriteOffset");
  CHECK(world.append("log", "three\n", 0).code() == "InvalidWriteOffset");
  const Answer whole = world.get("/bucket/log", {{"x-amz-checksum-mode", "ENABLED"}});
  CHECK(whole.body == "one\ntwo\n");
  CHECK(whole.header("ETag") == second.header("ETag"));
  CHECK(whole.header("x-amz-meta-a") == "1");
  CHECK(whole.header("x-amz-checksum-crc64nvme") ==
        world.put("/bucket/same", "one\ntwo\n").header("x-amz-checksum-crc64nvme"));
  CHECK(world.get("/bucket/log", {{"range", "bytes=2-5"}}).body == "e\ntw");
  CHECK(world.append("log", "", 8).header("ETag") == second.header("ETag"));
  const Answer attributes = world.get("/bucket/log?attributes", {{"x-amz-object-attributes", "ObjectParts,ObjectSize"}});
  CHECK(attributes.element("ObjectSize") == "8");
  CHECK(attributes.elements("ObjectParts").empty());
}

TEST_CASE("an append says nothing of what the object is otherwise") {
  RenamingWorld world;
  const S3World::Headers wrong{{"x-amz-meta-a", "2"}, {"x-amz-tagging", "a=b"}, {"x-amz-storage-class", "STANDARD"}};
  for (const auto& header : wrong) CHECK(world.append("old", "x", 4, {header}).code() == "InvalidRequest");
  CHECK(world.append("old", "x", 4, {{"x-amz-server-side-encryption", "aws:kms"},
                                     {"x-amz-server-side-encryption-aws-kms-key-id", "invoices"}})
            .code() == "EncryptionTypeMismatch");
  CHECK(world.append("old", "x", 4, {{"if-match", "\"other\""}}).code() == "PreconditionFailed");
  CHECK(world.append("old", "x", 4, {{"x-amz-server-side-encryption", "AES256"}}).status == 200);
  world.put("/bucket?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  CHECK(world.append("old", "x", 5).code() == "InvalidRequest");
  CHECK(world.send("POST", "/bucket/old?uploads", {{"x-amz-write-offset-bytes", "0"}}).status == 501);
}

TEST_CASE("of two who append at once one is told that he is late") {
  RenamingWorld world;
  const auto is_append = [](const metadata::Command& command) { return command.put_object().has_append_at(); };
  world.metadata.before_commit(is_append, [&] { CHECK(world.append("old", "first", 4).status == 200); });
  CHECK(world.append("old", "second", 4).code() == "InvalidWriteOffset");
  // What is changed and leaves the size does not matter.
  world.metadata.before_commit(is_append, [&] { world.put("/bucket/old", "123456789"); });
  CHECK(world.append("old", "!", 9).status == 200);
  CHECK(world.get("/bucket/old").body == "123456789!");
}

TEST_CASE("nothing is appended to an object that is encrypted otherwise by the time of the commit") {
  RenamingWorld world;
  const auto is_append = [](const metadata::Command& command) { return command.put_object().has_append_at(); };
  world.metadata.before_commit(is_append, [&] {
    CHECK(world.put("/bucket/old", "next", {{"x-amz-server-side-encryption", "aws:kms"}}).status == 200);
  });
  CHECK(world.append("old", "more", 4).status == 503);
  CHECK(world.get("/bucket/old").body == "next");
}

TEST_CASE("copies in parts do not multiply the pieces of an object without bound") {
  RenamingWorld world;
  for (std::uint64_t size = 4; size < 14; ++size) REQUIRE(world.append("old", "x", size).status == 200);
  const std::string upload = world.send("POST", "/bucket/new?uploads", {}).element("UploadId");
  const auto writes = [&](const std::string& part) {
    const int before = world.data.counts().opened;
    const std::string target = "/bucket/new?partNumber=" + part + "&uploadId=" + upload;
    CHECK(world.send("PUT", target, {{"x-amz-copy-source", "bucket/old"}}).status == 200);
    return world.data.counts().opened != before;
  };
  CHECK_FALSE(writes("1"));
  CHECK(writes("10000"));
}

TEST_CASE("an object of several pieces that is replaced while it is opened is read as it is then") {
  RenamingWorld world;
  REQUIRE(world.append("old", "more", 4).status == 200);
  world.data.before_read = [&] { world.put("/bucket/old", "anew"); };
  const Answer answer = world.get("/bucket/old");
  CHECK(answer.body == "anew");
  CHECK(!answer.has("x-amz-tagging-count"));
}

TEST_CASE("what may be locked is not renamed") {
  RenamingWorld world;
  world.put("/locked", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
  REQUIRE(world.put("/locked/old", "text").status == 200);
  CHECK(world.send("PUT", "/locked/new?renameObject", {{"x-amz-rename-source", "old"}}).code() == "InvalidRequest");
}
