// Which drives of a node hold its metadata. Others get a copy in place of one that is absent, sick, full or draining.
#include <algorithm>
#include <set>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/drive_choices.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kCopiesInterval = std::chrono::seconds(1);
constexpr Duration kCopyRetry = std::chrono::minutes(1);

// At the start, before the drives are examined.
std::vector<FoundDrive> found_at_start(const LocalDrives& drives) {
  std::vector<FoundDrive> found;
  for (const auto& drive : drives.all()) {
    const auto space = drive->open.disk->space();
    found.push_back({drive->id(), true, drive->open.identity.metadata, space ? space->available_bytes : 0});
  }
  return found;
}

// The drives that stay and that the node could start from.
std::vector<LocalDrive*> keepers_of(const metadata::ClusterState& state, NodeId node, LocalDrives& drives) {
  std::vector<LocalDrive*> keepers;
  for (const DriveId& id : staying_drives_of(state, node)) {
    LocalDrive* const drive = drives.find(id);
    const bool has_copy = drive != nullptr && drive->is_well() && drive->open.identity.metadata;
    if (has_copy && !drive->missed_mark && drive->marked != 0) keepers.push_back(drive);
  }
  return keepers;
}

// A drive for metadata only that was removed and still has its copy. `seen` tells it from one that is not yet in the state.
LocalDrive* find_removed(const metadata::ClusterState& state, LocalDrives& drives, std::set<DriveId>& seen) {
  LocalDrive* removed = nullptr;
  for (const auto& drive : drives.all()) {
    if (!drive->open.metadata_only || !drive->open.identity.metadata || !drive->is_well()) continue;
    if (metadata::cluster::find_drive(state, drive->id()) != nullptr)
      seen.insert(drive->id());
    else if (seen.contains(drive->id()))
      removed = &*drive;
  }
  return removed;
}

std::uint64_t largest_copy(const LocalDrives& drives) {
  std::uint64_t largest = 0;
  for (const auto& drive : drives.all()) largest = std::max(largest, drive->metadata_bytes.load());
  return largest;
}

std::set<DriveId> full_drives_of(const metadata::LocalMetadata& member) {
  std::set<DriveId> full;
  for (const metadata::FullMetadataDrive& drive : member.full_drives()) {
    if (drive.cause == metadata::FullMetadataDrive::Cause::full) full.insert(drive.id);
  }
  return full;
}

}  // namespace

Result<void> Storage::check_absent_drives(const std::vector<OpenDrive>& unwritable) {
  const std::vector<DriveId> staying = staying_drives_of(membership_.state(), self());
  const auto is_writable = [this](const DriveId& id) { return drives_.find(id) != nullptr; };
  if (!staying.empty() && std::ranges::all_of(staying, is_writable)) return {};
  // One code for all that follows, so that an operator who has decided is asked once.
  const std::string code = marks_->override_code();
  if (config_.accept_older_metadata == code) return {};
  std::vector<FoundDrive> found = found_at_start(drives_);
  for (const OpenDrive& drive : unwritable) found.push_back({drive.identity.drive, false, drive.identity.metadata});
  const auto is_absent = [&](const DriveId& id) { return std::ranges::count(found, id, &FoundDrive::id) == 0; };
  const std::string remedy = fmt::format(
      "{} of {} drives are absent{}. Bring them back. If they are lost, read docs/operate/snapshots.md and start with "
      "--accept-older-metadata {}",
      std::ranges::count_if(staying, is_absent), staying.size(),
      unwritable.empty() ? "" : fmt::format(", and {} must be made writable", unwritable.size()), code);
  if (marks_->was_left_behind(unwritable)) {
    return Error(Errc::denied, "the metadata is older than this node's last run: " + remedy);
  }
  const StartVerdict verdict = membership_.metadata() ? judge_start(membership_.state(), self(), found) : StartVerdict::serve;
  if (verdict == StartVerdict::serve_in_doubt) witnesses_->doubt(remedy);
  if (verdict != StartVerdict::too_few_drives) return {};
  return Error(Errc::denied, "the metadata may be older than this node's last run: " + remedy);
}

bool Storage::has_drive_quorum() const {
  const metadata::ClusterState& state = membership_.state();
  DriveQuorum quorum = drive_quorum_of(state, self());
  const bool has_copies = metadata::cluster::metadata_copies_for(state, self()) > 1;
  if (state.nodes_size() != 1 || !has_copies || !marks_->has_left_behind()) return true;
  for (const auto& drive : drives_.all()) {
    const bool is_new = metadata::cluster::find_drive(state, drive->id()) == nullptr && !drive->open.metadata_only;
    if (is_new && std::ranges::count(config_.replace, drive->open.path) != 0) quorum.drives.push_back(drive->id());
  }
  return quorum.may_store([this](const DriveId& id) { return marks_->has_told(id); });
}

// After the checks for a drive that was put back, which a data drive's newer mark would hide. Before the metadata is opened,
// which copies it to every drive that is to hold it.
Result<void> Storage::choose_metadata_drives(const GetEnv& getenv) {
  const std::size_t before = drives_.metadata_disks().size();
  if (before == 0) return {};  // there is nothing to copy
  CopyFacts facts{.drives = found_at_start(drives_)};
  while (const auto further = plan_copies(membership_.state(), self(), facts).further) {
    LocalDrive& drive = *drives_.find(*further);
    const Result<void> taken = drive.take_metadata();
    FoundDrive& found = *std::ranges::find(facts.drives, *further, &FoundDrive::id);
    found.has_copy = found.is_well = taken.has_value();
    if (taken) {
      LOG(info, "serve", "a drive gets a copy of the metadata", field("drive", drive.open.path));
    } else {
      LOG(error, "serve", "a drive cannot take a copy of the metadata", field("drive", drive.open.path),
          field("error", taken.error().message));
    }
  }
  if (drives_.metadata_disks().size() != before) {
    TRY_OK(load_secrets(drives_.metadata_disks(), false, rng_, getenv, secrets_.place));
  }
  return {};
}

bool Storage::lacks_log(const DriveId& drive) const {
  const auto is_there = [&](const auto& replica) { return replica.drive == drive && replica.healthy; };
  return metadata_->member() != nullptr && std::ranges::none_of(metadata_->member()->status().log, is_there);
}

LocalDrive* Storage::plan_metadata_copies() {
  const std::set<DriveId> full = full_drives_of(*metadata_->member());
  const metadata::MetadataStatus status = metadata_->member()->status();
  CopyFacts facts;
  for (const auto& drive : drives_.all()) {
    const bool is_well = drive->is_well() && !full.contains(drive->id());
    facts.drives.push_back({drive->id(), is_well, drive->open.identity.metadata, drive->available_bytes});
  }
  facts.voters = std::ranges::count(status.group.members, metadata::raft::MemberRole::voter, &metadata::raft::Member::role);
  facts.log_replicas = status.log.size();
  facts.room = metadata::cluster::room_for_metadata_copy(largest_copy(drives_));
  CopyPlan plan = plan_copies(membership_.state(), self(), facts);
  plan.policy.has_quorum = has_drive_quorum();
  metadata_->member()->set_copy_policy(plan.policy);
  return plan.further ? drives_.find(*plan.further) : nullptr;
}

task<LocalDrive*> Storage::review_metadata_copies() {
  if (metadata_->member() == nullptr) co_return nullptr;
  std::set<DriveId> stale;
  for (const DriveId& id : staying_drives_of(membership_.state(), self())) {
    if (drives_.find(id) == nullptr) stale.insert(id);
  }
  for (const auto& drive : drives_.all()) {
    if (drive->open.identity.metadata && lacks_log(drive->id())) stale.insert(drive->id());
  }
  // If the log has stopped, nobody is left behind.
  const bool goes_on = std::ranges::any_of(metadata_->member()->status().log, &metadata::LogReplicaStatus::healthy);
  if (goes_on) co_await marks_->note_left_behind(std::move(stale), gate_, clock_);
  co_return plan_metadata_copies();
}

task<Result<void>> Storage::add_metadata_drive(LocalDrive& drive) {
  std::vector<Disk*> others;
  for (const auto& other : drives_.all()) {
    if (other->is_well() && other->open.identity.metadata && !other->open.is_late) others.push_back(&other->disk);
  }
  // From here on a change of the master key includes the drive.
  const chunkserver::Identity before = drive.open.identity;
  drive.open.identity.metadata = true;
  drive.open.is_late = false;
  auto prepare = [&, identity = drive.open.identity]() -> Result<void> {
    TRY_OK(copy_secrets(drive.disk, secrets_, others));
    TRY_OK(copy_kept(others, kAuditKeyFile, drive.disk));
    return identity == before ? Result<void>() : chunkserver::rewrite_identity(drive.disk, identity);
  };
  const Result<void> prepared = co_await offload(key_writes_, std::move(prepare));
  if (!prepared) drive.open.identity.metadata = before.metadata;
  if (!prepared || metadata_->member() == nullptr) co_return prepared;
  drive.missed_mark = true;
  if (!drive.log) drive.start_metadata_threads();
  co_return co_await metadata_->member()->add_drive(NodeMetadata::describe(drive, self()));
}

task<void> Storage::keep_metadata_copies() {
  const metadata::LocalMetadata* const member = metadata_->member();
  const auto is_missed = [member](const LocalDrive& drive) {
    if (!drive.open.identity.metadata) return false;
    if (member == nullptr) return drive.open.is_late;
    return std::ranges::count(member->status().log, drive.id(), &metadata::LogReplicaStatus::drive) == 0;
  };
  std::set<DriveId> seen;
  const auto release_removed = [&]() -> task<void> {
    LocalDrive* const drive = find_removed(membership_.state(), drives_, seen);
    if (!started_ || drive == nullptr || clock_.now() < drive->next_copy) co_return;
    std::vector<LocalDrive*> keepers = keepers_of(membership_.state(), self(), drives_);
    if (keepers.size() < metadata::cluster::metadata_copies_for(membership_.state(), self())) co_return;
    const Result<void> released = co_await release_data_drive(*drive, std::move(keepers));
    if (released) LOG(info, "serve", "the metadata has left a removed drive", field("drive", drive->open.path));
    if (released || released.error().code == Errc::would_block) co_return;
    drive->next_copy = clock_.now() + kCopyRetry;
    LOG(error, "serve", "cannot take the metadata off a removed drive, will retry", field("drive", drive->open.path),
        field("error", released.error().message));
  };
  for (; !stopping_; co_await stopping_.sleep(clock_, kCopiesInterval)) {
    if (member != nullptr) co_await release_removed();
    if (member != nullptr) co_await release_data_drives();
    const LocalDrive* const further = co_await review_metadata_copies();
    for (std::size_t i = 0; i < drives_.all().size(); ++i) {  // a drive may be added meanwhile
      LocalDrive& drive = *drives_.all()[i];
      if (!drive.is_well() || clock_.now() < drive.next_copy || (&drive != further && !is_missed(drive))) continue;
      LOG(info, "serve", "a drive gets a copy of the metadata", field("drive", drive.open.path));
      const auto added = co_await add_metadata_drive(drive);
      drive.copy_error = added ? std::string() : added.error().message;
      if (added) continue;
      drive.next_copy = clock_.now() + kCopyRetry;
      LOG(error, "serve", "a drive cannot take a copy of the metadata", field("drive", drive.open.path),
          field("error", drive.copy_error));
    }
  }
}

}  // namespace gabion::serve
