#include "chunkserver/rocks_index.h"

#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <array>

#include "chunkserver/dense_lookup.h"
#include "common/log.h"
#include "common/rocks/defaults.h"
#include "common/rocks/info_log.h"
#include "common/rocks/pooled_env.h"
#include "common/rocks/retrying_env.h"
#include "common/rocks/status.h"

namespace gabion::chunkserver {
namespace {

// Keys: one letter that says what it is, then what it is of.
//   P                       position: format version (1), drive (16), segment, offset, next sequence, time (8 each)
//   G segment (big-endian)  stats: bytes, live bytes, live shards, payload bytes, tombstone bytes, garbage since (8 each)
//   S block (16) index (1)  entry: segment, sequence, oldest (8 each), offset, length (4 each)
// An entry whose record owns its pages has one more byte. The stats of a segment with dead pages or holes
// continue with: is all garbage dead, number of dead extents, then from and to of these and of the holes (4 each).
// An empty extent at the end says that the segment has erased garbage.
constexpr char kPositionKey[] = "P";
constexpr char kSegmentPrefix = 'G';
constexpr char kShardPrefix = 'S';
constexpr std::uint8_t kIndexVersion = 1;
constexpr std::size_t kPositionBytes = 1 + 16 + 4 * 8;
constexpr std::size_t kStatsBytes = 6 * 8;
constexpr std::size_t kEntryBytes = 3 * 8 + 2 * 4;
constexpr std::size_t kShardKeyBytes = 1 + 16 + 1;

// A shard takes about 55 bytes in a table, and its part of the filter and the index nearly 2 in the cache.
constexpr std::uint64_t kTableBytesPerCacheByte = 24;
constexpr double kIndexFilterShare = 0.9;
constexpr int kParsedTablesMax = 1 << 16;  // of one index. The environment limits their descriptors

void append_u64(std::string& out, std::uint64_t value) { out.append(reinterpret_cast<const char*>(&value), sizeof value); }
void append_u32(std::string& out, std::uint32_t value) { out.append(reinterpret_cast<const char*>(&value), sizeof value); }

struct RawShardKey {
  explicit RawShardKey(const ShardKey& key) {
    bytes.front() = kShardPrefix;
    std::memcpy(bytes.data() + 1, key.block.bytes.data(), key.block.bytes.size());
    bytes.back() = static_cast<char>(key.index);
  }
  rocksdb::Slice slice() const { return {bytes.data(), bytes.size()}; }

  std::array<char, kShardKeyBytes> bytes;
};

ShardKey parse_shard_key(std::string_view raw) {
  ShardKey key;
  std::memcpy(key.block.bytes.data(), raw.data() + 1, 16);
  key.index = static_cast<std::uint8_t>(raw[17]);
  return key;
}

std::string encode_entry(const IndexEntry& entry) {
  std::string out;
  append_u64(out, entry.segment);
  append_u64(out, entry.sequence);
  append_u64(out, entry.oldest);
  append_u32(out, entry.offset);
  append_u32(out, entry.length);
  if (entry.owns_pages) out.push_back(1);
  return out;
}

Error damaged_index(std::string_view what) { return {Errc::corrupt, fmt::format("the index is damaged: {}", what)}; }

Result<IndexEntry> parse_entry(std::string_view raw) {
  if (raw.size() != kEntryBytes && raw.size() != kEntryBytes + 1) return damaged_index("an entry of a wrong size");
  const char* at = raw.data();
  return IndexEntry{.segment = load_le<std::uint64_t>(at),
                    .sequence = load_le<std::uint64_t>(at + 8),
                    .oldest = load_le<std::uint64_t>(at + 16),
                    .offset = load_le<std::uint32_t>(at + 24),
                    .length = load_le<std::uint32_t>(at + 28),
                    .owns_pages = raw.size() > kEntryBytes};
}

std::string segment_key(SegmentNumber number) {
  std::string out(1, kSegmentPrefix);
  append_be64(out, number);
  return out;
}

std::string encode_stats(const SegmentStats& stats) {
  std::string out;
  for (const std::uint64_t value :
       {stats.bytes, stats.live_bytes, stats.live_shards, stats.payload_bytes, stats.tombstone_bytes, stats.garbage_since}) {
    append_u64(out, value);
  }
  if (stats.dead.empty() && stats.holes.empty() && !stats.has_erased) return out;
  append_u32(out, !stats.dead.empty() && stats.unerased.empty() ? 1 : 0);
  append_u32(out, static_cast<std::uint32_t>(stats.dead.all().size()));
  for (const Extents* const extents : {&stats.dead, &stats.holes}) {
    for (const Extent& extent : extents->all()) {
      append_u32(out, extent.from);
      append_u32(out, extent.to);
    }
  }
  if (stats.has_erased) append_u64(out, 0);
  return out;
}

Result<SegmentStats> parse_stats(std::string_view raw) {
  if (raw.size() < kStatsBytes || raw.size() % 8 != 0) return damaged_index("stats of a wrong size");
  const auto value = [&](std::size_t i) { return load_le<std::uint64_t>(raw.data() + 8 * i); };
  SegmentStats stats{value(0), value(1), value(2), value(3), value(4)};
  stats.garbage_since = value(5);
  const auto word = [&](std::size_t i) { return load_le<std::uint32_t>(raw.data() + kStatsBytes + 4 * i); };
  const bool is_all_garbage_dead = raw.size() > kStatsBytes && word(0) != 0;
  if (stats.garbage_since != 0 && !is_all_garbage_dead) stats.unerased.add(kWholeSegment.from, kWholeSegment.to);
  for (std::size_t i = 1; kStatsBytes + 8 * i < raw.size(); ++i) {
    stats.has_erased = word(2 * i + 1) == 0;
    (i <= word(1) ? stats.dead : stats.holes).add(word(2 * i), word(2 * i + 1));
  }
  return stats;
}

std::string encode_position(const DriveId& drive, const LogPosition& position) {
  std::string out(1, static_cast<char>(kIndexVersion));
  out.append(drive.raw());
  append_u64(out, position.segment);
  append_u64(out, position.offset);
  append_u64(out, position.next_sequence);
  append_u64(out, position.time);
  return out;
}

Result<LogPosition> parse_position(const DriveId& drive, std::string_view raw) {
  if (raw.size() != kPositionBytes || static_cast<std::uint8_t>(raw[0]) != kIndexVersion) {
    return damaged_index("another version");
  }
  if (raw.substr(1, 16) != drive.raw()) return damaged_index("it belongs to another drive");
  const auto value = [&](std::size_t i) { return load_le<std::uint64_t>(raw.data() + 17 + 8 * i); };
  return LogPosition{value(0), value(1), value(2), value(3)};
}

Error error_of(const rocksdb::Status& status) {
  if (status.IsIncomplete() || status.IsTimedOut()) return {Errc::would_block, "the index is not in memory"};
  if (status.IsCorruption()) return damaged_index(status.ToString());
  return {Errc::unavailable, "index: " + status.ToString(), {.error_number = errno_in(status)}};
}

// Whether an index that does not open is broken beyond what trying again could mend.
bool is_damage(const rocksdb::Status& status) { return status.IsCorruption() || status.IsPathNotFound(); }

// With the default options, a scan of RocksDB 7.8 that cannot read the start of a table file ends early without an error.
rocksdb::ReadOptions index_scan_options() {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;  // none is ever written
  return options;
}

std::string damage_mark(const std::string& path) { return path + ".damaged"; }

rocksdb::BlockBasedTableOptions table_options(std::shared_ptr<rocksdb::Cache> cache) {
  rocksdb::BlockBasedTableOptions table = default_table_options();
  table.block_cache = std::move(cache);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  // A miss of the cache then reads one page, instead of the filter of a whole table.
  table.partition_filters = true;
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  return table;
}

}  // namespace

RocksShared::RocksShared(const Limits& limits)
    : cache_({.min_bytes = limits.cache_min_bytes,
              .max_bytes = limits.cache_max_bytes,
              .table_bytes_per_byte = kTableBytesPerCacheByte,
              .shard_bits = 2,
              .filter_share = kIndexFilterShare}),
      env_(pooled_env(limits.descriptors)) {}

rocksdb::Options RocksShared::options() const {
  rocksdb::Options options(default_db_options(), default_family_options());
  options.env = env_.get();
  options.create_if_missing = true;
  options.write_buffer_size = 2 * MiB;
  options.arena_block_size = 64 * KiB;
  options.max_write_buffer_number = 2;
  // Most lookups are for keys that are not there: every put makes one, and garbage collection asks every drive for every shard.
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.03;  // about 12 bits for each entry
  options.max_background_jobs = 2;
  options.max_open_files = kParsedTablesMax;
  options.table_cache_numshardbits = 2;
  options.target_file_size_base = 8 * MiB;
  options.max_bytes_for_level_base = 32 * MiB;
  options.max_manifest_file_size = 1 * MiB;
  options.compression = rocksdb::kNoCompression;  // ids are random: there is nothing to gain
  options.info_log = rocks_info_log();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table_options(cache_.cache())));
  cache_.attach(options);
  return options;
}

Result<std::unique_ptr<RocksIndex>> RocksIndex::open(const std::string& path, const DriveId& drive, const RocksShared& shared) {
  std::unique_ptr<RocksIndex> index(new RocksIndex(path, drive, shared));
  if (retrying_env()->FileExists(damage_mark(path)).ok()) {
    LOG(warn, "chunkserver", "the index was found damaged and is being rebuilt", field("path", path));
    TRY_OK(index->clear());
    return index;
  }
  auto opened = index->open_db();
  if (!opened && opened.error().code == Errc::corrupt) {
    LOG(warn, "chunkserver", "the index is damaged and is being rebuilt", field("path", path),
        field("error", opened.error().message));
    TRY_OK(index->clear());
    return index;
  }
  if (!opened) return std::move(opened).error();
  return index;
}

RocksIndex::RocksIndex(std::string path, const DriveId& drive, const RocksShared& shared)
    : path_(std::move(path)), drive_(drive), shared_(shared), files_(std::in_place, shared.env(), path_) {}

RocksIndex::~RocksIndex() = default;

rocksdb::Options RocksIndex::options() const {
  rocksdb::Options options = shared_.options();
  options.env = files_->env();
  return options;
}

Result<void> RocksIndex::open_db() {
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options(), path_, &db);
  if (status.ok()) {
    db_.reset(db);
    GrowingCache::measure(*db);
    return {};
  }
  if (is_damage(status)) return damaged_index(status.ToString());
  return error_of(status);
}

// An index found damaged while in use is marked, as a later open would not notice a bad block.
Result<void> RocksIndex::note(const rocksdb::Status& status) {
  if (status.ok()) return {};
  if (status.IsCorruption()) rocksdb::WriteStringToFile(retrying_env(), "", damage_mark(path_), true);
  return error_of(status);
}

void RocksIndex::close() {
  const std::unique_lock lock(mutex_);
  db_.reset();
  files_.reset();
}

Result<void> RocksIndex::usable() const {
  if (files_) return {};
  return Error(Errc::unavailable, "the index was closed");
}

Result<void> RocksIndex::clear() {
  const std::unique_lock lock(mutex_);
  TRY_OK(usable());
  db_.reset();
  if (const auto status = rocksdb::DestroyDB(path_, options()); !status.ok()) return error_of(status);
  TRY_OK(open_db());
  const auto removed = files_->env()->DeleteFile(damage_mark(path_));
  if (!removed.ok() && !removed.IsNotFound() && !removed.IsPathNotFound()) return error_of(removed);
  return {};
}

Result<std::optional<IndexState>> RocksIndex::load() {
  const std::shared_lock lock(mutex_);
  TRY_OK(usable());
  std::string raw;
  const auto status = db_->Get(rocksdb::ReadOptions(), kPositionKey, &raw);
  if (status.IsNotFound()) return std::nullopt;
  TRY_OK(note(status));
  IndexState state;
  TRY(state.position, parse_position(drive_, raw));
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(index_scan_options()));
  for (it->Seek(std::string(1, kSegmentPrefix)); it->Valid(); it->Next()) {
    const std::string_view key = it->key().ToStringView();
    if (key.size() != 9 || key[0] != kSegmentPrefix) break;
    TRY(state.segments[load_be64(key.data() + 1)], parse_stats(it->value().ToStringView()));
  }
  TRY_OK(note(it->status()));
  return state;
}

Result<std::optional<IndexEntry>> RocksIndex::find(const ShardKey& key, ReadMode mode) {
  const std::shared_lock lock(mutex_);
  TRY_OK(usable());
  rocksdb::ReadOptions options;
  if (mode == ReadMode::cached_only) {
    options.read_tier = rocksdb::kBlockCacheTier;
    // RocksDB ignores the tier for the partitions of an index. It does not begin a read whose deadline has passed.
    options.deadline = std::chrono::microseconds(1);
  }
  rocksdb::PinnableSlice raw;
  const auto status = db_->Get(options, db_->DefaultColumnFamily(), RawShardKey(key).slice(), &raw);
  if (status.IsNotFound()) return std::nullopt;
  TRY_OK(note(status));
  // When the table itself is not open yet, a read of the cache alone answers "found" with an empty value and means "perhaps".
  if (raw.empty() && mode == ReadMode::cached_only) return Error(Errc::would_block, "not in the cache");
  TRY(const IndexEntry entry, parse_entry(raw.ToStringView()));
  return entry;
}

Result<std::vector<std::optional<IndexEntry>>> RocksIndex::find_many(std::span<const ShardKey> keys) {
  const std::vector<RawShardKey> raw_keys(keys.begin(), keys.end());
  std::vector<rocksdb::Slice> slices;
  slices.reserve(keys.size());
  for (const RawShardKey& key : raw_keys) slices.push_back(key.slice());
  std::vector<rocksdb::Status> statuses(keys.size());
  std::vector<std::optional<IndexEntry>> entries(keys.size());
  {
    const std::shared_lock lock(mutex_);
    TRY_OK(usable());
    const auto take = [&](std::size_t i, std::string_view value) -> Result<void> {
      TRY(entries[i], parse_entry(value));
      return {};
    };
    TRY(const std::size_t first, find_dense(*db_, index_scan_options(), slices, take));
    if (first == keys.size()) return entries;
    std::vector<rocksdb::PinnableSlice> values(keys.size());
    db_->MultiGet(index_scan_options(), db_->DefaultColumnFamily(), keys.size() - first, &slices[first], &values[first],
                  &statuses[first], std::ranges::is_sorted(keys));
    for (std::size_t i = first; i < keys.size(); ++i) {
      if (!statuses[i].ok()) continue;
      TRY(entries[i], parse_entry(values[i].ToStringView()));
    }
  }
  // Only single reads wait out a shortage of memory or descriptors, so find() decides what a failure means.
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (statuses[i].ok() || statuses[i].IsNotFound()) continue;
    TRY(entries[i], find(keys[i], ReadMode::wait));
  }
  return entries;
}

Result<IndexPage> RocksIndex::list(const ShardKey& from, std::size_t limit) {
  const std::shared_lock lock(mutex_);
  TRY_OK(usable());
  IndexPage page;
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(index_scan_options()));
  for (it->Seek(RawShardKey(from).slice()); it->Valid(); it->Next()) {
    const std::string_view key = it->key().ToStringView();
    if (key.size() != kShardKeyBytes || key[0] != kShardPrefix) break;
    if (page.entries.size() == limit) {
      page.more = true;
      break;
    }
    TRY(const IndexEntry entry, parse_entry(it->value().ToStringView()));
    page.entries.emplace_back(parse_shard_key(key), entry);
  }
  TRY_OK(note(it->status()));
  return page;
}

Result<void> RocksIndex::apply(const IndexBatch& batch) {
  const std::shared_lock lock(mutex_);
  TRY_OK(usable());
  rocksdb::WriteBatch writes;
  for (const auto& [key, entry] : batch.shards) {
    if (entry) writes.Put(RawShardKey(key).slice(), encode_entry(*entry));
    else writes.Delete(RawShardKey(key).slice());
  }
  for (const auto& [number, stats] : batch.segments) {
    if (stats) writes.Put(segment_key(number), encode_stats(*stats));
    else writes.Delete(segment_key(number));
  }
  writes.Put(kPositionKey, encode_position(drive_, batch.position));
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return note(db_->Write(options, &writes));
}

Result<void> RocksIndex::flush() {
  const std::shared_lock lock(mutex_);
  TRY_OK(usable());
  TRY_OK(write_back());
  TRY_OK(note(db_->Flush(rocksdb::FlushOptions())));
  return write_back();
}

Result<void> RocksIndex::write_back() {
  const rocksdb::Status status = files_->write_back();
  if (status.ok()) return {};
  return Error(files_->has_failed() ? Errc::unavailable : Errc::exhausted, "index: " + status.ToString());
}

}  // namespace gabion::chunkserver
