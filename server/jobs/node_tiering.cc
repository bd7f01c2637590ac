#include "server/jobs/node_tiering.h"

#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "maintenance/tiering/worker.h"
#include "server/admin/tiers/tiers_api.h"
#include "server/config/threads.h"
#include "server/storage/storage.h"

namespace gabion::serve {

struct NodeTiering::Parts {
  Parts(Storage& of, remotes::Remotes& remotes)
      : storage(of),
        core(of.blocks().core()),
        tiers(core, [&remotes](Context ctx, std::string name) { return remotes.client(ctx, std::move(name)); }),
        ledger(tiers, remotes.places().ownership()),
        api({core, remotes, ledger, of.tenancy().directory()}) {}

  // Gives each tier a worker.
  task<Result<void>> follow_tiers() {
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
      workers.try_emplace(tier.id(), std::move(needs), tier.id()).first->second.start(thread.executor());
    }
    for (auto worker = workers.begin(); worker != workers.end();) {
      const bool is_gone = view->tier(worker->first) == nullptr;
      if (is_gone) co_await worker->second.stop();
      worker = is_gone ? workers.erase(worker) : std::next(worker);
    }
    co_return Result<void>();
  }

  task<void> stop_workers() {
    Gate stopping;
    for (auto& [id, worker] : workers) spawn(thread.executor(), stopping, "stop", worker.stop());
    tiers.stop();
    co_await stopping.close();
  }

  IoThread thread{"tiering"};
  Storage& storage;
  gateway::data::Core& core;
  tiering::RemoteTiers tiers;
  tiering::Ledger ledger;
  TiersApi api;
  std::map<std::uint64_t, tiering::Worker> workers;
};

NodeTiering::NodeTiering(Storage& storage, remotes::Remotes& remotes) : parts_(std::make_unique<Parts>(storage, remotes)) {
  parts_->core.tiers = &parts_->tiers;
  remotes.places().add_source(remotes::Purpose::tier, [this](Context ctx) { return parts_->api.places(ctx); });
  storage.add_admin_part(parts_->api);
}

NodeTiering::~NodeTiering() = default;

void NodeTiering::add_to(Services& services) {
  services.add({"tier workers", Phase::front, parts_->thread.executor(), {}, [this] { return parts_->stop_workers(); }});
  services.add(Phase::front, parts_->thread.executor(), {"tiers", "", std::chrono::seconds(2)},
               [this](Context) { return parts_->follow_tiers(); });
}

}  // namespace gabion::serve
