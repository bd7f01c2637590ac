#include "server/front/node_webdav.h"

#include <algorithm>
#include <atomic>
#include <string>
#include <utility>

#include "gateway/nextcloud/handler.h"
#include "gateway/nextcloud/user_tree.h"
#include "gateway/usage/books.h"
#include "gateway/webdav/set_aside.h"
#include "gateway/webdav/share_names.h"
#include "gateway/webdav/webdav_handler.h"
#include "maintenance/backup/backups.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

class LockBooks final : public gateway::webdav::LockPages {
 public:
  explicit LockBooks(Storage& storage) : books_(storage.metadata(), storage.data(), "$locks") {}

  task<Result<std::uint64_t>> sequence_of(Context ctx, std::string name) override {
    return books_.sequence_of(ctx, std::move(name));
  }
  task<Result<std::string>> read(Context ctx, std::string name) override { return books_.read(ctx, std::move(name)); }
  task<Result<std::uint64_t>> write(Context ctx, std::string name, std::string content, std::uint64_t sequence) override {
    return books_.write(ctx, std::move(name), std::move(content), sequence);
  }

 private:
  gateway::usage::Books books_;
};

// Nextcloud's apps delete the files that a server lacks, unless its fingerprint has changed. So after a start they wait until the
// backups have been compared with the cluster, which would show a rollback.
class AfterBackupCheck final : public gateway::http::Route {
 public:
  AfterBackupCheck(gateway::http::Route& route, backup::Backups& backups, Clock& clock)
      : route_(route), backups_(backups), clock_(clock) {}

  Match match(const gateway::http::RequestHead& head) const override { return route_.match(head); }
  task<void> handle(gateway::http::Exchange& exchange) override {
    while (!is_checked_ && clock_.now() < give_up_) {
      const auto all = co_await backups_.list({.deadline = give_up_});
      if (all && std::ranges::none_of(*all, std::bind_front(&AfterBackupCheck::is_pending, this)))
        is_checked_ = true;
      else
        co_await clock_.sleep(std::chrono::milliseconds(200));
    }
    co_await route_.handle(exchange);
  }

 private:
  bool is_pending(const backup::Backup& one) const {
    return one.status.protected_until_us() != 0 && one.status.protected_until_us() < started_ && one.status.ejected_us() == 0;
  }

  gateway::http::Route& route_;
  backup::Backups& backups_;
  Clock& clock_;
  const WallMicros started_ = clock_.wall();
  const TimePoint give_up_ = clock_.now() + std::chrono::seconds(15);
  std::atomic<bool> is_checked_{false};
};

}  // namespace

std::unique_ptr<gateway::webdav::LockPages> open_lock_pages(Storage& storage) { return std::make_unique<LockBooks>(storage); }

void add_webdav(const WebDavNeeds& needs, Services& services, gateway::http::Router& router) {
  namespace webdav = gateway::webdav;
  auto& metrics = services.make<webdav::WebDavMetrics>();
  metrics.register_in(needs.storage.registry());
  auto& share_names = services.make<webdav::ShareNames>(needs.layer, needs.storage.tenancy().directory());
  const webdav::Service service{needs.layer, needs.locks, services.make<webdav::Running>(), services.make<webdav::SetAside>(),
                                needs.mover, share_names};
  auto& authenticator = services.make<webdav::Authenticator>(needs.layer);
  router.add(services.make<webdav::WebDavHandler>(service, authenticator, metrics, needs.names_bucket));

  auto& trees = services.make<gateway::nextcloud::UserTrees>(needs.layer, needs.storage.tenancy().directory());
  const gateway::nextcloud::Service apps{needs.layer, service, trees, needs.accounts, needs.favorites, needs.links};
  auto& handler = services.make<gateway::nextcloud::Handler>(apps, authenticator, metrics, needs.names_bucket);
  router.add(services.make<AfterBackupCheck>(handler, needs.backups, needs.storage.clock()));
}

}  // namespace gabion::serve
