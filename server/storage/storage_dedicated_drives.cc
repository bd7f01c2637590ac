// Drives for metadata only. A start formats them and gives them copies; the running node then takes the copies off its data
// drives.
#include <algorithm>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kReleaseRetry = std::chrono::minutes(1);

// A later change of the master key would not reach the drive, so it must not keep the old one.
Result<void> move_secrets(Disk& from, const std::vector<LocalDrive*>& keepers) {
  std::vector<Disk*> all;
  all.reserve(keepers.size() + 1);
  for (LocalDrive* const keeper : keepers) all.push_back(&keeper->disk);
  all.push_back(&from);
  for (const char* const file : {kCredentialsFile, kMasterKeyFile, kWrappedKeyFile, kKeyNameFile, kAuditKeyFile}) {
    if (!read_kept(all, file)) continue;
    for (LocalDrive* const keeper : keepers) TRY_OK(copy_kept(all, file, keeper->disk));
    TRY_OK(forget_text({&from}, file));
  }
  return {};
}

}  // namespace

Result<void> Storage::format_dedicated_drives(std::vector<OpenDrive> empty, const GetEnv& getenv) {
  const metadata::ClusterState& state = membership_.state();
  const auto is_dedicated = [](const auto& drive) { return drive->open.metadata_only; };
  const auto is_known = [this](const auto& info) { return NodeId{info.node()} == self() && info.metadata_only(); };
  const bool has_any = std::ranges::any_of(drives_.all(), is_dedicated) || std::ranges::any_of(state.drives(), is_known);
  if (!config_.metadata_drives.empty() && empty.empty() && !has_any) return Error(Errc::invalid, kTooFewMetadataDrives);
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != self() || info.replaced()) continue;
    const LocalDrive* const drive = drives_.find(DriveId::from_raw(info.id()).value_or(DriveId{}));
    if (drive != nullptr && drive->open.metadata_only && !info.metadata_only()) {
      return Error(Errc::invalid, drive->open.path +
                                      " is a data drive, but is listed in metadata.drives: is the right disk mounted there? "
                                      "To reuse a data drive, start without listing it, then drain and remove it");
    }
    if (drive != nullptr || empty.empty()) continue;
    if (!info.metadata_only() && std::ranges::count(empty, info.path(), &OpenDrive::path) == 0) continue;
    LOG(error, "serve", "directory is empty: is its disk mounted? To replace a lost disk with a new one, pass it with --replace",
        field("drive", empty.front().path), field("absent", metadata::cluster::drive_name(info)));
    empty.clear();
  }
  for (const metadata::DriveInfo& info : state.drives()) {
    const auto is_there = [&](const OpenDrive& drive) { return drive.path == info.path(); };
    if (NodeId{info.node()} != self() || std::erase_if(empty, is_there) == 0) continue;
    LOG(error, "serve", "the drive that was here has been replaced or moved: take the path out of metadata.drives",
        field("drive", info.path()));
  }
  if (empty.empty()) return {};
  if (state.level() < metadata::kLevelHardDisks) {
    // No refusal: after a crash this level can be out of date, and only a start renews it.
    LOG(error, "serve", "metadata.drives is not used yet: restart this node once `gabion admin upgrade finish` has run");
    return {};
  }
  if (empty.size() == 1 && std::ranges::none_of(drives_.all(), is_dedicated)) return Error(Errc::invalid, kTooFewMetadataDrives);
  for (const OpenDrive& drive : empty) TRY_OK(check_as_lasting(drive.path, drives_.devices()));
  for (OpenDrive& drive : empty) TRY_OK(make_drive(drive, cluster_, true, clock_, rng_));
  drives_.adopt(std::move(empty));
  TRY_OK(write_membership(drives_.disks(), membership_));
  TRY_OK(load_secrets(drives_.metadata_disks(), false, rng_, getenv, secrets_.place));
  return {};
}

// The identity changes last. After a crash before that, the drive gets a new copy at the start, and is released again.
task<Result<void>> Storage::release_data_drive(LocalDrive& drive, std::vector<LocalDrive*> keepers) {
  std::vector<DriveId> ids(keepers.size());
  std::ranges::transform(keepers, ids.begin(), &LocalDrive::id);
  CO_CHECK(co_await metadata_->member()->release_drive(drive.id(), std::move(ids)));
  drive.open.identity.metadata = false;
  auto finish = [&, identity = drive.open.identity]() -> Result<void> {
    TRY_OK(move_secrets(drive.disk, keepers));
    return chunkserver::rewrite_identity(drive.disk, identity);
  };
  const Result<void> finished = co_await offload(key_writes_, std::move(finish));
  drive.open.identity.metadata = !finished;
  drive.missed_mark = false;
  drive.metadata_bytes = 0;
  co_return finished;
}

task<void> Storage::release_data_drives() {
  const metadata::ClusterState& state = membership_.state();
  if (!started_ || !metadata::cluster::has_dedicated_drives(state, self())) co_return;
  std::vector<LocalDrive*> keepers;
  LocalDrive* leaving = nullptr;  // the last one, as the open state is usually on the first and should move only once
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != self() || info.out() || info.draining()) continue;
    LocalDrive* const drive = drives_.find(DriveId::from_raw(info.id()).value_or(DriveId{}));
    const bool has_copy = drive != nullptr && drive->is_well() && drive->open.identity.metadata;
    if (info.metadata_only()) {
      // Without a run mark, the node could not start from it.
      if (!has_copy || drive->missed_mark || drive->marked == 0) co_return;
      keepers.push_back(drive);
    } else if (has_copy && clock_.now() >= drive->next_copy) {
      leaving = drive;
    }
  }
  if (leaving == nullptr) co_return;
  const Result<void> released = co_await release_data_drive(*leaving, std::move(keepers));
  if (released) {
    LOG(info, "serve", "the metadata has left a data drive", field("drive", leaving->open.path));
  } else if (released.error().code != Errc::would_block) {
    leaving->next_copy = clock_.now() + kReleaseRetry;
    LOG(error, "serve", "cannot take the metadata off a data drive, will retry", field("drive", leaving->open.path),
        field("error", released.error().message));
  }
}

}  // namespace gabion::serve
