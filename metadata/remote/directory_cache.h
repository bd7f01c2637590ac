// DirectoryCache keeps the records of buckets on a node that does not lead group 0. Its reads are linearizable: a cached record
// is returned only after a check with the leader that began after the call did. All calls that are waiting share one check, which
// also brings the records that have changed. While checks fail, every call reads from the leader itself.
// Background calls share no check, because they may run on threads of low priority, which no request must wait for.
// Thread-safe. The clock must outlive it. `root` is group 0, the same in every call.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/async.h"
#include "metadata/least_time.h"
#include "metadata/metadata.h"

namespace gabion::metadata {

class DirectoryCache {
 public:
  static constexpr Duration kCheckPatience = std::chrono::milliseconds(500);
  static constexpr Duration kPauseAfterFailure = std::chrono::seconds(2);
  static constexpr std::size_t kRemovedMax = 10'000;

  // With a distant leader, a direct read is much faster than waiting for the next check. So `direct_max` concurrent
  // lookups read from the leader for each whole millisecond of a round trip, which bounds their rate.
  explicit DirectoryCache(Clock* clock, unsigned direct_max = 4) : clock_(clock), direct_max_(direct_max) {}

  task<Result<Bucket>> bucket(Context ctx, Metadata& root, std::string name);
  task<Result<std::vector<Bucket>>> buckets(Context ctx, Metadata& root);

 private:
  using Entry = std::shared_ptr<const Bucket>;
  // It is run by the first of the calls that share it.
  struct Check {
    Event turn;  // the previous check has ended
    std::vector<std::shared_ptr<Event>> waiters;
    bool passed = false;
  };

  // True: the entries include every change that was acknowledged before the call.
  task<bool> check(Context ctx, Metadata& root);
  task<void> run(Context ctx, Metadata& root, std::shared_ptr<Check> check);
  // One check, with the result of check(). It is discarded if another one was applied meanwhile, which may be newer.
  task<bool> ask(Context ctx, Metadata& root);
  void apply(DirectoryChanges changes);  // with the mutex
  Entry find(const std::string& name) const;
  std::optional<std::vector<Entry>> find_all() const;
  std::uint64_t generation() const;
  // Adds records whose read began in `generation`. `all`: they are the whole directory.
  void fill(const std::vector<Entry>& records, std::uint64_t generation, bool all);

  Clock* const clock_;
  const unsigned direct_max_;
  std::atomic<unsigned> lookups_{0};  // in progress
  LeastTime round_trip_;
  mutable std::mutex mutex_;  // guards the rest
  // A check leaves an entry for every name that it reports, nullptr for a removed bucket. So fill(), which replaces nothing,
  // cannot bring back a record that changed while it was being read.
  std::map<std::string, Entry> entries_;
  std::uint64_t generation_ = 0;  // grows whenever entries are dropped
  std::size_t removed_ = 0;       // entries set to nullptr since then
  bool complete_ = false;         // every bucket has an entry
  ChangePosition position_;
  std::uint64_t checks_applied_ = 0;
  TimePoint paused_until_ = TimePoint::min();
  bool checking_ = false;
  std::shared_ptr<Check> next_;  // has not begun, so calls may still join it
};

}  // namespace gabion::metadata
