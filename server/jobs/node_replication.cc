#include "server/jobs/node_replication.h"

#include "gateway/data/core.h"
#include "gateway/s3/replication.h"
#include "maintenance/remotes/places.h"
#include "maintenance/replication/overview.h"
#include "maintenance/replication/replicator.h"
#include "metadata/level.h"
#include "server/admin/backup/places_api.h"
#include "server/admin/backup/remotes_api.h"
#include "server/admin/backup/replication_api.h"
#include "server/cluster/home.h"
#include "server/config/threads.h"
#include "server/storage/storage.h"

namespace gabion::serve {

struct NodeReplication::Parts final : gateway::s3::Replication {
  Parts(const Config& config, Storage& storage, const gateway::objects::Layer& layer, Clock& clock, Rng& rng,
        MetricsRegistry& registry)
      : cluster(storage.cluster().to_hex()),
        maintenance(storage.maintenance()),
        remotes(storage.metadata(), storage.secrets().master_key, clock, rng, static_cast<std::uint32_t>(storage.self()),
                read_home(config.cluster_machine_id, storage.drive_paths())),
        overview(storage.metadata(), clock),
        replicator(
            {{storage.metadata(), storage.data(), layer, storage.tenancy().directory(), storage.blocks().core().pace, clock},
             remotes,
             registry,
             storage.version_ids(),
             static_cast<std::uint32_t>(storage.self()),
             [&storage] { return storage.level() >= metadata::kLevelImports; }}),
        remotes_api(remotes, storage.tenancy().directory()),
        places_api(remotes.places()),
        replication_api(overview, storage.metadata(), remotes, storage.version_ids(), clock) {}

  const std::string& cluster_id() const override { return cluster; }

  task<Result<bool>> has_remote(Context ctx, std::string tenant, std::string name) override {
    const auto remote = co_await remotes.find(ctx, std::move(name));
    if (!remote && remote.error().code != Errc::not_found) co_return remote.error();
    co_return remote.has_value() && remote->tenant == tenant;
  }

  task<Result<std::string_view>> status(Context ctx, const metadata::Bucket& bucket, const std::string& key,
                                        const metadata::Version& version) override {
    CO_TRY(const auto found, co_await overview.status(ctx, bucket, key, version));
    if (!found) co_return std::string_view();
    if (*found == replication::Status::completed) co_return std::string_view("COMPLETED");
    co_return std::string_view(*found == replication::Status::failed ? "FAILED" : "PENDING");
  }

  IoThread thread{"replication"};  // outlives the transports, whose threads wake it
  const std::string cluster;
  NodeMaintenance& maintenance;
  remotes::Remotes remotes;
  replication::Overview overview;
  replication::Replicator replicator;
  RemotesApi remotes_api;
  PlacesApi places_api;
  ReplicationApi replication_api;
};

NodeReplication::NodeReplication(const Config& config, Storage& storage, const gateway::objects::Layer& layer, Clock& clock,
                                 Rng& rng, MetricsRegistry& registry)
    : parts_(std::make_unique<Parts>(config, storage, layer, clock, rng, registry)) {
  remotes().places().add_source(remotes::Purpose::replica, [this](Context ctx) { return parts_->overview.places(ctx); });
  storage.add_admin_part(parts_->places_api);
  storage.add_admin_part(parts_->remotes_api);
  storage.add_admin_part(parts_->replication_api);
}

NodeReplication::~NodeReplication() = default;

remotes::Remotes& NodeReplication::remotes() { return parts_->remotes; }

gateway::s3::Replication& NodeReplication::for_s3() { return *parts_; }

void NodeReplication::add_to(Services& services) {
  const Executor executor = parts_->thread.executor();
  services.add("replication", Phase::front, executor, parts_->replicator);
  remotes::Places& places = remotes().places();
  for (Periodic* const work : places.tasks(parts_->maintenance.collector_options().collects_here))
    services.add(Phase::front, executor, *work);
  services.at_stop(Phase::front, [&places] { places.interrupt(); });
}

}  // namespace gabion::serve
