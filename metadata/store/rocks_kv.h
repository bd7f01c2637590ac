// RocksKv is the store over RocksDB, without RocksDB's own log: the command log is the truth, and what was not flushed is
// applied again from it. Flushes cover all column families at once, so what is on the drive is the state after some command.
// RocksMemory is the memory and the descriptors that all stores of the process share.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "common/crypto/node_key.h"
#include "common/rocks/growing_cache.h"
#include "metadata/state/kv_store.h"
#include "metadata/state/row_cache.h"
#include "metadata/store/ballast.h"
#include "metadata/store/tombstones.h"

namespace rocksdb {
class DB;
class Env;
class ColumnFamilyHandle;
class Snapshot;
}  // namespace rocksdb

namespace gabion {
class DeferringEnv;
}  // namespace gabion

namespace gabion::metadata {

class SharedWriteBuffer;

GrowingCache make_block_cache(std::uint64_t min_bytes, std::uint64_t max_bytes);

struct RocksOptions {
  GrowingCache block_cache = make_block_cache(64 * MiB, 64 * MiB);
  std::size_t write_buffer_bytes = 24 * MiB;  // of all tables of all stores together
  std::uint64_t table_bytes = 16 * MiB;       // of one table file
  int open_files = 1024;                      // of each store
  std::size_t table_descriptors = 512;        // of all stores together
  Duration tombstone_interval = std::chrono::seconds(10);
  NodeKey key;

  // What a flush needs at most, and what each metadata drive therefore keeps in reserve.
  std::uint64_t ballast_bytes() const;
};

class RocksMemory {
 public:
  explicit RocksMemory(const RocksOptions& options);
  const RocksOptions& options() const { return options_; }

 private:
  friend class RocksKv;
  RocksOptions options_;
  std::shared_ptr<rocksdb::Env> env_;
  std::shared_ptr<SharedWriteBuffer> writes_;
};

class RocksKv final : public KvStore {
 public:
  // `path` is a directory on a real file system; it is made when it does not exist. `ballast` is on the same drive: a flush
  // that finds no space stays in memory and is `exhausted`, so the log cannot be cut.
  static Result<std::unique_ptr<RocksKv>> open(const std::string& path, const RocksMemory& memory,
                                               std::shared_ptr<Ballast> ballast);
  ~RocksKv() override;

  Result<Row> get(Table table, std::string_view key, ReadMode mode) const override;
  std::unique_ptr<KvIterator> iterate(Table table, std::string upper_bound) const override;
  std::unique_ptr<KvIterator> iterate_backward(Table table, std::string lower_bound) const override;
  std::unique_ptr<const KvStore> snapshot() const override;
  Result<void> write(const Changes& changes) override;
  // Nothing is left in the files, either, of records that were erased or replaced before the last flush: they may have wrapped
  // keys. Each flush also encrypts some of the tables from before the node key. Both only where the drive has kPurgeRoom.
  Result<void> flush() override;
  void purge(Table table, std::vector<std::string> rows) override;
  static constexpr std::uint64_t kPurgeRoom = 256 * MiB;
  // What the next flush writes, and at most as much beside that, of all stores together: filters, indexes, RocksDB's own files.
  std::uint64_t unflushed_bytes() const;
  static constexpr std::uint64_t kFlushExtra = 8 * MiB;
  // As in StateStorages.
  std::uint64_t rewrite_bytes() const;
  bool request_rewrite();

  // Flushes, and makes `path`, which must not exist, a directory of hard links to everything that is stored.
  // corrupt: the store could not be opened from these files.
  Result<void> checkpoint(const std::string& path);
  // The file names of the complete tables. The directory also has those that are being written.
  std::vector<std::string> tables() const;

 private:
  class View;
  enum class Direction { forward, backward };

  RocksKv();
  Result<void> flush_tables();
  Result<void> write_back();
  // `at` is nullptr for the current state.
  Result<Row> read(Table table, std::string_view key, ReadMode mode, const rocksdb::Snapshot* at) const;
  std::unique_ptr<KvIterator> scan(Table table, Direction direction, std::string end, const rocksdb::Snapshot* at) const;
  void release(const rocksdb::Snapshot* snapshot) const;
  void wait_for_older_snapshots() const;
  bool has_purge_room() const { return free_bytes() >= kPurgeRoom; }
  std::uint64_t free_bytes() const;
  Result<void> purge_rows();
  Result<void> rewrite_tables();
  Result<void> encrypt_some_tables();
  Result<void> rewrite(Table table, const std::string& from, const std::string& to);
  std::shared_ptr<rocksdb::Env> env_;  // outlives db_, like the next two
  std::unique_ptr<DeferringEnv> files_;
  std::unique_ptr<rocksdb::Env> encrypted_;
  NodeKey key_;
  std::atomic<bool> may_have_plaintext_{true};
  std::shared_ptr<Ballast> ballast_;
  std::unique_ptr<rocksdb::DB> db_;
  std::shared_ptr<SharedWriteBuffer> writes_;
  std::array<rocksdb::ColumnFamilyHandle*, kTables> families_{};
  std::unique_ptr<TombstoneCompactor> tombstones_;
  mutable RowCache buckets_;
  std::atomic<bool> records_replaced_{true};  // since the last purge; before this process, perhaps
  std::atomic<bool> has_erased_{true};        // likewise, since all tables were rewritten
  std::atomic<bool> is_rewrite_due_{false};
  std::mutex purged_mutex_;
  std::array<std::set<std::string>, kTables> purged_;  // with the next flush; guarded by purged_mutex_
  mutable std::mutex snapshots_mutex_;
  mutable std::condition_variable snapshot_released_;
  mutable std::multiset<std::uint64_t> snapshots_;  // the sequence numbers of the open ones; guarded by snapshots_mutex_
};

}  // namespace gabion::metadata
