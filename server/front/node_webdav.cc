#include "server/front/node_webdav.h"

#include <string>
#include <utility>

#include "gateway/nextcloud/handler.h"
#include "gateway/nextcloud/user_tree.h"
#include "gateway/usage/books.h"
#include "gateway/webdav/set_aside.h"
#include "gateway/webdav/share_names.h"
#include "gateway/webdav/webdav_handler.h"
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
  router.add(services.make<gateway::nextcloud::Handler>(apps, authenticator, metrics, needs.names_bucket));
}

}  // namespace gabion::serve
