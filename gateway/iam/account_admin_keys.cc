// Admin keys, which are kept in the record of the default tenant. What their permissions mean is up to the admin API.
#include "gateway/iam/account_edits.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::size_t kAdminKeysMax = 100;

Actor cluster_root() { return Actor(root_of(std::string(kDefaultTenant))); }

auto find_admin_key(Tenant& tenant, std::string_view name) {
  return std::ranges::find_if(*tenant.mutable_admin_keys(), [name](const AdminKey& key) {
    return equals_ignoring_case(key.name(), name) || key.key().id() == name;
  });
}

}  // namespace

task<Result<NewKey>> Accounts::create_admin_key(Context ctx, AdminKey wanted) {
  CO_CHECK(check_name(wanted.name(), kUserNameMax, "the name"));
  if (wanted.expires_us() != 0 && wanted.expires_us() <= options_.clock->wall()) {
    co_return Error(Errc::invalid, "the key would have expired already");
  }
  const std::string secret = make_secret(*options_.rng);
  *wanted.mutable_key() = make_key(secret);
  const Edit add = [&wanted](TenantData& data) -> Result<void> {
    const auto& keys = data.tenant.admin_keys();
    if (find_admin_key(data.tenant, wanted.name()) != keys.end()) return exists_already("key", wanted.name());
    if (std::cmp_greater_equal(keys.size(), kAdminKeysMax)) return over_limit("admin keys", kAdminKeysMax);
    *data.tenant.add_admin_keys() = wanted;
    return {};
  };
  CO_CHECK(co_await change(ctx, cluster_root(), add));
  co_return NewKey{wanted.key().id(), secret, wanted.name(), wanted.key().created_us()};
}

task<Result<void>> Accounts::revoke_admin_key(Context ctx, std::string name) {
  const Edit revoke = [&name](TenantData& data) -> Result<void> {
    const auto found = find_admin_key(data.tenant, name);
    if (found == data.tenant.admin_keys().end()) {
      return Error(Errc::not_found, fmt::format("there is no admin key named '{}'", name));
    }
    data.tenant.mutable_admin_keys()->erase(found);
    return {};
  };
  co_return co_await change(ctx, cluster_root(), revoke);
}

}  // namespace gabion::gateway::iam
