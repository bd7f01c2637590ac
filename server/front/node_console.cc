#include "server/front/node_console.h"

#include <string>
#include <utility>

#include "common/crypto/digest.h"
#include "gateway/http/address.h"
#include "server/config/addresses.h"
#include "server/config/authorization_file.h"

namespace gabion::serve {
namespace {

Result<gateway::console::OpenId::Settings> openid_settings(const Config& config) {
  gateway::console::OpenId::Settings out;
  auto secret = read_authorization(config.openid_client_secret_file);
  if (!secret) return secret.error().within("openid.client_secret_file").as(Errc::invalid);
  TRY(const auto issuer, gateway::http::Address::parse(config.openid_issuer));
  out.issuer = config.openid_issuer;
  out.client_id = config.openid_client_id;
  out.client_secret = *std::move(secret);
  out.tenant = config.openid_tenant;
  out.user_claim = config.openid_user_claim;
  out.create_users = config.openid_create_users;
  out.name = config.openid_name.empty() ? issuer.host : config.openid_name;
  return out;
}

// The host of the S3 port, or empty if the name by which a browser has reached `console_listen` leads there too.
Result<std::string> s3_host(const Config& config, const std::string& console_listen) {
  TRY(const net::ListenAddress s3, listen_address(config.listen));
  TRY(const net::ListenAddress console, listen_address(console_listen));
  const auto is_any = [](const net::ListenAddress& address) { return address.host == "0.0.0.0" || address.host == "::"; };
  return is_any(s3) || is_any(console) || s3.host == console.host ? std::string() : s3.host;
}

}  // namespace

Result<std::unique_ptr<NodeConsole>> NodeConsole::open(Needs needs) {
  const Config& config = needs.config;
  auto out = std::make_unique<NodeConsole>();
  gateway::console::Console::Options options = std::move(needs.options);
  if (!config.openid_issuer.empty()) {
    TRY(auto settings, openid_settings(config));
    const std::chrono::seconds interval(config.openid_check_seconds);
    if (interval.count() != 0) settings.token_holder = sha256(as_bytes(settings.issuer + " " + settings.client_id));
    options.openid = &out->openid_.emplace(std::move(settings), needs.web, needs.backend.providers);
    if (interval.count() != 0)
      out->openid_checks_ = std::make_unique<OpenIdChecks>(needs.storage, needs.backend, *options.openid, interval);
  }
  if (!config.web_installers.empty()) options.installers = &out->installers_.emplace(config.web_installers);
  options.version = GABION_VERSION;
  options.region = config.region;
  options.plain_http = config.web_plain_http == "yes";
  options.webdav = config.disk_webdav == "on";
  options.links = config.disk_links == "on" && options.disk != nullptr;
  options.s3_location.one_address = config.web_url;
  options.s3_location.url = config.web_s3_url.empty() ? config.web_url : config.web_s3_url;
  gateway::console::Console::Options of_s3_port = options;
  of_s3_port.s3_location.on_s3_port = true;
  out->s3_.emplace(needs.backend, std::move(of_s3_port));
  if (!config.web_listen.empty()) {
    TRY(options.s3_location.host, s3_host(config, config.web_listen));
    out->web_.emplace(needs.backend, options);
  }
  TRY(options.s3_location.host, s3_host(config, config.admin_listen));
  options.admits_operators = true;
  options.iam = &needs.operators_iam;
  out->admin_.emplace(needs.backend, std::move(options));
  return out;
}

}  // namespace gabion::serve
