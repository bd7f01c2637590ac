// How a running node serves around its sick drives, and takes drives back into service.
#include <algorithm>

#include "common/disk/shortage.h"
#include "common/log.h"
#include "common/rocks/thread_pools.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/drive_monitor.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kMonitorInterval = std::chrono::milliseconds(500);
constexpr Duration kAbsentDriveInterval = std::chrono::seconds(10);
constexpr Duration kStalledCall = std::chrono::seconds(1);
constexpr std::size_t kRemotePeersMax = 5;

task<std::vector<Duration>> remote_latencies(gateway::data::Placement& placement, const LocalDrives& own, Clock& clock) {
  Context ctx;
  ctx.deadline = clock.now() + kMonitorInterval;
  const auto view = placement.view();
  std::vector<task<Result<chunkserver::DriveStatus>>> asked;
  for (std::size_t i = 0; i < view->drives.size() && asked.size() < kRemotePeersMax; ++i) {
    if (view->up(i) && own.find(view->drives[i].id) == nullptr) asked.push_back(view->drives[i].store->status(ctx));
  }
  std::vector<Duration> latencies;
  if (asked.empty()) co_return latencies;
  for (const auto& status : co_await gather(std::move(asked))) {
    if (status && status->latency != Duration::zero()) latencies.push_back(status->latency);
  }
  co_return latencies;
}

bool may_return(const LocalDrive& drive) { return drive.let_go && !drive.is_closing && drive.away_since && !drive.calls.hangs(); }

}  // namespace

// Time in which this process stood still, as in a machine that was suspended, is not held against its drives.
task<void> Storage::monitor_drives() {
  const Duration patience = std::chrono::seconds(config_.drive_timeout_seconds);
  TimePoint looked = clock_.now(), awake_since = looked;
  std::uint64_t retries = 0;
  for (DriveMonitor monitor(drives_, clock_); !stopping_; co_await stopping_.sleep(clock_, kMonitorInterval)) {
    continue_index_rebuilds();
    const TimePoint now = clock_.now();
    if (now - std::exchange(looked, now) > kMonitorInterval + patience / 2) awake_since = now;
    // A call that waits for descriptors or memory is no sign of a sick drive.
    if (const std::uint64_t total = shortage_retries(); std::exchange(retries, total) != total) awake_since = now;
    if (now - awake_since >= patience) drives_.give_up_hanging();
    if (awake_since == now) continue;
    std::vector<Duration> remote;
    if (monitor.needs_remote_peers()) remote = co_await remote_latencies(layout_->placement(), drives_, clock_);
    const auto sick_count = [this] { return std::ranges::count(drives_.all(), false, &LocalDrive::is_well); };
    const auto sick_before = sick_count();
    monitor.run_round(remote);
    const auto is_stalling = [](const auto& drive) {
      return drive->files.is_slow() || drive->calls.overdue(kStalledCall) || drive->calls.hangs();
    };
    size_rocks_thread_pools(std::ranges::any_of(drives_.all(), is_stalling));
    if (sick_count() < sick_before) maintenance_->wake_repair();
    if (metadata_->member() != nullptr) metadata_->member()->avoid_sick_drives();
    for (const auto& drive : drives_.all()) {
      if (audit_ && drive->files.is_slow() && sick_count() > sick_before) audit_->log().avoid(drive->disk);
    }
  }
}

std::string Storage::final_problem(const LocalDrive& drive) const {
  const metadata::DriveInfo* const info = metadata::cluster::find_drive(membership_.state(), drive.id());
  const bool is_unwanted = info == nullptr ? describe_node(config_).chunkserver() : info->replaced();
  if (is_unwanted && !drive.takes_writes()) return "it was replaced or removed";
  if (metadata_->member() == nullptr) return {};
  const auto log = metadata_->member()->status().log;
  const auto own = std::ranges::find(log, drive.id(), &metadata::LogReplicaStatus::drive);
  if (own == log.end() || own->suspended) return {};
  if (!own->healthy) return own->error;
  const bool is_last = std::ranges::count(log, true, &metadata::LogReplicaStatus::healthy) == 1;
  return is_last ? drive.outage : std::string();
}

task<void> Storage::follow_drive(LocalDrive& drive) {
  if (drive.up) {
    layout_->serve_local_drives();
    if (const auto applied = layout_->apply(membership_.state()); !applied) {
      LOG(error, "serve", "cannot use a drive that is back", field("error", applied.error().message));
    }
    if (started_) duties_->hand_drives_over();
    if (audit_) audit_->log().take_back(drive.disk);
    membership_changed_.set();
    maintenance_->wake_repair();
    co_return;
  }
  layout_->lose(drive.id());
  if (audit_) audit_->log().leave(drive.disk);
  if (!drive.is_lost || !drive.open.identity.metadata || metadata_->member() == nullptr) co_return;
  const auto moved = co_await metadata_->member()->fail_drive(drive.id(), drive.outage);
  // not_found: it has no part of the metadata yet.
  if (!moved && moved.error().code != Errc::not_found) {
    LOG(error, "serve", "the metadata service cannot continue without the drive", field("error", moved.error().message));
  }
}

// The last drive with the metadata stays open, as it still serves what is cached.
task<void> Storage::let_lost_drives_go() {
  for (std::size_t i = 0; i < drives_.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive& drive = *drives_.all()[i];
    if (drive.let_go && !drive.away_since) co_await note_if_away(drive);
    if (!drive.is_lost || drive.let_go || drive.calls.hangs()) continue;
    if (metadata_->member() != nullptr && !co_await metadata_->member()->forget_drive(drive.id())) continue;
    co_await drives_.let_go(drive);
    LOG(info, "serve", "a lost drive can be unmounted", field("drive", drive.open.path));
  }
}

// The drive was let go, so this reads its directory again.
task<void> Storage::note_if_away(LocalDrive& drive) {
  auto look = [&open = drive.open]() -> Result<bool> {
    TRY(const OpenDrive found, find_absent_drive(open.path, open.position, {open.identity.drive}));
    return found.location.file_system == open.location.file_system;
  };
  drive.calls.resume();
  const Result<bool> is_same = co_await drive.calls.run(drive.readers.get_executor(), std::move(look));
  if (is_same ? !*is_same : !drive.calls.given_up()) drive.away_since = clock_.now();
}

void Storage::continue_index_rebuilds() {
  for (const auto& drive : drives_.all()) {
    if (!drive->is_rebuilding_index()) continue;
    layout_->placement().mark_failed(drive->id(), "its index is being rebuilt");  // ask_failed_drives() takes it back
    if (!std::exchange(drive->has_rebuild_task, true))
      spawn(background_.executor(), gate_, "rebuild an index", rebuild_index(*drive));
  }
}

task<void> Storage::rebuild_index(LocalDrive& drive) {
  Result<void> stepped;
  while (stepped && !stopping_ && drive.is_rebuilding_index()) stepped = co_await drive.store->continue_rebuild();
  if (drive.serves_shards()) LOG(info, "serve", "the index of a drive is rebuilt", field("drive", drive.open.path));
  drive.has_rebuild_task = false;
}

std::vector<DriveId> Storage::absent_drives() const {
  std::vector<DriveId> absent;
  for (const metadata::DriveInfo& info : membership_.state().drives()) {
    const auto id = DriveId::from_raw(info.id());
    if (!id || NodeId{info.node()} != self() || info.replaced()) continue;
    const LocalDrive* const here = drives_.find(*id);
    if (here == nullptr || may_return(*here)) absent.push_back(*id);
  }
  return absent;
}

// `sizes`: of each path at the last attempt. A drive whose size changes is still being copied there.
task<void> Storage::adopt_if_back(std::string path, std::map<std::string, std::uint64_t>& sizes) {
  const auto position = static_cast<std::uint32_t>(drives_.all().size());
  auto look = [&, absent = absent_drives()]() -> Result<OpenDrive> {
    TRY(OpenDrive drive, find_absent_drive(path, position, absent));
    if (marks_->is_from_later_run(*drive.disk)) {
      return Error(Errc::conflict, "it is newer than the drives that this node started with; restart the node with all drives");
    }
    const std::uint64_t size = measure_folder(path);
    if (std::exchange(sizes[path], size) != size) return Error(Errc::would_block, "it may be incomplete");
    TRY_OK(lock_if_writable(drive));
    return drive;
  };
  auto found = co_await offload(readers_.get_executor(), std::move(look));
  if (!found && found.error().code == Errc::conflict) {
    if (!has_drive_quorum()) {
      constexpr int kExitStale = 78;  // EX_CONFIG
      LOG(error, "serve", "stopping: this node serves an old state", field("drive", path), field("why", found.error().message));
      std::_Exit(kExitStale);
    }
    LOG(error, "serve", "cannot take a drive back", field("drive", path), field("error", found.error().message));
  }
  if (!found || stopping_) co_return;
  LOG(info, "serve", "a drive that was absent is back", field("drive", path));
  sizes.erase(path);
  found->is_late = true;
  LocalDrive* const drive = co_await drives_.add(*std::move(found));
  ++drive->doubts;
  co_await follow_drive(*drive);
}

// Drives that were missing or could not be opened at the start, or have been away since.
task<void> Storage::retry_absent_drives() {
  std::map<std::string, std::uint64_t> sizes;
  for (co_await stopping_.sleep(clock_, kAbsentDriveInterval); !stopping_;
       co_await stopping_.sleep(clock_, kAbsentDriveInterval)) {
    std::set<std::string> paths(config_.drives.begin(), config_.drives.end());
    paths.insert(membership_.added_drives().begin(), membership_.added_drives().end());
    for (std::size_t i = 0; i < drives_.all().size(); ++i) {  // a drive may be added meanwhile
      LocalDrive& drive = *drives_.all()[i];
      if (may_return(drive)) continue;
      paths.erase(drive.open.path);
      if (drive.store || !final_problem(drive).empty()) continue;
      if (co_await drives_.retry_engine(drive)) co_await follow_drive(drive);
    }
    for (const std::string& path : paths) {
      if (!absent_drives().empty()) co_await adopt_if_back(path, sizes);
    }
  }
}

}  // namespace gabion::serve
