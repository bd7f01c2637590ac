// The grant of a WebDAV lock and each change that it forbids are ordered. One gateway is stopped before each of its commits in
// turn, while another serves the other request.
#include <fmt/ranges.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "gateway/iam/directory.h"
#include "gateway/moves/mover.h"
#include "gateway/webdav/set_aside.h"
#include "gateway/webdav/share_names.h"
#include "gateway/webdav/webdav_handler.h"
#include "tests/support/sim/s3_world.h"

namespace gabion::gateway::webdav {
namespace {

using test::Answer;
using test::S3World;

struct StoredLockPages final : LockPages {
  explicit StoredLockPages(S3World& world) : books(world.metadata, world.data, "$locks") {}

  task<Result<std::uint64_t>> sequence_of(Context ctx, std::string name) override {
    if (is_down) co_return Error(Errc::unavailable, "no leader");
    co_return co_await books.sequence_of(ctx, std::move(name));
  }
  task<Result<std::string>> read(Context ctx, std::string name) override {
    if (is_lost) co_return Error(Errc::unavailable, "too few shards");
    co_return co_await books.read(ctx, std::move(name));
  }
  task<Result<std::uint64_t>> write(Context ctx, std::string name, std::string content, std::uint64_t sequence) override {
    return books.write(ctx, std::move(name), std::move(content), sequence);
  }

  usage::Books books;
  bool is_down = false, is_lost = false;
};

struct LockingGateway {
  Answer dav(std::string method, const std::string& path, S3World::Headers headers = {}, const std::string& body = {}) {
    const std::string secret = fmt::format("{}:{}", test::kAccessKey, test::kSecretKey);
    headers.push_back({"authorization", "Basic " + base64_encode(as_bytes(secret))});
    headers.push_back({"content-length", std::to_string(body.size())});
    http::RequestHead head = world.head(std::move(method), "/_dav/disk/" + path, std::move(headers));
    head.encrypted = true;
    test::FakeExchange exchange(std::move(head), std::vector<std::string>(body.empty() ? 0 : 1, body));
    world.front = &dav_handler;
    return world.run(exchange);
  }
  Answer lock(const std::string& path, std::string depth = "infinity") {
    return dav("LOCK", path, {{"depth", std::move(depth)}},
               R"(<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>)");
  }
  Answer transfer(std::string method, const std::string& from, const std::string& to) {
    return dav(std::move(method), from, {{"destination", "/_dav/disk/" + to}});
  }
  S3World& client() {
    world.front = &s3_handler;
    return world;
  }

  iam::Directory::Options directory_options() {
    iam::Directory::Options out;
    out.metadata = &world.metadata;
    out.clock = &world.clock;
    out.executor = idle.executor();
    return out;
  }

  explicit LockingGateway(S3World& of) : world(of) {}

  S3World& world;
  sim::SimWorld idle{1};
  StoredLockPages pages{world};
  Locks locks{pages, world.clock, world.rng};
  objects::Layer layer{{}, world.metadata, world.data, world.credentials, world.clock, world.rng, {.locks = &locks}};
  iam::Directory directory{directory_options()};
  Running running;
  SetAside set_aside;
  moves::Mover mover{layer, world.metadata, world.data};
  ShareNames names{layer, directory};
  WebDavMetrics metrics;
  Authenticator authenticator{layer};
  WebDavHandler dav_handler{
      {layer, locks, running, set_aside, mover, names}, authenticator, metrics, [](std::string_view) { return false; }};
  s3::S3Handler s3_handler{{}, layer, world.metrics, {[] { return true; }}};
};

struct TwoGateways {
  TwoGateways() {
    metadata::Command command;
    command.mutable_create_bucket()->set_name(objects::bucket_record(world.credentials, "disk", "acme"));
    command.mutable_create_bucket()->set_owner("acme");
    command.mutable_create_bucket()->set_disk(true);
    disk = world.metadata.apply(command).bucket().id();
    for (const std::string path : {"a/b/file", "a/b/deleted", "other"})
      REQUIRE(ann.client().put("/disk/" + path, path).status == 200);
    marker = ann.client().send("DELETE", "/disk/a/b/deleted").header("x-amz-version-id");
  }

  // Runs `inner` before this commit of `outer`. False if that has fewer.
  bool interleave(int commit, const std::function<void()>& outer, const std::function<void()>& inner) {
    world.metadata.before_commit([&](const metadata::Command&) { return commit-- == 0; }, inner);
    outer();
    world.metadata.before_commit([](const metadata::Command&) { return false; }, {});
    return commit < 0;
  }

  // What a lock protects.
  std::string view(const std::string& path, const std::string& depth) {
    if (!path.empty() && !path.ends_with('/')) return bob.dav("PROPFIND", path, {{"depth", "0"}}).body;
    const Answer listing = bob.client().get("/disk?prefix=" + path);
    return depth == "0" ? fmt::format("{}", fmt::join(listing.elements("Key"), " ")) : listing.body;
  }

  S3World world;
  LockingGateway ann{world}, bob{world};
  metadata::BucketId disk = 0;
  std::string marker;
};

Answer upload_in_parts(TwoGateways& two) {
  const std::string key = "/disk/a/b/file";
  const std::string upload = key + "?uploadId=" + two.ann.client().send("POST", key + "?uploads").element("UploadId");
  const std::string etag = two.ann.client().put(upload + "&partNumber=1", "Ann's").header("etag");
  return two.ann.client().send(
      "POST", upload, {},
      "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part></CompleteMultipartUpload>");
}

std::map<std::string, Answer (*)(TwoGateways&)> competing_changes() {
  static constexpr const char* kPatch =
      R"(<propertyupdate xmlns="DAV:"><set><prop><x xmlns="y">z</x></prop></set></propertyupdate>)";
  return {
      {"S3 put", [](TwoGateways& two) { return two.ann.client().put("/disk/a/b/file", "Ann's"); }},
      {"S3 create", [](TwoGateways& two) { return two.ann.client().put("/disk/a/b/new", "Ann's"); }},
      {"S3 create below", [](TwoGateways& two) { return two.ann.client().put("/disk/a/b/new/file", "Ann's"); }},
      {"S3 multipart", upload_in_parts},
      {"S3 delete", [](TwoGateways& two) { return two.ann.client().send("DELETE", "/disk/a/b/file"); }},
      {"S3 undelete",
       [](TwoGateways& two) { return two.ann.client().send("DELETE", "/disk/a/b/deleted?versionId=" + two.marker); }},
      {"PUT", [](TwoGateways& two) { return two.ann.dav("PUT", "a/b/file", {}, "Ann's"); }},
      {"PROPPATCH", [](TwoGateways& two) { return two.ann.dav("PROPPATCH", "a/b/file", {}, kPatch); }},
      {"MKCOL", [](TwoGateways& two) { return two.ann.dav("MKCOL", "a/b/new"); }},
      {"DELETE above", [](TwoGateways& two) { return two.ann.dav("DELETE", "a"); }},
      {"MOVE above", [](TwoGateways& two) { return two.ann.transfer("MOVE", "a", "z"); }},
      {"MOVE away", [](TwoGateways& two) { return two.ann.transfer("MOVE", "a/b/file", "z"); }},
      {"MOVE over", [](TwoGateways& two) { return two.ann.transfer("MOVE", "other", "a/b/file"); }},
      {"COPY over", [](TwoGateways& two) { return two.ann.transfer("COPY", "other", "a/b/file"); }},
  };
}

TEST_CASE("nothing that a lock protects changes after its grant") {
  using Target = std::pair<std::string, std::string>;
  const Target target = GENERATE(Target("a/b/file", "0"), Target("a/b/new", "0"), Target("a/b/deleted", "0"), Target("a/b/", "0"),
                                 Target("a/", "infinity"), Target("", "infinity"));
  for (const auto& [name, change] : competing_changes()) {
    for (int commit = 0;; ++commit) {
      CAPTURE(target.first, name, commit);
      TwoGateways two;
      std::optional<std::string> granted;
      int status = 0;
      const auto open = [&] {
        if (two.bob.lock(target.first, target.second).status < 300) granted = two.view(target.first, target.second);
      };
      if (!two.interleave(commit, [&] { status = change(two).status; }, open)) {
        CHECK((commit > 0 && status < 300));
        break;
      }
      CHECK(status < 500);
      CHECK((granted || commit > 0));
      if (granted) CHECK(*granted == two.view(target.first, target.second));
    }
  }
}

TEST_CASE("a lock is granted on what the changes before it have left") {
  const std::string path = GENERATE("a/b/file", "a/b/new", "a/b/deleted");
  for (const auto& [name, change] : competing_changes()) {
    for (int commit = 0;; ++commit) {
      CAPTURE(path, name, commit);
      TwoGateways two;
      Answer lock;
      if (!two.interleave(commit, [&] { lock = two.bob.lock(path); }, [&] { change(two); })) break;
      if (lock.status >= 300) {
        CHECK(lock.status == 409);
        CHECK(two.ann.client().put("/disk/" + path, "no lock is left").status == 200);
        continue;
      }
      const Answer found = two.bob.dav("PROPFIND", path, {{"depth", "0"}});
      CHECK(found.status == 207);
      const std::string file = found.body.find("collection") == std::string::npos ? path : path + "/file";
      CHECK(two.ann.client().put("/disk/" + file, "late").status == 423);
      CHECK(two.bob.dav("PUT", file, {{"if", "(" + lock.header("lock-token") + ")"}}, "Bob's").status < 300);
      CHECK(two.view("", "0").find("conflict") == std::string::npos);
    }
  }
}

TEST_CASE("locks of other files cost a writer no second commit, and do not push out the fence of its own") {
  TwoGateways two;
  const bool is_locked = GENERATE(false, true);
  int status = 0;
  bool repeats = false;
  const auto open_files = [&] {
    if (is_locked) REQUIRE(two.bob.lock("a/b/file").status == 200);
    for (int i = 0; i < (is_locked ? 100 : 20); ++i) REQUIRE(two.bob.lock(fmt::format("a/b/file{}", i)).status == 201);
    two.world.metadata.before_commit([](const metadata::Command&) { return true; }, [&] { repeats = true; });
  };
  REQUIRE(two.interleave(0, [&] { status = two.ann.client().put("/disk/a/b/file", "Ann's").status; }, open_files));
  CHECK(status == (is_locked ? 423 : 200));
  CHECK(!repeats);
}

TEST_CASE("a deletion does not end the lock of a later file in its place") {
  TwoGateways two;
  const std::string token = "(" + two.ann.lock("a/b/file").header("lock-token") + ")";
  const auto reopen = [&] {
    REQUIRE(two.bob.client().put("/disk/a/b/next", "Bob's").status == 200);
    REQUIRE(two.bob.lock("a/b/next").status == 200);
  };
  two.world.metadata.before_commit([](const metadata::Command& command) { return command.has_put_object(); }, reopen);
  CHECK(two.ann.dav("DELETE", "a", {{"if", token}}).status == 204);
  CHECK(two.ann.client().put("/disk/a/b/next", "Ann's").status == 423);
}

TEST_CASE("locks that are out of reach stop a write, but those that are lost or put back do not") {
  TwoGateways two;
  REQUIRE(two.bob.lock("a/b/file").status == 200);
  two.ann.pages.is_down = true;
  CHECK(two.ann.client().put("/disk/a/b/file", "Ann's").status == 503);
  std::swap(two.ann.pages.is_down, two.ann.pages.is_lost);
  CHECK(two.ann.client().put("/disk/a/b/file", "Ann's").status == 200);

  metadata::Command command;
  command.mutable_fence_lock()->set_bucket(two.disk);
  command.mutable_fence_lock()->set_generation(1'000'000);
  REQUIRE(two.world.metadata.apply(command).outcome() == metadata::APPLIED);
  CHECK(two.bob.client().put("/disk/other", "Bob's").status == 200);
}

}  // namespace
}  // namespace gabion::gateway::webdav
