// Both kinds of Swift versioning.
#include "gateway/http/relayed_exchange.h"
#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

TEST_CASE("swift: X-Versions-Enabled keeps versions and delete markers") {
  SwiftWorld world;
  world.put("/c", "", {{"x-versions-enabled", "true"}});
  CHECK(world.head("/c").header("x-versions-enabled") == "True");
  const std::string first = world.put("/c/a", "one").header("x-object-version-id");
  const std::string second = world.put("/c/a", "two").header("x-object-version-id");
  const std::string marker = world.remove("/c/a").header("x-object-version-id");
  CHECK(world.get("/c/a").status == 404);
  CHECK(world.get("/c/a?version-id=" + first).body == "one");
  const Answer deleted = world.get("/c/a?version-id=" + marker);
  CHECK(std::tuple(deleted.status, deleted.header("x-object-version-id")) == std::tuple(404, marker));

  const auto ids = [&](const std::string& query) {
    std::vector<std::string> out;
    for (const auto& entry : world.list("/c?versions" + query)) out.emplace_back(entry.at("version_id").as_string());
    return out;
  };
  CHECK(ids("") == std::vector{marker, second, first});
  CHECK(ids("&reverse=true") == std::vector{first, second, marker});
  CHECK(ids("&marker=a&version_marker=" + second) == std::vector{first});
  CHECK(ids("&reverse=true&marker=a&version_marker=" + std::string(16, '0')) == std::vector{first, second, marker});
  CHECK(world.get("/c?versions&format=xml").status == 406);
  CHECK(world.remove("/c").status == 409);

  CHECK(world.put("/c/a?version-id=" + first).status == 201);
  CHECK(world.get("/c/a").body == "one");
  CHECK(world.remove("/c/a?version-id=" + second).status == 204);
  CHECK(world.remove("/c/a?version-id=" + second).status == 404);
  CHECK(world.get("/c/a?version-id=bad").status == 400);
  world.post("/c", {{"x-versions-enabled", "false"}});
  CHECK_FALSE(world.put("/c/a", "plain").has("x-object-version-id"));
}

TEST_CASE("swift: a reverse listing skips no version when the null version is replaced between its pages") {
  SwiftWorld world;
  world.put("/c");
  world.put("/c/a", "null");
  world.post("/c", {{"x-versions-enabled", "true"}});
  const std::string first = world.put("/c/a", "one").header("x-object-version-id");
  const std::string second = world.put("/c/a", "two").header("x-object-version-id");
  world.post("/c", {{"x-versions-enabled", "false"}});
  std::vector<std::string> ids;
  const auto read_page = [&](const std::string& query) {
    for (const auto& entry : world.list("/c?versions&reverse=true" + query)) ids.emplace_back(entry.at("version_id").as_string());
  };
  read_page("&limit=1");
  world.put("/c/a", "null again");
  read_page("&marker=a&version_marker=" + ids.back());
  CHECK(ids == std::vector<std::string>{"null", first, second, "null"});
}

TEST_CASE("swift: X-Versions-Location is a stack of replaced objects") {
  SwiftWorld world;
  world.put("/old");
  world.put("/c", "", {{"x-versions-location", "old"}});
  const std::string stamp = world.put("/c/name", "one", {{"x-object-meta-n", "1"}}).header("x-timestamp");
  world.put("/c/name", "two");
  CHECK(world.get("/old").body == "004name/" + stamp + "\n");
  world.put("/c/other", "three");
  world.send("COPY", "/c/other", {{"destination", "c/name"}});
  CHECK(world.remove("/c/name").status == 204);
  CHECK(world.get("/c/name").body == "two");
  world.remove("/c/name");
  CHECK(world.get("/c/name").header("x-object-meta-n") == "1");
  world.remove("/c/name");
  CHECK(world.get("/c/name").status == 404);
  CHECK(world.get("/old").status == 204);
}

TEST_CASE("swift: X-History-Location also archives deletions, which stack mode can undo") {
  SwiftWorld world;
  world.put("/old");
  world.put("/c", "", {{"x-history-location", "old"}});
  world.put("/c/a", "one");
  CHECK(world.remove("/c/a").status == 204);
  CHECK(world.get("/c/a").status == 404);
  const auto archived = world.list("/old");
  REQUIRE(archived.size() == 2);
  CHECK(archived[1].at("content_type") == "application/x-deleted;swift_versions_deleted=1");
  world.post("/c", {{"x-versions-location", "old"}});
  world.remove("/c/a");
  CHECK(world.get("/c/a").body == "one");
  CHECK(world.get("/old").status == 204);
}

TEST_CASE("swift: a writer needs no rights on the archive, and only an owner chooses it") {
  SwiftWorld world;
  world.put("/c", "", {{"x-versions-location", "old"}, {"x-container-write", "acme:bob"}});
  world.put("/c/a", "one");
  CHECK(world.put("/c/a", "two").status == 412);
  CHECK(world.get("/c/a").body == "one");
  CHECK(world.post("/c", {{"x-versions-enabled", "true"}}).status == 400);
  CHECK(world.post("/c", {{"x-versions-location", "c"}}).status == 400);
  world.put("/old");
  const std::string bob = world.add_user("bob");
  world.token = bob;
  CHECK(world.put("/c/a", "two").status == 201);
  CHECK(world.put("/c/new", "text").status == 201);
  CHECK(world.get("/old").status == 403);
  world.token = world.owner_token;
  CHECK(world.list("/old").size() == 1);
  world.post("", {{"x-account-access-control", R"({"read-write":["acme:bob"]})"}});
  world.token = bob;
  CHECK(world.post("/c", {{"x-versions-location", "elsewhere"}}).status == 403);
}

// Lets another request run while the body of this one is on its way.
class OvertakenExchange final : public gateway::http::RelayedExchange {
 public:
  OvertakenExchange(Exchange& inner, SwiftWorld& world, Exchange& other) : RelayedExchange(inner), world_(world), other_(other) {}
  task<Result<ByteView>> read_body() override {
    if (!other_.responded()) co_await world_.handler.handle(other_);
    co_return co_await inner_.read_body();
  }

 private:
  SwiftWorld& world_;
  Exchange& other_;
};

TEST_CASE("swift: an upload does not replace an object that was never archived") {
  SwiftWorld world;
  world.put("/old");
  world.put("/c", "", {{"x-versions-location", "old"}});
  world.put("/c/a", "zero");
  const auto head = request("PUT", world.root + "/c/a", {{"x-auth-token", world.token}, {"content-length", "4"}});
  FakeExchange slow(head, {"slow"}), fast(head, {"fast"});
  OvertakenExchange overtaken(slow, world, fast);
  CHECK(world.run(slow, world.handler.handle(overtaken)).status == 503);
  CHECK(fast.status() == 201);
  CHECK(world.get("/c/a").body == "fast");
}

}  // namespace
}  // namespace gabion::test
