// Deleted rows must not make later work slow. The cost is counted in tombstones that RocksDB steps over, not in time.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <set>
#include <thread>

#include "metadata/state/keys.h"
#include "metadata/state/reads.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/state_machine.h"
#include "metadata/store/rocks_kv.h"
#include "tests/support/helpers/temp_dir.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/metadata/swift_commands.h"

namespace gabion::metadata::test {
namespace {

constexpr Duration kNever = std::chrono::hours(1);
constexpr Duration kOften = std::chrono::milliseconds(20);

class AgingStore {
 public:
  explicit AgingStore(Duration compaction_interval) { open(compaction_interval); }

  void open(Duration compaction_interval) {
    if (store_) REQUIRE(store_->flush().has_value());
    machine_.reset();
    store_.reset();
    RocksOptions options;
    options.tombstone_interval = compaction_interval;
    store_ = RocksKv::open(dir_.path() + "/db", RocksMemory(options), std::make_shared<Ballast>(*disk_, "ballast", MiB)).value();
    machine_ = StateMachine::load(*store_).value();
  }
  CommandResult apply(Command command) {
    if (command.time_us() == 0) command.set_time_us(1);
    command.mutable_origin();
    CommandResult result;
    result.ParseFromString(machine_->apply(machine_->applied() + 1, command.SerializeAsString()).value());
    machine_->commit().value();
    return result;
  }
  // Writes rows, flushes them, and deletes all but the last.
  void fill_and_empty(int rows) {
    for (const bool deleting : {false, true}) {
      Changes changes;
      for (int i = 0; i < rows - (deleting ? 1 : 0); ++i) {
        changes[static_cast<std::size_t>(Table::objects)][fmt::format("{:08}", i)] = deleting ? Row() : Row("row");
      }
      REQUIRE(store_->write(changes).has_value());
      if (!deleting) REQUIRE(store_->flush().has_value());
    }
  }
  std::uint64_t tombstones_before_first_row() const {
    const std::uint64_t before = TombstoneCompactor::skipped_by_thread();
    const auto rows = store_->iterate(Table::objects, {});
    rows->seek({});
    REQUIRE(rows->valid());
    return TombstoneCompactor::skipped_by_thread() - before;
  }
  reads::State state() const { return {*store_, kEverything}; }
  std::uint64_t bytes_in_table_files() const {
    std::uint64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path() + "/db")) {
      std::error_code gone;
      const std::uint64_t size = entry.file_size(gone);
      if (!gone && entry.path().extension() == ".sst") bytes += size;
    }
    return bytes;
  }

 private:
  gabion::test::TempDir dir_;
  std::unique_ptr<PosixDisk> disk_ = PosixDisk::open_root(dir_.path()).value();
  std::unique_ptr<RocksKv> store_;
  std::unique_ptr<StateMachine> machine_;
};

bool comes_true(const std::function<bool()>& condition) {
  for (int i = 0; i < 3000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(kOften);
  }
  return false;
}

std::uint64_t tombstones_passed_by(const std::function<void()>& work) {
  const std::uint64_t before = TombstoneCompactor::skipped_by_thread();
  work();
  return TombstoneCompactor::skipped_by_thread() - before;
}

}  // namespace

TEST_CASE("a mass deletion is compacted although no scan has crossed it") {
  AgingStore store(kOften);
  store.fill_and_empty(20'000);
  // A scan would report the run itself, so the files are watched first.
  CHECK(comes_true([&] { return store.bytes_in_table_files() < 50 * KiB; }));
  CHECK(comes_true([&] { return store.tombstones_before_first_row() == 0; }));
}

TEST_CASE("tombstones from before a restart are compacted once a scan has crossed them") {
  AgingStore store(kNever);
  store.fill_and_empty(20'000);
  store.open(kOften);
  CHECK(store.tombstones_before_first_row() == 19'999);
  CHECK(comes_true([&] { return store.tombstones_before_first_row() == 0; }));
}

TEST_CASE("trimming the journal steps over each tombstone once") {
  constexpr int kBuckets = 3;
  constexpr std::uint64_t kOldEntries = 600;
  AgingStore store(kNever);
  for (int i = 0; i < kBuckets; ++i) {
    const BucketId bucket = store.apply(create_bucket(fmt::format("bucket{}", i))).bucket().id();
    for (std::uint64_t n = 0; n < kOldEntries; ++n) store.apply(put(bucket, std::to_string(n), ""));
    Command recent = put(bucket, "recent", "");
    recent.set_time_us(1'000'000);
    store.apply(recent);
  }
  Command trim;
  trim.mutable_trim_journal()->set_before_us(500'000);
  trim.mutable_trim_journal()->set_limit(10);
  std::uint64_t commands = 0;
  const std::uint64_t passed = tombstones_passed_by([&] {
    while (store.apply(trim).more()) ++commands;
  });
  CHECK(commands == kBuckets * kOldEntries / 10);
  CHECK(passed == kBuckets * kOldEntries);
}

TEST_CASE("deleting a version does not step over the tombstones of other keys") {
  AgingStore store(kNever);
  const BucketId bucket = store.apply(create_bucket("bucket")).bucket().id();
  constexpr int kKeys = 200;
  for (int i = 0; i < kKeys; ++i) store.apply(put(bucket, fmt::format("{:04}", i), ""));
  std::uint64_t passed = 0;
  for (int i = 0; i < kKeys; ++i) {
    // From both ends, so that there are tombstones before the key and after it.
    Command command = remove(bucket, fmt::format("{:04}", i % 2 == 0 ? i / 2 : kKeys - 1 - i / 2));
    command.mutable_delete_object()->set_version_id("");
    passed += tombstones_passed_by([&] { REQUIRE(store.apply(command).has_version()); });
  }
  CHECK(passed == 0);
}

TEST_CASE("a backward scan reports the tombstones that it crosses, and does not cross those below its bound") {
  AgingStore store(kNever);
  store.fill_and_empty(20'000);
  store.open(kOften);
  const auto passed = [&](const std::string& bound) {
    return tombstones_passed_by([&] { store.state().store.iterate_backward(Table::objects, bound)->seek("00019999"); });
  };
  CHECK(passed("00019990") == 9);
  CHECK(passed("") == 19'999);
  CHECK(comes_true([&] { return passed("") == 0; }));
}

TEST_CASE("following the expiry index does not step over the same tombstones again and again") {
  constexpr WallMicros kObjects = 600;
  AgingStore store(kNever);
  store.apply(raise_level(kLevelSwift));
  const BucketId bucket = store.apply(create_bucket("bucket")).bucket().id();
  for (WallMicros n = 0; n < kObjects; ++n) store.apply(expiring(put(bucket, std::to_string(n), ""), 10'000 + n));
  ExpiredRequest request{{}, 20'000, 10};
  std::uint64_t passed = 0, deleted = 0;
  for (int round = 0; round < 100; ++round) {
    ExpiredPage page;
    passed += tombstones_passed_by([&] { page = reads::expired(store.state(), request).value(); });
    request.after = page.next;
    for (const ExpiredObject& object : page.objects) {
      Command removal = remove(bucket, object.key);
      removal.set_time_us(request.until);
      deleted += store.apply(removal).has_version() ? 1 : 0;
    }
  }
  CHECK(deleted == kObjects);
  CHECK(passed <= request.limit);
}

TEST_CASE("an empty span never hides a row") {
  SeededRng rng(1);
  const auto any_key = [&rng] { return fmt::format("{:03}", rng.next() % 200); };
  std::set<std::string, std::less<>> rows{"999"};
  EmptySpans spans;
  int skips = 0;
  for (int step = 0; step < 20'000; ++step) {
    const std::string key = any_key();
    if (rng.next() % 8 == 0) {
      rows.insert(key);
      spans.note_row(key);
    } else {
      rows.erase(key);
    }
    const std::string from = any_key();
    const std::string first = *rows.lower_bound(from);
    skips += spans.skip(from) != from ? 1 : 0;
    if (*rows.lower_bound(spans.skip(from)) != first) FAIL("step " << step << ": the row " << first << " is hidden");
    spans.note_empty(from, first);
  }
  CHECK(skips > 5'000);
}

}  // namespace gabion::metadata::test
