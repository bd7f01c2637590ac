// Plain Swift objects: writing, reading, copying and expiry.
#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

struct ObjectWorld : SwiftWorld {
  ObjectWorld() {
    put("/c");
    put("/c/digits.txt", "0123456789", {{"x-object-meta-color", "red"}, {"content-disposition", "inline"}});
  }
};

TEST_CASE("swift: an object comes back with its headers") {
  ObjectWorld world;
  const Answer answer = world.get("/c/digits.txt");
  CHECK(answer.body == "0123456789");
  CHECK(answer.header("etag") == md5_hex("0123456789"));
  CHECK(answer.header("content-type") == "text/plain");
  CHECK(answer.header("content-disposition") == "inline");
  CHECK(answer.header("x-object-meta-color") == "red");
  CHECK(world.head("/c/digits.txt").content_length == 10);
  CHECK(world.remove("/c/digits.txt").status == 204);
  CHECK(world.remove("/c/digits.txt").status == 404);
  CHECK(world.get("/c/digits.txt").status == 404);
  const std::string large(200'000, 'x');
  CHECK(world.put("/c/chunked", large, {{"transfer-encoding", "chunked"}}).header("etag") == md5_hex(large));
  CHECK(world.get("/c/chunked").body == large);
}

TEST_CASE("swift: a bad upload stores nothing and gets Swift's status") {
  ObjectWorld world;
  CHECK(world.put("/c/a", "text", {{"etag", md5_hex("other")}}).status == 422);
  CHECK(world.put("/c/a", "text", {{"etag", "nonsense"}}).status == 422);
  CHECK(world.put("/c/a", "text", {{"content-length", "5"}}).status == 499);
  CHECK(world.send("PUT", "/c/a").status == 411);
  CHECK(world.put("/c/a", "", {{"if-none-match", "abc"}}).status == 400);
  CHECK(world.put("/c/a", "", {{"x-static-large-object", "true"}}).status == 400);
  CHECK(world.put("/c/digits.txt", "", {{"if-none-match", "*"}}).status == 412);
  CHECK(world.put("/c/../a").status == 400);
  CHECK(world.put("/c/%ff").status == 412);
  CHECK(world.put("/missing/a").status == 404);
  CHECK(world.get("/c").body == "digits.txt\n");
}

TEST_CASE("swift: conditional reads") {
  ObjectWorld world;
  const Answer plain = world.head("/c/digits.txt");
  const auto status = [&](const char* name, const std::string& value) {
    return world.get("/c/digits.txt", {{name, value}}).status;
  };
  CHECK(status("if-match", "\"other\", \"" + plain.header("etag") + "\"") == 200);
  CHECK(status("if-match", "other") == 412);
  CHECK(status("if-none-match", plain.header("etag")) == 304);
  CHECK(status("if-none-match", "other") == 200);
  CHECK(status("if-modified-since", plain.header("last-modified")) == 304);
  CHECK(status("if-unmodified-since", plain.header("last-modified")) == 200);
  CHECK(status("if-unmodified-since", "Thu, 01 Jan 1998 00:00:00 GMT") == 412);
  CHECK(world.get("/c/missing", {{"if-match", "*"}}).status == 412);
  CHECK(world.get("/c/digits.txt", {{"range", "bytes=1-1"}, {"if-range", "\"other\""}}).status == 200);
}

TEST_CASE("swift: one range, several ranges, and none that exists") {
  ObjectWorld world;
  const Answer one = world.get("/c/digits.txt", {{"range", "bytes=-3"}});
  CHECK(std::tuple(one.status, one.body, one.header("content-range")) == std::tuple(206, "789", "bytes 7-9/10"));
  const Answer several = world.get("/c/digits.txt", {{"range", "bytes=0-1,20-30,8-"}});
  const std::string type = several.header("content-type");
  const std::string mark = "--" + type.substr(type.find('=') + 1);
  CHECK(several.status == 206);
  CHECK(several.body == mark + "\r\nContent-Type: text/plain\r\nContent-Range: bytes 0-1/10\r\n\r\n01\r\n" + mark +
                            "\r\nContent-Type: text/plain\r\nContent-Range: bytes 8-9/10\r\n\r\n89\r\n" + mark + "--");
  CHECK(several.content_length == several.body.size());
  const Answer none = world.get("/c/digits.txt", {{"range", "bytes=10-"}});
  CHECK(std::tuple(none.status, none.header("content-range")) == std::tuple(416, "bytes */10"));
}

TEST_CASE("swift: POST replaces the metadata and keeps the content and its type") {
  ObjectWorld world;
  const std::string before = world.head("/c/digits.txt").header("x-timestamp");
  CHECK(world.post("/c/digits.txt", {{"x-object-meta-size", "big"}}).status == 202);
  const Answer answer = world.get("/c/digits.txt");
  CHECK(answer.body == "0123456789");
  CHECK(answer.header("content-type") == "text/plain");
  CHECK(answer.header("x-object-meta-size") == "big");
  CHECK(answer.header("x-timestamp") > before);
  CHECK_FALSE(answer.has("x-object-meta-color"));
  CHECK_FALSE(answer.has("content-disposition"));
}

TEST_CASE("swift: a copy merges metadata unless it is fresh, and may take a range") {
  ObjectWorld world;
  const Answer copied = world.send("COPY", "/c/digits.txt", {{"destination", "/c/a%20b"}, {"x-object-meta-size", "big"}});
  CHECK(std::tuple(copied.status, copied.header("x-copied-from")) == std::tuple(201, "c/digits.txt"));
  CHECK(world.head("/c/a%20b").header("x-object-meta-color") == "red");
  CHECK(world.head("/c/a%20b").header("x-object-meta-size") == "big");
  world.put("/c/part", "", {{"x-copy-from", "c/digits.txt"}, {"range", "bytes=2-4"}, {"x-fresh-metadata", "true"}});
  const Answer part = world.get("/c/part");
  CHECK(std::tuple(part.body, part.header("etag"), part.header("content-type")) ==
        std::tuple("234", md5_hex("234"), "text/plain"));
  CHECK_FALSE(part.has("x-object-meta-color"));
  CHECK(world.send("COPY", "/c/digits.txt", {{"destination", "c"}}).status == 412);
  CHECK(world.send("COPY", "/c/missing", {{"destination", "c/x"}}).status == 404);
  CHECK(world.put("/c/x", "body", {{"x-copy-from", "c/digits.txt"}}).status == 400);
}

TEST_CASE("swift: a copy between accounts needs rights on both sides") {
  ObjectWorld world;
  const std::string other = world.token = world.add_tenant("other");
  world.root = "/v1/AUTH_other";
  world.put("/d");
  const SwiftWorld::Headers from{{"x-copy-from", "c/digits.txt"}, {"x-copy-from-account", "AUTH_acme"}};
  CHECK(world.put("/d/a", "", from).status == 403);
  world.token = world.owner_token;
  world.root = "/v1/AUTH_acme";
  CHECK(world.send("COPY", "/c/digits.txt", {{"destination", "d/a"}, {"destination-account", "AUTH_other"}}).status == 403);
  world.post("/c", {{"x-container-read", "other"}});
  world.token = other;
  world.root = "/v1/AUTH_other";
  CHECK(world.put("/d/a", "", from).status == 201);
  CHECK(world.get("/d/a").body == "0123456789");
}

TEST_CASE("swift: what another account writes belongs to the container's account") {
  ObjectWorld world;
  world.post("/c", {{"x-container-write", "other"}});
  world.token = world.add_tenant("other");
  CHECK(world.put("/c/a", "text").status == 201);
  CHECK(world.get("/c/a").status == 403);
  world.token = world.owner_token;
  CHECK(world.get("/c/a").body == "text");
}

TEST_CASE("swift: an object is gone from its expiry on, unless a POST has removed that") {
  ObjectWorld world;
  CHECK(world.put("/c/a", "", {{"x-delete-at", "1"}}).body == "X-Delete-At in past");
  CHECK(world.put("/c/a", "", {{"x-delete-after", "soon"}}).body == "Non-integer X-Delete-After");
  for (const char* path : {"/c/a", "/c/b"}) world.put(path, "text", {{"x-delete-after", "10"}});
  CHECK(world.remove("/c/a", {{"x-if-delete-at", "1"}}).status == 412);
  world.post("/c/b");
  world.advance(std::chrono::seconds(10));
  CHECK(world.get("/c/a").status == 404);
  CHECK(world.post("/c/a").status == 404);
  CHECK(world.remove("/c/a").status == 404);
  CHECK(world.get("/c/b").status == 200);
}

TEST_CASE("swift: an owner reads and revives an expired object with X-Open-Expired") {
  ObjectWorld world;
  const SwiftWorld::Headers open{{"x-open-expired", "true"}};
  world.put("/c/a", "text", {{"x-delete-after", "10"}});
  world.post("/c", {{"x-container-read", "acme:bob,other"}});
  world.advance(std::chrono::seconds(10));
  world.token = world.add_user("bob");
  CHECK(world.get("/c/a", open).status == 404);
  world.token = world.add_tenant("other");
  world.root = "/v1/AUTH_other";
  world.put("/c");
  world.put("/c/link", "", {{"x-symlink-target", "c/a"}, {"x-symlink-target-account", "AUTH_acme"}});
  CHECK(world.get("/c/link", open).status == 404);
  world.root = "/v1/AUTH_acme";
  world.token = world.owner_token;
  CHECK(world.get("/c/a", {{"x-open-expired", "false"}}).status == 404);
  CHECK(world.get("/c/a", open).body == "text");
  CHECK(world.post("/c/a", open).status == 202);
  CHECK(world.get("/c/a").body == "text");
}

TEST_CASE("swift: the size limit of an upload is Swift's, two bytes above S3's") {
  ObjectWorld world;
  const auto status_of = [&](std::uint64_t size) {
    return world.put("/c/a", "", {{"content-length", std::to_string(size)}}).status;
  };
  CHECK(status_of(5 * GiB + 2) == 499);
  CHECK(status_of(5 * GiB + 3) == 413);
}

}  // namespace
}  // namespace gabion::test
