#include "maintenance/backup/worker_state.h"

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "maintenance/backup/row_writer.h"

namespace gabion::backup {

void Retry::fail(TimePoint now, std::string why) {
  at = now + backoff.next(now);
  if (++failures > 1 || !error.empty()) error = std::move(why);
}

Outcome failed_outcome(const Error& error) {
  Outcome outcome;
  outcome.set_error(error.message);
  return outcome;
}

WorkerState::WorkerState(const Work& work, Backup backup)
    : definition(std::move(backup.definition)),
      status(std::move(backup.status)),
      first_epoch(status.epoch()),
      reported_epoch(status.epoch()),
      mark{status.protected_until_us(), status.flushes_done()},
      work_(work) {
  status.set_id(definition.id());
  status.set_node(work.self);
  survey_retry.error = status.error();
}

bool WorkerState::is_catching_up() const {
  const auto is_late = [this](const auto& entry) { return entry.second.reached.time <= status.returned_us(); };
  return status.returned_us() != 0 && (!surveyed || std::ranges::any_of(buckets, is_late));
}

void WorkerState::enqueue(metadata::BucketId id) {
  if (!std::exchange(buckets.at(id).queued, true)) queue.push_back(id);
}

std::string WorkerState::saved_id(metadata::BucketId id) const {
  return buckets.contains(id) && buckets.at(id).is_usage() ? repository::kUsageShelf : repository::bucket_id(cluster, id);
}

WallMicros WorkerState::usual_lag() const {
  constexpr Duration kSurveyDelayMax = std::chrono::seconds(5);
  return static_cast<WallMicros>((2 * work_.interval + kSurveyDelayMax) / std::chrono::microseconds(1));
}

task<void> WorkerState::write_latest(repository::Repository into) {
  std::vector<repository::Latest::Behind> behind;
  for (const auto& [id, bucket] : buckets) {
    // What an earlier worker has reached may be on another drive.
    const bool is_known = bucket.reached.survey != 0;
    const bool is_late = bucket.reached.time + usual_lag() < mark.time || (!is_known && status.returned_us() != 0);
    if (!is_late || !(bucket.queued || bucket.busy)) continue;
    repository::Latest::Behind& one = behind.emplace_back();
    one.set_id(saved_id(id));
    one.set_reached_us(is_known ? bucket.reached.time : 0);
    one.set_due_us(mark.time - usual_lag());
  }
  latest.set_behind(std::move(behind));
  return latest.write(std::move(into), work_.clock, stop_flag, !queue.empty());
}

repository::Pace WorkerState::pace() {
  return [this](std::uint64_t bytes) { return take_bandwidth(work_, bytes, stop_flag); };
}

// An interrupted step has no outcome, so the next worker repeats it.
void WorkerState::finish(Outcome& into, Outcome outcome, std::uint64_t number) {
  if (stopping()) return;
  into = std::move(outcome);
  into.set_number(number);
  into.set_finished_us(work_.clock.wall());
  status_changed = true;
  if (into.error().empty()) return;
  LOG(warn, "backup", "a verification, prune or lock failed", field("backup", definition.name()), field("error", into.error()));
}

task<Result<void>> WorkerState::hold(metadata::BucketId id) {
  GABION_CHECK(!held_ || stopping(), "a repository is maintained one step at a time");
  held_ = id;
  while (!stopping() && is_busy(id)) co_await work_.clock.sleep(kWorkerTick);
  if (stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
  co_return Result<void>();
}

void WorkerState::release() {
  GABION_CHECK(held_ && !is_busy(*held_), "no pass writes to a bucket that is held");
  held_.reset();
}

task<Result<repository::Removed>> WorkerState::exclusively(metadata::BucketId id, task<Result<repository::Removed>> step) {
  CO_CHECK(co_await hold(id));
  auto removed = co_await std::move(step);
  release();
  co_return removed;
}

}  // namespace gabion::backup
