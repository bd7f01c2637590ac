#include "server/front/node_swift.h"

#include <boost/asio/thread_pool.hpp>

#include "common/async.h"
#include "common/curl/client.h"
#include "gateway/swift/auth/sign_in.h"
#include "gateway/swift/swift_handler.h"
#include "gateway/swift/web/front.h"
#include "server/config/swift_options.h"

namespace gabion::serve {
namespace {

constexpr auto kKeystoneTimeout = std::chrono::seconds(10);
constexpr std::size_t kResolverThreads = 4;

Result<std::unique_ptr<gateway::swift::ExternalKeystone>> open_keystone(const SwiftNeeds& needs) {
  TRY(auto options, keystone_options(needs.storage.config()));
  if (!options) return std::unique_ptr<gateway::swift::ExternalKeystone>();
  curl::Options web;
  web.ca_file = needs.storage.config().keystone_ca_file;
  web.time = kKeystoneTimeout;
  if (const auto usable = curl::check(web); !usable) return usable.error().within("keystone.ca_file").as(Errc::invalid);
  const auto client = std::make_shared<curl::Client>(needs.storage.clock(), std::move(web));
  const auto send = [client](curl::Request request) { return client->fetch(std::move(request)); };
  return std::make_unique<gateway::swift::ExternalKeystone>(*std::move(options), send, needs.storage.tenancy().directory(),
                                                            needs.storage.clock());
}

std::unique_ptr<gateway::swift::front::CnameLookup> make_cname_lookup(const SwiftNeeds& needs) {
  const std::string& setting = needs.storage.config().swift_cname_lookup;
  if (setting == "off") return nullptr;
  const auto threads = std::make_shared<asio::thread_pool>(kResolverThreads);
  const auto query = [threads, nameserver = setting == "on" ? "" : setting](std::string name) {
    return offload(threads->get_executor(), [name = std::move(name), nameserver] { return net::query_cname(name, nameserver); });
  };
  return std::make_unique<gateway::swift::front::CnameLookup>(needs.storage.clock(), query);
}

gateway::swift::front::Site make_site(const SwiftNeeds& needs, gateway::swift::front::CnameLookup* cnames) {
  gateway::swift::front::Site site(needs.storage.clock());
  site.audit = needs.storage.audit();
  site.cnames = cnames;
  site.url = needs.storage.config().swift_url.substr(0, needs.storage.config().swift_url.find_last_not_of('/') + 1);
  site.region = needs.storage.config().region;
  site.domains = needs.storage.config().swift_domains;
  site.names_bucket = needs.names_bucket;
  site.ready = needs.ready;
  return site;
}

struct SwiftParts {
  SwiftParts(const SwiftNeeds& needs, Storage& storage, std::unique_ptr<gateway::swift::ExternalKeystone> external)
      : cnames(make_cname_lookup(needs)),
        site(make_site(needs, cnames.get())),
        tokens(storage.tenancy().directory(), needs.storage.clock(),
               {storage.secrets().master_key, needs.storage.config().swift_token_seconds * 1'000'000}),
        keystone(std::move(external)),
        authenticator(tokens, keystone.get(), needs.storage.config().swift_service_users),
        core({needs.layer, storage.tenancy().accounts(), authenticator, needs.storage.config().swift_keep_expired_seconds != 0},
             metrics),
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

}  // namespace

Result<void> add_swift(const SwiftNeeds& needs, Services& services, gateway::http::Router& router) {
  TRY(auto keystone, open_keystone(needs));
  auto& parts = services.make<SwiftParts>(needs, needs.storage, std::move(keystone));
  parts.metrics.register_in(needs.storage.registry());
  router.add(parts.sign_in);
  router.add(parts.front);
  return {};
}

}  // namespace gabion::serve
