// TombstoneCompactor removes long runs of deleted rows from a RocksDB. RocksDB compacts by size alone, so after a mass deletion
// the tombstones would stay for good and every scan would step over all of them.
//
// Runs are found in two ways: scans report those that they crossed, and a sample of deleted keys is probed. Only the key ranges
// of long runs are compacted, so deletions that are spread over a large table cost nothing extra. Thread-safe; the work is done
// on a thread of its own.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "common/clock.h"
#include "metadata/state/kv_store.h"

namespace rocksdb {
class DB;
class ColumnFamilyHandle;
}  // namespace rocksdb

namespace gabion::metadata {

class TombstoneCompactor {
 public:
  struct Options {
    Duration interval;               // between two rounds, at least
    std::function<bool()> has_room;  // for the output of a compaction
  };
  // The database must outlive it.
  TombstoneCompactor(rocksdb::DB& db, std::array<rocksdb::ColumnFamilyHandle*, kTables> families, Options options);
  ~TombstoneCompactor();
  TombstoneCompactor(const TombstoneCompactor&) = delete;
  TombstoneCompactor& operator=(const TombstoneCompactor&) = delete;

  // How many tombstones the calling thread's iterators have stepped over so far. Switches the count on.
  static std::uint64_t skipped_by_thread();
  // One step of a scan, from one key to the next live one, passed `skipped` tombstones. An empty `to` is the end of the table.
  void note_step(Table table, std::string_view from, std::string_view to, std::uint64_t skipped);
  // Called by the one thread that writes, after the write.
  void note_written(const Changes& changes);

 private:
  struct Run {
    std::string to;
    std::uint64_t skipped = 0;
  };
  using Runs = std::map<std::string, Run, std::less<>>;  // by first key

  void work();
  void probe(Table table);
  void compact(Table table);

  rocksdb::DB& db_;
  const std::array<rocksdb::ColumnFamilyHandle*, kTables> families_;
  const Options options_;
  std::array<std::uint64_t, kTables> deletions_{};

  std::mutex mutex_;  // guards what follows
  std::condition_variable wake_;
  bool stopping_ = false;
  std::array<std::set<std::string>, kTables> samples_;
  std::array<Runs, kTables> runs_;

  std::thread thread_;
};

}  // namespace gabion::metadata
