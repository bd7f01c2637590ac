#include "server/front/client_apis.h"

#include "gateway/console/files.h"
#include "gateway/favorites/store.h"
#include "gateway/favorites/sweeper.h"
#include "server/admin/front/account_route.h"
#include "server/front/disk_quotas.h"
#include "server/front/node_swift.h"
#include "server/minio/admin_dialect.h"
#include "server/minio/metrics_route.h"

namespace gabion::serve {
namespace {

gateway::disk::DiskHandler* add_disk_api(const ClientApis::Needs& needs, gateway::favorites::Store& favorites, Services& services,
                                         gateway::http::Router& router) {
  Storage& storage = needs.storage;
  if (storage.config().disk_api != "on") return nullptr;
  gateway::disk::DiskHandler::Options options;
  options.auth.region = needs.objects.options().region;
  options.auth.max_skew = needs.objects.options().max_skew;
  options.names_bucket = needs.objects.names_bucket();
  options.quota_of = disk_quotas(storage.tenancy().limiter());
  auto& approvals = services.make<gateway::usage::Books>(storage.metadata(), storage.data(), "$approvals");
  auto& handler = services.make<gateway::disk::DiskHandler>(needs.objects.layer(), needs.people, needs.links.links(), approvals,
                                                            favorites, needs.objects.mover(), std::move(options));
  handler.register_in(storage.registry());
  router.add(handler);
  return &handler;
}

}  // namespace

Result<ClientApis> add_client_apis(const ClientApis::Needs& needs, Services& services) {
  Storage& storage = needs.storage;
  NodeObjects& objects = needs.objects;
  const Config& config = storage.config();
  const auto names_bucket = objects.names_bucket();
  auto& router = services.make<gateway::http::Router>(needs.iam_and_s3);
  router.add(services.make<mc::AdminDialect>(mc::Services{needs.people, storage.tenancy().passwords(), storage.admin_api(),
                                                          storage.audit(), config.region, storage.self(), storage.clock().now(),
                                                          names_bucket, objects.options().event_targets}));
  router.add(services.make<mc::MetricsRoute>(storage.registry(), needs.sessions, storage.clock(), config.s3_metrics == "public",
                                             names_bucket));
  auto& account_front = services.make<AdminFront>(storage.admin_api(), needs.sessions, config.region, storage.clock(),
                                                  storage.audit(), AdminFront::Audience::tenants);
  router.add(services.make<AccountRoute>(account_front, names_bucket));
  router.add(services.make<gateway::console::LinkAssets>(needs.bundle, names_bucket));
  needs.links.add_routes(router);
  auto& favorites = services.make<gateway::favorites::Store>(storage.metadata(), storage.data(), storage.clock(), storage.rng());
  services.add(
      Phase::front, needs.executor,
      services.make<gateway::favorites::Sweeper>(favorites, storage.metadata(), storage.tenancy().directory(), storage.clock()));
  gateway::disk::DiskHandler* const disk = add_disk_api(needs, favorites, services, router);
  if (config.disk_webdav == "on") {
    add_webdav({storage, objects.layer(), objects.locks(), objects.mover(), needs.people, favorites, needs.links.links(),
                needs.backups, names_bucket},
               services, router);
  }
  if (config.swift_api == "on") TRY_OK(add_swift({storage, objects.layer(), names_bucket, needs.ready}, services, router));
  return ClientApis{&services.make<gateway::console::ContentFront>(router, needs.sessions, config.region, storage.clock()), disk};
}

}  // namespace gabion::serve
