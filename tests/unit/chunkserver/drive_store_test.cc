#include "chunkserver/drive_store.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/helpers/code_of.h"
#include "tests/support/helpers/posix_drive.h"
#include "tests/support/sim/sim_drive.h"
#include "tests/unit/chunkserver/drive_world.h"
#include "tests/unit/chunkserver/shard_store_contract.h"

namespace gabion::chunkserver::test {

using gabion::test::code_of;

namespace {

using gabion::test::PosixDrive;
using sim::SimDrive;

// --- The contract, twice ---

class PosixStore final : public StoreUnderTest {
 public:
  PosixStore() { REQUIRE(drive_.open().has_value()); }
  ShardStore& store() override { return *drive_.engine; }
  void restart() override {
    drive_.close();
    REQUIRE(drive_.open().has_value());
  }
  Result<void> run(task<Result<void>> work) override { return gabion::test::run(std::move(work)); }
  Result<Bytes> run(task<Result<Bytes>> work) override { return gabion::test::run(std::move(work)); }
  Result<ShardInfo> run(task<Result<ShardInfo>> work) override { return gabion::test::run(std::move(work)); }
  Result<ShardPage> run(task<Result<ShardPage>> work) override { return gabion::test::run(std::move(work)); }
  Result<DriveStatus> run(task<Result<DriveStatus>> work) override { return gabion::test::run(std::move(work)); }
  std::vector<Result<void>> run(task<std::vector<Result<void>>> work) override { return gabion::test::run(std::move(work)); }

 private:
  PosixDrive drive_;
};

class SimStore final : public StoreUnderTest {
 public:
  SimStore() : drive_(world_, DriveOptions{}) { REQUIRE(drive_.open().has_value()); }
  ShardStore& store() override { return *drive_.engine; }
  void restart() override {
    drive_.close();
    REQUIRE(drive_.open().has_value());
  }
  Result<void> run(task<Result<void>> work) override { return world_.run(std::move(work)); }
  Result<Bytes> run(task<Result<Bytes>> work) override { return world_.run(std::move(work)); }
  Result<ShardInfo> run(task<Result<ShardInfo>> work) override { return world_.run(std::move(work)); }
  Result<ShardPage> run(task<Result<ShardPage>> work) override { return world_.run(std::move(work)); }
  Result<DriveStatus> run(task<Result<DriveStatus>> work) override { return world_.run(std::move(work)); }
  std::vector<Result<void>> run(task<std::vector<Result<void>>> work) override { return world_.run(std::move(work)); }

 private:
  sim::SimWorld world_{1};
  SimDrive drive_;
};

TEST_CASE("a drive on a real disk keeps the contract of shard stores") {
  check_shard_store([] { return std::make_unique<PosixStore>(); });
}

TEST_CASE("a drive on a simulated disk keeps the contract of shard stores") {
  check_shard_store([] { return std::make_unique<SimStore>(); });
}

// --- What only a drive has ---

TEST_CASE("many operations at once share one write and one sync") {
  World world;
  std::vector<task<Result<void>>> puts;
  for (std::uint64_t i = 0; i < 20; ++i) puts.push_back(world.store().put({}, key_of(i), {Bytes::copy_of("shard")}));
  const auto before = world.drive.metrics.syncs.value();
  for (const auto& result : world.world.run(gather(std::move(puts)))) CHECK(result.has_value());
  CHECK(world.drive.metrics.syncs.value() - before <= 2);
}

TEST_CASE("an open writes no segment, and a new run never appends to an old segment") {
  World world;
  REQUIRE(world.put(1, "one").has_value());
  world.reopen();
  world.reopen();
  REQUIRE(world.segments().size() == 1);
  const auto size = world.drive.disk.file_size(world.segment(0));
  REQUIRE(world.put(2, "two").has_value());
  CHECK(world.segments().size() == 2);
  CHECK(world.drive.disk.file_size(world.segment(0)) == size);
}

TEST_CASE("a clean stop leaves nothing to read at the next open") {
  World world;
  for (std::uint64_t i = 0; i < 30; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  world.reopen();
  CHECK(world.store().recovered().records == 0);
  CHECK_FALSE(world.store().recovered().rebuilt);
  CHECK(world.status().shards == 30);
}

TEST_CASE("a damaged index is made anew from the segments") {
  World world;
  for (std::uint64_t i = 0; i < 30; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  REQUIRE(world.remove(3).has_value());
  const DriveStatus before = world.status();
  world.drive.close();
  world.drive.index.damage();
  world.open();
  CHECK(world.store().recovered().rebuilt);
  CHECK(world.status().shards == before.shards);
  CHECK(world.status().shard_bytes == before.shard_bytes);
  CHECK(code_of(world.read(3)) == Errc::not_found);
  CHECK(world.read(4)->text() == pattern(4, 5000));
}

// Every segment seems to take long to read.
class HastyClock final : public Clock {
 public:
  explicit HastyClock(Clock& base) : base_(base) {}
  TimePoint now() const override { return base_.now() + (ahead_ += std::chrono::minutes(1)); }
  WallMicros wall() const override { return base_.wall(); }
  task<void> sleep(Duration duration) override { return base_.sleep(duration); }

 private:
  Clock& base_;
  mutable Duration ahead_{0};
};

TEST_CASE("a long rebuild of the index answers nothing until its last step, and continues after a stop or a crash") {
  for (const bool while_open : {false, true}) {
    World world;
    SimDrive& drive = world.drive;
    for (std::uint64_t i = 0; i < 200; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
    REQUIRE(world.remove(3).has_value());
    const DriveStatus before = world.status();
    HastyClock clock(world.world.clock());
    const auto open = [&] {
      const Executor both = world.world.executor();
      drive.engine =
          DriveStore::open(drive.options, drive.identity, drive.disk, drive.index, both, both, clock, drive.metrics).value();
    };
    drive.crash(sim::Crash::drop_all);
    open();
    CHECK(world.store().losses() == 0);
    if (!while_open) drive.close();
    drive.index.damage();
    if (!while_open) open();
    int steps = 0;
    do {
      CHECK(code_of(world.read(199)) == Errc::unavailable);
      CHECK(code_of(world.put(200, "new")) == Errc::unavailable);
      CHECK(code_of(world.world.run(world.store().stat({}, key_of(199)))) == Errc::unavailable);
      REQUIRE(world.world.run(world.store().continue_rebuild()).has_value());
      if (++steps == 2) {
        const unsigned percent = world.store().rebuilt_percent();
        drive.close();
        open();
        CHECK(world.store().rebuilt_percent() > percent);
      }
      if (steps == 4) {
        drive.crash(sim::Crash::drop_all);
        open();
      }
    } while (world.store().is_rebuilding_index());
    CHECK(steps > 4);
    CHECK(world.store().losses() != 0);
    CHECK(world.status().shard_bytes == before.shard_bytes);
    CHECK(world.status().segment_bytes >= before.segment_bytes);
    CHECK(code_of(world.read(3)) == Errc::not_found);
    REQUIRE(world.put(200, pattern(200, 5000)).has_value());
    for (std::uint64_t i = 4; i <= 200; ++i) CHECK(world.read(i)->text() == pattern(i, 5000));
    drive.close();
  }
}

TEST_CASE("an index found damaged while in use is made anew, whoever finds it") {
  for (const int finder : {0, 1, 2, 3}) {
    World world;
    for (std::uint64_t i = 0; i < 30; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
    REQUIRE(world.remove(3).has_value());
    const DriveStatus before = world.status();
    world.drive.index.damage();
    if (finder == 0) CHECK(world.read(4)->text() == pattern(4, 5000));
    if (finder == 1) CHECK(world.world.run(world.store().list({}, {}, 100))->shards.size() == 29);
    if (finder == 2) CHECK(world.world.run(world.store().stat({}, key_of(4)))->length == 5000);
    if (finder == 3) REQUIRE(world.put(4, pattern(4, 5000)).has_value());
    CHECK(world.status().health == DriveHealth::up);
    CHECK(world.status().shards == before.shards);
    CHECK(code_of(world.read(3)) == Errc::not_found);
    for (std::uint64_t i = 4; i < 30; ++i) CHECK(world.read(i)->text() == pattern(i, 5000));
    REQUIRE(world.put(100, "after").has_value());
    world.crash(sim::Crash::drop_all);
    CHECK(world.read(100)->text() == "after");
  }
}

TEST_CASE("a failed sync fails the drive for good, and the sync is not tried again") {
  World world;
  REQUIRE(world.put(1, "before").has_value());
  world.drive.disk.fail_sync_after(0);
  CHECK(code_of(world.put(2, "lost")) == Errc::unavailable);
  CHECK(world.status().health == DriveHealth::failed);
  CHECK_FALSE(world.status().reason.empty());
  const auto operations = world.drive.disk.operations();
  CHECK(code_of(world.put(3, "late")) == Errc::unavailable);
  CHECK(code_of(world.read(1)) == Errc::unavailable);
  CHECK(code_of(world.remove(1)) == Errc::unavailable);
  CHECK(code_of(world.world.run(world.store().list({}, {}, 10))) == Errc::unavailable);
  CHECK(world.drive.disk.operations() == operations);
}

TEST_CASE("after a failed sync a restart believes the device and not the memory") {
  World world;
  REQUIRE(world.put(1, "old").has_value());
  world.drive.disk.fail_sync_after(0);
  CHECK(code_of(world.put(1, "new, never on the device")) == Errc::unavailable);
  world.drive.engine.reset();
  world.open();
  CHECK(world.read(1)->text() == "old");
  world.crash(sim::Crash::drop_all);
  CHECK(world.read(1)->text() == "old");
}

TEST_CASE("a full disk refuses puts, stays in use and takes them again when there is room") {
  World world;
  world.drive.disk.set_capacity(100 * KiB);
  std::uint64_t stored = 0;
  Result<void> result;
  while ((result = world.put(stored, pattern(stored, 10000)))) ++stored;
  CHECK(code_of(result) == Errc::exhausted);
  CHECK(stored >= 8);
  CHECK(world.status().health == DriveHealth::up);
  world.drive.disk.set_capacity(1 * MiB);
  REQUIRE(world.put(stored, pattern(stored, 10000)).has_value());
  for (std::uint64_t i = 0; i <= stored; ++i) CHECK(world.read(i)->text() == pattern(i, 10000));
  world.crash(sim::Crash::drop_all);
  for (std::uint64_t i = 0; i <= stored; ++i) CHECK(world.read(i)->text() == pattern(i, 10000));
}

// A disk that lies about its space, so that the write itself meets the end of it.
TEST_CASE("a write that meets a full disk leaves nothing behind that counts") {
  World world;
  REQUIRE(world.put(1, "kept").has_value());
  class Lying final : public Disk {
   public:
    explicit Lying(Disk& disk) : disk_(disk) {}
    Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override { return disk_.open(path, mode); }
    Result<void> make_dir(const std::string& path) override { return disk_.make_dir(path); }
    Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
    Result<void> rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
    Result<void> remove(const std::string& path) override { return disk_.remove(path); }
    Result<void> sync_dir(const std::string& path) override { return disk_.sync_dir(path); }
    Result<DiskSpace> space() override { return DiskSpace{1 * TiB, 1 * TiB}; }

   private:
    Disk& disk_;
  };
  world.drive.close();
  Lying lying(world.drive.disk);
  world.drive.disk.set_capacity(20 * KiB);
  auto opened = DriveStore::open(small_options(), world.drive.identity, lying, world.drive.index, world.world.executor(),
                                 world.world.executor(), world.world.clock(), world.drive.metrics);
  REQUIRE(opened.has_value());
  world.drive.engine = std::move(*opened);
  CHECK(code_of(world.put(2, pattern(2, 30000))) == Errc::exhausted);
  CHECK(code_of(world.read(2)) == Errc::not_found);
  CHECK(world.status().health == DriveHealth::up);
  REQUIRE(world.put(3, "small").has_value());
  world.crash(sim::Crash::keep_all);
  CHECK(code_of(world.read(2)) == Errc::not_found);
  CHECK(world.read(1)->text() == "kept");
  CHECK(world.read(3)->text() == "small");
}

TEST_CASE("a flipped bit in a shard is found by read and by verify, and other shards are well") {
  World world;
  for (std::uint64_t i = 0; i < 3; ++i) REQUIRE(world.put(i, pattern(i, 3000)).has_value());
  REQUIRE(world.drive.disk.flip_bit(world.segment(0), kSegmentHeaderBytes + head_bytes(3000) + 1500, 3));
  CHECK(code_of(world.read(0)) == Errc::corrupt);
  CHECK(code_of(world.world.run(world.store().verify({}, key_of(0)))) == Errc::corrupt);
  CHECK(world.world.run(world.store().verify({}, key_of(1))).has_value());
  CHECK(code_of(world.world.run(world.store().verify({}, key_of(9)))) == Errc::not_found);
  CHECK(world.read(1)->text() == pattern(1, 3000));
  REQUIRE(world.put(0, pattern(0, 3000)).has_value());
  CHECK(world.read(0)->text() == pattern(0, 3000));
}

TEST_CASE("a range read of a shard with one bad cell returns the good cells and refuses the bad one") {
  DriveOptions options = small_options();
  options.segment_bytes = 1 * MiB;
  options.batch_bytes = 1 * MiB;
  World world(options);
  const std::string text = pattern(1, 3 * kCellBytes);
  REQUIRE(world.put(1, text).has_value());
  const auto length = static_cast<std::uint32_t>(text.size());
  REQUIRE(world.drive.disk.flip_bit(world.segment(0), kSegmentHeaderBytes + head_bytes(length) + kCellBytes + 10, 0));
  const auto cell = [&](std::size_t i) {
    return world.world.run(world.store().read({}, key_of(1), static_cast<std::uint32_t>(i * kCellBytes), kCellBytes));
  };
  CHECK(cell(0)->text() == std::string_view(text).substr(0, kCellBytes));
  CHECK(code_of(cell(1)) == Errc::corrupt);
  CHECK(cell(2)->text() == std::string_view(text).substr(2 * kCellBytes));
  Context verifying;
  verifying.caller_verifies = true;
  CHECK(world.world.run(world.store().read(verifying, key_of(1), kCellBytes, kCellBytes)).has_value());
  CHECK(world.store().read_at_once(verifying, key_of(1), kCellBytes, kCellBytes).has_value());
  CHECK_FALSE(world.store().read_at_once({}, key_of(1), kCellBytes, kCellBytes).has_value());
}

TEST_CASE("an unreadable sector is a bad shard and not a failed drive") {
  World world;
  REQUIRE(world.put(1, "one").has_value());
  world.drive.disk.fail_reads_of(world.segment(0));
  CHECK(code_of(world.read(1)) == Errc::corrupt);
  CHECK(world.status().health == DriveHealth::up);
}

TEST_CASE("an open that meets a read error is refused and removes nothing") {
  World world;
  for (std::uint64_t i = 0; i < 30; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  const auto files = world.drive.disk.files();
  world.drive.engine.reset();
  world.drive.index.damage();
  world.drive.disk.fail_reads_of(files.back());
  CHECK(code_of(world.drive.open()) == Errc::unavailable);
  CHECK(world.drive.disk.files() == files);
}

TEST_CASE("a drive without its segments directory is refused") {
  sim::SimWorld world(1);
  SimDrive drive(world, small_options());
  drive.disk.wipe();
  CHECK(code_of(drive.open()) == Errc::not_found);
}

TEST_CASE("a segment that holds a live shard which cannot be found in it is not removed") {
  World world;
  for (std::uint64_t i = 0; i < 12; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  for (std::uint64_t i = 1; i < 12; ++i) REQUIRE(world.remove(i).has_value());
  for (std::uint64_t i = 20; i < 32; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  const auto segments = world.segments();
  REQUIRE(world.drive.disk.flip_bit(world.segment(0), kSegmentHeaderBytes + 20, 1));  // the head of shard 0
  CHECK_FALSE(world.compact());
  CHECK(world.segments() == segments);
  CHECK(code_of(world.read(0)) == Errc::corrupt);
  REQUIRE(world.put(0, pattern(0, 100)).has_value());  // repaired: the old record is garbage now
  CHECK(world.compact());
  CHECK(world.read(0)->text() == pattern(0, 100));
}

TEST_CASE("a damaged record in the middle of a segment hides none behind it, with the index and without") {
  for (const bool rebuild : {false, true}) {
    World world;
    for (std::uint64_t i = 0; i < 8; ++i) REQUIRE(world.put(i, pattern(i, 3000)).has_value());
    world.drive.close();
    REQUIRE(world.drive.disk.flip_bit(world.segment(0), kSegmentHeaderBytes + 3 * record_bytes(3000) + 9, 5));
    if (rebuild) world.drive.index.damage();
    world.open();
    for (std::uint64_t i = 0; i < 8; ++i) {
      if (i == 3) CHECK(code_of(world.read(i)) == (rebuild ? Errc::not_found : Errc::corrupt));
      else CHECK(world.read(i)->text() == pattern(i, 3000));
    }
  }
}

TEST_CASE("a request whose deadline is over is answered so and changes nothing") {
  World world;
  Context late;
  late.deadline = world.world.clock().now();
  CHECK(code_of(world.world.run(world.store().put(late, key_of(1), {Bytes::copy_of("x")}))) == Errc::deadline);
  CHECK(code_of(world.read(1)) == Errc::not_found);
}

TEST_CASE("a drive under load from several threads keeps every shard") {
  DriveOptions options = small_options();
  options.segment_bytes = 1 * MiB;
  options.compact_pause = std::chrono::milliseconds(250);
  PosixDrive drive(options);
  REQUIRE(drive.open().has_value());
  drive.engine->start();
  constexpr std::uint64_t kThreads = 4;
  constexpr std::uint64_t kShards = 200;
  std::atomic<int> wrong{0};
  const auto work = [&](std::uint64_t thread) {
    for (std::uint64_t i = 0; i < kShards; ++i) {
      const ShardKey key = key_of(thread * kShards + i);
      const std::string text = pattern(thread * kShards + i, 4000 + i);
      if (!gabion::test::run(drive.engine->put({}, key, {Bytes::copy_of(text)}))) ++wrong;
      const auto bytes = gabion::test::run(drive.engine->read({}, key, 0, 0));
      if (!bytes || bytes->text() != text) ++wrong;
      if (i % 2 == 0 && !gabion::test::run(drive.engine->remove({}, {key}))) ++wrong;
    }
  };
  std::vector<std::thread> threads;
  for (std::uint64_t t = 0; t < kThreads; ++t) threads.emplace_back(work, t);
  for (auto& thread : threads) thread.join();
  CHECK(wrong == 0);
  while (*gabion::test::run(drive.engine->compact_once())) {
  }
  drive.close();
  REQUIRE(drive.open().has_value());
  for (std::uint64_t n = 0; n < kThreads * kShards; ++n) {
    const auto bytes = gabion::test::run(drive.engine->read({}, key_of(n), 0, 0));
    if (n % 2 == 0) CHECK(code_of(bytes) == Errc::not_found);
    else CHECK((bytes && bytes->text() == pattern(n, 4000 + n % kShards)));
  }
}

}  // namespace
}  // namespace gabion::chunkserver::test
