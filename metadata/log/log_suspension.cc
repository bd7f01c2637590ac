// How a replica of the log leaves while its drive is full, and comes back without a restart. On the drives both look like what
// happens to a failed replica: it is left behind by a new epoch, and is later overwritten and admitted as LogOpening does it.
#include <algorithm>

#include "metadata/log/log.h"

namespace gabion::metadata {

bool MirroredLog::suspended(std::size_t drive) const {
  const std::lock_guard lock(status_mutex_);
  return replicas_[drive].suspended;
}

task<void> MirroredLog::suspend(std::size_t drive) {
  if (broken_ || !replicas_[drive].healthy || healthy_count() <= std::max<std::size_t>(1, required_)) co_return;
  {
    const std::lock_guard lock(status_mutex_);
    replicas_[drive].healthy = false;
    replicas_[drive].suspended = true;
    replicas_[drive].error = "the drive is full";
  }
  std::vector<std::size_t> left(1, drive);
  co_await exclude(std::move(left));
  if (!enough()) broken_ = true;
}

task<Result<void>> MirroredLog::run_on_suspended(std::size_t replica, Operation operation) {
  auto outcome = co_await run_one(replica, std::move(operation));
  if (!outcome.result && outcome.result.error().code != Errc::exhausted) set_failed(replica, outcome.result.error().message);
  co_return std::move(outcome.result);
}

task<Result<void>> MirroredLog::copy_segments_to(std::size_t replica) {
  const auto found = std::make_shared<LogReplica::Inventory>();
  const Operation inspect = [found](LogReplica& files) -> Result<void> {
    TRY(*found, files.inspect());
    return {};
  };
  CO_CHECK(co_await run_on_suspended(replica, inspect));
  for (const auto& segment : segments_) {
    const std::uint64_t first = segment.first;
    CO_TRY(auto merged, co_await read_merged(first, last_of_segment(first)));
    if (!merged.damaged.empty() || merged.content.size() != segment.second) {
      co_return Error(Errc::corrupt, fmt::format("segment {} of the metadata log is damaged on every drive", first));
    }
    const auto content = std::make_shared<const std::string>(std::move(merged.content));
    const Operation write = [first, content](LogReplica& files) { return files.replace_segment(first, *content); };
    CO_CHECK(co_await run_on_suspended(replica, write));
  }
  for (const auto& segment : found->segments) {
    if (segments_.contains(segment.first)) continue;
    const Operation remove = [first = segment.first](LogReplica& files) { return files.remove_segment(first); };
    CO_CHECK(co_await run_on_suspended(replica, remove));
  }
  const Operation open = [first = segments_.rbegin()->first](LogReplica& files) { return files.open_tail(first); };
  co_return co_await run_on_suspended(replica, open);
}

task<Result<void>> MirroredLog::resume(std::size_t drive) {
  if (!replicas_[drive].suspended) co_return Error(Errc::conflict, "the replica is not suspended");
  if (broken_ || !enough()) co_return Error(Errc::unavailable, "too few drives of the metadata log work");
  CO_CHECK(co_await copy_segments_to(drive));
  // Only a replica that has everything may count as a member.
  {
    const std::lock_guard lock(status_mutex_);
    replicas_[drive].healthy = true;
    replicas_[drive].suspended = false;
    replicas_[drive].error.clear();
  }
  spare_ = false;
  co_await write_members();
  if (!enough()) broken_ = true;
  if (!replicas_[drive].healthy) co_return Error(Errc::unavailable, replicas_[drive].error);
  const Operation admit = [](LogReplica& files) { return files.take_along(); };
  auto admitted = co_await run_one(drive, admit);
  if (!admitted.result) co_await fail(drive, admitted.result.error().message);
  co_return std::move(admitted.result);
}

}  // namespace gabion::metadata
