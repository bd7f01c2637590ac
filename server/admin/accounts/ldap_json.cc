#include "server/admin/accounts/ldap_json.h"

#include <fmt/format.h>

#include "gateway/iam/names.h"
#include "gateway/iam/tenant_secrets.h"
#include "gateway/ldap/denials.h"
#include "gateway/ldap/syntax.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace ldap = gateway::ldap;

constexpr std::size_t kLdapTextMax = 1024, kLdapCaMax = 32 * KiB, kLdapMappingsMax = 100;
constexpr std::uint64_t kLdapInterval = 900, kLdapIntervalMax = 86'400;

Result<std::string> ldap_text(std::string_view text, std::string_view name) {
  if (!text.empty() && text.size() <= kLdapTextMax && text.find('\0') == std::string_view::npos) return std::string(text);
  return Error(Errc::invalid, fmt::format("\"{}\" must be a text of 1 to {} bytes", name, kLdapTextMax));
}

Result<iam::LdapSettings::Mapping> map_ldap_group(std::string_view given, const iam::api::Backend& backend,
                                                  iam::TenantData& data) {
  TRY(const std::string text, ldap_text(given, "groups"));
  const std::size_t equals = text.rfind('=');
  // In a DN alone, the last sign belongs to its last component.
  const std::string_view dn = trim(std::string_view(text).substr(0, equals));
  if (dn.find('=', dn.rfind(',') + 1) == std::string_view::npos) {
    return Error(Errc::invalid, fmt::format("'{}' is not DN=GROUP, such as cn=staff,dc=example,dc=com=staff", text));
  }
  const std::string name(trim(std::string_view(text).substr(equals + 1)));
  TRY_OK(iam::check_name(name, iam::kGroupNameMax, "the name of a group"));
  if (data.groups.find(name) == nullptr) {
    if (data.groups.size() >= iam::kEntitiesMax) return Error(Errc::too_large, "the tenant has too many groups");
    iam::Group group;
    group.set_id(iam::make_id("AGPA", backend.rng));
    group.set_name(name);
    group.set_path("/");
    group.set_created_us(backend.clock.wall());
    data.groups.put(std::move(group));
  }
  iam::LdapSettings::Mapping out;
  out.set_dn(std::string(dn));
  out.set_group(data.groups.find(name)->id());
  return out;
}

doc::LdapAction ldap_action(ldap::Change::Kind kind) {
  switch (kind) {
    case ldap::Change::Kind::disable: return doc::LdapAction::disable;
    case ldap::Change::Kind::enable: return doc::LdapAction::enable;
    case ldap::Change::Kind::join: return doc::LdapAction::join;
    case ldap::Change::Kind::name: return doc::LdapAction::name;
    case ldap::Change::Kind::leave: break;
  }
  return doc::LdapAction::leave;
}

}  // namespace

Result<void> put_ldap_settings(const doc::LdapRequest& given, const iam::api::Backend& backend, iam::TenantData& data) {
  iam::LdapSettings settings;
  TRY(*settings.mutable_url(), ldap_text(trim(given.url), "url"));
  TRY_OK(ldap::split_urls(settings.url()));
  TRY(*settings.mutable_bind_dn(), ldap_text(trim(given.bind_dn), "bindDn"));
  TRY(*settings.mutable_base(), ldap_text(trim(given.base), "base"));
  TRY(*settings.mutable_user_filter(), ldap_text(trim(given.user_filter), "userFilter"));
  TRY_OK(ldap::name_attribute(settings.user_filter()));
  TRY(const std::string password, ldap_text(given.password, "password"));
  settings.set_password(backend.directory.secrets().seal(password, iam::ldap_owner(data.tenant), backend.rng));
  settings.set_ca(given.ca.value_or(""));
  if (given.ca && (settings.ca().size() > kLdapCaMax || settings.ca().find("BEGIN CERTIFICATE") == std::string::npos)) {
    return Error(Errc::invalid, "the CA must be certificates in PEM format, of at most 32 KiB");
  }
  const std::uint64_t interval = given.interval_seconds.value_or(kLdapInterval);
  if (interval == 0 || interval > kLdapIntervalMax)
    return Error(Errc::invalid, "the interval must be between a second and a day");
  settings.set_interval_seconds(static_cast<std::uint32_t>(interval));
  if (given.groups) {
    if (given.groups->size() > kLdapMappingsMax) {
      return Error(Errc::invalid, fmt::format("\"groups\" must be a list of at most {}", kLdapMappingsMax));
    }
    for (const std::string& group : *given.groups) {
      TRY(*settings.add_groups(), map_ldap_group(group, backend, data));
    }
  }
  TRY_OK(ldap::check_denials_mapped(data, settings));
  *data.tenant.mutable_ldap() = std::move(settings);
  return {};
}

doc::Ldap ldap_json(const iam::TenantData& data) {
  const iam::LdapSettings& settings = data.tenant.ldap();
  doc::Ldap out;
  out.url = settings.url();
  out.bind_dn = settings.bind_dn();
  out.base = settings.base();
  out.user_filter = settings.user_filter();
  auto names = ldap::mapped_groups(data, settings);
  for (const iam::LdapSettings::Mapping& mapping : settings.groups())
    out.groups.push_back(fmt::format("{}={}", mapping.dn(), names[mapping.group()]));
  out.private_ca = !settings.ca().empty();
  out.interval_seconds = settings.interval_seconds();
  out.problem = doc::text_if_set(data.tenant.ldap_problem());
  return out;
}

doc::LdapSync ldap_sync_json(const ldap::SyncReport& report) {
  doc::LdapSync out;
  for (const ldap::Change& change : report.changes)
    out.items.push_back({change.user, ldap_action(change.kind), doc::text_if_set(change.detail)});
  for (const std::string& user : report.held) out.items.push_back({user, doc::LdapAction::hold, std::nullopt});
  out.problem = doc::text_if_set(report.problem);
  return out;
}

}  // namespace gabion::serve
