#include "server/local/sick_drives.h"

#include <algorithm>

#include "common/disk/shortage.h"
#include "common/log.h"
#include "common/rocks/thread_pools.h"

namespace gabion::serve {
namespace {

constexpr Duration kMonitorInterval = std::chrono::milliseconds(500);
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

}  // namespace

SickDrives::SickDrives(NodeBase& node, std::function<void()> recovered)
    : Periodic(node.clock, {"sick-drives", "", kMonitorInterval}), node_(node), recovered_(std::move(recovered)) {}

task<void> SickDrives::stop() {
  co_await Periodic::stop();
  co_await rebuilds_.close();
}

// Time in which this process stood still, as in a machine that was suspended, is not held against its drives.
task<Result<void>> SickDrives::step(Context) {
  const Duration patience = std::chrono::seconds(node_.config.drive_timeout_seconds);
  continue_index_rebuilds();
  const TimePoint now = node_.clock.now();
  if (now - std::exchange(looked_, now) > kMonitorInterval + patience / 2) awake_since_ = now;
  // A call that waits for descriptors or memory is no sign of a sick drive.
  if (const std::uint64_t total = shortage_retries(); std::exchange(retries_, total) != total) awake_since_ = now;
  if (now - awake_since_ >= patience) node_.drives.give_up_hanging();
  if (awake_since_ == now) co_return skipped();
  std::vector<Duration> remote;
  if (monitor_.needs_remote_peers()) remote = co_await remote_latencies(node_.layout->placement(), node_.drives, node_.clock);
  const auto sick_count = [this] { return std::ranges::count(node_.drives.all(), false, &LocalDrive::is_well); };
  const auto sick_before = sick_count();
  monitor_.run_round(remote);
  const auto is_stalling = [](const auto& drive) {
    return drive->files.is_slow() || drive->calls.overdue(kStalledCall) || drive->calls.hangs();
  };
  size_rocks_thread_pools(std::ranges::any_of(node_.drives.all(), is_stalling));
  if (sick_count() < sick_before) recovered_();
  if (node_.member() != nullptr) node_.member()->avoid_sick_drives();
  if (node_.audit) node_.audit->follow_drives(node_.state());
  co_return Result<void>();
}

void SickDrives::continue_index_rebuilds() {
  for (const auto& drive : node_.drives.all()) {
    if (!drive->is_rebuilding_index()) continue;
    node_.layout->placement().mark_failed(drive->id(), "its index is being rebuilt");  // until its status is well again
    if (!std::exchange(drive->has_rebuild_task, true))
      spawn(node_.executor(), rebuilds_, "rebuild an index", rebuild_index(*drive));
  }
}

task<void> SickDrives::rebuild_index(LocalDrive& drive) {
  Result<void> stepped;
  while (stepped && !stopping() && drive.is_rebuilding_index()) stepped = co_await drive.store->continue_rebuild();
  if (drive.serves_shards()) LOG(info, "serve", "the index of a drive is rebuilt", field("drive", drive.open.path));
  drive.has_rebuild_task = false;
}

}  // namespace gabion::serve
