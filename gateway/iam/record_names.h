// How accounts are named among the records of group 0. Part of the format. Pure.
//   iam/tenants             written anew whenever a tenant comes or goes
//   iam/tenant/ID           written anew whenever anything of the tenant changes
//   iam/user/ID/NAME        and group, role, policy, device, provider, bucket (its limits); all but buckets in lower case
//   iam/former/ID/USERID    of a user that was deleted, in lower case
//   iam/former-role/ID/NAME of the last role of that name that was deleted, in lower case
//   iam/used/ID/ACCESSKEY
//   iam/gone/NAME           of a tenant that was deleted
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam/identity.h"

namespace gabion::gateway::iam {

inline constexpr std::string_view kTenantsRecord = "iam/tenants";

inline std::string gone_record(std::string_view tenant_name) { return std::string("iam/gone/").append(tenant_name); }
inline std::string tenant_record(std::string_view id) { return std::string("iam/tenant/").append(id); }
inline std::string entity_record(std::string_view kind, std::string_view tenant_id, std::string_view name) {
  return std::string("iam/").append(kind).append("/").append(tenant_id).append("/").append(name);
}

// What must still be there when a bucket is made for a tenant: CreateBucket.account. Empty for the default tenant, which stays.
inline std::string owner_record(std::string_view tenant_id) {
  return tenant_id == kDefaultTenant ? std::string() : tenant_record(tenant_id);
}

struct RecordName {
  std::string_view kind;    // "tenant", "user", ...; empty: it is none of accounts
  std::string_view tenant;  // id
  std::string_view name;
};
inline RecordName parse_record_name(std::string_view key) {
  if (!key.starts_with("iam/")) return {};
  key.remove_prefix(4);
  const auto kind = key.find('/');
  if (kind == std::string_view::npos) return {};
  const std::string_view rest = key.substr(kind + 1);
  const auto tenant = rest.find('/');
  if (tenant == std::string_view::npos) return {key.substr(0, kind), rest, {}};
  return {key.substr(0, kind), rest.substr(0, tenant), rest.substr(tenant + 1)};
}

}  // namespace gabion::gateway::iam
