#include "server/front/node_webdav.h"

#include <string>
#include <utility>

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

struct NodeWebDav::Parts {
  explicit Parts(Needs needs)
      : share_names(needs.layer, needs.storage.tenancy().directory()),
        handler({needs.layer, needs.locks, running, set_aside, needs.mover, share_names}, metrics, std::move(needs.names_bucket),
                [&storage = needs.storage] { return storage.level() >= metadata::kLevelDisks; }) {}

  gateway::webdav::Running running;
  gateway::webdav::SetAside set_aside;
  gateway::webdav::ShareNames share_names;
  gateway::webdav::WebDavMetrics metrics;
  gateway::webdav::WebDavHandler handler;
};

NodeWebDav::NodeWebDav(Needs needs, MetricsRegistry& registry) : parts_(std::make_unique<Parts>(std::move(needs))) {
  parts_->metrics.register_in(registry);
}

NodeWebDav::~NodeWebDav() = default;

void NodeWebDav::add_routes(gateway::http::Router& router) { router.add(parts_->handler); }

}  // namespace gabion::serve
