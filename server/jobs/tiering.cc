#include "maintenance/remotes/places.h"
#include "maintenance/tiering/worker.h"
#include "server/admin/tiers/tiers_api.h"
#include "server/jobs/jobs.h"

namespace gabion::serve {
namespace {

struct Tiering {
  Tiering(Storage& of, remotes::Remotes& remotes)
      : storage(of),
        core(of.blocks().core()),
        tiers(core, [&remotes](Context ctx, std::string name) { return remotes.client(ctx, std::move(name)); }),
        ledger(tiers, remotes.places().ownership()),
        api({core, remotes, ledger, of.tenancy().directory()}) {}

  // Gives each tier a worker.
  task<void> follow_tiers() {
    const Executor executor = co_await asio::this_coro::executor;
    const auto view = core.deps.placement.view();
    NodeMaintenance& maintenance = storage.maintenance();
    for (const metadata::Tier& tier : view->tiers) {
      if (workers.contains(tier.id())) continue;
      tiering::Worker::Needs needs{storage.blocks(),
                                   tiers,
                                   ledger,
                                   maintenance.object_scrubber(),
                                   maintenance.collector_options(),
                                   [&maintenance] { return maintenance.is_paused(); },
                                   [&maintenance] { maintenance.loss_watch().review_soon(); }};
      workers.try_emplace(tier.id(), std::move(needs), tier.id()).first->second.start(executor);
    }
    for (auto worker = workers.begin(); worker != workers.end();) {
      const bool is_gone = view->tier(worker->first) == nullptr;
      if (is_gone) co_await worker->second.stop();
      worker = is_gone ? workers.erase(worker) : std::next(worker);
    }
  }

  task<void> stop_workers() {
    const Executor executor = co_await asio::this_coro::executor;
    Gate stopping;
    for (auto& [id, worker] : workers) spawn(executor, stopping, "stop", worker.stop());
    tiers.stop();
    co_await stopping.close();
  }

  Storage& storage;
  gateway::data::Core& core;
  tiering::RemoteTiers tiers;
  tiering::Ledger ledger;
  TiersApi api;
  std::map<std::uint64_t, tiering::Worker> workers;
};

}  // namespace

void add_tiering(Storage& storage, Services& services, remotes::Remotes& remotes, const Executor& executor) {
  auto& parts = services.make<Tiering>(storage, remotes);
  parts.core.tiers = &parts.tiers;
  remotes.places().add_source(remotes::Purpose::tier, [&parts](Context ctx) { return parts.api.places(ctx); });
  storage.add_admin_part(parts.api);
  services.add({"tier workers", Phase::front, executor, {}, [&parts] { return parts.stop_workers(); }});
  services.every(std::chrono::seconds(2), "tiers", Phase::front, executor, [&parts] { return parts.follow_tiers(); });
}

}  // namespace gabion::serve
