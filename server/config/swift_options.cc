#include "server/config/swift_options.h"

#include <fmt/format.h>

#include "common/net/dns.h"
#include "common/text.h"
#include "gateway/iam/names.h"
#include "server/config/base_url.h"

namespace gabion::serve {
namespace {

// Whether one domain is the other, or below it.
bool domains_overlap(std::string_view first, std::string_view second) {
  const std::string a = "." + to_lower(first), b = "." + to_lower(second);
  return a.ends_with(b) || b.ends_with(a);
}

Result<void> check_swift_domain(const Config& config, const std::string& domain) {
  for (const auto* others : {&config.domains, &config.website_domains}) {
    for (const std::string_view other : *others) {
      if (!domains_overlap(domain, other.substr(other.find(':') + 1))) continue;
      return Error(Errc::invalid,
                   fmt::format("swift.domains: '{}' overlaps '{}', where host names are S3 buckets", domain, other));
    }
  }
  return {};
}

}  // namespace

Result<std::optional<gateway::swift::ExternalKeystone::Options>> keystone_options(const Config& config) {
  std::optional<gateway::swift::ExternalKeystone::Options> options;
  if (config.keystone_url.empty()) {
    if (!config.keystone_projects.empty()) return Error(Errc::invalid, "keystone.projects needs keystone.url");
    return options;
  }
  options.emplace();
  TRY(options->address, parse_base_url("keystone.url", config.keystone_url));
  for (const std::string& entry : config.keystone_projects) {
    const auto parts = split(entry, '=');
    if (parts.size() != 2 || parts[0].empty() || !gateway::iam::check_tenant_name(parts[1])) {
      return Error(Errc::invalid, fmt::format("keystone.projects: '{}' is not PROJECT_ID=TENANT", entry));
    }
    if (!options->projects.emplace(parts[0], parts[1]).second) {
      return Error(Errc::invalid, fmt::format("keystone.projects: '{}' is listed twice", parts[0]));
    }
  }
  options->operator_roles = config.keystone_operator_roles;
  options->reader_roles = config.keystone_reader_roles;
  options->reseller_roles = config.keystone_reseller_roles;
  options->service_roles = config.keystone_service_roles;
  return options;
}

Result<void> check_swift(const Config& config) {
  if (config.swift_api != "on" && config.swift_api != "off") return Error(Errc::invalid, "swift.api must be on or off");
  if (!config.swift_url.empty()) TRY_OK(parse_base_url("swift.url", config.swift_url));
  for (const std::string& domain : config.swift_domains) TRY_OK(check_swift_domain(config, domain));
  if (const std::string& lookup = config.swift_cname_lookup; lookup != "off") {
    if (lookup != "on" && !net::is_nameserver(lookup))
      return Error(Errc::invalid, "swift.cname_lookup must be off, on or IPv4[:PORT]");
    if (config.swift_domains.empty()) return Error(Errc::invalid, "swift.cname_lookup needs swift.domains");
  }
  for (const std::string& user : config.swift_service_users) {
    const auto parts = split(user, ':');
    if (parts.size() == 2 && gateway::iam::check_tenant_name(parts[0]) && !parts[1].empty()) continue;
    return Error(Errc::invalid, fmt::format("swift.service_users: '{}' is not TENANT:USER", user));
  }
  TRY_OK(keystone_options(config));
  return {};
}

}  // namespace gabion::serve
