// ChangeWatcher lets long polls wait for changes of a bucket. While a caller is waiting, one task asks the metadata groups of
// the watched buckets four times a second which buckets have changed. A caller may be woken without a change, but no change is
// missed. Thread-safe, but for start() and stop(). `metadata` and `clock` outlive it, and it outlives its watches. Call stop()
// before destruction, while the executors of all waiters still run.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "common/alarms.h"
#include "common/async.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {

class ChangeWatcher {
  struct Waiter {
    bool changed = false;
    std::shared_ptr<Event> wake;  // nullptr: the watch is not waiting now
  };
  using Waiters = std::multimap<metadata::BucketId, Waiter>;

 public:
  static constexpr Duration kInterval = std::chrono::milliseconds(250);
  // When a group cannot tell what has changed, all waiters are woken, but at most this often.
  static constexpr Duration kWakeAllGap = std::chrono::seconds(2);
  // The same happens when a group has not answered for this long.
  static constexpr Duration kSilenceMax = std::chrono::seconds(10);

  // Used by one task at a time.
  class Watch {
   public:
    Watch(Watch&& other) noexcept : watcher_(std::exchange(other.watcher_, nullptr)), place_(other.place_) {}
    Watch& operator=(Watch&&) = delete;
    ~Watch();
    // True: the bucket may have changed since the watch was taken, or since the last wait that returned true. False: the time is
    // up, or the watcher is stopping.
    task<bool> wait(TimePoint until) { return watcher_->wait(place_, until); }

   private:
    friend class ChangeWatcher;
    Watch(ChangeWatcher& watcher, Waiters::iterator place) : watcher_(&watcher), place_(place) {}
    ChangeWatcher* watcher_;
    Waiters::iterator place_;
  };

  ChangeWatcher(metadata::Metadata& metadata, Clock& clock) : metadata_(metadata), clock_(clock), alarms_(clock) {}

  // `executor` is one thread, or a strand.
  void start(const Executor& executor);
  // Wakes all waiters. Later waits return at once.
  task<void> stop();
  // Take the watch before reading the bucket's changes, so that no change falls between the read and the wait.
  Watch watch(metadata::BucketId bucket);

 private:
  enum class Answer { known, unknown, failed };

  task<bool> wait(Waiters::iterator place, TimePoint until);
  task<void> run();
  task<void> poll();
  task<Answer> ask(Context ctx, metadata::GroupId group);
  std::vector<metadata::BucketId> watched();
  void wake(const std::vector<metadata::BucketId>& buckets);
  void wake_all();
  static void mark_changed(Waiter& waiter);

  metadata::Metadata& metadata_;
  Clock& clock_;
  data::Alarms alarms_;
  Gate gate_;
  Event needed_;  // a caller has begun to wait, or the watcher stops

  std::mutex mutex_;  // guards the next three
  Waiters waiters_;
  std::size_t waiting_ = 0;
  bool stopping_ = false;

  // On the executor of start(). Positions are kept while nobody waits, so the next poll covers that time.
  std::map<metadata::GroupId, metadata::ChangePosition> positions_;
  std::vector<metadata::GroupId> groups_;  // of the watched buckets
  bool wake_all_due_ = false;
  TimePoint next_wake_all_ = TimePoint::min();
  std::optional<TimePoint> failing_since_;
};

}  // namespace gabion::gateway::objects
