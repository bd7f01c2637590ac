#include "metadata/store/rocks_kv.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_buffer_manager.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <span>

#include "common/check.h"
#include "common/rocks/defaults.h"
#include "common/rocks/deferring_env.h"
#include "common/rocks/encrypted_env.h"
#include "common/rocks/info_log.h"
#include "common/rocks/pooled_env.h"
#include "common/rocks/status.h"
#include "metadata/state/bound_rows.h"
#include "metadata/state/keys.h"
#include "metadata/store/plaintext.h"
#include "metadata/store/rocks_calls.h"

namespace gabion::metadata {
namespace {

constexpr std::uint64_t kBallastMin = 32 * MiB;  // a copy of the state needs room too
// Of the block cache, what filters and indexes may keep against rows. Each is read whole, so a miss costs that of many rows.
constexpr double kFilterShare = 0.8;
// An object takes about 350 bytes in the tables, and its part of the filters and indexes nearly 3.
constexpr std::uint64_t kStateBytesPerCacheByte = 128;

rocksdb::Slice slice(std::string_view text) { return {text.data(), text.size()}; }

bool is_bucket_row(Table table, std::string_view key) { return table == Table::other && key.starts_with(keys::all_buckets()); }

Error error_of(const rocksdb::Status& status, std::string_view what) {
  Errc code = Errc::unavailable;
  if (status.IsCorruption()) code = Errc::corrupt;
  if (status.IsNoSpace()) code = Errc::exhausted;
  if (status.IsIncomplete()) code = Errc::would_block;
  return {code, "state store: " + std::string(what) + ": " + status.ToString(), {.error_number = errno_in(status)}};
}

class RocksIterator final : public KvIterator {
 public:
  // `end` is the upper bound, or backward the lower one.
  RocksIterator(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, Table table, bool forward, std::string end,
                const rocksdb::Snapshot* at, TombstoneCompactor& tombstones)
      : table_(table), forward_(forward), tombstones_(tombstones), end_(std::move(end)), bound_(slice(end_)) {
    rocksdb::ReadOptions options = scan_options();
    options.snapshot = at;
    if (!end_.empty()) (forward_ ? options.iterate_upper_bound : options.iterate_lower_bound) = &bound_;
    iterator_.reset(db.NewIterator(options, family));
  }
  void seek(std::string_view key) override {
    step(key, [this] { forward_ ? iterator_->Seek(from_) : seek_before(); });
  }
  void next() override {
    step(key(), [this] { forward_ ? iterator_->Next() : iterator_->Prev(); });
  }
  bool valid() const override { return iterator_->Valid(); }
  Result<void> status() const override {
    const rocksdb::Status status = iterator_->status();
    if (!status.ok()) return error_of(status, "scan");
    return {};
  }
  std::string_view key() const override { return {iterator_->key().data(), iterator_->key().size()}; }
  std::string_view value() const override { return {iterator_->value().data(), iterator_->value().size()}; }

 private:
  void seek_before() {
    iterator_->SeekForPrev(from_);
    if (valid() && key() == from_) iterator_->Prev();
  }
  template <class Move>
  void step(std::string_view from, Move move) {
    from_ = from;
    const std::uint64_t before = TombstoneCompactor::skipped_by_thread();
    move();
    const std::uint64_t skipped = TombstoneCompactor::skipped_by_thread() - before;
    if (skipped == 0 || !iterator_->status().ok()) return;
    const std::string_view reached = valid() ? key() : end_;
    if (forward_) tombstones_.note_step(table_, from_, reached, skipped);
    else tombstones_.note_step(table_, reached, from_, skipped);
  }

  const Table table_;
  const bool forward_;
  TombstoneCompactor& tombstones_;
  std::string from_;  // where the last step began
  const std::string end_;
  const rocksdb::Slice bound_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
};

// An upper bound for the size of a write batch.
std::size_t batch_bytes(const Changes& changes) {
  constexpr std::size_t kFraming = 16;  // of the batch, and of each row
  std::size_t bytes = kFraming;
  for (const TableChanges& table : changes) {
    for (const auto& [key, value] : table) bytes += kFraming + key.size() + (value ? value->size() : 0);
  }
  return bytes;
}

std::uint64_t unflushed_bytes_of(rocksdb::DB& db) {
  std::uint64_t rows = 0;
  db.GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &rows);
  return rows;
}

class FlushListener final : public rocksdb::EventListener {
 public:
  explicit FlushListener(std::shared_ptr<Ballast> ballast) : ballast_(std::move(ballast)) {}
  void OnFlushBegin(rocksdb::DB* db, const rocksdb::FlushJobInfo&) override {
    ballast_->give(unflushed_bytes_of(*db) + RocksKv::kFlushExtra);
  }
  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { ballast_->take(); }

 private:
  const std::shared_ptr<Ballast> ballast_;
};

// Indexes are not partitioned: RocksDB reads a partition from the drive even when it was told to use only the cache.
rocksdb::ColumnFamilyOptions family_options(Table of, const RocksOptions& options) {
  rocksdb::BlockBasedTableOptions table = default_table_options();
  table.block_cache = options.block_cache.cache();
  table.block_size = 8 * KiB;
  table.index_block_restart_interval = 16;  // makes indexes a third as large
  // The journal is only scanned.
  if (of != Table::journal) table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.cache_index_and_filter_blocks = true;  // so that the cache bounds all memory for reading
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.checksum = rocksdb::kXXH3;
  rocksdb::ColumnFamilyOptions family = default_family_options();
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  family.write_buffer_size = std::min<std::size_t>(options.write_buffer_bytes / 2, options.table_bytes);
  family.max_write_buffer_number = 2;
  family.optimize_filters_for_hits = of == Table::manifests;  // those that are looked up exist: the last level needs no filter
  // A batch is sorted, and the keys of manifests and of the journal ascend: an insertion starts from the previous one.
  family.memtable_insert_with_hint_prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(0));
  // A memtable with a single row takes a whole block of the write buffer, and a node may have hundreds of memtables.
  family.arena_block_size = 32 * KiB;
  family.compression = rocksdb::kNoCompression;  // most of it is ciphertext, digests and ids
  family.target_file_size_base = options.table_bytes;
  family.max_bytes_for_level_base = 4 * options.table_bytes;
  return family;
}

rocksdb::DBOptions db_options(const RocksOptions& options) {
  rocksdb::DBOptions db = default_db_options();
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.atomic_flush = true;
  db.max_background_jobs = 2;
  db.max_open_files = options.open_files;
  db.skip_stats_update_on_db_open = true;  // a group that is divided waits for its child to be opened
  db.max_manifest_file_size = 16 * MiB;
  db.info_log = rocks_info_log();
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  db.max_bgerror_resume_count = 0;  // a drive that failed once is not tried again
  db.avoid_flush_during_shutdown = true;  // the log has what was not flushed
  db.paranoid_checks = true;
  return db;
}

// A file that is missing or unreadable is damage too. The caller must not blame the drive that was to get the copy.
Error checkpoint_error(const rocksdb::Status& status) {
  Error error = error_of(status, "checkpoint");
  if (status.IsPathNotFound() || status.IsNotFound() || is_failed_read(status)) error.code = Errc::corrupt;
  return error;
}

// RocksDB copies its MANIFEST into a checkpoint unverified, and takes some damage in it for the end of the file.
Result<void> check_opens(rocksdb::DB& source, std::span<rocksdb::ColumnFamilyHandle* const> families, const std::string& path) {
  constexpr int kOpenFiles = 20;  // the fewest that RocksDB accepts
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (auto* const family : families) {
    descriptors.emplace_back(family->GetName(), source.GetOptions(family));
    descriptors.back().options.cf_paths.clear();  // they name the directory of the source
  }
  rocksdb::DBOptions options;
  options.env = source.GetEnv();
  options.info_log = rocks_info_log();
  options.max_open_files = kOpenFiles;
  options.max_file_opening_threads = 1;
  options.skip_stats_update_on_db_open = true;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* raw = nullptr;
  auto status = rocksdb::DB::OpenForReadOnly(options, path, descriptors, &handles, &raw);
  if (status.IsInvalidArgument()) status = rocksdb::Status::Corruption(path, status.ToString());  // a family is missing
  if (!status.ok()) return checkpoint_error(status);
  const std::unique_ptr<rocksdb::DB> db(raw);
  std::vector<rocksdb::LiveFileMetaData> listed;
  db->GetLiveFilesMetaData(&listed);
  for (auto* const handle : handles) db->DestroyColumnFamilyHandle(handle);
  std::vector<std::string> names;
  status = options.env->GetChildren(path, &names);
  if (!status.ok()) return checkpoint_error(status);
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".sst"); });
  if (names.size() != listed.size()) return checkpoint_error(rocksdb::Status::Corruption(path, "the MANIFEST lacks tables"));
  return {};
}

}  // namespace

// It reads past the cache of bucket rows, which holds the current state.
class RocksKv::View final : public KvStore {
 public:
  View(const RocksKv& store, std::shared_ptr<const rocksdb::Snapshot> at) : store_(store), at_(std::move(at)) {}
  Result<Row> get(Table table, std::string_view key, ReadMode mode) const override {
    return store_.read(table, key, mode, at_.get());
  }
  std::unique_ptr<KvIterator> iterate(Table table, std::string upper_bound) const override {
    return store_.scan(table, Direction::forward, std::move(upper_bound), at_.get());
  }
  std::unique_ptr<KvIterator> iterate_backward(Table table, std::string lower_bound) const override {
    return store_.scan(table, Direction::backward, std::move(lower_bound), at_.get());
  }
  std::unique_ptr<const KvStore> snapshot() const override { return std::make_unique<View>(store_, at_); }
  Result<void> write(const Changes&) override { return Error(Errc::internal, "a snapshot cannot be written"); }
  Result<void> flush() override { return Error(Errc::internal, "a snapshot cannot be flushed"); }

 private:
  const RocksKv& store_;
  const std::shared_ptr<const rocksdb::Snapshot> at_;
};

// When the write buffer is full, RocksDB flushes the store that is being written to, however little that holds. Idle stores would
// keep the buffer, and a busy one would be flushed after every write. So the fullest store is flushed before it comes to that.
class SharedWriteBuffer {
 public:
  explicit SharedWriteBuffer(std::size_t bytes) : manager(std::make_shared<rocksdb::WriteBufferManager>(bytes)) {}

  void add(rocksdb::DB& db, std::vector<rocksdb::ColumnFamilyHandle*> families) {
    const std::lock_guard lock(mutex_);
    stores_.emplace(&db, std::move(families));
  }
  void remove(rocksdb::DB& db) {
    const std::lock_guard lock(mutex_);
    stores_.erase(&db);
  }
  // Does not wait for a drive. A store whose flush fails reports that at its own next write.
  void make_room() {
    if (manager->mutable_memtable_memory_usage() < manager->buffer_size() / 4 * 3) return;
    const std::lock_guard lock(mutex_);
    if (stores_.size() < 2) return;
    const auto fullest = std::ranges::max_element(stores_, {}, [](const auto& store) {
      std::uint64_t bytes = 0;
      store.first->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeActiveMemTable, &bytes);
      return bytes;
    });
    rocksdb::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;
    fullest->first->Flush(options, fullest->second).PermitUncheckedError();
  }

  const std::shared_ptr<rocksdb::WriteBufferManager> manager;

 private:
  std::mutex mutex_;
  std::map<rocksdb::DB*, std::vector<rocksdb::ColumnFamilyHandle*>> stores_;
};

GrowingCache make_block_cache(std::uint64_t min_bytes, std::uint64_t max_bytes) {
  return GrowingCache({.min_bytes = min_bytes,
                       .max_bytes = max_bytes,
                       .table_bytes_per_byte = kStateBytesPerCacheByte,
                       .shard_bits = 4,
                       .filter_share = kFilterShare});
}

std::uint64_t RocksOptions::ballast_bytes() const {
  return std::max<std::uint64_t>(write_buffer_bytes + RocksKv::kFlushExtra, kBallastMin);
}

RocksMemory::RocksMemory(const RocksOptions& options)
    : options_(options),
      env_(pooled_env(options.table_descriptors)),
      writes_(std::make_shared<SharedWriteBuffer>(options.write_buffer_bytes)) {}

Result<std::unique_ptr<RocksKv>> RocksKv::open(const std::string& path, const RocksMemory& memory,
                                               std::shared_ptr<Ballast> ballast) {
  const auto family = [&](Table table) { return family_options(table, memory.options_); };
  const std::vector<rocksdb::ColumnFamilyDescriptor> descriptors{{"objects", family(Table::objects)},
                                                                 {"manifests", family(Table::manifests)},
                                                                 {"journal", family(Table::journal)},
                                                                 {rocksdb::kDefaultColumnFamilyName, family(Table::other)}};
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  rocksdb::DBOptions settings = db_options(memory.options_);
  auto files = std::make_unique<DeferringEnv>(*memory.env_, path);
  auto encrypted = encrypted_env(*files->env(), memory.options_.key);
  settings.env = encrypted.get();
  settings.write_buffer_manager = memory.writes_->manager;
  settings.listeners.push_back(std::make_shared<FlushListener>(ballast));
  memory.options_.block_cache.attach(settings);
  const auto status = rocksdb::DB::Open(settings, path, descriptors, &handles, &db);
  if (!status.ok()) return error_of(status, "open " + path);
  GrowingCache::measure(*db);
  std::unique_ptr<RocksKv> store(new RocksKv());
  store->env_ = memory.env_;
  store->files_ = std::move(files);
  store->encrypted_ = std::move(encrypted);
  store->key_ = memory.options_.key;
  store->ballast_ = std::move(ballast);
  store->db_.reset(db);
  GABION_CHECK(handles.size() == kTables, "one column family for each table");
  std::copy(handles.begin(), handles.end(), store->families_.begin());
  store->writes_ = memory.writes_;
  store->writes_->add(*db, std::move(handles));
  store->tombstones_ = std::make_unique<TombstoneCompactor>(
      *db, store->families_,
      TombstoneCompactor::Options{memory.options_.tombstone_interval, [self = store.get()] { return self->has_purge_room(); }});
  return store;
}

RocksKv::RocksKv() = default;

RocksKv::~RocksKv() {
  writes_->remove(*db_);
  tombstones_.reset();
  for (auto* family : families_) db_->DestroyColumnFamilyHandle(family);
  // Not flushed: stop() did so, and a store that failed must not wait for its drive.
  db_->Close();
}

Result<Row> RocksKv::get(Table table, std::string_view key, ReadMode mode) const {
  if (!is_bucket_row(table, key)) return read(table, key, mode, nullptr);
  return buckets_.get(key, [&] { return read(table, key, mode, nullptr); });
}

Result<Row> RocksKv::read(Table table, std::string_view key, ReadMode mode, const rocksdb::Snapshot* at) const {
  rocksdb::SetPerfLevel(rocksdb::kDisable);  // or this thread counts every comparison of keys
  rocksdb::ReadOptions options;
  options.snapshot = at;
  if (mode == ReadMode::cached_only) options.read_tier = rocksdb::kBlockCacheTier;
  std::string value;
  const auto status = db_->Get(options, families_[static_cast<std::size_t>(table)], slice(key), &value);
  // When a table file is not open, RocksDB 7.8 answers a cache-only read with OK and does not touch `value` (TableCache::Get).
  // That means "unknown". RocksDB 9 answers Incomplete. A row that really is empty is read again by a caller that may wait.
  if (status.ok() && value.empty() && mode == ReadMode::cached_only) return Error(Errc::would_block, "not in the cache");
  if (status.ok()) return unbind_row(table, key, std::move(value), mode);
  if (status.IsNotFound()) return Row();
  return error_of(status, "get");
}

std::unique_ptr<KvIterator> RocksKv::iterate(Table table, std::string upper_bound) const {
  return scan(table, Direction::forward, std::move(upper_bound), nullptr);
}

std::unique_ptr<KvIterator> RocksKv::iterate_backward(Table table, std::string lower_bound) const {
  return scan(table, Direction::backward, std::move(lower_bound), nullptr);
}

std::unique_ptr<KvIterator> RocksKv::scan(Table table, Direction direction, std::string end, const rocksdb::Snapshot* at) const {
  auto* const family = families_[static_cast<std::size_t>(table)];
  return unbind_rows(table, std::make_unique<RocksIterator>(*db_, family, table, direction == Direction::forward, std::move(end),
                                                            at, *tombstones_));
}

std::unique_ptr<const KvStore> RocksKv::snapshot() const {
  const rocksdb::Snapshot* taken = nullptr;
  {
    const std::lock_guard lock(snapshots_mutex_);
    taken = db_->GetSnapshot();
    GABION_CHECK(taken != nullptr, "the memtables of the state support snapshots");
    snapshots_.insert(taken->GetSequenceNumber());
  }
  return std::make_unique<View>(*this, std::shared_ptr<const rocksdb::Snapshot>(taken, [this](auto* at) { release(at); }));
}

void RocksKv::release(const rocksdb::Snapshot* snapshot) const {
  const std::uint64_t sequence = snapshot->GetSequenceNumber();
  db_->ReleaseSnapshot(snapshot);
  const std::lock_guard lock(snapshots_mutex_);
  snapshots_.erase(snapshots_.find(sequence));
  snapshot_released_.notify_all();
}

void RocksKv::wait_for_older_snapshots() const {
  const std::uint64_t now = db_->GetLatestSequenceNumber();
  std::unique_lock lock(snapshots_mutex_);
  snapshot_released_.wait(lock, [&] { return snapshots_.empty() || *snapshots_.begin() >= now; });
}

Result<void> RocksKv::write(const Changes& changes) {
  rocksdb::WriteBatch batch(batch_bytes(changes));
  const std::string records = keys::all_records();
  bool has_buckets = false, has_erased = false;
  std::vector<const TableChanges::value_type*> rows;
  for (std::size_t i = 0; i < kTables; ++i) {
    // In the order of their keys, each insert into the memtable starts where the previous one ended.
    rows.clear();
    for (const auto& row : changes[i]) rows.push_back(&row);
    std::ranges::sort(rows, {}, &TableChanges::value_type::first);
    for (const auto* const row : rows) {
      const auto& [key, value] = *row;
      has_buckets |= is_bucket_row(static_cast<Table>(i), key);
      has_erased |= !value;
      if (!value && key.starts_with(records)) records_replaced_ = true;
      const auto status = value ? batch.Put(families_[i], key, *value) : batch.Delete(families_[i], key);
      if (!status.ok()) return error_of(status, "batch");
    }
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  if (has_buckets) buckets_.begin_write();
  const auto status = db_->Write(options, &batch);
  if (has_buckets) buckets_.end_write();
  if (!status.ok()) return error_of(status, "write");
  if (has_erased) has_erased_ = true;
  tombstones_->note_written(changes);
  writes_->make_room();
  return {};
}

Result<void> RocksKv::write_back() {
  if (files_->is_deferring()) ballast_->give(kFlushExtra);
  const auto status = files_->write_back();
  return status.ok() ? Result<void>() : error_of(status, "flush");
}

Result<void> RocksKv::flush_tables() {
  TRY_OK(write_back());
  const auto status = db_->Flush(rocksdb::FlushOptions(), {families_.begin(), families_.end()});
  if (!status.ok()) return error_of(status, "flush");
  return write_back();
}

Result<void> RocksKv::flush() {
  const bool encrypts = key_.is_set() && may_have_plaintext_;  // so no flush from before the key outlasts the next line
  TRY_OK(flush_tables());
  if (is_rewrite_due_.exchange(false)) TRY_OK(rewrite_tables());
  if (!has_purge_room()) return {};
  if (encrypts) TRY_OK(encrypt_some_tables());
  if (records_replaced_.exchange(false)) {
    for (const std::string& rows : {keys::cluster_state(), keys::all_records()}) {
      TRY_OK(rewrite(Table::other, rows, keys::successor(rows)));
    }
  }
  return purge_rows();
}

std::uint64_t RocksKv::free_bytes() const {
  std::error_code unknown;
  const auto space = std::filesystem::space(db_->GetName(), unknown);
  return unknown ? 0 : space.available;
}

// What is not flushed takes space once in the flush, and once more in the rewrite.
std::uint64_t RocksKv::rewrite_bytes() const {
  std::uint64_t stored = 0;
  db_->GetAggregatedIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &stored);
  return stored + 2 * unflushed_bytes();
}

bool RocksKv::request_rewrite() {
  if (has_erased_.exchange(false)) is_rewrite_due_ = true;
  return is_rewrite_due_;
}

// A table that the drive has no room for is left for the next request.
Result<void> RocksKv::rewrite_tables() {
  for (std::size_t i = 0; i < kTables; ++i) {
    std::uint64_t stored = 0;
    db_->GetIntProperty(families_[i], rocksdb::DB::Properties::kLiveSstFilesSize, &stored);
    if (free_bytes() >= stored + kFlushExtra) TRY_OK(rewrite(static_cast<Table>(i), "", ""));
  }
  return {};
}

Result<void> RocksKv::encrypt_some_tables() {
  may_have_plaintext_ = rewrite_plaintext_tables(*db_, families_);
  return write_back();
}

void RocksKv::purge(Table table, std::vector<std::string> rows) {
  const std::lock_guard lock(purged_mutex_);
  purged_[static_cast<std::size_t>(table)].insert(rows.begin(), rows.end());
}

// Rows with little between them are in the same files, which are written anew once.
Result<void> RocksKv::purge_rows() {
  std::array<std::set<std::string>, kTables> tables;
  {
    const std::lock_guard lock(purged_mutex_);
    tables.swap(purged_);
  }
  for (std::size_t i = 0; i < kTables; ++i) {
    for (auto row = tables[i].begin(); row != tables[i].end();) {
      const std::string first = *row;
      std::string last = first;
      for (++row; row != tables[i].end() && are_close(*db_, families_[i], last, *row); ++row) last = *row;
      TRY_OK(rewrite(static_cast<Table>(i), first, last));
    }
  }
  return {};
}

// The files that have anything of these rows are written anew down to the last level, where deletions end.
Result<void> RocksKv::rewrite(Table table, const std::string& from, const std::string& to) {
  wait_for_older_snapshots();  // a compaction keeps every row that a snapshot can see
  const auto status = compact_files(*db_, families_[static_cast<std::size_t>(table)], from, to);
  return status.ok() ? write_back() : error_of(status, "purge");
}

std::uint64_t RocksKv::unflushed_bytes() const { return unflushed_bytes_of(*db_); }

std::vector<std::string> RocksKv::tables() const {
  std::vector<rocksdb::LiveFileMetaData> files;
  db_->GetLiveFilesMetaData(&files);
  if (files_->is_deferring()) return {};  // the drive may have only a part of some
  std::vector<std::string> names;
  names.reserve(files.size());
  for (const auto& file : files) names.push_back(file.relative_filename);
  return names;
}

Result<void> RocksKv::checkpoint(const std::string& path) {
  rocksdb::Checkpoint* raw = nullptr;
  auto status = rocksdb::Checkpoint::Create(db_.get(), &raw);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(raw);
#if ROCKSDB_MAJOR < 9
  // An iterator that ends just after a flush looks for obsolete files. A checkpoint that begins meanwhile waits for that search,
  // and these releases do not wake it. No search begins while deletions are off.
  (void)db_->DisableFileDeletions();
  const auto enable = [](rocksdb::DB* db) { (void)db->EnableFileDeletions(false); };
  const std::unique_ptr<rocksdb::DB, decltype(enable)> without_deletions(db_.get(), enable);
#endif
  // The checkpoint's own flush can leave out a column family that is being written to, so it is told not to flush.
  TRY_OK(flush_tables());
  const std::uint64_t deferrals = files_->deferrals();
  TRY_OK(write_back());
  if (status.ok()) status = checkpoint->CreateCheckpoint(path, UINT64_MAX);
  if (files_->deferrals() != deferrals) return Error(Errc::exhausted, "the drive stopped taking writes during a checkpoint");
  if (!status.ok()) return checkpoint_error(status);
  return check_opens(*db_, families_, path);
}

}  // namespace gabion::metadata
