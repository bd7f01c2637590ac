#include "server/admin/front/permissions.h"

#include <fmt/format.h>

#include "gateway/iam/tenant_view.h"
#include "server/admin/accounts/admin_key_documents.h"
#include "server/admin/accounts/usage_documents.h"
#include "server/admin/cluster/cluster_documents.h"
#include "server/admin/cluster/group_documents.h"
#include "server/admin/health/health_documents.h"
#include "server/admin/keys/key_documents.h"
#include "server/admin/paths.h"
#include "server/admin/traffic/traffic_documents.h"

namespace gabion::serve {
namespace {

using doc::Permission;

struct PermittedOperation {
  template <class Operation>
  constexpr PermittedOperation(Permission to, const Operation& operation)
      : permission(to), method(operation.method), path(operation.path) {}
  Permission permission;
  std::string_view method, path;
};

// None of them returns a secret or the name of an object, or changes who may read one. CreateTenant returns the key of a tenant
// that has no data, and ChangeTenant does not let an admin key unblock public access.
constexpr PermittedOperation kPermitted[] = {
    {Permission::health, doc::kGetCluster},
    {Permission::health, doc::kListNodes},
    {Permission::health, doc::kCheckStop},
    {Permission::health, doc::kListDrives},
    {Permission::health, doc::kGetRing},
    {Permission::health, doc::kGetCapacity},
    {Permission::health, doc::kListClasses},
    {Permission::health, doc::kListJobs},
    {Permission::health, doc::kGetJob},
    {Permission::health, doc::kGetRepair},
    {Permission::health, doc::kGetScrub},
    {Permission::health, doc::kGetRaft},
    {Permission::health, doc::kGetClock},
    {Permission::health, doc::kGetUpgrade},
    {Permission::health, doc::kGetTraffic},

    {Permission::usage, doc::kListTenants},
    {Permission::usage, doc::kGetTenant},
    {Permission::usage, doc::kListLimits},
    {Permission::usage, doc::kGetUsage},
    {Permission::usage, doc::kGetTenantUsage},
    {Permission::usage, doc::kGetBill},

    {Permission::tenants, doc::kListTenants},
    {Permission::tenants, doc::kGetTenant},
    {Permission::tenants, doc::kCreateTenant},
    {Permission::tenants, doc::kChangeTenant},
    {Permission::tenants, doc::kSetDefaultClass},
    {Permission::tenants, doc::kRestrictTenant},
    {Permission::tenants, doc::kSuspendTenant},
    {Permission::tenants, doc::kResumeTenant},
    {Permission::tenants, doc::kListLimits},
    {Permission::tenants, doc::kSetLimits},

    {Permission::delete_tenants, doc::kGetTenant},
    {Permission::delete_tenants, doc::kDeleteTenant},
    {Permission::delete_tenants, doc::kDestroyTenant},
    {Permission::delete_tenants, doc::kGetDestruction},
    {Permission::delete_tenants, doc::kGetReceipt},
    {Permission::delete_tenants, doc::kGetReceiptKey},
};

}  // namespace

std::vector<std::string> permissions_for(std::string_view method, std::string_view route) {
  std::vector<std::string> out;
  for (const PermittedOperation& row : kPermitted) {
    if (row.method == method && match_path(row.path, route)) out.push_back(doc::word_of(row.permission));
  }
  return out;
}

Result<void> check_permission(const gateway::iam::Identity& key, std::string_view method, std::string_view route) {
  if (method == "GET" && route == "openapi.json") return {};
  const std::vector<std::string> enough = permissions_for(method, route);
  if (std::ranges::find_first_of(enough, key.admin_permissions) != enough.end()) return {};
  if (enough.empty()) return Error(Errc::denied, fmt::format("'{}' is an admin key, and this operation needs root", key.name));
  return Error(Errc::denied, fmt::format("the admin key '{}' lacks the permission '{}'", key.name, enough.front()));
}

std::optional<gateway::iam::Credential> WithAdminKeys::find_admin_key(std::string_view access_key) const {
  const auto tenant = others_.tenant(gateway::iam::kDefaultTenant);
  if (!tenant) return std::nullopt;
  const auto found = std::ranges::find(tenant->admin_keys(), access_key, &gateway::iam::Credential::access_key);
  if (found == tenant->admin_keys().end()) return std::nullopt;
  gateway::iam::Credential key = *found;
  if (key.expires_us && *key.expires_us <= clock_.wall() + clock_.behind()) key.expires_us = 0;
  return key;
}

std::optional<gateway::iam::Credential> WithAdminKeys::find(std::string_view access_key, std::string_view session_token) const {
  return gateway::iam::unless_suspended(find_even_if_suspended(access_key, session_token));
}

std::optional<gateway::iam::Credential> WithAdminKeys::find_even_if_suspended(std::string_view access_key,
                                                                              std::string_view session_token) const {
  auto key = find_admin_key(access_key);
  return key ? key : others_.find_even_if_suspended(access_key, session_token);
}

task<Result<void>> confirm_admin_keys(gateway::iam::CredentialSource& source, Context ctx) {
  if (source.current()) co_return Result<void>();
  const auto caught_up = co_await source.catch_up(ctx);
  if (caught_up) co_return caught_up;
  co_return Error(Errc::unavailable, "this node cannot confirm the admin key, because it cannot read the cluster's metadata");
}

}  // namespace gabion::serve
