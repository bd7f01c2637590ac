#include "metadata/store/tombstones.h"

#include <pthread.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include "common/log.h"
#include "metadata/store/rocks_calls.h"

namespace gabion::metadata {
namespace {

constexpr std::uint64_t kDeletionsPerSample = 512;
constexpr std::uint64_t kShortestRun = 32;
constexpr std::uint64_t kSkipsWorthCompacting = 4'000;  // about 3 ms of a scan
constexpr std::size_t kNotesMax = 4'096;                // samples, and runs, of one table in one round

bool ends_later(std::string_view a, std::string_view b) { return !b.empty() && (a.empty() || a > b); }

}  // namespace

TombstoneCompactor::TombstoneCompactor(rocksdb::DB& db, std::array<rocksdb::ColumnFamilyHandle*, kTables> families,
                                       Options options)
    : db_(db), families_(families), options_(std::move(options)), thread_([this] { work(); }) {}

TombstoneCompactor::~TombstoneCompactor() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  db_.DisableManualCompaction();  // cancels one that is running
  thread_.join();
}

std::uint64_t TombstoneCompactor::skipped_by_thread() {
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  return rocksdb::get_perf_context()->internal_delete_skipped_count;
}

void TombstoneCompactor::note_step(Table table, std::string_view from, std::string_view to, std::uint64_t skipped) {
  if (skipped < kShortestRun) return;
  const std::lock_guard lock(mutex_);
  Runs& runs = runs_[static_cast<std::size_t>(table)];
  if (runs.size() >= kNotesMax && skipped < kSkipsWorthCompacting) return;
  if (runs.size() >= 2 * kNotesMax) return;
  Run& run = runs.try_emplace(std::string(from), Run{std::string(to), 0}).first->second;
  if (ends_later(to, run.to)) run.to = to;
  run.skipped += skipped;
}

void TombstoneCompactor::note_written(const Changes& changes) {
  for (std::size_t i = 0; i < kTables; ++i) {
    for (const auto& [key, value] : changes[i]) {
      if (value || ++deletions_[i] % kDeletionsPerSample != 0) continue;
      const std::lock_guard lock(mutex_);
      if (samples_[i].size() < kNotesMax) samples_[i].insert(key);
    }
  }
}

void TombstoneCompactor::work() {
  pthread_setname_np(pthread_self(), "tombstones");
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, options_.interval, [this] { return stopping_; })) {
    lock.unlock();
    for (std::size_t i = 0; i < kTables; ++i) {
      probe(static_cast<Table>(i));
      compact(static_cast<Table>(i));
    }
    lock.lock();
  }
}

void TombstoneCompactor::probe(Table table) {
  std::set<std::string> samples;
  {
    const std::lock_guard lock(mutex_);
    samples.swap(samples_[static_cast<std::size_t>(table)]);
  }
  if (samples.empty()) return;
  rocksdb::ReadOptions options = scan_options();
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> rows(db_.NewIterator(options, families_[static_cast<std::size_t>(table)]));
  for (auto sample = samples.begin(); sample != samples.end();) {
    const std::uint64_t before = skipped_by_thread();
    rows->Seek(*sample);
    if (!rows->status().ok()) return;  // a read of a client will meet the same error and act on it
    const std::string live = rows->Valid() ? rows->key().ToString() : std::string();
    note_step(table, *sample, live, skipped_by_thread() - before);
    sample = rows->Valid() ? samples.upper_bound(live) : samples.end();
  }
}

void TombstoneCompactor::compact(Table table) {
  rocksdb::ColumnFamilyHandle* const family = families_[static_cast<std::size_t>(table)];
  Runs runs;
  {
    const std::lock_guard lock(mutex_);
    runs.swap(runs_[static_cast<std::size_t>(table)]);
  }
  bool flushed = false;
  for (auto next = runs.begin(); next != runs.end();) {
    const std::string& from = next->first;
    Run merged = next->second;
    for (++next; next != runs.end(); ++next) {
      const bool overlaps = merged.to.empty() || next->first <= merged.to;
      if (!overlaps && !are_close(db_, family, merged.to, next->first)) break;
      if (ends_later(next->second.to, merged.to)) merged.to = next->second.to;
      merged.skipped += next->second.skipped;
    }
    if (merged.skipped < kSkipsWorthCompacting || !options_.has_room()) continue;
    rocksdb::Status status;
    if (!std::exchange(flushed, true)) status = db_.Flush(rocksdb::FlushOptions(), {families_.begin(), families_.end()});
    if (status.ok()) status = compact_files(db_, family, from, merged.to);
    if (status.ok()) continue;
    if (!status.IsManualCompactionPaused()) {
      LOG(warn, "metadata", "cannot compact deleted rows", field("error", status.ToString()));
    }
    return;
  }
}

}  // namespace gabion::metadata
