#include "server/config/web_options.h"

#include <algorithm>
#include <string>

#include "server/config/addresses.h"
#include "server/config/base_url.h"

namespace gabion::serve {
namespace {

Result<void> check_openid(const Config& config) {
  if (config.openid_issuer.empty() != config.openid_client_id.empty()) {
    return Error(Errc::invalid, "openid.issuer and openid.client_id must be given together");
  }
  const std::string& creates = config.openid_create_users;
  if (creates != "no" && creates != "yes" &&
      (!creates.starts_with('@') || creates.find_first_of("@, ", 1) != std::string::npos)) {
    return Error(Errc::invalid, "openid.create_users must be no, yes, or one domain such as @example.com");
  }
  if (config.openid_issuer.empty()) return {};
  TRY(const auto issuer, parse_base_url("openid.issuer", config.openid_issuer));
  if (!issuer.secure && !issuer.is_loopback()) return Error(Errc::invalid, "openid.issuer must use https");
  if (config.openid_user_claim.empty()) return Error(Errc::invalid, "openid.user_claim must name a claim, such as email");
  return {};
}

Result<void> check_origin(const std::string& setting, const std::string& url) {
  if (url.empty()) return {};
  TRY(const auto address, parse_base_url(setting, url));
  if (address.target.find_first_not_of('/') != std::string::npos) return Error(Errc::invalid, setting + " cannot have a path");
  return {};
}

Result<void> check_web_url(const Config& config) {
  TRY_OK(check_origin("web.url", config.web_url));
  if (config.web_url.starts_with("http:") && config.speaks_tls() && config.trusted_proxies.empty()) {
    return Error(Errc::invalid, "web.url must begin with https://, because the server has a certificate");
  }
  const bool is_gateway = std::ranges::count(config.cluster_roles, "gateway") != 0;
  if (is_gateway && config.web_url.starts_with("https:") && !config.speaks_tls() && config.trusted_proxies.empty()) {
    return Error(Errc::invalid,
                 "web.url begins with https://: set tls.certificate and tls.key, or the [acme] table, or trusted_proxies if a "
                 "proxy has the certificate");
  }
  return {};
}

}  // namespace

Result<void> check_web(const Config& config) {
  if (config.web_plain_http != "yes" && config.web_plain_http != "no") {
    return Error(Errc::invalid, "web.plain_http must be yes or no");
  }
  if (!config.web_listen.empty()) {
    if (const auto address = listen_address(config.web_listen); !address) {
      return address.error().within("web.listen").as(Errc::invalid);
    }
    if (std::ranges::count(config.cluster_roles, "gateway") == 0)
      return Error(Errc::invalid, "web.listen needs the gateway role");
  }
  TRY_OK(check_web_url(config));
  TRY_OK(check_origin("web.s3_url", config.web_s3_url));
  return check_openid(config);
}

}  // namespace gabion::serve
