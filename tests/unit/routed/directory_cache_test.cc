// The directory of buckets as a gateway caches it: never stale, and with few questions to the leader.
#include "metadata/remote/directory_cache.h"

#include <fmt/format.h>

#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

using std::chrono::milliseconds;

struct DirectoryWorld : RoutedWorld {
  explicit DirectoryWorld(std::uint64_t seed = 1) : RoutedWorld(seed) { root.set_members({MemoryGroups::kNode}); }
  ClusterMetadataOptions root_options() {
    ClusterMetadataOptions options;
    options.self = NodeId{1};
    options.peers = &peers;
    options.clock = &world.clock();
    options.rng = &world.rng();
    return options;
  }
  // Behind the gateway's back.
  BucketId create(const std::string& name) { return groups.at(0).apply(create_bucket(name)).bucket().id(); }
  void erase(const std::string& name) { REQUIRE(groups.at(0).apply(delete_bucket(name)).outcome() == APPLIED); }
  BucketId id_of(const std::string& name) {
    const auto bucket = world.run(cache.bucket(Context(), root, name));
    REQUIRE((bucket || bucket.error().code == Errc::not_found));
    return bucket ? bucket->id() : 0;
  }
  std::string all_names() {
    std::string names;
    const auto all = world.run(cache.buckets(Context(), root)).value();
    for (const Bucket& bucket : all) names += bucket.name() + " ";
    return names;
  }

  gabion::test::LoopbackPeers peers{NodeId{1}};
  const gabion::test::LoopbackChannel& channel = peers.add(MemoryGroups::kNode, groups);
  ClusterMetadata root{root_options()};
  DirectoryCache cache{&world.clock(), 0};  // every lookup uses it
};

// Deletes and creates "b" again and again. Ids ascend, so a read must not give a lower one than was current when it began.
struct Churn {
  task<void> write() {
    for (int i = 0; i < 100; ++i) {
      co_await pause(40);
      w.erase("b");
      latest = w.create("b");
    }
    done = true;
  }
  task<void> read(bool listing) {
    Context background;
    background.priority = Priority::background;
    while (!done) {
      co_await pause(listing ? 30 : 5);
      const BucketId before = latest;
      BucketId seen = 0;
      if (listing) {
        const auto all = co_await w.cache.buckets(background, w.root);
        if (all && all->size() == 1) seen = all->front().id();
      } else {
        const auto one = co_await w.cache.bucket(Context(), w.root, "b");
        if (one) seen = one->id();
      }
      stale += seen < before ? 1 : 0;
    }
  }
  task<void> pause(std::uint64_t most) { return w.world.clock().sleep(milliseconds(1 + w.world.rng().below(most))); }

  DirectoryWorld& w;
  BucketId latest = 0;
  bool done = false;
  int stale = 0;
};

}  // namespace

TEST_CASE("a cached bucket is never older than the call") {
  DirectoryWorld w;
  const BucketId first = w.create("b");
  for (int i = 0; i < 3; ++i) CHECK(w.id_of("b") == first);
  w.erase("b");
  CHECK(w.id_of("b") == 0);
  const BucketId second = w.create("b");
  CHECK(w.id_of("b") == second);
  Command versioning;
  versioning.mutable_set_versioning()->set_bucket(second);
  versioning.mutable_set_versioning()->set_versioning(VERSIONING_ENABLED);
  REQUIRE(w.groups.at(0).apply(versioning).outcome() == APPLIED);
  CHECK(w.world.run(w.cache.bucket(Context(), w.root, "b")).value().versioning() == VERSIONING_ENABLED);
  w.erase("b");
  w.groups.split(second + 100, "");  // after which group 0 does not know what has changed
  CHECK(w.id_of("b") == 0);
}

TEST_CASE("concurrent reads of the directory are linearizable while it changes") {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    DirectoryWorld w(seed);
    w.groups.slowest = milliseconds(10);
    Churn churn{w, w.create("b")};
    Gate gate;
    spawn(w.world.executor(), gate, "write", churn.write());
    for (int i = 0; i < 6; ++i) spawn(w.world.executor(), gate, "read", churn.read(i < 2));
    w.world.run(gate.close());
    CHECK(churn.stale == 0);
  }
}

TEST_CASE("requests that wait at the same time share a check, unless the leader is distant") {
  DirectoryWorld w;
  w.create("a");
  w.create("b");
  Duration distance{0};
  w.groups.after_read = [&](ReadRequest) { return w.world.clock().sleep(distance); };
  const auto questions_of_100_reads = [&w] {
    const std::uint64_t before = w.groups.answered;
    std::vector<task<Result<Bucket>>> reads;
    reads.reserve(100);
    for (int i = 0; i < 100; ++i) reads.push_back(w.gateway.metadata().bucket(Context(), i % 2 == 0 ? "a" : "b"));
    const auto results = w.world.run(gather(std::move(reads)));
    for (std::size_t i = 0; i < results.size(); ++i) CHECK(results[i].value().name() == (i % 2 == 0 ? "a" : "b"));
    return w.groups.answered - before;
  };
  distance = std::chrono::microseconds(200);
  CHECK(w.world.run(w.gateway.metadata().buckets(Context())).value().size() == 2);
  CHECK(questions_of_100_reads() == 2);  // the check of the first, and one for all the others
  distance = milliseconds(10);
  CHECK(questions_of_100_reads() == 2);  // the leader may be only busy
  for (int second = 0; second < 2; ++second) {
    w.world.run_for(std::chrono::seconds(1));
    questions_of_100_reads();
  }
  CHECK(questions_of_100_reads() == 4 * 10 + 2);
}

TEST_CASE("a request does not wait for the check of a background call") {
  DirectoryWorld w;
  const BucketId id = w.create("b");
  CHECK(w.all_names() == "b ");
  bool first = true;
  w.groups.after_read = [&](ReadRequest) -> task<void> {
    if (std::exchange(first, false)) co_await w.world.clock().sleep(milliseconds(400));
  };
  const auto list = [&w]() -> task<void> {
    Context background;
    background.priority = Priority::background;
    co_await w.cache.buckets(background, w.root);
  };
  Gate gate;
  spawn(w.world.executor(), gate, "list", list());
  const TimePoint began = w.world.clock().now();
  CHECK(w.id_of("b") == id);
  CHECK(w.world.clock().now() == began);
  w.world.run(gate.close());
  CHECK(w.world.clock().now() == began + milliseconds(400));
}

TEST_CASE("a change during the reading of the whole directory is not overwritten by that reading") {
  DirectoryWorld w;
  w.create("a");
  w.create("b");
  w.groups.after_read = [&w](ReadRequest read) -> task<void> {
    if (!read.has_buckets()) co_return;
    co_await w.cache.bucket(Context(), w.root, "a");
    w.erase("b");
    w.create("c");
    co_await w.cache.bucket(Context(), w.root, "a");  // its check brings both changes
  };
  CHECK(w.all_names() == "a b ");
  const std::uint64_t before = w.groups.answered;
  CHECK(w.all_names() == "a c ");
  CHECK(w.groups.answered - before == 1);
}

TEST_CASE("a large directory is read in pages") {
  DirectoryWorld w;
  constexpr std::size_t kBuckets = 5001;
  for (std::size_t i = 0; i < kBuckets; ++i) w.create(fmt::format("home-{:05}", i));
  const std::uint64_t before = w.channel.calls;
  const auto all = w.world.run(w.root.buckets(Context())).value();
  REQUIRE(all.size() == kBuckets);
  CHECK(all.back().name() == "home-05000");
  CHECK(w.channel.calls - before == 2);
}

}  // namespace gabion::metadata::test
