#include "gateway/s3/replication.h"
#include "gateway/data/core.h"
#include "maintenance/remotes/places.h"
#include "maintenance/replication/overview.h"
#include "maintenance/replication/replicator.h"
#include "server/admin/backup/places_api.h"
#include "server/admin/backup/remotes_api.h"
#include "server/admin/backup/replication_api.h"
#include "server/cluster/home.h"
#include "server/jobs/jobs.h"

namespace gabion::serve {
namespace {

struct ReplicationForS3 final : gateway::s3::Replication {
  ReplicationForS3(std::string id, remotes::Remotes& known, replication::Overview& progress)
      : cluster(std::move(id)), remotes(known), overview(progress) {}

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

  const std::string cluster;
  remotes::Remotes& remotes;
  replication::Overview& overview;
};

}  // namespace

remotes::Remotes& add_replication(Storage& storage, Services& services, const gateway::objects::Layer& layer,
                                  gateway::s3::Options& options) {
  const Executor executor = services.make<IoThread>("replication").executor();  // outlives the transports, whose threads wake it
  const auto node = static_cast<std::uint32_t>(storage.self());
  auto& remotes =
      services.make<remotes::Remotes>(storage.metadata(), storage.secrets().master_key, storage.clock(), storage.rng(), node,
                                      read_home(storage.config().cluster_machine_id, storage.drive_paths()));
  auto& overview = services.make<replication::Overview>(storage.metadata(), storage.clock());
  auto& replicator = services.make<replication::Replicator>(replication::Replicator::Needs{
      {storage.metadata(), storage.data(), layer, storage.tenancy().directory(), storage.blocks().core().pace, storage.clock()},
      remotes,
      storage.registry(),
      storage.tenancy().meter(),
      storage.version_ids(),
      node});
  options.replication = &services.make<ReplicationForS3>(storage.cluster().to_hex(), remotes, overview);
  remotes::Places& places = remotes.places();
  places.add_source(remotes::Purpose::replica, [&overview](Context ctx) { return overview.places(ctx); });
  storage.add_admin_part(services.make<PlacesApi>(places));
  storage.add_admin_part(services.make<RemotesApi>(remotes, storage.tenancy().directory()));
  storage.add_admin_part(
      services.make<ReplicationApi>(overview, storage.metadata(), remotes, storage.version_ids(), storage.clock()));
  services.add("replication", Phase::front, executor, replicator);
  for (Periodic* const work : places.tasks(storage.maintenance().collector_options().collects_here))
    services.add(Phase::front, executor, *work);
  services.at_stop(Phase::front, [&places] { places.interrupt(); });
  return remotes;
}

}  // namespace gabion::serve
