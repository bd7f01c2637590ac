// RemoteShardStore over ShardService: the contract of ShardStore, the ring's epoch, and peers that are gone or lie.
#include "chunkserver/remote_shard_store.h"

#include <catch2/catch_test_macros.hpp>

#include "chunkserver/shard_service.h"
#include "chunkserver/shard_wire.h"
#include "tests/support/fakes/fake_shard_store.h"
#include "tests/support/fakes/loopback_channel.h"
#include "tests/support/sim/sim_drive.h"
#include "tests/unit/chunkserver/shard_store_contract.h"

namespace gabion::chunkserver::test {
namespace {

using gabion::test::FakeShardStore;
using gabion::test::LoopbackChannel;

constexpr NodeId kHere{1}, kThere{2};

// A drive on another node: a real engine on a simulated disk behind the service.
class RemoteStore final : public StoreUnderTest {
 public:
  explicit RemoteStore(const DriveOptions& options = {}) : drive_(world_, options) { open(); }
  void lose_power() {
    service_.remove(drive_.identity.drive);
    drive_.crash(sim::Crash::drop_all);
    open();
  }
  ShardStore& store() override { return remote_; }
  const DriveMetrics& metrics() const { return drive_.metrics; }
  void restart() override {
    service_.remove(drive_.identity.drive);
    drive_.close();
    open();
  }
  Result<void> run(task<Result<void>> work) override { return world_.run(std::move(work)); }
  Result<Bytes> run(task<Result<Bytes>> work) override { return world_.run(std::move(work)); }
  Result<ShardInfo> run(task<Result<ShardInfo>> work) override { return world_.run(std::move(work)); }
  Result<ShardPage> run(task<Result<ShardPage>> work) override { return world_.run(std::move(work)); }
  Result<DriveStatus> run(task<Result<DriveStatus>> work) override { return world_.run(std::move(work)); }
  std::vector<Result<void>> run(task<std::vector<Result<void>>> work) override { return world_.run(std::move(work)); }

 private:
  void open() {
    REQUIRE(drive_.open().has_value());
    service_.add(drive_.identity.drive, *drive_.engine);
  }
  sim::SimWorld world_{1};
  sim::SimDrive drive_;
  RingEpochs theirs_, ours_;
  ShardService service_{theirs_};
  LoopbackChannel channel_{service_, kHere};
  RemoteShardStore remote_{channel_, kThere, drive_.identity.drive, ours_, world_.clock()};
};

struct Pair {
  Pair() { service.add(drive, fake); }
  sim::SimWorld world{1};
  FakeShardStore fake;
  DriveId drive = DriveId::random(world.rng());
  RingEpochs theirs, ours;
  ShardService service{theirs};
  LoopbackChannel channel{service, kHere};
  RemoteShardStore remote{channel, kThere, drive, ours, world.clock()};

  Result<void> put(const std::string& text) {
    return world.run(remote.put({}, key_of(1), std::vector<Bytes>(1, Bytes::copy_of(text))));
  }
};

// Answers every question with what it is told to.
class Liar final : public rpc::Handler {
 public:
  std::string header;
  std::string payload;
  task<Result<rpc::Reply>> handle(Context, rpc::Peer, rpc::Method, std::string, Bytes) override {
    co_return rpc::Reply{header, Bytes::copy_of(payload)};
  }
};

}  // namespace

TEST_CASE("the round trip to a drive's node leaves out the drive's time, and follows a lasting change") {
  using namespace std::chrono_literals;
  struct Line final : rpc::Handler {
    explicit Line(Pair& between) : pair(between) {}
    task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override {
      co_await pair.world.clock().sleep(delay);
      co_return co_await pair.service.handle(ctx, peer, method, std::move(header), std::move(payload));
    }
    Pair& pair;
    Duration delay = 1ms;
  };
  Pair p;
  Line line(p);
  p.channel.connect(line);
  FakeShardStore seeking(&p.world.clock(), &p.world.rng());
  seeking.faults.delay_min = seeking.faults.delay_max = 50ms;
  p.service.add(p.drive, seeking);
  const auto after = [&p](std::size_t calls, std::size_t bytes) {
    for (std::size_t i = 0; i < calls; ++i) REQUIRE(p.put(std::string(bytes, 'x')).has_value());
    return std::chrono::round<std::chrono::milliseconds>(p.remote.round_trip());
  };
  CHECK(after(1, 10) == 0ms);  // as with a node of an older release
  p.service.watch_reads(p.world.clock(), [](Duration) {});
  CHECK(after(1, 10) == 1ms);
  line.delay = 20ms;
  CHECK(after(RoundTrip::kSamples, MiB) == 1ms);
  CHECK(after(RoundTrip::kSamples - 1, 10) == 1ms);
  CHECK(after(1, 10) == 20ms);
  line.delay = 2ms;
  CHECK(after(1, MiB) == 2ms);
}

TEST_CASE("the drive of another node learns that the gateway is shared") {
  RemoteStore remote;
  const Bytes shard = Bytes::copy_of(std::string(MiB, 'x'));
  REQUIRE(remote.run(remote.store().put({.shared = true, .tenant = 1}, key_of(1), {shard})).has_value());
  CHECK(remote.metrics().sliced_batches.value() == 1);
}

TEST_CASE("the drive of another node waits for an announced shard unless it has come, and answers only after the sync") {
  DriveOptions options;
  options.slow_sync = Duration::zero();
  RemoteStore remote(options);
  const auto key = [](std::uint8_t number) {
    ShardKey made;
    made.block.bytes[0] = number;
    return made;
  };
  const auto put = [&](std::uint8_t number, std::uint32_t next) {
    REQUIRE(remote.run(remote.store().put({.next_block = next}, key(number), {Bytes::copy_of("shard")})).has_value());
  };
  for (std::uint8_t number = 1; number <= 10; ++number) put(number, 0);
  put(11, block_tag(key(10).block));
  CHECK(remote.metrics().deferred_batches.value() == 0);
  put(12, block_tag(key(13).block));
  CHECK(remote.metrics().deferred_batches.value() == 1);
  remote.lose_power();
  CHECK(remote.run(remote.store().read({}, key(12), 0, 0)).has_value());
}

TEST_CASE("a drive on another node keeps the contract of ShardStore") {
  check_shard_store([] { return std::make_unique<RemoteStore>(); });
}

TEST_CASE("a put by a replaced ring is a conflict, stores nothing, and tells of the new one") {
  Pair pair;
  bool woken = false;
  pair.ours.on_newer([&] { woken = true; });
  pair.ours.act_by(4);
  pair.theirs.act_by(5);
  const auto stored = pair.put("bytes");
  REQUIRE(!stored);
  CHECK(stored.error().code == Errc::conflict);
  CHECK(stored.error().message == "stale ring epoch 4, current 5");
  CHECK(pair.fake.shards().empty());
  CHECK(woken);
  CHECK(pair.ours.newest() == 5);
  pair.ours.act_by(5);
  CHECK(pair.put("bytes").has_value());
}

TEST_CASE("a removal that a replaced ring decided is refused, also when its node goes by the new one meanwhile") {
  Pair pair;
  pair.ours.act_by(4);
  pair.theirs.act_by(4);
  REQUIRE(pair.put("bytes").has_value());
  Context decided;
  decided.ring_epoch = 4;
  pair.ours.act_by(5);
  pair.theirs.act_by(5);
  const std::vector<ShardKey> keys(1, key_of(1));
  const auto removed = pair.world.run(pair.remote.remove(decided, keys));
  REQUIRE(!removed);
  CHECK(removed.error().code == Errc::conflict);
  CHECK(pair.fake.has(key_of(1)));
  CHECK(pair.world.run(pair.remote.remove({}, keys)).has_value());
  CHECK_FALSE(pair.fake.has(key_of(1)));
}

TEST_CASE("reads are answered whatever the ring, and the one that is behind learns of it") {
  Pair pair;
  REQUIRE(pair.put("bytes").has_value());
  pair.theirs.act_by(5);
  CHECK(pair.world.run(pair.remote.read({}, key_of(1), 0, 0))->text() == "bytes");
  CHECK(pair.ours.newest() == 5);
  pair.ours.act_by(9);
  CHECK(pair.world.run(pair.remote.stat({}, key_of(1)))->length == 5);
  CHECK(pair.theirs.newest() == 9);
}

TEST_CASE("the sum of a shard is told without its bytes") {
  Pair pair;
  const std::string text(100'000, 'x');
  REQUIRE(pair.put(text).has_value());
  ShardRequest request;
  request.set_drive(std::string(pair.drive.raw()));
  wire::append_key(*request.mutable_keys(), key_of(1));
  request.set_only_sum(true);
  const auto reply = pair.world.run(pair.service.handle({}, {kHere}, rpc::Method::shard_read, request.SerializeAsString(), {}));
  REQUIRE(reply.has_value());
  CHECK(reply->payload.empty());
  CHECK(pair.world.run(pair.remote.sum({}, key_of(1))).value() == sum_of(Bytes::copy_of(text)));
}

TEST_CASE("errors of the drive and of the way to it are told apart from each other's codes") {
  Pair pair;
  CHECK(pair.world.run(pair.remote.read({}, key_of(1), 0, 0)).error().code == Errc::not_found);
  pair.fake.faults.full = true;
  CHECK(pair.put("x").error().code == Errc::exhausted);
  pair.fake.faults = {};
  pair.channel.lose_answers = true;
  CHECK(pair.put("x").error().code == Errc::unavailable);
  CHECK(pair.fake.has(key_of(1)));
  pair.channel.down = true;
  CHECK(pair.world.run(pair.remote.status({})).error().code == Errc::unavailable);
  pair.channel.down = pair.channel.lose_answers = false;
  pair.service.remove(pair.drive);
  CHECK(pair.put("x").error().code == Errc::unavailable);
}

TEST_CASE("a stranger gets nothing") {
  Pair pair;
  LoopbackChannel channel(pair.service, NodeId{});
  RemoteShardStore stranger(channel, kThere, pair.drive, pair.ours, pair.world.clock());
  CHECK(pair.world.run(stranger.status({})).error().code == Errc::denied);
}

TEST_CASE("requests that make no sense are refused with a reason") {
  Pair pair;
  const auto ask = [&](rpc::Method method, const std::string& header) {
    const auto reply = pair.world.run(pair.service.handle({}, {kHere}, method, header, {}));
    if (!reply) return reply.error().code;
    ShardReply body;
    REQUIRE(body.ParseFromString(reply->header));
    CHECK_FALSE(body.message().empty());
    return wire::error_code(body.error());
  };
  CHECK(ask(rpc::Method::shard_put, "\xff\xff\xff") == Errc::invalid);
  ShardRequest request;
  CHECK(ask(rpc::Method::shard_put, request.SerializeAsString()) == Errc::unavailable);  // no drive is named
  request.set_drive(std::string(pair.drive.raw()));
  CHECK(ask(rpc::Method::shard_put, request.SerializeAsString()) == Errc::invalid);      // no key
  request.set_keys(std::string(34, 'k'));
  CHECK(ask(rpc::Method::shard_read, request.SerializeAsString()) == Errc::invalid);     // two keys
  request.set_keys(std::string(33, 'k'));
  CHECK(ask(rpc::Method::shard_remove, request.SerializeAsString()) == Errc::invalid);   // a key and a piece
  request.set_keys(std::string(17 * (wire::kKeysMax + 1), 'k'));
  CHECK(ask(rpc::Method::shard_remove, request.SerializeAsString()) == Errc::too_large);
  CHECK(ask(rpc::Method::join, request.SerializeAsString()) == Errc::invalid);
}

TEST_CASE("answers that make no sense are errors") {
  sim::SimWorld world(1);
  Liar liar;
  LoopbackChannel channel(liar, kHere);
  RingEpochs epochs;
  RemoteShardStore remote(channel, kThere, DriveId(), epochs, world.clock());
  liar.header = "\xff\xff\xff";
  CHECK(world.run(remote.stat({}, key_of(1))).error().code == Errc::unavailable);
  liar.header.clear();
  liar.payload = "short";
  CHECK(world.run(remote.read({}, key_of(1), 0, 100)).error().code == Errc::unavailable);
  ShardReply reply;
  reply.set_shards("cut off");
  liar.header = reply.SerializeAsString();
  CHECK(world.run(remote.list({}, key_of(1), 10)).error().code == Errc::invalid);
  reply.set_error(200);
  liar.header = reply.SerializeAsString();
  CHECK(world.run(remote.stat({}, key_of(1))).error().code == Errc::internal);
}

TEST_CASE("a shard over the limit is not sent") {
  Pair pair;
  CHECK(pair.put(std::string(kShardBytesMax + 1, 'x')).error().code == Errc::too_large);
  CHECK(pair.channel.calls == 0);
}

}  // namespace gabion::chunkserver::test
