#include "chunkserver/rocks_index.h"

#include <rocksdb/db.h>
#include <rocksdb/iostats_context.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <fstream>

#include "tests/support/helpers/code_of.h"
#include "tests/support/helpers/posix_drive.h"
#include "tests/support/fakes/memory_index.h"
#include "tests/unit/chunkserver/shard_store_contract.h"

namespace gabion::chunkserver {
namespace {

using gabion::test::PosixDrive;
using gabion::test::TempDir;
using test::key_of;
using test::pattern;

IndexBatch random_batch(SeededRng& rng, std::uint64_t step) {
  IndexBatch batch;
  for (std::uint64_t i = rng.below(8); i > 0; --i) {
    std::optional<IndexEntry> entry;
    if (rng.below(3) != 0) entry = IndexEntry{rng.below(9), rng.next(), rng.below(5), static_cast<std::uint32_t>(rng.next()), 7};
    if (entry) entry->owns_pages = rng.below(2) == 0;
    batch.shards.emplace_back(key_of(rng.below(30), static_cast<std::uint8_t>(rng.below(3))), entry);
  }
  std::optional<SegmentStats> stats;
  if (rng.below(4) != 0) stats = SegmentStats{rng.next(), rng.next(), rng.next(), rng.next(), rng.next(), rng.next()};
  for (std::uint64_t i = stats ? rng.below(6) : 0; i > 0; --i) {
    const std::uint64_t from = rng.below(100);
    (rng.below(2) == 0 ? stats->dead : stats->holes).add(from, from + 1 + rng.below(20));
    stats->has_erased = rng.below(2) == 0;
  }
  if (stats && (stats->dead.empty() || rng.below(2) == 0)) stats->unerased.add(kWholeSegment.from, kWholeSegment.to);
  batch.segments[rng.below(6)] = stats;
  batch.position = {step, rng.next(), rng.next(), rng.next()};
  return batch;
}

void check_same(ShardIndex& a, ShardIndex& b) {
  const auto state_a = a.load();
  const auto state_b = b.load();
  REQUIRE(state_a.has_value());
  REQUIRE(state_b.has_value());
  REQUIRE(state_a->has_value() == state_b->has_value());
  if (*state_a) {
    CHECK((*state_a)->position == (*state_b)->position);
    CHECK((*state_a)->segments == (*state_b)->segments);
  }
  for (const std::uint64_t from : {0, 7, 29, 31}) {
    for (const std::size_t limit : {std::size_t{1}, std::size_t{5}, std::size_t{1000}}) {
      const auto page_a = a.list(key_of(from), limit);
      const auto page_b = b.list(key_of(from), limit);
      REQUIRE(page_a.has_value());
      REQUIRE(page_b.has_value());
      CHECK(page_a->entries == page_b->entries);
      CHECK(page_a->more == page_b->more);
    }
  }
  for (std::uint64_t i = 0; i < 30; ++i) CHECK(*a.find(key_of(i, 1), ReadMode::wait) == *b.find(key_of(i, 1), ReadMode::wait));
  std::vector<ShardKey> keys;
  for (std::uint8_t i = 0; i < 128; ++i) keys.push_back(key_of(i % 31, i % 3));  // some twice
  CHECK(*a.find_many(keys) == *b.find_many(keys));
  std::ranges::sort(keys);
  CHECK(*a.find_many(keys) == *b.find_many(keys));
}

TEST_CASE("an index fills its last level first, and keeps its rows when levels of fixed size come before or after") {
  const TempDir directory;
  const RocksShared shared;
  const auto open = [&](bool has_fixed_levels) {
    rocksdb::Options options = shared.options();
    if (has_fixed_levels) options.level_compaction_dynamic_level_bytes = false;
    rocksdb::DB* db = nullptr;
    REQUIRE(rocksdb::DB::Open(options, directory.path() + "/index", &db).ok());
    return std::unique_ptr<rocksdb::DB>(db);
  };
  const auto put_and_compact = [](rocksdb::DB& db, const std::string& key, const std::string& value) {
    REQUIRE(db.Put({}, key, value).ok());
    REQUIRE(db.CompactRange({}, nullptr, nullptr).ok());
  };
  const bool begins_fixed = GENERATE(true, false);
  put_and_compact(*open(begins_fixed), "kept", "first");
  if (!begins_fixed) {
    std::vector<rocksdb::LiveFileMetaData> tables;
    open(false)->GetLiveFilesMetaData(&tables);
    CHECK(tables.at(0).level == shared.options().num_levels - 1);
  }
  put_and_compact(*open(!begins_fixed), "changed", "second");
  const auto db = open(begins_fixed);
  put_and_compact(*db, "changed", "third");
  std::string value;
  CHECK((db->Get({}, "kept", &value).ok() && value == "first"));
  CHECK((db->Get({}, "changed", &value).ok() && value == "third"));
}

TEST_CASE("many sorted keys are found whether they are dense, sparse or among tombstones") {
  TempDir dir;
  RocksShared shared;
  SeededRng rng(7);
  const auto index = RocksIndex::open(dir.path() + "/index", DriveId::random(rng), shared).value();
  std::vector<ShardKey> all(6000);
  for (ShardKey& key : all) key = {BlockId::random(rng), 0};
  std::ranges::sort(all);
  IndexBatch stored, removed;
  for (std::size_t i = 0; i < all.size() - 10; ++i) {
    if (i % 3 != 0) stored.shards.emplace_back(all[i], IndexEntry{.segment = i});
    if (i % 7 == 0 || (i > 3000 && i < 3300)) removed.shards.emplace_back(all[i], std::nullopt);
  }
  REQUIRE(index->apply(stored).has_value());
  REQUIRE(index->flush().has_value());
  REQUIRE(index->apply(removed).has_value());
  for (const auto& [first, stride] : {std::pair(0U, 1U), std::pair(4000U, 1U), std::pair(0U, 20U)}) {
    std::vector<ShardKey> keys;
    std::vector<std::optional<IndexEntry>> expected;
    for (std::size_t i = first; i < all.size(); i += stride) {
      keys.insert(keys.end(), 2, all[i]);
      expected.insert(expected.end(), 2, index->find(all[i], ReadMode::wait).value());
    }
    CHECK(index->find_many(keys).value() == expected);
  }
}

// Returns the keys.
std::vector<ShardKey> add_random_shards(RocksIndex& index, SeededRng& rng, std::size_t count) {
  std::vector<ShardKey> keys(count);
  IndexBatch batch;
  for (ShardKey& key : keys) {
    key.block = BlockId::random(rng);
    batch.shards.emplace_back(key, IndexEntry());
  }
  REQUIRE(index.apply(batch).has_value());
  REQUIRE(index.flush().has_value());
  return keys;
}

TEST_CASE("the cache follows the size of the open indexes, within its limits") {
  const TempDir dir;
  const RocksShared shared({.cache_min_bytes = 16 * KiB, .cache_max_bytes = 128 * KiB});
  SeededRng rng(8);
  const DriveId drive = DriveId::random(rng);
  auto first = RocksIndex::open(dir.path() + "/first", drive, shared).value();
  const auto second = RocksIndex::open(dir.path() + "/second", drive, shared).value();
  add_random_shards(*first, rng, 30'000);
  first.reset();
  CHECK(shared.cache().capacity() == 16 * KiB);
  first = RocksIndex::open(dir.path() + "/first", drive, shared).value();
  CHECK(shared.cache().capacity() > 60'000);
  CHECK(shared.cache().capacity() < 90'000);
  add_random_shards(*second, rng, 50'000);
  // The listeners of a flush may run after it has returned.
  while (shared.cache().capacity() != 128 * KiB) std::this_thread::yield();
  CHECK(shared.cache().wanted() > 160'000);
  REQUIRE(second->clear().has_value());
  CHECK(shared.cache().capacity() < 90'000);
}

TEST_CASE("without cache or descriptors, a lookup reads a few pages, and none if it may not wait") {
  const TempDir dir;
  const RocksShared shared({.cache_min_bytes = 0, .cache_max_bytes = 0, .descriptors = 0});
  SeededRng rng(9);
  const auto index = RocksIndex::open(dir.path() + "/index", DriveId::random(rng), shared).value();
  const ShardKey key = add_random_shards(*index, rng, 100'000).front();
  const std::uint64_t& bytes_read = rocksdb::get_iostats_context()->bytes_read;
  const std::uint64_t before = bytes_read;
  CHECK(test::code_of(index->find(key, ReadMode::cached_only)) == Errc::would_block);
  CHECK(bytes_read == before);
  CHECK(index->find(key, ReadMode::wait).value().has_value());
  CHECK(bytes_read > before);
  CHECK(bytes_read - before < 20 * KiB);
}

TEST_CASE("the index on RocksDB and the one in memory answer alike") {
  TempDir dir;
  RocksShared shared;
  SeededRng rng(5);
  const DriveId drive = DriveId::random(rng);
  auto rocks = RocksIndex::open(dir.path() + "/index", drive, shared);
  REQUIRE(rocks.has_value());
  sim::MemoryIndex memory;
  check_same(**rocks, memory);
  for (std::uint64_t step = 1; step <= 60; ++step) {
    const IndexBatch batch = random_batch(rng, step);
    REQUIRE((*rocks)->apply(batch).has_value());
    REQUIRE(memory.apply(batch).has_value());
    if (step % 20 == 0) {
      check_same(**rocks, memory);
      REQUIRE((*rocks)->flush().has_value());
      rocks->reset();
      rocks = RocksIndex::open(dir.path() + "/index", drive, shared);
      REQUIRE(rocks.has_value());
      check_same(**rocks, memory);
    }
  }
  REQUIRE((*rocks)->clear().has_value());
  REQUIRE(memory.clear().has_value());
  check_same(**rocks, memory);
}

TEST_CASE("an index that was closed answers nothing, and its place can be taken in the same process") {
  const TempDir dir;
  RocksShared shared;
  SeededRng rng(3);
  const std::string path = dir.path() + "/index";
  const auto lost = *RocksIndex::open(path, DriveId::random(rng), shared);
  CHECK_FALSE(RocksIndex::open(path, DriveId::random(rng), shared).has_value());
  lost->close();
  CHECK(lost->find({}, ReadMode::wait).error().code == Errc::unavailable);
  CHECK(lost->apply({}).error().code == Errc::unavailable);
  CHECK(lost->clear().error().code == Errc::unavailable);
  const auto fresh = RocksIndex::open(path, DriveId::random(rng), shared);
  REQUIRE(fresh.has_value());
  CHECK((*fresh)->flush().has_value());
}

TEST_CASE("an index of another drive is not used") {
  TempDir dir;
  RocksShared shared;
  SeededRng rng(6);
  {
    auto index = RocksIndex::open(dir.path() + "/index", DriveId::random(rng), shared);
    REQUIRE(index.has_value());
    REQUIRE((*index)->apply(random_batch(rng, 1)).has_value());
    REQUIRE((*index)->flush().has_value());
  }
  auto index = RocksIndex::open(dir.path() + "/index", DriveId::random(rng), shared);
  REQUIRE(index.has_value());
  CHECK(test::code_of((*index)->load()) == Errc::corrupt);
}

// Overwrites the middle of every file of the index whose name starts so.
void damage_index(const std::string& path, const std::string& prefix, const std::string& suffix) {
  int damaged = 0;
  for (const auto& entry : std::filesystem::directory_iterator(path)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(prefix) || !name.ends_with(suffix)) continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    const auto size = std::filesystem::file_size(entry.path());
    for (std::uint64_t at = 10; at + 20 < size; at += 50) {
      file.seekp(static_cast<std::streamoff>(at));
      file << "damage";
    }
    ++damaged;
  }
  REQUIRE(damaged > 0);
}

TEST_CASE("a drive that was given up lets another take its directory, and never touches that one again") {
  PosixDrive lost;
  REQUIRE(lost.open().has_value());
  const std::vector<Bytes> pieces{Bytes::copy_of(pattern(1, 2000))};
  REQUIRE(gabion::test::run(lost.engine->put({}, key_of(1), pieces)).has_value());
  REQUIRE(lost.disk->lock("lock").has_value());
  for (const auto& entry : std::filesystem::directory_iterator(lost.dir.path())) {
    if (entry.path().filename() != "lock") std::filesystem::remove_all(entry.path());
  }
  gabion::test::run(lost.engine->give_up("it was wiped"));
  lost.index->close();
  lost.disk->unlock();

  SystemRng rng;
  Identity identity = lost.identity;
  identity.drive = DriveId::random(rng);
  const auto disk = *PosixDisk::open_root(lost.dir.path());
  REQUIRE(disk->lock("lock").has_value());
  REQUIRE(format_drive(*disk, identity).has_value());
  auto index = RocksIndex::open(lost.index_path(), identity.drive, lost.shared);
  REQUIRE(index.has_value());
  gabion::test::OneThread writer;
  DriveMetrics metrics;
  auto fresh = DriveStore::open(lost.options, identity, *disk, **index, writer.executor(), lost.readers.get_executor(),
                                lost.clock, metrics);
  REQUIRE(fresh.has_value());
  CHECK(test::code_of(gabion::test::run(lost.engine->put({}, key_of(2), pieces))) == Errc::unavailable);
  CHECK(test::code_of(gabion::test::run(lost.engine->read({}, key_of(1), 0, 0))) == Errc::unavailable);
  CHECK(test::code_of(gabion::test::run((*fresh)->read({}, key_of(1), 0, 0))) == Errc::not_found);
  REQUIRE(gabion::test::run((*fresh)->put({}, key_of(2), pieces)).has_value());
  CHECK(gabion::test::run((*fresh)->read({}, key_of(2), 0, 0))->text() == pattern(1, 2000));
  CHECK(disk->list("segments")->size() == 1);
  gabion::test::run((*fresh)->stop());
}

TEST_CASE("a drive whose index is damaged, anywhere, makes it anew by itself") {
  const std::pair<std::string, std::string> kinds[] = {{"MANIFEST", ""}, {"CURRENT", ""}, {"", ".sst"}};
  for (const auto& [prefix, suffix] : kinds) {
    INFO("damaged: " << prefix << suffix);
    PosixDrive drive;
    REQUIRE(drive.open().has_value());
    for (std::uint64_t i = 0; i < 50; ++i) {
      REQUIRE(gabion::test::run(drive.engine->put({}, key_of(i), {Bytes::copy_of(pattern(i, 2000))})).has_value());
    }
    drive.close();
    if (prefix == "CURRENT") std::ofstream(drive.index_path() + "/CURRENT") << "MANIFEST-999999\n";
    else damage_index(drive.index_path(), prefix, suffix);
    REQUIRE(drive.open().has_value());
    for (std::uint64_t i = 0; i < 50; ++i) {
      const auto bytes = gabion::test::run(drive.engine->read({}, key_of(i), 0, 0));
      INFO((bytes.has_error() ? bytes.error().message : ""));
      REQUIRE(bytes.has_value());
      CHECK(bytes->text() == pattern(i, 2000));
    }
  }
}

TEST_CASE("a flipped bit in the index of a drive in use never shows, and every shard stays readable") {
  PosixDrive drive;
  REQUIRE(drive.open().has_value());
  for (std::uint64_t i = 0; i < 200; ++i) {
    REQUIRE(gabion::test::run(drive.engine->put({}, key_of(i), {Bytes::copy_of(pattern(i, 500))})).has_value());
  }
  drive.close();
  std::string table;
  for (const auto& entry : std::filesystem::directory_iterator(drive.index_path())) {
    if (entry.path().extension() == ".sst") table = entry.path();
  }
  REQUIRE_FALSE(table.empty());
  {
    std::fstream file(table, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(6000);
    const char byte = static_cast<char>(file.get() ^ 4);
    file.seekp(6000);
    file.put(byte);
  }
  REQUIRE(drive.open().has_value());
  CHECK_FALSE(drive.engine->recovered().rebuilt);  // nobody has looked there yet
  for (std::uint64_t i = 0; i < 200; ++i) {
    const auto bytes = gabion::test::run(drive.engine->read({}, key_of(i), 0, 0));
    REQUIRE(bytes.has_value());
    CHECK(bytes->text() == pattern(i, 500));
  }
  CHECK(gabion::test::run(drive.engine->status({}))->health == DriveHealth::up);
  CHECK(drive.metrics.index_rebuilds.value() == 1);
}

TEST_CASE("a removal that meets a damaged index still removes every shard, also one that it names twice") {
  PosixDrive drive;
  REQUIRE(drive.open().has_value());
  std::vector<ShardKey> keys;
  for (std::uint64_t i = 0; i < 200; ++i) {
    REQUIRE(gabion::test::run(drive.engine->put({}, key_of(i), {Bytes::copy_of(pattern(i, 500))})).has_value());
    if (i != 7) keys.insert(keys.end(), {key_of(i), key_of(i), key_of(i, 9)});
  }
  drive.close();
  for (const auto& entry : std::filesystem::directory_iterator(drive.index_path())) {
    if (entry.path().extension() != ".sst" || entry.file_size() < 6000) continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(6000);
    file << "damage";
  }
  REQUIRE(drive.open().has_value());
  REQUIRE_FALSE(drive.engine->recovered().rebuilt);
  REQUIRE(gabion::test::run(drive.engine->remove({}, keys)).has_value());
  CHECK(drive.metrics.index_rebuilds.value() == 1);
  CHECK(gabion::test::run(drive.engine->status({}))->shards == 1);
  CHECK(gabion::test::run(drive.engine->read({}, key_of(7), 0, 0))->text() == pattern(7, 500));
}

TEST_CASE("a drive whose index was taken away finds everything") {
  PosixDrive drive;
  REQUIRE(drive.open().has_value());
  REQUIRE(gabion::test::run(drive.engine->put({}, key_of(1), {Bytes::copy_of("one")})).has_value());
  drive.close();
  std::filesystem::remove_all(drive.index_path());
  REQUIRE(drive.open().has_value());
  CHECK(drive.engine->recovered().rebuilt);
  CHECK(gabion::test::run(drive.engine->read({}, key_of(1), 0, 0))->text() == "one");
}

}  // namespace
}  // namespace gabion::chunkserver
