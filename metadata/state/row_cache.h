// RowCache keeps rows of a store that are read far more often than any of them is written: those of buckets, of which every
// request reads one. It never gives what the store would not give at that moment. Thread-safe.
#pragma once

#include <mutex>
#include <string>
#include <unordered_map>

#include "metadata/state/kv_store.h"

namespace gabion::metadata {

class RowCache {
 public:
  static constexpr std::size_t kRowsMax = 10'000;

  // As KvStore::get(). `read` asks the store for the row.
  template <class Read>
  Result<Row> get(std::string_view key, Read read) {
    std::unique_lock lock(mutex_);
    if (const auto row = rows_.find(key); row != rows_.end()) return Row(row->second);
    const std::uint64_t written_before = written_;
    lock.unlock();
    TRY(Row row, read());
    lock.lock();
    if (!row || writing_ != 0 || written_ != written_before) return row;
    if (rows_.size() >= kRowsMax) rows_.clear();
    rows_.emplace(key, *row);
    return row;
  }

  // Around each write to the store that has such rows. Nothing is kept meanwhile, so no reader waits for it.
  void begin_write() {
    const std::lock_guard lock(mutex_);
    ++writing_;
    rows_.clear();
  }
  void end_write() {
    const std::lock_guard lock(mutex_);
    --writing_;
    ++written_;
  }

 private:
  std::mutex mutex_;  // guards all
  std::unordered_map<std::string, std::string, TextHash, std::equal_to<>> rows_;
  std::uint64_t writing_ = 0, written_ = 0;
};

}  // namespace gabion::metadata
