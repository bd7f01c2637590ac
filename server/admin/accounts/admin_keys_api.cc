#include "server/admin/accounts/admin_keys_api.h"

#include <set>

#include "server/admin/accounts/admin_key_documents.h"

namespace gabion::serve {
namespace {

struct AdminKeysCall : AdminCall {
  gateway::iam::Accounts& accounts;
  Clock& clock;
};

task<Result<doc::AdminKeyList>> list_admin_keys(AdminKeysCall& call) {
  CO_TRY(const auto tenant, co_await call.accounts.tenant(call.ctx, std::string(gateway::iam::kDefaultTenant)));
  doc::AdminKeyList out;
  for (const gateway::iam::AdminKey& key : tenant->data().tenant.admin_keys()) {
    doc::AdminKey& shown = out.items.emplace_back();
    shown.name = key.name();
    shown.access_key = key.key().id();
    shown.permissions.assign(key.permissions().begin(), key.permissions().end());
    shown.created = doc::Time{key.key().created_us()};
    if (key.expires_us() == 0) continue;
    shown.expires = doc::Time{key.expires_us()};
    shown.expired = key.expires_us() <= call.clock.wall() + call.clock.behind();
  }
  co_return out;
}

task<Result<doc::NewAdminKey>> create_admin_key(AdminKeysCall& call, doc::AdminKeyRequest given) {
  if (given.permissions.empty()) {
    co_return Error(Errc::invalid, R"("permissions" must have at least one of health, usage, tenants and delete-tenants)");
  }
  gateway::iam::AdminKey wanted;
  wanted.set_name(given.name);
  for (const doc::Permission each : std::set(given.permissions.begin(), given.permissions.end())) {
    wanted.add_permissions(doc::word_of(each));
  }
  if (given.expires) wanted.set_expires_us(std::max<WallMicros>(given.expires->micros, 1));
  CO_TRY(const auto key, co_await call.accounts.create_admin_key(call.ctx, std::move(wanted)));
  co_return doc::NewAdminKey{given.name, key.id, key.secret};
}

task<Result<doc::Deleted>> revoke_admin_key(AdminKeysCall& call) {
  CO_CHECK(co_await call.accounts.revoke_admin_key(call.ctx, call.name));
  co_return doc::Deleted{call.name};
}

constexpr std::array kAdminKeyRoutes = {
    route_to<AdminKeysCall, list_admin_keys>(doc::kListAdminKeys),
    route_to<AdminKeysCall, create_admin_key>(doc::kCreateAdminKey),
    route_to<AdminKeysCall, revoke_admin_key>(doc::kRevokeAdminKey),
};

}  // namespace

// Strict, because a mistyped "expires" would make a key that never expires.
AdminRoutes admin_key_routes(gateway::iam::Accounts& accounts, Clock& clock) {
  return routes_with(kAdminKeyRoutes, {.callers = Callers::clients, .is_strict = true}, accounts, clock);
}

}  // namespace gabion::serve
