// Static and dynamic large objects, and symlinks.
#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

struct SegmentWorld : SwiftWorld {
  SegmentWorld() {
    put("/c");
    put("/s");
    put("/s/1", "aaaa");
    put("/s/2", "bcde");
  }
  Answer put_manifest(const std::string& name, const std::string& manifest, const std::string& query = "") {
    return put("/c/" + name + "?multipart-manifest=put" + query, manifest);
  }
};

constexpr const char* kTwoSegments = R"([{"path":"/s/1"},{"path":"s/2","size_bytes":4}])";

TEST_CASE("swift: a static large object joins objects, ranges, inline data and other large objects") {
  SegmentWorld world;
  const std::string etag = "\"" + md5_hex(md5_hex("aaaa") + md5_hex("bcde")) + "\"";
  CHECK(world.put_manifest("inner", kTwoSegments).header("etag") == etag);
  const Answer inner = world.get("/c/inner");
  CHECK(std::tuple(inner.body, inner.header("etag"), inner.header("x-static-large-object")) ==
        std::tuple("aaaabcde", etag, "True"));
  CHECK(world.list("/c").at(0).at("bytes") == 8);
  CHECK(world.put_manifest("outer", R"([{"data":"LS0="},{"path":"/c/inner","range":"3-5"}])").status == 201);
  CHECK(world.get("/c/outer").body == "--abc");
  const Answer part = world.get("/c/outer?part-number=2");
  CHECK(std::tuple(part.status, part.body, part.header("x-parts-count")) == std::tuple(206, "abc", "2"));
  CHECK(world.get("/c/outer?part-number=3").status == 416);
  CHECK(world.list("/c/outer?multipart-manifest=get").at(1).at("sub_slo") == true);
  world.put_manifest("again", world.get("/c/outer?multipart-manifest=get&format=raw").body);
  CHECK(world.head("/c/again").header("etag") == world.head("/c/outer").header("etag"));
  world.put("/s/1", "AAAA");
  CHECK(world.get("/c/inner").status == 409);
}

TEST_CASE("swift: a manifest is refused with every segment that is wrong") {
  SegmentWorld world;
  const std::string manifest = R"([{"path":"/s/1","etag":"x"},{"path":"/s/2","size_bytes":5},{"path":"/s/3"}])";
  const Answer answer = world.put_manifest("big", manifest);
  CHECK(answer.status == 400);
  CHECK(answer.body.ends_with("\nErrors:\n/s/1, Etag Mismatch\n/s/2, Size Mismatch\n/s/3, 404 Not Found\n"));
  const Answer late = world.put_manifest("big", manifest, "&heartbeat=on");
  CHECK(late.status == 202);
  CHECK(late.body.find("Response Status: 400 Bad Request\n") != std::string::npos);
  CHECK(world.trail.kept.back().status == 400);
  CHECK(world.put("/c/big?multipart-manifest=put", kTwoSegments, {{"etag", "other"}}).status == 422);
  CHECK(world.head("/c/big").status == 404);
  CHECK(world.put_manifest("big", kTwoSegments, "&heartbeat=on").body.starts_with(" \r\n\r\nEtag: "));
}

TEST_CASE("swift: a large object is copied as its content or as its manifest") {
  SegmentWorld world;
  world.put_manifest("big", kTwoSegments);
  world.send("COPY", "/c/big", {{"destination", "c/content"}});
  world.send("COPY", "/c/big?multipart-manifest=get", {{"destination", "c/manifest"}});
  CHECK(world.get("/c/manifest").body == "aaaabcde");
  world.remove("/s/1");
  CHECK(world.get("/c/manifest").status == 409);
  CHECK(world.get("/c/content").body == "aaaabcde");
  CHECK(world.head("/c/content").header("etag") == md5_hex("aaaabcde"));
}

TEST_CASE("swift: deleting a large object takes its segments, and keeps the manifest while one remains") {
  SegmentWorld world;
  world.put_manifest("inner", kTwoSegments);
  world.put_manifest("outer", R"([{"path":"/c/inner"},{"path":"/s/1"}])");
  world.post("/c", {{"x-container-read", "acme:bob"}, {"x-container-write", "acme:bob"}});
  world.token = world.add_user("bob");
  CHECK(world.remove("/c/outer?multipart-manifest=delete").body.find("/s/1, 403 Forbidden") != std::string::npos);
  CHECK(world.get("/c").body == "inner\nouter\n");
  world.token = world.owner_token;
  CHECK(world.remove("/s/2?multipart-manifest=delete").body.find("Not an SLO manifest") != std::string::npos);
  world.remove("/s/2");
  const Answer answer = world.remove("/c/outer?multipart-manifest=delete", {{"accept", "application/json"}});
  CHECK(answer.body == R"({"Number Deleted":3,"Number Not Found":1,"Response Body":"","Response Status":"200 OK","Errors":[]})");
  CHECK(world.head("").header("x-account-object-count") == "0");
}

TEST_CASE("swift: a dynamic large object is what its prefix lists, until a POST leaves the header out") {
  SegmentWorld world;
  world.put("/s/part%201", "12");
  CHECK(world.put("/c/big", "own", {{"x-object-manifest", "s/part%20"}}).status == 201);
  world.put("/s/part%202", "34");
  const Answer answer = world.get("/c/big");
  CHECK(std::tuple(answer.body, answer.header("x-object-manifest")) == std::tuple("1234", "s/part%20"));
  CHECK(answer.header("etag") == "\"" + md5_hex(md5_hex("12") + md5_hex("34")) + "\"");
  CHECK(world.get("/c/big?multipart-manifest=get").body == "own");
  world.post("/c/big");
  CHECK(world.get("/c/big").body == "own");
  CHECK(world.put("/c/big", "", {{"x-object-manifest", "s"}}).status == 400);
}

TEST_CASE("swift: a symlink is followed by reads, and changed or deleted itself") {
  SegmentWorld world;
  CHECK(world.put("/c/link", "", {{"x-symlink-target", "s/1"}}).status == 201);
  const Answer answer = world.get("/c/link");
  CHECK(std::tuple(answer.body, answer.header("content-location")) == std::tuple("aaaa", "/v1/AUTH_acme/s/1"));
  CHECK(world.get("/c/link?symlink=get").header("x-symlink-target") == "s/1");
  CHECK(world.list("/c").at(0).at("symlink_path") == "/v1/AUTH_acme/s/1");
  const Answer posted = world.post("/c/link");
  CHECK(std::tuple(posted.status, posted.header("location")) == std::tuple(307, "/v1/AUTH_acme/s/1"));
  CHECK(world.put("/c/self", "", {{"x-symlink-target", "c/self"}}).status == 400);
  world.put("/s/2", "", {{"x-symlink-target", "c/loop"}});
  world.put("/c/loop", "", {{"x-symlink-target", "s/2"}});
  CHECK(world.get("/c/loop").status == 409);
  world.remove("/c/link");
  CHECK(world.get("/s/1").status == 200);
}

TEST_CASE("swift: a static symlink holds only while its target has the ETag") {
  SegmentWorld world;
  const auto link = [&](const char* name, const char* target, const std::string& etag) {
    return world.put(name, "", {{"x-symlink-target", target}, {"x-symlink-target-etag", etag}}).status;
  };
  CHECK(link("/c/link", "s/1", md5_hex("other")) == 409);
  CHECK(link("/c/link", "s/3", md5_hex("aaaa")) == 409);
  CHECK(link("/c/link", "s/1", md5_hex("aaaa")) == 201);
  CHECK(link("/c/chain", "c/link", md5_hex("aaaa")) == 201);
  CHECK(world.get("/c/chain").body == "aaaa");
  world.put("/c/dynamic", "", {{"x-symlink-target", "s/1"}});
  CHECK(link("/c/pinned", "c/dynamic", md5_hex("")) == 201);
  world.put("/s/1", "new");
  CHECK(world.get("/c/pinned").body == "new");
  const Answer broken = world.get("/c/link");
  CHECK(std::tuple(broken.status, broken.header("content-location")) == std::tuple(409, "/v1/AUTH_acme/s/1"));
}

TEST_CASE("swift: links do not lead out of a container's TempURL grant") {
  SegmentWorld world;
  world.put("/c/own", "text");
  world.put("/c/inside", "", {{"x-symlink-target", "c/own"}});
  world.put("/c/outside", "", {{"x-symlink-target", "s/1"}});
  world.put("/c/dynamic", "", {{"x-object-manifest", "s/1"}});
  world.put_manifest("static", kTwoSegments);
  world.grant = {iam::root_of("acme"), "c"};
  CHECK(world.get("/c/inside").body == "text");
  CHECK(world.get("/c/outside").status == 401);
  CHECK(world.get("/c/dynamic").status == 401);
  CHECK(world.get("/c/static").status == 409);
  CHECK(world.get("/s/1").status == 401);
  CHECK(world.put("/new").status == 401);
  world.grant.container.clear();
  CHECK(world.get("/c/outside").body == "aaaa");
}

TEST_CASE("swift: an asynchronous deletion of a large object answers with a plain status") {
  SegmentWorld world;
  world.put_manifest("large", kTwoSegments);
  const std::string query = "?multipart-manifest=delete&async=yes";
  CHECK(world.remove("/s/1" + query).status == 400);
  world.put_manifest("nested", R"([{"path":"/c/large"}])");
  CHECK(world.remove("/c/nested" + query).status == 400);
  world.remove("/c/nested");
  world.post("/c", {{"x-container-read", "acme:bob"}, {"x-container-write", "acme:bob"}});
  world.token = world.add_user("bob");
  CHECK(world.remove("/c/large" + query).status == 403);
  world.token = world.owner_token;
  CHECK(world.remove("/c/large" + query).status == 204);
  CHECK(world.remove("/c/large" + query).status == 404);
  CHECK(world.head("").header("x-account-object-count") == "0");
}

}  // namespace
}  // namespace gabion::test
