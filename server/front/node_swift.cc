#include "server/front/node_swift.h"

#include <boost/asio/thread_pool.hpp>

#include "common/async.h"
#include "common/curl/client.h"
#include "gateway/swift/auth/sign_in.h"
#include "gateway/swift/swift_handler.h"
#include "gateway/swift/web/front.h"
#include "server/config/swift_options.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr auto kKeystoneTimeout = std::chrono::seconds(10);
constexpr std::size_t kResolverThreads = 4;

Result<std::unique_ptr<gateway::swift::ExternalKeystone>> open_keystone(const NodeSwift::Needs& needs) {
  TRY(auto options, keystone_options(needs.config));
  if (!options) return std::unique_ptr<gateway::swift::ExternalKeystone>();
  curl::Options web;
  web.ca_file = needs.config.keystone_ca_file;
  web.time = kKeystoneTimeout;
  if (const auto usable = curl::check(web); !usable) return usable.error().within("keystone.ca_file").as(Errc::invalid);
  const auto client = std::make_shared<curl::Client>(needs.clock, std::move(web));
  const auto send = [client](curl::Request request) { return client->fetch(std::move(request)); };
  return std::make_unique<gateway::swift::ExternalKeystone>(*std::move(options), send, needs.storage.tenancy().directory(),
                                                            needs.clock);
}

std::unique_ptr<gateway::swift::front::CnameLookup> make_cname_lookup(const NodeSwift::Needs& needs) {
  const std::string& setting = needs.config.swift_cname_lookup;
  if (setting == "off") return nullptr;
  const auto threads = std::make_shared<asio::thread_pool>(kResolverThreads);
  const auto query = [threads, nameserver = setting == "on" ? "" : setting](std::string name) {
    return offload(threads->get_executor(), [name = std::move(name), nameserver] { return net::query_cname(name, nameserver); });
  };
  return std::make_unique<gateway::swift::front::CnameLookup>(needs.clock, query);
}

gateway::swift::front::Site make_site(const NodeSwift::Needs& needs, gateway::swift::front::CnameLookup* cnames) {
  gateway::swift::front::Site site(needs.clock);
  site.audit = needs.storage.audit();
  site.cnames = cnames;
  site.url = needs.config.swift_url.substr(0, needs.config.swift_url.find_last_not_of('/') + 1);
  site.region = needs.config.region;
  site.domains = needs.config.swift_domains;
  site.names_bucket = needs.names_bucket;
  site.ready = needs.ready;
  return site;
}

}  // namespace

struct NodeSwift::Parts {
  Parts(const Needs& needs, Storage& storage, std::unique_ptr<gateway::swift::ExternalKeystone> external)
      : cnames(make_cname_lookup(needs)),
        site(make_site(needs, cnames.get())),
        tokens(storage.tenancy().directory(), needs.clock,
               {storage.secrets().master_key, needs.config.swift_token_seconds * 1'000'000}),
        keystone(std::move(external)),
        authenticator(tokens, keystone.get(), needs.config.swift_service_users),
        core({needs.layer, storage.tenancy().accounts(), authenticator, needs.config.swift_keep_expired_seconds != 0}, metrics,
             [&storage] { return storage.level() >= metadata::kLevelSwift; }),
        sign_in(site, tokens),
        front({site, core, authenticator, storage.tenancy().directory()}) {}

  const std::unique_ptr<gateway::swift::front::CnameLookup> cnames;
  const gateway::swift::front::Site site;
  const gateway::swift::Tokens tokens;
  const std::unique_ptr<gateway::swift::ExternalKeystone> keystone;
  const gateway::swift::Authenticator authenticator;
  gateway::swift::SwiftMetrics metrics;
  gateway::swift::SwiftHandler core;
  gateway::swift::SignIn sign_in;
  gateway::swift::front::Front front;
};

Result<std::unique_ptr<NodeSwift>> NodeSwift::open(Needs needs, MetricsRegistry& registry) {
  TRY(auto keystone, open_keystone(needs));
  auto parts = std::make_unique<Parts>(needs, needs.storage, std::move(keystone));
  parts->metrics.register_in(registry);
  return std::unique_ptr<NodeSwift>(new NodeSwift(std::move(parts)));
}

NodeSwift::NodeSwift(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
NodeSwift::~NodeSwift() = default;

void NodeSwift::add_routes(gateway::http::Router& router) {
  router.add(parts_->sign_in);
  router.add(parts_->front);
}

}  // namespace gabion::serve
