#include "server/front/node_links.h"

#include <cstdlib>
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
#include "gateway/previews/previews.h"
#include "gateway/usage/books.h"
#include "server/config/machine.h"
#include "server/config/threads.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

gateway::links::Settings link_settings(const NodeLinks::Needs& needs) {
  const Config& config = needs.storage.config();
  gateway::links::Settings out;
  out.enabled = config.disk_links == "on";
  const std::string& url = config.disk_url.empty() ? config.web_url : config.disk_url;
  out.url = url.substr(0, url.find_last_not_of('/') + 1);
  out.page = gateway::console::link_page(needs.bundle);
  out.notices = &needs.notices;
  out.page_policy = gateway::console::page_policy("'self'");
  return out;
}

gateway::previews::Previews::Options preview_options(const Config& config) {
  gateway::previews::Previews::Options out{config.disk_previews == "on", config.disk_preview_cache_bytes, config.drives};
  out.thumbnails_at_once = scale_to_memory(config, out.thumbnails_at_once);
  std::vector<std::string>& paths = out.private_paths;
  paths.insert(paths.end(), config.tls_keys.begin(), config.tls_keys.end());
  paths.insert(paths.end(), {config.vault_token_file, config.vault_secret_id_file, config.audit_directory});
  for (const char* const variable : {"GABION_MASTER_KEY_FILE", "GABION_RECOVERY_CODE_FILE", "GABION_ROOT_SECRET_KEY_FILE",
                                     "MINIO_ROOT_PASSWORD_FILE", "MINIO_SECRET_KEY_FILE", "MINIO_CONFIG_ENV_FILE"}) {
    if (const char* const file = std::getenv(variable)) paths.emplace_back(file);
  }
  std::erase(paths, "");
  return out;
}

}  // namespace

struct NodeLinks::Parts {
  explicit Parts(Needs needs)
      : books(needs.storage.metadata(), needs.storage.data(), std::string(gateway::links::kLinksBucket)),
        store(books, needs.storage.clock(), needs.storage.rng()),
        passwords(codes_thread.executor(), needs.storage.clock(), needs.storage.rng()),
        codes(passwords, store, needs.storage.clock()),
        previews(needs.layer, preview_options(needs.storage.config()), needs.storage.registry()),
        service{needs.layer,
                needs.storage.tenancy().directory(),
                needs.storage.metadata().follower(),
                store,
                codes,
                zips,
                previews,
                link_settings(needs)},
        links(service),
        handler(service, std::move(needs.names_bucket)),
        sweeper(store, needs.storage.metadata(), needs.storage.clock()),
        keys(needs.storage.keys()) {
    handler.register_in(needs.storage.registry());
  }

  // The cache does not know which files an order covers.
  task<void> forget_destroyed_previews() {
    const auto known = keys.known();
    const auto done =
        std::ranges::count_if(known->destructions, [](const auto& order) { return order.second->removed_us() != 0; });
    if (std::exchange(destructions_done, done) != done) previews.clear_cache();
    co_return;
  }

  gateway::usage::Books books;
  gateway::links::Store store;
  IoThread codes_thread{"link-codes", kMovingNiceness};  // its own, so that visitors cannot delay the sign-in of users
  gateway::iam::Passwords passwords;
  gateway::links::Codes codes;
  gateway::links::ZipBudget zips;
  gateway::previews::Previews previews;
  const gateway::links::Service service;
  gateway::links::Links links;
  gateway::links::Handler handler;
  gateway::links::Sweeper sweeper;
  const gateway::data::KeyStore& keys;
  std::ptrdiff_t destructions_done = 0;
};

NodeLinks::NodeLinks(Needs needs) : parts_(std::make_unique<Parts>(std::move(needs))) {}

NodeLinks::~NodeLinks() = default;

gateway::links::Links& NodeLinks::links() { return parts_->links; }

gateway::previews::Previews& NodeLinks::previews() { return parts_->previews; }

void NodeLinks::add_routes(gateway::http::Router& router) { router.add(parts_->handler); }

void NodeLinks::add_to(Services& services, const Executor& executor) {
  services.add(Phase::front, executor, parts_->sweeper);
  services.every(std::chrono::seconds(2), "destroyed-previews", Phase::front, executor,
                 [this] { return parts_->forget_destroyed_previews(); });
}

}  // namespace gabion::serve
