#include "server/config/checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/http/address.h"
#include "server/config/addresses.h"
#include "server/config/disk_options.h"
#include "server/config/event_targets.h"
#include "server/config/http_options.h"
#include "server/config/s3_options.h"
#include "server/config/swift_options.h"
#include "server/config/web_options.h"

namespace gabion::serve {
namespace {

Result<void> check_audit(const Config& config) {
  if (config.audit_log != "on" && config.audit_log != "off") return Error(Errc::invalid, "audit.log must be on or off");
  if (config.audit_on_failure != "continue" && config.audit_on_failure != "refuse") {
    return Error(Errc::invalid, "audit.on_failure must be continue or refuse");
  }
  if (!config.audit_webhook.empty()) TRY_OK(gateway::http::Address::parse(config.audit_webhook));
  if (!config.audit_syslog.empty()) TRY_OK(gateway::http::Address::parse(config.audit_syslog, {"tls", "tcp", "udp"}));
  return {};
}

Result<void> check_acme(const Config& config) {
  if (config.acme_terms_agreed != "yes" && config.acme_terms_agreed != "no") {
    return Error(Errc::invalid, "acme.terms_agreed must be yes or no");
  }
  if (config.acme_directory.empty()) return {};
  if (config.acme_terms_agreed != "yes") {
    return Error(Errc::invalid, "acme.directory needs acme.terms_agreed = \"yes\": read the CA's terms of service first");
  }
  if (config.acme_names.empty()) return Error(Errc::invalid, "acme.names must list the host names for the certificate");
  for (const std::string& name : config.acme_names) {
    constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz0123456789.-";
    if (name.find('.') != std::string::npos && name.find_first_not_of(kLetters) == std::string::npos) continue;
    return Error(Errc::invalid, fmt::format("acme.names: '{}' is not a host name in lower case, such as s3.example.com", name));
  }
  if (config.tls_redirect_listen.empty()) {
    return Error(Errc::invalid,
                 "acme.directory needs tls.redirect_listen, normally \"0.0.0.0:80\": the CA sends its challenges there");
  }
  return {};
}

Result<void> check_tls(const Config& config) {
  if (config.tls_certificates.size() != config.tls_keys.size()) {
    return Error(Errc::invalid, "tls.certificate and tls.key must be given together and list the same number of files");
  }
  TRY_OK(check_acme(config));
  if (config.speaks_tls()) return {};
  if (config.tls_hsts_seconds != 0) return Error(Errc::invalid, "tls.hsts needs a certificate");
  if (!config.tls_redirect_listen.empty()) return Error(Errc::invalid, "tls.redirect_listen needs a certificate");
  return {};
}

Result<void> check_keys(const Config& config) {
  if (config.signature_v2 != "yes" && config.signature_v2 != "no") return Error(Errc::invalid, "signature_v2 must be yes or no");
  const std::string& in_clear = config.customer_keys_over_http;
  if (in_clear != "auto" && in_clear != "yes" && in_clear != "no") {
    return Error(Errc::invalid, "customer_keys_over_http must be auto, yes or no");
  }
  if (config.master_key == "auto" || config.master_key == "sealed") return {};
  if (config.master_key != "vault") return Error(Errc::invalid, "master_key must be auto, vault or sealed");
  if (config.vault_address.empty()) return Error(Errc::invalid, "master_key = \"vault\" needs vault.address");
  const bool has_role = !config.vault_role_id_file.empty() && !config.vault_secret_id_file.empty();
  if (!config.vault_token_file.empty() || has_role) return {};
  return Error(Errc::invalid, "master_key = \"vault\" needs vault.token_file, or vault.role_id_file and vault.secret_id_file");
}

}  // namespace

Result<void> check_config(const Config& config) {
  TRY_OK(check_keys(config));
  TRY_OK(check_tls(config));
  TRY_OK(check_proxies(config));
  TRY_OK(check_swift(config));
  TRY_OK(check_disks(config));
  TRY_OK(check_web(config));
  if (config.usage_durable != "yes" && config.usage_durable != "no") {
    return Error(Errc::invalid, "usage.durable must be yes or no");
  }
  static constexpr std::string_view kLevels[] = {"debug", "info", "warn", "error"};
  if (std::find(std::begin(kLevels), std::end(kLevels), config.log_level) == std::end(kLevels)) {
    return Error(Errc::invalid, "log.level must be debug, info, warn or error");
  }
  if (config.log_format != "auto" && config.log_format != "text" && config.log_format != "json") {
    return Error(Errc::invalid, "log.format must be auto, text or json");
  }
  if (config.admin_metrics != "public" && config.admin_metrics != "local") {
    return Error(Errc::invalid, "admin.metrics must be public or local");
  }
  if (config.cluster_create != "yes" && config.cluster_create != "no") {
    return Error(Errc::invalid, "cluster.create must be yes or no");
  }
  TRY_OK(check_s3(config));
  TRY_OK(check_audit(config));
  TRY_OK(event_targets(config));
  static constexpr std::string_view kRoles[] = {"gateway", "metadata", "chunkserver"};
  for (const std::string& role : config.cluster_roles) {
    if (std::find(std::begin(kRoles), std::end(kRoles), role) == std::end(kRoles)) {
      return Error(Errc::invalid, fmt::format("cluster.roles: '{}' is not gateway, metadata or chunkserver", role));
    }
  }
  if (!config.cluster_join.empty() && config.cluster_listen.empty()) {
    return Error(Errc::invalid, "a node that joins a cluster needs cluster.listen so that other nodes can reach it");
  }
  if (!config.cluster_listen.empty()) {
    TRY_OK(listen_address(config.cluster_listen));
    TRY_OK(check_reachable(config.cluster_advertise.empty() ? config.cluster_listen : config.cluster_advertise));
  }
  if (config.cluster_roles.empty()) return Error(Errc::invalid, "cluster.roles must name at least one role");
  return {};
}

}  // namespace gabion::serve
