// Swift containers: their settings and listings.
#include <catch2/generators/catch_generators.hpp>

#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

TEST_CASE("swift: a container is created once, and deleted when it is empty") {
  SwiftWorld world;
  CHECK(world.put("/My%20Photos", "", {{"x-container-meta-color", "red"}}).status == 201);
  CHECK(world.put("/My%20Photos", "", {{"x-container-meta-size", "big"}}).status == 202);
  world.put("/My%20Photos/a", "text");
  const Answer answer = world.head("/My%20Photos");
  CHECK(answer.status == 204);
  CHECK(answer.header("x-container-meta-color") == "red");
  CHECK(answer.header("x-container-meta-size") == "big");
  CHECK(answer.header("x-container-object-count") == "1");
  CHECK(answer.header("x-container-bytes-used") == "4");
  CHECK(world.remove("/My%20Photos").status == 409);
  world.remove("/My%20Photos/a");
  CHECK(world.remove("/My%20Photos").status == 204);
  CHECK(world.remove("/My%20Photos").status == 404);
}

TEST_CASE("swift: a container with bad settings is not created") {
  SwiftWorld world;
  CHECK(world.put("/c", "", {{"x-container-meta-a", std::string(257, 'v')}}).status == 400);
  CHECK(world.put("/c", "", {{"x-container-write", ".r:*"}}).status == 400);
  CHECK(world.put("/c", "", {{"x-container-meta-quota-bytes", "many"}}).status == 400);
  CHECK(world.put("/c", "", {{"x-storage-policy", "gold"}}).status == 400);
  CHECK(world.put("/c", "", {{"x-container-sync-to", "//realm/cluster/a/c"}}).status == 400);
  CHECK(world.put("/" + std::string(257, 'c')).status == 400);
  CHECK(world.get("").status == 204);
}

TEST_CASE("swift: a storage policy is a storage class, chosen at creation") {
  SwiftWorld world;
  world.use_default_tenant();
  world.data.classes.insert("STANDARD_IA");
  CHECK(world.put("/cold", "", {{"x-storage-policy", "standard_ia"}}).status == 201);
  CHECK(world.put("/cold", "", {{"x-storage-policy", "STANDARD"}}).status == 409);
  CHECK(world.head("/cold").header("x-storage-policy") == "STANDARD_IA");
  world.put("/cold/a", "text");
  CHECK(world.s3("HEAD", "/cold/a").header("x-amz-storage-class") == "STANDARD_IA");
}

TEST_CASE("swift: a container quota refuses uploads with 413") {
  SwiftWorld world;
  world.put("/c", "", {{"x-container-meta-quota-bytes", "5"}});
  CHECK(world.head("/c").header("x-container-meta-quota-bytes") == "5");
  CHECK(world.put("/c/a", "123456").status == 413);
  CHECK(world.put("/c/a", "12345").status == 201);
  world.post("/c", {{"x-remove-container-meta-quota-bytes", "x"}});
  CHECK(world.put("/c/b", "123456").status == 201);
}

TEST_CASE("swift: a public container shows its objects, but no listing, old version or secret") {
  SwiftWorld world;
  world.put("/c", "", {{"x-container-read", ".r:*"}, {"x-container-meta-temp-url-key", "secret"}, {"x-versions-enabled", "yes"}});
  const std::string old = world.put("/c/a", "old").header("x-object-version-id");
  world.put("/c/a", "new");
  world.token.clear();
  CHECK(world.get("/c/a").body == "new");
  CHECK(world.get("/c/missing").status == 404);
  CHECK(world.get("/c/a?version-id=" + old).status == 401);
  CHECK(world.get("/c").status == 401);
  CHECK(world.put("/c/b", "text").status == 401);
  world.token = world.owner_token;
  world.post("/c", {{"x-container-read", ".r:*,.rlistings"}});
  CHECK(world.head("/c").header("x-container-meta-temp-url-key") == "secret");
  world.token.clear();
  const Answer listing = world.get("/c");
  CHECK(listing.body == "a\n");
  CHECK_FALSE(listing.has("x-container-read"));
  CHECK_FALSE(listing.has("x-container-meta-temp-url-key"));
}

TEST_CASE("swift: a write ACL allows changes but no reads") {
  SwiftWorld world;
  world.put("/c", "", {{"x-container-write", "acme:bob"}});
  world.token = world.add_user("bob");
  CHECK(world.put("/c/a", "text").status == 201);
  CHECK(world.post("/c/a", {{"x-object-meta-a", "b"}}).status == 202);
  CHECK(world.post("/c/missing").status == 404);
  CHECK(world.get("/c/a").status == 403);
  CHECK(world.post("/c").status == 403);
  CHECK(world.remove("/c/a").status == 204);
}

TEST_CASE("swift: TempURL keys are stored sealed, and the front gets them opened") {
  SwiftWorld world;
  world.post("", {{"x-account-meta-temp-url-key", "of the account"}});
  world.put("/c", "", {{"x-container-meta-temp-url-key-2", "of the container"}, {"x-container-meta-web-index", "index.html"}});
  const auto bucket = world.sim.run(world.metadata.bucket(Context(), "acme:c")).value();
  const auto document = world.sim.run(world.metadata.document(Context(), bucket.id(), metadata::DOCUMENT_SWIFT)).value();
  CHECK(document.content().find("of the container") == std::string::npos);
  const auto settings = world.sim.run(world.handler.settings(Context(), "AUTH_acme", "c")).value();
  CHECK(settings.account.at("temp-url-key") == "of the account");
  CHECK(settings.container.at("temp-url-key-2") == "of the container");
  CHECK(settings.container.at("web-index") == "index.html");
  CHECK_FALSE(world.sim.run(world.handler.settings(Context(), "AUTH_nobody", "c")).value().container_exists);
}

TEST_CASE("swift: listings follow every parameter") {
  SwiftWorld world;
  world.put("/c");
  for (const char* name : {"a", "d/", "d/1", "d/2", "d/e/3", "f/4", "g"}) world.put(std::string("/c/") + name);
  const auto [query, expected] = GENERATE(table<std::string, std::string>({
      {"", "a\nd/\nd/1\nd/2\nd/e/3\nf/4\ng\n"},
      {"limit=2&marker=a", "d/\nd/1\n"},
      {"limit=0", ""},
      {"end_marker=d/1", "a\nd/\n"},
      {"delimiter=/", "a\nd/\nf/\ng\n"},
      {"delimiter=/&marker=d/", "f/\ng\n"},
      {"delimiter=/&marker=d/1", "d/\nf/\ng\n"},
      {"delimiter=/&reverse=true", "g\nf/\nd/\na\n"},
      {"prefix=d/&delimiter=/", "d/\nd/1\nd/2\nd/e/\n"},
      {"reverse=1&marker=f&end_marker=d/1", "d/e/3\nd/2\n"},
      {"reverse=1&marker=d/%00", "d/\na\n"},
      {"path=", "a\nd/\ng\n"},
      {"path=&marker=d/&limit=1", "g\n"},
      {"path=d", "d/1\nd/2\n"},
  }));
  CAPTURE(query);
  CHECK(world.get("/c?" + query).body == expected);
}

TEST_CASE("swift: names stay text in JSON and XML listings") {
  SwiftWorld world;
  world.put("/c");
  world.put("/c/%3Cb%3E%22%26%5C%01%C3%A4", "text", {{"content-type", "text/plain"}});
  const boost::json::object entry = world.list("/c").at(0).as_object();
  CHECK(entry.at("name") == "<b>\"&\\\x01\xc3\xa4");
  CHECK(entry.at("hash").as_string() == md5_hex("text"));
  CHECK(entry.at("content_type") == "text/plain");
  CHECK(entry.at("last_modified").as_string().size() == 26);
  const Answer xml = world.get("/c", {{"accept", "text/xml"}});
  CHECK(xml.header("content-type") == "text/xml; charset=utf-8");
  CHECK(xml.element("name") == "&lt;b&gt;&quot;&amp;\\&#65533;\xc3\xa4");
  CHECK(world.get("/c", {{"accept", "image/png"}}).status == 406);
}

TEST_CASE("swift: a sync key is kept as a secret of the owner") {
  SwiftWorld world;
  world.put("/c", "", {{"x-container-sync-key", "secret"}, {"x-container-read", "acme:bob"}});
  CHECK(world.head("/c").header("x-container-sync-key") == "secret");
  CHECK(world.post("/c", {{"x-container-sync-key", "secret"}}).has("warning"));
  CHECK(world.post("/c", {{"x-container-sync-to", "//realm/site/AUTH_acme/c"}}).status == 400);
  CHECK_FALSE(world.head("/c").has("x-container-meta-sync-key"));
  world.token = world.add_user("bob");
  CHECK(world.head("/c").status == 204);
  CHECK_FALSE(world.head("/c").has("x-container-sync-key"));
  world.token = world.owner_token;
  world.post("/c", {{"x-remove-container-sync-key", "x"}});
  CHECK_FALSE(world.head("/c").has("x-container-sync-key"));
}

}  // namespace
}  // namespace gabion::test
