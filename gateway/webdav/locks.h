// Locks keeps the lock table of each disk in one page, which all gateways change by compare-and-swap. One page makes the test for
// a conflict atomic. Reading an unchanged page costs one lookup in the metadata. Thread-safe. References must outlive the tasks,
// and everything that it is given must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "common/rng.h"
#include "gateway/objects/file_locks.h"
#include "gateway/webdav/errors.h"
#include "gateway/webdav/lock_table.h"

namespace gabion::gateway::webdav {

// Named pages that survive what objects survive.
class LockPages {
 public:
  virtual ~LockPages() = default;
  virtual task<Result<std::uint64_t>> sequence_of(Context ctx, std::string name) = 0;  // 0: there is no such page
  virtual task<Result<std::string>> read(Context ctx, std::string name) = 0;
  // Returns the new sequence. conflict: the page no longer has `sequence`.
  virtual task<Result<std::uint64_t>> write(Context ctx, std::string name, std::string content, std::uint64_t sequence) = 0;
};

class Locks final : public objects::FileLocks {
 public:
  Locks(LockPages& pages, Clock& clock, Rng& rng) : pages_(pages), clock_(clock), rng_(rng) {}

  // Both are about Call::bucket, and authorize nothing.
  task<Outcome<LockTable>> read(const objects::Call& call);
  // Applies `edit` to the newest table, again if another change came first. Returns the new generation.
  using Edit = std::function<Outcome<>(LockTable& table)>;
  task<Outcome<std::uint64_t>> change(const objects::Call& call, Edit edit);

  task<Outcome<objects::LockList>> list(const objects::Call& call) override;
  task<Outcome<>> release(const objects::Call& call, std::string token) override;

 private:
  struct Page {
    Page() = default;
    std::uint64_t sequence = 0;
    std::shared_ptr<const std::string> content;  // may be newer than `sequence`, and then a write fails
  };
  task<Result<Page>> fetch(Context ctx, std::string name);
  Outcome<LockTable> decode(const objects::Call& call, const Result<Page>& page) const;
  Page cached(const std::string& name);
  void keep(const std::string& name, const Page& page);

  LockPages& pages_;
  Clock& clock_;
  Rng& rng_;
  std::mutex mutex_;
  std::map<std::string, Page> cache_;  // guarded by mutex_, as the next
  std::size_t cached_bytes_ = 0;       // added since the cache was last emptied
};

}  // namespace gabion::gateway::webdav
