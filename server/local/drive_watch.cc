#include "server/local/drive_watch.h"

#include <algorithm>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/cluster_setup.h"
#include "server/local/liveness.h"
#include "server/local/metadata_copies.h"

namespace gabion::serve {
namespace {

bool may_return(const LocalDrive& drive) { return drive.let_go && !drive.is_closing && drive.away_since && !drive.calls.hangs(); }

}  // namespace

task<Result<void>> DriveWatch::step(Context) {
  co_await node_.drives.watch(std::bind_front(&DriveWatch::final_problem, this),
                              std::bind_front(&DriveWatch::follow_drive, this));
  co_await let_lost_drives_go();
  failure_ = storage_failure(node_.drives, node_.member());
  co_return Result<void>();
}

std::string DriveWatch::final_problem(const LocalDrive& drive) const {
  const metadata::DriveInfo* const info = metadata::cluster::find_drive(node_.state(), drive.id());
  const bool is_unwanted = info == nullptr ? describe_node(node_.config).chunkserver() : info->replaced();
  if (is_unwanted && !drive.takes_writes()) return "it was replaced or removed";
  if (node_.member() == nullptr) return {};
  const auto log = node_.member()->status().log;
  const auto own = std::ranges::find(log, drive.id(), &metadata::LogReplicaStatus::drive);
  if (own == log.end() || own->suspended) return {};
  if (!own->healthy) return own->error;
  const bool is_last = std::ranges::count(log, true, &metadata::LogReplicaStatus::healthy) == 1;
  return is_last ? drive.outage : std::string();
}

task<void> DriveWatch::follow_drive(LocalDrive& drive) {
  if (node_.audit) node_.audit->follow_drives(node_.state());
  if (drive.up) {
    node_.layout->serve_local_drives();
    if (const auto applied = node_.layout->apply(node_.state()); !applied) {
      LOG(error, "serve", "cannot use a drive that is back", field("error", applied.error().message));
    }
    node_.membership.save_soon();
    returned_();
    co_return;
  }
  node_.layout->lose(drive.id());
  if (!drive.is_lost || !drive.open.identity.metadata || node_.member() == nullptr) co_return;
  const auto moved = co_await node_.member()->fail_drive(drive.id(), drive.outage);
  // not_found: it has no part of the metadata yet.
  if (!moved && moved.error().code != Errc::not_found) {
    LOG(error, "serve", "the metadata service cannot continue without the drive", field("error", moved.error().message));
  }
}

// The last drive with the metadata stays open, as it still serves what is cached.
task<void> DriveWatch::let_lost_drives_go() {
  for (std::size_t i = 0; i < node_.drives.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive& drive = *node_.drives.all()[i];
    if (drive.let_go && !drive.away_since) co_await note_if_away(drive);
    if (!drive.is_lost || drive.let_go || drive.calls.hangs()) continue;
    if (node_.member() != nullptr && !co_await node_.member()->forget_drive(drive.id())) continue;
    co_await node_.drives.let_go(drive);
    LOG(info, "serve", "a lost drive can be unmounted", field("drive", drive.open.path));
  }
}

// The drive was let go, so this reads its directory again.
task<void> DriveWatch::note_if_away(LocalDrive& drive) {
  auto look = [&open = drive.open]() -> Result<bool> {
    TRY(const OpenDrive found, find_absent_drive(open.path, open.position, {open.identity.drive}));
    return found.location.file_system == open.location.file_system;
  };
  drive.calls.resume();
  const Result<bool> is_same = co_await drive.calls.run(drive.readers.get_executor(), std::move(look));
  if (is_same ? !*is_same : !drive.calls.given_up()) drive.away_since = node_.clock.now();
}

std::vector<DriveId> DriveWatch::absent_drives() const {
  std::vector<DriveId> absent;
  for (const metadata::DriveInfo& info : node_.state().drives()) {
    const auto id = DriveId::from_raw(info.id());
    if (!id || NodeId{info.node()} != node_.self || info.replaced()) continue;
    const LocalDrive* const here = node_.drives.find(*id);
    if (here == nullptr || may_return(*here)) absent.push_back(*id);
  }
  return absent;
}

task<void> DriveWatch::adopt_if_back(std::string path) {
  const auto position = static_cast<std::uint32_t>(node_.drives.all().size());
  auto look = [&, absent = absent_drives()]() -> Result<OpenDrive> {
    TRY(OpenDrive drive, find_absent_drive(path, position, absent));
    if (node_.marks->is_from_later_run(*drive.disk)) {
      return Error(Errc::conflict, "it is newer than the drives that this node started with; restart the node with all drives");
    }
    const std::uint64_t size = measure_folder(path);
    if (std::exchange(sizes_[path], size) != size) return Error(Errc::would_block, "it may be incomplete");
    TRY_OK(lock_if_writable(drive));
    return drive;
  };
  auto found = co_await offload(node_.readers.get_executor(), std::move(look));
  if (!found && found.error().code == Errc::conflict) {
    if (!has_drive_quorum(node_)) {
      LOG(error, "serve", "stopping: this node serves an old state", field("drive", path), field("why", found.error().message));
      std::_Exit(kExitConfig);
    }
    LOG(error, "serve", "cannot take a drive back", field("drive", path), field("error", found.error().message));
  }
  if (!found || stopping()) co_return;
  LOG(info, "serve", "a drive that was absent is back", field("drive", path));
  sizes_.erase(path);
  found->is_late = true;
  LocalDrive* const drive = co_await node_.drives.add(*std::move(found));
  ++drive->doubts;
  co_await follow_drive(*drive);
}

task<Result<void>> DriveWatch::retry_absent_drives() {
  std::set<std::string> paths(node_.config.drives.begin(), node_.config.drives.end());
  const auto& added = node_.membership.record().added_drives();
  paths.insert(added.begin(), added.end());
  for (std::size_t i = 0; i < node_.drives.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive& drive = *node_.drives.all()[i];
    if (may_return(drive)) continue;
    paths.erase(drive.open.path);
    if (drive.store || !final_problem(drive).empty()) continue;
    if (co_await node_.drives.retry_engine(drive)) co_await follow_drive(drive);
  }
  for (const std::string& path : paths) {
    if (!absent_drives().empty()) co_await adopt_if_back(path);
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
