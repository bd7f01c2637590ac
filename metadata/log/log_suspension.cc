// How a replica of the log leaves while its drive is full, read-only or slow, and comes back without a restart. On the drives
// both look like what happens to a failed replica: it is left behind by a new epoch, and is later overwritten and admitted as
// LogOpening does it. A new replica is admitted in the same way.
#include <algorithm>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "metadata/log/log.h"

namespace gabion::metadata {

bool MirroredLog::suspended(std::size_t drive) const {
  const std::lock_guard lock(status_mutex_);
  return replicas_[drive].suspended;
}

void MirroredLog::set_suspended(std::size_t replica, std::string why) {
  LOG(warn, "metadata", "a replica of the metadata log is suspended", field("drive", replicas_[replica].id.to_hex()),
      field("reason", why));
  const std::lock_guard lock(status_mutex_);
  replicas_[replica].healthy = false;
  replicas_[replica].suspended = true;
  replicas_[replica].error = std::move(why);
}

void MirroredLog::stop_waiting_for(std::size_t drive) {
  replicas_[drive].late = true;
  for (const auto& call : std::vector(replicas_[drive].unanswered)) call->done.set();
}

task<Result<void>> MirroredLog::check_new(LogDrive drive) {
  auto inspect = [disk = drive.disk] { return LogReplica(*disk).inspect(); };
  auto inspecting = drive.calls != nullptr ? drive.calls->run(drive.executor, inspect) : offload(drive.executor, inspect);
  CO_TRY(const LogReplica::Inventory found, co_await std::move(inspecting));
  for (const auto& known : {found.members, found.others}) {
    if (!known || (known->log == id_ && is_continued_by(*known, members()))) continue;
    co_return Error(Errc::conflict, "it holds another history of the metadata log");
  }
  co_return Result<void>();
}

void MirroredLog::add(const LogDrive& drive) {
  const std::lock_guard lock(status_mutex_);
  Replica& replica = replicas_.emplace_back(drive, segment_bytes_);
  replica.suspended = true;
  replica.error = "the drive has no copy yet";
}

task<void> MirroredLog::suspend(std::size_t drive) {
  if (broken_ || !replicas_[drive].healthy) co_return;
  if (healthy_count() <= std::max<std::size_t>(1, required_)) {
    replicas_[drive].late = false;
    co_return;
  }
  set_suspended(drive, "the drive is full, read-only or slow, or the metadata is moving off it");
  tight_ = false;
  std::vector<std::size_t> left(1, drive);
  co_await exclude(std::move(left));
  if (!enough()) broken_ = true;
}

task<Result<void>> MirroredLog::run_on_suspended(std::size_t replica, Operation operation) {
  auto outcome = co_await run_one(replica, std::move(operation));
  if (!outcome.result && outcome.result.error().code != Errc::exhausted && outcome.result.error().code != Errc::deadline) {
    set_failed(replica, outcome.result.error().message);
  }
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
    if (planted(Bug::resume_without_copy) && found->segments.contains(first)) continue;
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
  CO_CHECK(co_await run_on_suspended(replica, open));
  // Another program may fill the drive before the next append would reserve this space.
  const Operation reserve = [](LogReplica& files) { return files.hold_spare(); };
  co_return co_await run_on_suspended(replica, reserve);
}

task<Result<void>> MirroredLog::resume(std::size_t drive) {
  if (!replicas_[drive].suspended) co_return Error(Errc::conflict, "the replica is not suspended");
  if (broken_ || !enough()) co_return Error(Errc::unavailable, "too few drives of the metadata log work");
  for (const auto& call : replicas_[drive].unanswered) {
    if (!call->finished) co_return Error(Errc::would_block, "the drive has not finished earlier calls");
    if (call->result || call->result.error().code == Errc::exhausted) continue;
    set_failed(drive, call->result.error().message);
    co_return call->result;
  }
  replicas_[drive].unanswered.clear();
  replicas_[drive].late = false;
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
  if (!admitted.result) {
    take_out(drive, admitted.result.error());
    co_await exclude(std::vector<std::size_t>(1, drive));
    if (!enough()) broken_ = true;
  }
  co_return std::move(admitted.result);
}

}  // namespace gabion::metadata
