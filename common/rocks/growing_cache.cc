#include "common/rocks/growing_cache.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // where RocksDB 8 and later define the class Cache
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

namespace gabion {

struct GrowingCache::State {
  // `counted` is one database's part of `table_bytes`.
  void update(std::uint64_t& counted, std::uint64_t bytes) {
    const std::lock_guard lock(mutex);
    table_bytes = table_bytes - std::exchange(counted, bytes) + bytes;
    cache->SetCapacity(std::max(options.min_bytes, std::min(wanted(), options.max_bytes)));
  }
  std::uint64_t wanted() const { return table_bytes / options.table_bytes_per_byte; }

  Options options;
  std::shared_ptr<rocksdb::Cache> cache;
  std::mutex mutex;  // orders the updates
  std::atomic<std::uint64_t> table_bytes{0};
};

class GrowingCache::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(std::shared_ptr<State> state) : state_(std::move(state)) {}
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  ~Listener() override { state_->update(counted_, 0); }

  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo&) override { measure(*db); }
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) override { measure(*db); }
  void measure(rocksdb::DB& db) {
    std::uint64_t bytes = 0;
    if (db.GetAggregatedIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes)) state_->update(counted_, bytes);
  }

 private:
  const std::shared_ptr<State> state_;
  std::uint64_t counted_ = 0;  // guarded by the state's mutex
};

GrowingCache::GrowingCache(const Options& options) : state_(std::make_shared<State>()) {
  state_->options = options;
  state_->cache = rocksdb::NewLRUCache(options.min_bytes, options.shard_bits, false, options.filter_share);
}

const std::shared_ptr<rocksdb::Cache>& GrowingCache::cache() const { return state_->cache; }

void GrowingCache::attach(rocksdb::DBOptions& options) const { options.listeners.push_back(std::make_shared<Listener>(state_)); }

void GrowingCache::measure(rocksdb::DB& db) {
  const rocksdb::DBOptions options = db.GetDBOptions();
  for (const auto& each : options.listeners) {
    if (auto* const listener = dynamic_cast<Listener*>(each.get())) listener->measure(db);
  }
}

std::uint64_t GrowingCache::capacity() const { return state_->cache->GetCapacity(); }

std::uint64_t GrowingCache::wanted() const { return state_->wanted(); }

}  // namespace gabion
