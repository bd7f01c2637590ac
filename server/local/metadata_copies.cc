#include "server/local/metadata_copies.h"

#include <algorithm>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/members.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"

namespace gabion::serve {
namespace {

constexpr Duration kCopyRetry = std::chrono::minutes(1);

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

// A later change of the master key would not reach the drive, so it must not keep the old one.
Result<void> move_secrets(Disk& from, const std::vector<LocalDrive*>& keepers, const NodeKey& key) {
  std::vector<Disk*> all;
  all.reserve(keepers.size() + 1);
  for (LocalDrive* const keeper : keepers) all.push_back(&keeper->disk);
  all.push_back(&from);
  for (const char* const file : {kCredentialsFile, kMasterKeyFile, kWrappedKeyFile, kKeyNameFile, kAuditKeyFile}) {
    if (!read_kept(all, file, key)) continue;
    for (LocalDrive* const keeper : keepers) TRY_OK(copy_kept(all, file, key, keeper->disk));
    TRY_OK(forget_text({&from}, file));
  }
  return {};
}

}  // namespace

std::vector<FoundDrive> found_at_start(const LocalDrives& drives) {
  std::vector<FoundDrive> found;
  for (const auto& drive : drives.all()) {
    const auto space = drive->open.disk->space();
    found.push_back(
        {drive->id(), true, drive->open.identity.metadata, space ? space->available_bytes : 0, drive->open.location.device});
  }
  return found;
}

Result<void> choose_metadata_drives(NodeBase& node, const GetEnv& getenv) {
  const std::size_t before = node.drives.metadata_disks().size();
  if (before == 0) return {};  // there is nothing to copy
  CopyFacts facts{.drives = found_at_start(node.drives)};
  while (const auto further = plan_copies(node.state(), node.self, facts).further) {
    LocalDrive& drive = *node.drives.find(*further);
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
  if (node.drives.metadata_disks().size() != before) {
    TRY_OK(load_secrets(node.drives.metadata_disks(), false, node.rng, getenv, node.secrets.place));
  }
  return {};
}

bool has_drive_quorum(const NodeBase& node) {
  const metadata::ClusterState& state = node.state();
  DriveQuorum quorum = drive_quorum_of(state, node.self);
  const bool has_copies = metadata::cluster::metadata_copies_for(state, node.self) > 1;
  if (state.nodes_size() != 1 || !has_copies || !node.marks->has_left_behind()) return true;
  for (const auto& drive : node.drives.all()) {
    const bool is_new = metadata::cluster::find_drive(state, drive->id()) == nullptr && !drive->open.metadata_only;
    if (is_new && std::ranges::count(node.config.replace, drive->open.path) != 0) quorum.drives.push_back(drive->id());
  }
  return quorum.may_store([&node](const DriveId& id) { return node.marks->has_told(id); });
}

task<void> MetadataCopies::stop() {
  co_await Periodic::stop();
  co_await late_writes_.close();
}

task<void> MetadataCopies::left_behind() {
  if (!node_.started || stopping()) co_return;
  const auto review = [this]() -> task<void> {
    node_.marks->forget_witnesses();
    co_await review_metadata_copies();
  };
  co_await run_on(node_.executor(), review());
}

LocalDrive* MetadataCopies::plan_metadata_copies() {
  const std::set<DriveId> full = full_drives_of(*node_.member());
  const metadata::MetadataStatus status = node_.member()->status();
  CopyFacts facts;
  for (const auto& drive : node_.drives.all()) {
    const bool is_well = drive->is_well() && !full.contains(drive->id());
    facts.drives.push_back(
        {drive->id(), is_well, drive->open.identity.metadata, drive->available_bytes, drive->open.location.device});
  }
  facts.voters = std::ranges::count(status.group.members, metadata::raft::MemberRole::voter, &metadata::raft::Member::role);
  // A node that is no member of group 0 gets only the replicas that are moved to it, and those groups have all their voters.
  if (status.group.members.empty() && node_.state().nodes_size() > 1) facts.voters = metadata::cluster::kVotersWanted;
  facts.log_replicas = status.log.size();
  facts.room = metadata::cluster::room_for_metadata_copy(largest_copy(node_.drives));
  CopyPlan plan = plan_copies(node_.state(), node_.self, facts);
  plan.policy.has_quorum = has_drive_quorum(node_);
  node_.member()->set_copy_policy(plan.policy);
  return plan.further ? node_.drives.find(*plan.further) : nullptr;
}

task<LocalDrive*> MetadataCopies::review_metadata_copies() {
  if (node_.member() == nullptr) co_return nullptr;
  std::set<DriveId> stale;
  for (const DriveId& id : staying_drives_of(node_.state(), node_.self)) {
    if (node_.drives.find(id) == nullptr) stale.insert(id);
  }
  for (const auto& drive : node_.drives.all()) {
    if (drive->open.identity.metadata && node_.lacks_log(drive->id())) stale.insert(drive->id());
  }
  // If the log has stopped, nobody is left behind.
  const bool goes_on = std::ranges::any_of(node_.member()->status().log, &metadata::LogReplicaStatus::healthy);
  if (goes_on) co_await node_.marks->note_left_behind(std::move(stale), late_writes_, node_.clock);
  co_return plan_metadata_copies();
}

task<Result<void>> MetadataCopies::add_metadata_drive(LocalDrive& drive) {
  std::vector<Disk*> others;
  for (const auto& other : node_.drives.all()) {
    if (other->is_well() && other->open.identity.metadata && !other->open.is_late) others.push_back(&other->disk);
  }
  // From here on a change of the master key includes the drive.
  const chunkserver::Identity before = drive.open.identity;
  drive.open.identity.metadata = true;
  drive.open.is_late = false;
  auto prepare = [&, identity = drive.open.identity]() -> Result<void> {
    TRY_OK(copy_secrets(drive.disk, node_.secrets, others));
    TRY_OK(copy_kept(others, kAuditKeyFile, node_.key, drive.disk));
    return identity == before ? Result<void>() : chunkserver::rewrite_identity(drive.disk, identity);
  };
  const Result<void> prepared = co_await offload(node_.key_writes, std::move(prepare));
  if (!prepared) drive.open.identity.metadata = before.metadata;
  if (!prepared || node_.member() == nullptr) co_return prepared;
  drive.missed_mark = true;
  if (!drive.log) drive.start_metadata_threads();
  co_return co_await node_.member()->add_drive(NodeMetadata::describe(drive, node_.self));
}

// The identity changes last. After a crash before that, the drive gets a new copy at the start, and is released again.
task<Result<void>> MetadataCopies::release_data_drive(LocalDrive& drive, std::vector<LocalDrive*> keepers) {
  std::vector<DriveId> ids(keepers.size());
  std::ranges::transform(keepers, ids.begin(), &LocalDrive::id);
  CO_CHECK(co_await node_.member()->release_drive(drive.id(), std::move(ids)));
  drive.open.identity.metadata = false;
  auto finish = [&, identity = drive.open.identity]() -> Result<void> {
    TRY_OK(move_secrets(drive.disk, keepers, node_.key));
    return chunkserver::rewrite_identity(drive.disk, identity);
  };
  const Result<void> finished = co_await offload(node_.key_writes, std::move(finish));
  drive.open.identity.metadata = !finished;
  drive.missed_mark = false;
  drive.metadata_bytes = 0;
  co_return finished;
}

task<void> MetadataCopies::release(LocalDrive& drive, std::vector<LocalDrive*> keepers, std::string kind) {
  const Result<void> released = co_await release_data_drive(drive, std::move(keepers));
  if (released) LOG(info, "serve", "the metadata has left a " + kind, field("drive", drive.open.path));
  if (released || released.error().code == Errc::would_block) co_return;
  drive.next_copy = node_.clock.now() + kCopyRetry;
  LOG(error, "serve", "cannot take the metadata off a " + kind + ", will retry", field("drive", drive.open.path),
      field("error", released.error().message));
}

task<void> MetadataCopies::release_removed_drive() {
  LocalDrive* const drive = find_removed(node_.state(), node_.drives, seen_);
  if (!node_.started || drive == nullptr || node_.clock.now() < drive->next_copy) co_return;
  std::vector<LocalDrive*> keepers = keepers_of(node_.state(), node_.self, node_.drives);
  if (keepers.size() < metadata::cluster::metadata_copies_for(node_.state(), node_.self)) co_return;
  co_await release(*drive, std::move(keepers), "removed drive");
}

task<void> MetadataCopies::release_data_drives() {
  const metadata::ClusterState& state = node_.state();
  if (!node_.started || !metadata::cluster::has_dedicated_drives(state, node_.self)) co_return;
  std::vector<LocalDrive*> keepers;
  LocalDrive* leaving = nullptr;  // the last one, as the open state is usually on the first and should move only once
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != node_.self || info.out() || info.draining()) continue;
    LocalDrive* const drive = node_.drives.find(DriveId::from_raw(info.id()).value_or(DriveId{}));
    const bool has_copy = drive != nullptr && drive->is_well() && drive->open.identity.metadata;
    if (info.metadata_only()) {
      // Without a run mark, the node could not start from it.
      if (!has_copy || drive->missed_mark || drive->marked == 0) co_return;
      keepers.push_back(drive);
    } else if (has_copy && node_.clock.now() >= drive->next_copy) {
      leaving = drive;
    }
  }
  if (leaving != nullptr) co_await release(*leaving, std::move(keepers), "data drive");
}

task<Result<void>> MetadataCopies::step(Context) {
  const metadata::LocalMetadata* const member = node_.member();
  const auto is_missed = [member](const LocalDrive& drive) {
    if (!drive.open.identity.metadata) return false;
    if (member == nullptr) return drive.open.is_late;
    return std::ranges::count(member->status().log, drive.id(), &metadata::LogReplicaStatus::drive) == 0;
  };
  if (member != nullptr) co_await release_removed_drive();
  if (member != nullptr) co_await release_data_drives();
  const LocalDrive* const further = co_await review_metadata_copies();
  for (std::size_t i = 0; i < node_.drives.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive& drive = *node_.drives.all()[i];
    if (!drive.is_well() || node_.clock.now() < drive.next_copy || (&drive != further && !is_missed(drive))) continue;
    LOG(info, "serve", "a drive gets a copy of the metadata", field("drive", drive.open.path));
    const auto added = co_await add_metadata_drive(drive);
    drive.copy_error = added ? std::string() : added.error().message;
    if (added) continue;
    drive.next_copy = node_.clock.now() + kCopyRetry;
    LOG(error, "serve", "a drive cannot take a copy of the metadata", field("drive", drive.open.path),
        field("error", drive.copy_error));
  }
  const auto has_failed = [](const auto& drive) { return drive->is_well() && !drive->copy_error.empty(); };
  const auto failed = std::ranges::find_if(node_.drives.all(), has_failed);
  co_return failed == node_.drives.all().end() ? Result<void>() : Error(Errc::unavailable, (*failed)->copy_error);
}

}  // namespace gabion::serve
