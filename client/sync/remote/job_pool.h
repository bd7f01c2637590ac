// JobPool is the implementation of Jobs. Each kind of job has a queue and threads of its own, so that no kind waits behind
// another. Threads start when they are needed. Thread-safe.
#pragma once

#include <array>
#include <condition_variable>
#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "client/sync/remote/session.h"
#include "client/sync/remote/work.h"

namespace gabion::sync::remote {

class JobPool final : public Jobs {
 public:
  // The context must outlive it.
  JobPool(JobContext& context, std::function<void()> wake, Duration abandon_after);
  ~JobPool() override;

  void start(std::vector<Job> jobs) override;
  void cancel(Key key) override;
  std::vector<FinishedJob> take_finished() override;

  void stop();
  std::vector<Transfer> transfers() const;

 private:
  enum class LaneKind {
    small_hash,
    large_hash,
    batch,
    move_in,
    batch_download,
    small_transfer,
    large_download,
    large_upload,
    count
  };

  struct Worker {
    explicit Worker(Upstream& upstream);
    Caller caller;
    std::vector<Job> jobs;  // in progress; changed only by its thread, under the mutex
    std::atomic<std::uint64_t> done = 0;
    std::thread thread;
  };

  struct Lane {
    std::deque<Job> queue;
    std::list<Worker> workers;
    std::condition_variable has_work;
  };

  static LaneKind lane_for(const Job& job);
  static std::size_t threads_max(LaneKind kind);
  Lane& lane(LaneKind kind) { return lanes_[static_cast<std::size_t>(kind)]; }

  void serve(LaneKind kind, Worker& worker);
  void take_jobs(LaneKind kind, Worker& worker);
  std::vector<FinishedJob> carry_out(LaneKind kind, Worker& worker);
  std::vector<FinishedJob> download_together(Worker& worker);
  // Unlocks.
  void report(std::unique_lock<std::mutex>& lock, std::vector<FinishedJob> finished);
  void abort_abandoned_uploads();

  JobContext& context_;
  const std::function<void()> wake_;
  const Duration abandon_after_;
  mutable std::mutex mutex_;
  std::array<Lane, static_cast<std::size_t>(LaneKind::count)> lanes_;
  std::vector<FinishedJob> finished_;
  bool is_stopped_ = false;
  TimePoint uploads_wanted_at_;  // when a large upload last ran
  Worker janitor_;
};

}  // namespace gabion::sync::remote
