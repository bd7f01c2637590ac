#include <algorithm>
#include <utility>

#include "common/async.h"
#include "maintenance/backup/restore/restores.h"
#include "server/admin/backup/restore_api.h"
#include "server/admin/cluster/cluster_control.h"
#include "server/admin/health/room_view.h"
#include "server/jobs/jobs.h"

namespace gabion::serve {
namespace {

task<Result<std::uint64_t>> space_for_restore(Storage& storage, Context ctx) {
  CO_TRY(ClusterView view, co_await storage.cluster_control().view(ctx));
  // Only the leader has the nodes' reports, so any other node asks the drives.
  const auto placement = storage.blocks().core().deps.placement.view();
  const auto ask = [&](DriveView& drive) -> task<bool> {
    const auto index = placement->find(drive.id);
    if (drive.known() || !index || !placement->up(*index)) co_return false;
    const auto status = co_await placement->drives[*index].store->status(ctx);
    if (!status) co_return false;
    drive.up = true;
    drive.capacity = status->total_bytes;
    drive.available = status->available_bytes;
    drive.reclaimable = status->segment_bytes - std::min(status->segment_bytes, status->shard_bytes);
    co_return true;
  };
  std::vector<task<bool>> asked;
  asked.reserve(view.drives.size());
  for (DriveView& drive : view.drives) asked.push_back(ask(drive));
  co_await gather(std::move(asked));
  if (std::ranges::none_of(view.drives, &DriveView::known))
    co_return Error(Errc::unavailable, "no drive has reported its space yet");
  for (DriveView& drive : view.drives) drive.available += drive.reclaimable;
  co_return room_for(view, {view.data_shards, view.parity_shards}, &DriveView::available);
}

}  // namespace

backup::restore::Services restore_services(Storage& storage, remotes::Remotes& remotes, backup::Backups& backups,
                                           const Executor& blocking, std::vector<Executor> io) {
  return {storage.metadata(),
          storage.data(),
          storage.keys(),
          storage.tenancy().directory(),
          storage.tenancy().accounts(),
          remotes,
          backups,
          storage.secrets().master_key,
          storage.clock(),
          storage.rng(),
          static_cast<std::uint32_t>(storage.self()),
          blocking,
          std::move(io),
          [&storage](Context ctx) { return space_for_restore(storage, ctx); },
          [&storage](bool is_staging) { storage.maintenance().set_staging(is_staging); }};
}

void add_restore(Storage& storage, Services& services, remotes::Remotes& remotes, backup::Backups& backups,
                 const Executor& blocking, std::vector<Executor> io) {
  const backup::restore::Services needs = restore_services(storage, remotes, backups, blocking, std::move(io));
  auto& restores = services.make<backup::restore::Restores>(needs, storage.config().lifecycle_day_seconds * 1'000'000);
  storage.add_admin_part(services.make<RestoreApi>(restores, storage.ask_other_node(), storage.version_ids()));
  services.add(Phase::front, services.make<IoThread>("restore").executor(), restores.runner());
}

}  // namespace gabion::serve
