#include "server/front/client_apis.h"

#include "gateway/favorites/sweeper.h"
#include "server/front/disk_quotas.h"

namespace gabion::serve {

Result<void> ClientApis::open() {
  const auto names_bucket = needs_.objects.names_bucket();
  Clock& clock = storage_.clock();
  router_.add(mc_admin_.emplace(mc::Services{needs_.people, storage_.tenancy().passwords(), storage_.admin_api(),
                                             storage_.audit(), config_.region, storage_.self(), clock.now(),
                                             [this] { return storage_.level() >= metadata::kLevelMinio; }, names_bucket,
                                             needs_.objects.options().event_targets}));
  router_.add(mc_metrics_.emplace(storage_.registry(), needs_.sessions, clock, config_.s3_metrics == "public", names_bucket));
  add_disks();
  if (config_.swift_api == "on") {
    TRY(swift_,
        NodeSwift::open({config_, storage_, needs_.objects.layer(), clock, names_bucket, needs_.ready}, storage_.registry()));
    swift_->add_routes(router_);
  }
  content_.emplace(router_, needs_.sessions, config_.region, clock);
  return {};
}

void ClientApis::add_disks() {
  NodeObjects& objects = needs_.objects;
  router_.add(link_assets_.emplace(needs_.bundle, objects.names_bucket()));
  needs_.links.add_routes(router_);
  if (config_.disk_api == "on") {
    gateway::disk::DiskHandler::Options options;
    options.auth.region = objects.options().region;
    options.auth.max_skew = objects.options().max_skew;
    options.names_bucket = objects.names_bucket();
    options.level_reached = [this] { return storage_.level() >= metadata::kLevelDisks; };
    options.quota_of = disk_quotas(storage_.tenancy().limiter());
    router_.add(disk_api_.emplace(objects.layer(), needs_.people, needs_.links.links(), approvals_, favorites_, objects.mover(),
                                  std::move(options)));
    disk_api_->register_in(storage_.registry());
  }
  if (config_.disk_webdav == "on") {
    const NodeWebDav::Needs needs{storage_, objects.layer(), objects.locks(), objects.mover(), objects.names_bucket()};
    webdav_.emplace(needs, storage_.registry()).add_routes(router_);
  }
}

void ClientApis::add_to(Services& services, const Executor& executor) {
  services.add(Phase::front, executor,
               services.make<gateway::favorites::Sweeper>(favorites_, storage_.metadata(), storage_.tenancy().directory(),
                                                          storage_.clock()));
}

}  // namespace gabion::serve
