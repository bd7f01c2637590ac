// Verifies the copies of the metadata on this node, one table at a time. A running node reads neither its log nor a standby
// copy, so damage there would show only after the loss of the other drives.
#include <algorithm>
#include <numeric>

#include "common/log.h"
#include "metadata/local/local_metadata.h"

namespace gabion::metadata {
namespace {

constexpr Duration kFirstScrub = std::chrono::minutes(1);
constexpr Duration kScrubInterval = std::chrono::days(7);
constexpr int kWeeklyRest = 20, kRequestedRest = 2;  // times as long as the last table took
constexpr Duration kScrubPoll = std::chrono::milliseconds(500);
constexpr Duration kScrubDrivePatience = std::chrono::seconds(20);
constexpr int kCheckRounds = 4;  // to find damage, to repair a standby copy, to repair the open one from it, and a spare

}  // namespace

CopyCheck LocalMetadata::last_check() const {
  const std::lock_guard lock(mutex_);
  return last_check_;
}

void LocalMetadata::continue_scrub() {
  const TimePoint now = options_.clock->now();
  if (!scrub_due_) scrub_due_ = now + kFirstScrub;
  if (is_scrubbing_ || (now < *scrub_due_ && requested_check_ == last_check().id)) return;
  is_scrubbing_ = true;
  spawn(options_.commit, gate_, "verification of the metadata", scrub());
}

task<void> LocalMetadata::scrub() {
  ScrubPass pass;
  pass.id = requested_check_;
  const bool is_requested = pass.id != last_check().id;
  pass.rest_factor = is_requested ? kRequestedRest : kWeeklyRest;
  if (is_requested)
    co_await check_copies(pass);
  else
    co_await verify_copies(pass);
  scrub_due_ = options_.clock->now() + kScrubInterval;
  is_scrubbing_ = false;
}

task<void> LocalMetadata::check_copies(ScrubPass& pass) {
  const TimePoint give_up = options_.clock->now() + kScrubDrivePatience;
  const auto may_return = [this](const FullMetadataDrive& drive) {
    const auto index = index_of(drive.id);
    return drive.cause == FullMetadataDrive::Cause::copying || (index && watched_[*index].sickness() == Sickness::slow);
  };
  CopyCheck check;
  check.id = pass.id;
  for (int round = 0; round < kCheckRounds; ++round) {
    if (round != 0) co_await stopping_.sleep(*options_.clock, kScrubPoll);
    while (goes_on(pass) && options_.clock->now() < give_up && std::ranges::any_of(full_drives(), may_return)) {
      co_await stopping_.sleep(*options_.clock, kScrubPoll);
    }
    if (!goes_on(pass)) co_return;
    if (round == 0) co_await verify_standby_copies(pass);
    co_await replace_damaged_copies();
    // First, because afterwards the copies depend on their tables alone. It also repairs those that are known to be damaged.
    const Result<void> renewed = co_await renew_log();
    co_await verify_copies(pass);
    if (!goes_on(pass)) co_return;
    check.error = renewed ? std::string() : "the log was not renewed: " + renewed.error().message;
    for (const GroupId id : node_->known()) {
      if (find(id) == nullptr) check.error = fmt::format("group {} is not open", id);
    }
    check.copies.clear();
    bool may_improve = !check.error.empty();
    for (std::size_t i = 0; i < drives_.size(); ++i) {
      if (is_released(i)) continue;
      check.copies.push_back({drives_[i].id, drive_name(i), problem_of(pass, i), pass.damaged.contains(i)});
      may_improve = may_improve || (!check.copies.back().problem.empty() && (log_->healthy(i) || log_->suspended(i)));
    }
    if (!may_improve) break;
  }
  const std::lock_guard lock(mutex_);
  last_check_ = std::move(check);
}

task<Result<void>> LocalMetadata::renew_log() {
  // The checkpoint would wait for such a drive.
  for (const FullMetadataDrive& drive : full_drives()) {
    if (!drive.suspended) co_return Error(Errc::unavailable, drive.name + " is full, slow or read-only");
  }
  co_return co_await node_->forget();
}

std::string LocalMetadata::problem_of(const ScrubPass& pass, std::size_t drive) const {
  if (!log_->healthy(drive)) return "was not checked: the drive is down, full, slow or catching up";
  for (const LocalGroup* const group : groups()) {
    const StateCopyStatus copy = group->state().status()[drive];
    if (copy.damaged || (!copy.healthy && !copy.suspended)) return "is damaged and was not repaired";
    if (copy.stale) return "cannot be renewed";
    if (!pass.verified.contains({group->id(), drive})) return fmt::format("was not checked in group {}", group->id());
  }
  return {};
}

// Their renewal may overwrite damage, and so hide a drive that is going bad.
task<void> LocalMetadata::verify_standby_copies(ScrubPass& pass) {
  const std::vector<LocalGroup*> open = groups();
  for (LocalGroup* const group : open) {
    const auto copies = group->state().status();
    for (std::size_t drive = 0; drive < copies.size(); ++drive) {
      if (!copies[drive].primary) {
        co_await verify_copy(pass, *group, drive);
      } else if (group->is_open() && !copies[drive].suspended) {
        // The renewal also meets damage in the small files of the open copy, and may repair it before it ends.
        const auto first = co_await group->state().verify_next(drive, std::string());
        if (!first && first.error().code == Errc::corrupt) pass.damaged.insert(drive);
      }
    }
  }
}

task<void> LocalMetadata::verify_copies(ScrubPass& pass) {
  const std::vector<LocalGroup*> open = groups();
  for (LocalGroup* const group : open) {
    const auto copies = group->state().status();
    std::vector<std::size_t> drives(copies.size());
    std::iota(drives.begin(), drives.end(), std::size_t{0});
    // The open copy last, so that it is given up only for a verified one.
    std::ranges::sort(drives, {}, [&](std::size_t drive) { return std::pair(copies[drive].primary, drive); });
    for (const std::size_t drive : drives) {
      const std::pair copy(group->id(), drive);
      if (pass.verified.contains(copy)) continue;
      const bool is_sound = co_await verify_copy(pass, *group, drive);
      if (is_sound) pass.verified.insert(copy);
    }
  }
}

task<bool> LocalMetadata::verify_copy(ScrubPass& pass, LocalGroup& group, std::size_t drive) {
  StateHost& host = group.state();
  for (std::string last; goes_on(pass) && group.is_open();) {
    const StateCopyStatus copy = host.status()[drive];
    if (copy.damaged) pass.damaged.insert(drive);
    // An open copy that is known to be damaged is read too: that records which table the next start has to restore.
    if ((copy.has_failed() && !copy.primary) || copy.suspended || copy.resumed) break;
    const TimePoint began = options_.clock->now();
    const auto table = co_await host.verify_next(drive, last);
    if (table && table->empty()) co_return true;
    if (table) {
      last = *table;
      co_await stopping_.sleep(*options_.clock, (options_.clock->now() - began) * pass.rest_factor);
    } else if (table.error().code == Errc::would_block) {
      co_await stopping_.sleep(*options_.clock, kScrubPoll);
    } else if (table.error().code == Errc::corrupt) {
      pass.damaged.insert(drive);
      co_await group.note_damage(host, drive, table.error().message);
      if (host.copy_needed()) node_->checkpoint_soon();
      break;
    } else {
      LOG(warn, "metadata", "cannot verify a copy of the state", field("group", group.id()), field("drive", drive_name(drive)),
          field("error", table.error().message));
      node_->checkpoint_soon();  // which reports a copy that cannot be renewed
      break;
    }
  }
  co_return false;
}

task<void> LocalMetadata::replace_damaged_copies() {
  const std::vector<LocalGroup*> open = groups();
  for (LocalGroup* const group : open) {
    if (std::ranges::none_of(group->state().status(), &StateCopyStatus::damaged)) continue;
    const bool is_due = co_await group->state().prepare_replacement();
    if (is_due) node_->checkpoint_soon();
  }
}

}  // namespace gabion::metadata
