#include "server/node_links.h"

#include <string>
#include <utility>

#include "gateway/console/files.h"
#include "gateway/iam/passwords.h"
#include "gateway/links/codes.h"
#include "gateway/links/handler.h"
#include "gateway/links/service.h"
#include "gateway/links/store.h"
#include "gateway/links/sweeper.h"
#include "gateway/links/zip_download.h"
#include "gateway/usage/books.h"
#include "server/config/threads.h"
#include "server/storage.h"

namespace gabion::serve {
namespace {

gateway::links::Settings link_settings(const Config& config, const Storage& storage, gateway::console::Bundle bundle) {
  gateway::links::Settings out;
  out.enabled = config.disk_links == "on";
  out.url = config.disk_url.substr(0, config.disk_url.find_last_not_of('/') + 1);
  out.page = gateway::console::link_page(bundle);
  out.page_policy = gateway::console::page_policy("'self'");
  out.level_reached = [&storage] { return storage.level() >= metadata::kLevelDisks; };
  out.rights_level_reached = [&storage] { return storage.level() >= metadata::kLevelRights; };
  return out;
}

}  // namespace

struct NodeLinks::Parts {
  explicit Parts(Needs needs)
      : books(needs.storage.metadata(), needs.storage.data(), std::string(gateway::links::kLinksBucket)),
        store(books, needs.clock, needs.rng),
        passwords(codes_thread.executor(), needs.clock, needs.rng),
        codes(passwords, store, needs.clock),
        service{needs.layer, needs.storage.tenancy().directory(),
                store,       codes,
                zips,        link_settings(needs.config, needs.storage, needs.bundle)},
        links(service),
        handler(service, std::move(needs.names_bucket)),
        sweeper(store, needs.storage.metadata(), needs.clock) {}

  gateway::usage::Books books;
  gateway::links::Store store;
  IoThread codes_thread{"link-codes", kMovingNiceness};  // its own, so that visitors cannot delay the sign-in of users
  gateway::iam::Passwords passwords;
  gateway::links::Codes codes;
  gateway::links::ZipBudget zips;
  const gateway::links::Service service;
  gateway::links::Links links;
  gateway::links::Handler handler;
  gateway::links::Sweeper sweeper;
};

NodeLinks::NodeLinks(Needs needs, MetricsRegistry& registry) : parts_(std::make_unique<Parts>(std::move(needs))) {
  parts_->handler.register_in(registry);
}

NodeLinks::~NodeLinks() = default;

gateway::links::Links& NodeLinks::links() { return parts_->links; }

void NodeLinks::add_routes(gateway::http::Router& router) { router.add(parts_->handler); }

void NodeLinks::start(const Executor& executor) { parts_->sweeper.start(executor); }

task<void> NodeLinks::stop() { return parts_->sweeper.stop(); }

}  // namespace gabion::serve
