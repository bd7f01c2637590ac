// Which drives of a node hold its metadata. Others get a copy in place of one that is absent, sick, full or draining.
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/drive_quorum.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"
#include "server/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kCopiesInterval = std::chrono::seconds(1);
constexpr Duration kCopyRetry = std::chrono::minutes(1);

void sort_by_free_space(std::vector<LocalDrive*>& drives) {
  std::map<const LocalDrive*, std::uint64_t> available;
  for (const LocalDrive* const drive : drives) {
    if (const auto space = drive->open.disk->space()) available[drive] = space->available_bytes;
  }
  std::ranges::sort(drives, std::greater(), [&](const LocalDrive* drive) { return available[drive]; });
}

std::vector<DriveId> staying_drives_of(const metadata::ClusterState& state, NodeId node) {
  std::vector<DriveId> ids;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != node || info.draining() || info.out()) continue;
    ids.push_back(DriveId::from_raw(info.id()).value_or(DriveId{}));
  }
  return ids;
}

// Drives for metadata only do not count, so that adding them changes no majority.
DriveQuorum drive_quorum_of(const metadata::ClusterState& state, NodeId node) {
  DriveQuorum quorum{staying_drives_of(state, node), state.parity_shards()};
  for (const metadata::DriveInfo& info : state.drives()) {
    if (info.metadata_only()) std::erase(quorum.drives, DriveId::from_raw(info.id()).value_or(DriveId{}));
  }
  return quorum;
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
  const metadata::ClusterState& state = membership_.state();
  const std::vector<DriveId> staying = staying_drives_of(state, self());
  const auto is_writable = [this](const DriveId& id) { return drives_.find(id) != nullptr; };
  if (!staying.empty() && std::ranges::all_of(staying, is_writable)) return {};
  const auto is_present = [&](const DriveId& id) {
    return is_writable(id) || std::ranges::any_of(unwritable, [&](const OpenDrive& drive) { return drive.identity.drive == id; });
  };
  const std::size_t all = staying.size(), wanted = metadata::cluster::metadata_copies_for(state, self());
  const auto absent = std::ranges::count_if(staying, std::not_fn(is_present));
  // One code for all that follows, so that an operator who has decided is asked once.
  const std::string code = marks_->override_code();
  if (config_.accept_older_metadata == code) return {};
  const std::string remedy = fmt::format(
      "{} of {} drives are absent{}. Bring them back. If they are lost, read docs/operate/snapshots.md and start with "
      "--accept-older-metadata {}",
      absent, all, unwritable.empty() ? "" : fmt::format(", and {} must be made writable", unwritable.size()), code);
  if (marks_->was_left_behind(unwritable)) {
    return Error(Errc::denied, "the metadata is older than this node's last run: " + remedy);
  }
  if (wanted == 1 || !membership_.metadata()) return {};
  if (state.nodes_size() == 1 && !drive_quorum_of(state, self()).may_start(is_present)) {
    return Error(Errc::denied, "the metadata may be older than this node's last run: " + remedy);
  }
  // In a cluster, a node goes on with a single copy and no witness.
  const auto has_copy = [&](const DriveId& id) { return is_writable(id) && drives_.find(id)->open.identity.metadata; };
  const bool lacks_a_copy = static_cast<std::size_t>(std::ranges::count_if(staying, has_copy)) < wanted;
  if (state.nodes_size() > 2 && lacks_a_copy) witnesses_->doubt(remedy);
  return {};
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
  const metadata::ClusterState& state = membership_.state();
  const std::vector<DriveId> ids = staying_drives_of(state, self());
  std::vector<LocalDrive*> staying;
  for (const DriveId& id : ids) {
    if (LocalDrive* const drive = drives_.find(id)) staying.push_back(drive);
  }
  const std::size_t absent = ids.size() - staying.size();
  const auto has_copy = [](const LocalDrive* drive) { return drive->open.identity.metadata; };
  std::size_t wanted = metadata::cluster::metadata_copies_for(state, self());
  if (absent != 0) {
    // An absent drive may come back with a copy, so it is not replaced. But a last copy gets a second one: what is acknowledged
    // meanwhile must survive the loss of one more drive.
    if (drives_.metadata_disks().size() != 1) return {};
    wanted = std::min<std::size_t>(wanted, 2);
    sort_by_free_space(staying);
  }
  bool has_chosen = false;
  for (LocalDrive* const drive : staying) {
    if (has_copy(drive) || static_cast<std::size_t>(std::ranges::count_if(staying, has_copy)) >= wanted) continue;
    if (const auto taken = drive->take_metadata(); !taken) {
      LOG(error, "serve", "a drive cannot take a copy of the metadata", field("drive", drive->open.path),
          field("error", taken.error().message));
      continue;
    }
    LOG(info, "serve", "a drive gets a copy of the metadata", field("drive", drive->open.path));
    has_chosen = true;
  }
  if (has_chosen) TRY_OK(load_secrets(drives_.metadata_disks(), false, rng_, getenv, secrets_.place));
  return {};
}

bool Storage::lacks_log(const DriveId& drive) const {
  const auto is_there = [&](const auto& replica) { return replica.drive == drive && replica.healthy; };
  return metadata_->member() != nullptr && std::ranges::none_of(metadata_->member()->status().log, is_there);
}

LocalDrive* Storage::plan_metadata_copies() {
  const metadata::ClusterState& state = membership_.state();
  std::size_t copies = 0;
  bool is_any_sick = false, is_copy_leaving = false;
  const std::set<DriveId> full = full_drives_of(*metadata_->member());
  const std::uint64_t room = metadata::cluster::room_for_metadata_copy(largest_copy(drives_));
  LocalDrive* roomiest = nullptr;
  LocalDrive* dedicated = nullptr;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != self() || info.out()) continue;
    LocalDrive* const drive = drives_.find(DriveId::from_raw(info.id()).value_or(DriveId{}));
    is_copy_leaving |= info.draining() && (info.metadata_only() || (drive != nullptr && drive->open.identity.metadata));
    if (drive == nullptr || !drive->is_well() || full.contains(drive->id())) {
      is_any_sick = true;
    } else if (drive->open.identity.metadata) {
      copies += info.draining() ? 0 : 1;
    } else if (!info.draining() && info.metadata_only()) {
      dedicated = drive;
    } else if (!info.draining() && drive->available_bytes > (roomiest ? roomiest->available_bytes.load() : room)) {
      roomiest = drive;
    }
  }
  // Replacements that the cluster does not know yet.
  for (const auto& drive : drives_.all()) {
    const bool is_new = metadata::cluster::find_drive(state, drive->id()) == nullptr;
    copies += is_any_sick && is_new && drive->is_well() && drive->open.identity.metadata ? 1 : 0;
  }
  std::size_t wanted = metadata::cluster::metadata_copies_for(state, self());
  const metadata::MetadataStatus status = metadata_->member()->status();
  const auto& members = status.group.members;
  const auto voters = std::ranges::count(members, metadata::raft::MemberRole::voter, &metadata::raft::Member::role);
  metadata::CopyPolicy policy;
  policy.kept = voters > 1 ? 1 : 2;  // with several voters, another node has every acknowledged change too
  // A node that has just grown from one drive keeps accepting objects.
  policy.needed = state.nodes_size() == 1 && wanted > 1 && (is_any_sick || status.log.size() > 1) ? 2 : 1;
  policy.has_spare = roomiest != nullptr && wanted > 1;
  if (!has_drive_quorum()) policy.needed = SIZE_MAX;
  metadata_->member()->set_copy_policy(policy);
  if (dedicated != nullptr) return dedicated;
  // As at the start: a sick drive may come back with its copy.
  if (is_any_sick && !is_copy_leaving) wanted = std::min(wanted, policy.kept);
  return copies < wanted ? roomiest : nullptr;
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
