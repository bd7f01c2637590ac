// What LocalMetadata does about metadata drives that are full. The log is written to every drive, so one full drive would stop
// all writes. Its copy is suspended instead, as long as two others remain: lack of space never reduces the metadata to one copy.
#include <algorithm>

#include "common/disk/drive_full.h"
#include "common/log.h"
#include "metadata/local/local_metadata.h"

namespace gabion::metadata {
namespace {

constexpr std::size_t kCopiesLeftMin = 2;
constexpr Duration kResumeInterval = std::chrono::minutes(1);  // between attempts; each costs a checkpoint
constexpr int kRewriteRest = 10;                               // times as long as the last rewrite took
constexpr Duration kRewriteRestMin = std::chrono::seconds(5);

}  // namespace

// The state rejects new objects below this.
std::uint64_t LocalMetadata::full_below() const { return options_.rocks.ballast_bytes() + rewrite_bytes_; }
// Enough to take all reserves again and not be full then.
std::uint64_t LocalMetadata::roomy_from() const { return full_below() + 2 * options_.rocks.ballast_bytes(); }

std::string LocalMetadata::drive_name(std::size_t drive) const {
  const MetadataDrive& known = options_.drives[drive];
  return known.name.empty() ? known.id.to_hex() : known.name;
}

task<LocalMetadata::FreeBytes> LocalMetadata::free_bytes() {
  rewrite_bytes_ = co_await offload(options_.readers, [this] { return states_->rewrite_bytes(); });
  FreeBytes free(options_.drives.size());
  for (std::size_t i = 0; i < free.size(); ++i) {
    const MetadataDrive& drive = options_.drives[i];
    if (!log_->healthy(i) && !log_->suspended(i)) continue;
    auto ask = [disk = drive.disk] { return disk->space(); };
    Result<DiskSpace> space;
    if (drive.watched.calls != nullptr)
      space = co_await drive.watched.calls->run(drive.watched.asking, std::move(ask));
    else
      space = co_await offload(options_.readers, std::move(ask));
    if (space) free[i] = space->available_bytes;
  }
  co_return free;
}

task<Error> LocalMetadata::name_full_drive(Error error) {
  const FreeBytes free = co_await free_bytes();
  for (std::size_t i = 0; i < free.size(); ++i) {
    if (free[i] && *free[i] < full_below() && log_->healthy(i)) co_return drive_full("metadata drive " + drive_name(i));
  }
  co_return error;
}

std::vector<FullMetadataDrive> LocalMetadata::full_drives() const {
  const std::lock_guard lock(mutex_);
  return full_;
}

task<void> LocalMetadata::check_space() { return run_on(options_.commit, check_space_now()); }

task<void> LocalMetadata::check_space_now() {
  if (!gate_.enter()) co_return;
  const FreeBytes free = co_await free_bytes();
  std::vector<FullMetadataDrive> full;
  for (std::size_t i = 0; i < free.size(); ++i) {
    if (!free[i]) continue;
    const bool is_full = *free[i] < full_below();
    if (is_full && log_->healthy(i) && can_continue_without(i, free)) co_await suspend_drive(i);
    if (*free[i] >= roomy_from() && log_->suspended(i)) co_await resume_drive(i, *free[i]);
    if (log_->suspended(i) || (is_full && log_->healthy(i))) full.push_back({drive_name(i), log_->suspended(i)});
  }
  const bool stops_writes = !std::ranges::all_of(full, &FullMetadataDrive::suspended);
  {
    const std::lock_guard lock(mutex_);
    full_ = std::move(full);
  }
  if (stops_writes) co_await free_erased_rows();
  retry_renewals();
  continue_scrub();
  gate_.leave();
}

// Without new writes RocksDB compacts nothing, so deleting inline objects would free no space.
task<void> LocalMetadata::free_erased_rows() {
  const TimePoint began = options_.clock->now();
  if (began < next_rewrite_) co_return;
  const bool is_due = co_await offload(options_.readers, [this] { return states_->request_rewrite(); });
  if (!is_due) co_return;
  const auto done = co_await node_->checkpoint();
  if (!done) LOG(warn, "metadata", "cannot compact the metadata on a full drive", field("error", done.error().message));
  const TimePoint now = options_.clock->now();
  next_rewrite_ = now + std::max<Duration>(kRewriteRestMin, kRewriteRest * (now - began));
}

bool LocalMetadata::can_continue_without(std::size_t drive, const FreeBytes& free) const {
  const std::vector<LocalGroup*> open = groups();
  // The copies of a group that is not open cannot be judged.
  if (std::ranges::any_of(node_->known(), [this](GroupId id) { return find(id) == nullptr; })) return false;
  std::size_t copies = 0;
  for (std::size_t i = 0; i < free.size(); ++i) {
    if (i == drive || !log_->healthy(i) || free[i].value_or(0) < roomy_from()) continue;
    const auto has_state = [i](const LocalGroup* group) { return group->state().can_continue_on(i); };
    copies += std::all_of(open.begin(), open.end(), has_state) ? 1 : 0;
  }
  return copies >= kCopiesLeftMin;
}

task<void> LocalMetadata::suspend_drive(std::size_t drive) {
  co_await node_->suspend_log_drive(drive);
  if (!log_->suspended(drive)) co_return;
  LOG(warn, "metadata", "a metadata drive is full; writing to the other copies until it has room",
      field("drive", options_.drives[drive].path));
  co_await let_states_follow_log();
}

task<void> LocalMetadata::resume_drive(std::size_t drive, std::uint64_t free) {
  if (options_.clock->now() < next_resume_) co_return;
  // Appends wait while the log is copied, so it is cut first.
  Result<void> resumed = co_await node_->checkpoint();
  next_resume_ = options_.clock->now() + kResumeInterval;
  if (resumed && free < roomy_from() + log_->bytes()) {
    resumed = Error(Errc::exhausted, "the drive has no room for the log");
  }
  if (resumed) resumed = co_await node_->resume_log_drive(drive);
  const std::string& path = options_.drives[drive].path;
  if (!resumed) {
    LOG(warn, "metadata", "cannot restore the metadata copy on a drive that was full", field("drive", path),
        field("error", resumed.error().message));
    co_return;
  }
  co_await let_states_follow_log();
  const auto copied = co_await node_->checkpoint();
  if (copied)
    LOG(info, "metadata", "a drive that was full holds a copy of the metadata again", field("drive", path));
  else
    LOG(error, "metadata", "cannot checkpoint the metadata state", field("error", copied.error().message));
}

// The older groups first, as after the failure of a drive.
task<void> LocalMetadata::let_states_follow_log() {
  const std::vector<LocalGroup*> open = groups();
  for (LocalGroup* group : open) {
    const auto followed = co_await group->state().follow_log_now();
    if (followed) continue;
    LOG(error, "metadata", "cannot move the metadata state to another drive", field("group", group->id()),
        field("error", followed.error().message));
  }
}

}  // namespace gabion::metadata
