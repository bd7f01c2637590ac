#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/iam/namesakes.h"
#include "gateway/policy/policy.h"
#include "gateway/policy/statement.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::uint32_t kSessionSecondsMin = 3600;
constexpr std::uint32_t kSessionSecondsMax = 43'200;

// "id.example.com/realm", in lower case, for each OpenID Connect provider that is a principal.
std::vector<std::string> providers_in(const policy::Policy& trust) {
  constexpr std::string_view kKind = ":oidc-provider/";
  std::vector<std::string> out;
  for (const policy::Principal& principal : trust.principals()) {
    const auto at = principal.type == policy::Principal::Type::federated ? principal.name.find(kKind) : std::string::npos;
    if (at != std::string::npos) out.push_back(to_lower(principal.name.substr(at + kKind.size())));
  }
  return out;
}

// A Deny on a key that no token gives would never apply.
Result<void> check_trust(const std::string& document) {
  TRY(const auto trust, policy::parse(document, policy::Kind::trust));
  TRY_OK(trust->check_condition_keys());
  const std::vector<std::string> providers = providers_in(*trust);
  if (providers.empty()) return {};
  for (const std::string& key : trust->condition_keys()) {
    if (key.starts_with("aws:") || key.starts_with("sts:") || key.starts_with("iam:")) continue;
    std::string_view provider = std::string_view(key).substr(0, key.rfind(':'));
    const std::string_view claim = std::string_view(key).substr(provider.size() + 1);
    while (provider.ends_with('/')) provider.remove_suffix(1);
    if (contains(providers, provider) && contains(std::span(kWebClaims), claim)) continue;
    return Error(Errc::invalid, fmt::format("no web token has the condition key '{}': use '{}:' followed by one of {}", key,
                                            contains(providers, provider) ? provider : providers.front(),
                                            fmt::join(kWebClaims, ", ")));
  }
  return {};
}

task<Result<std::string>> stored_trust(Directory& directory, Context ctx, std::string tenant, std::string document) {
  CO_CHECK(check_trust(document));
  CO_CHECK(co_await directory.catch_up(ctx));
  std::string stored = bind_principals(directory, tenant, std::move(document));
  CO_CHECK(policy::parse(stored, policy::Kind::trust));  // it may have grown
  co_return stored;
}

}  // namespace

task<Result<Role>> Accounts::create_role(Context ctx, Actor actor, NewEntity wanted, std::string trust, std::string description,
                                         std::uint32_t session_seconds_max) {
  CO_CHECK(check_entity(wanted, kUserNameMax));
  CO_TRY(trust, co_await stored_trust(*options_.directory, ctx, actor.tenant, std::move(trust)));
  if (session_seconds_max < kSessionSecondsMin || session_seconds_max > kSessionSecondsMax) {
    co_return Error(Errc::invalid, "a role's maximum session duration must be 3600 to 43200 seconds");
  }
  Role role = make_entity<Role>(wanted, "AROA", options_);
  role.set_trust(std::move(trust));
  role.set_description(std::move(description));
  role.set_session_seconds_max(session_seconds_max);
  role.set_boundary(wanted.boundary);
  role.mutable_tags()->Assign(wanted.tags.begin(), wanted.tags.end());
  CO_CHECK(co_await change(ctx, actor, [&role](TenantData& data) -> Result<void> {
    if (data.roles.find(role.name()) != nullptr) return exists_already("role", role.name());
    TRY_OK(check_room(data.roles));
    TRY_OK(check_boundary(data, role.boundary()));
    data.roles.put(role);
    return {};
  }));
  co_return role;
}

task<Result<void>> Accounts::change_trust(Context ctx, Actor actor, std::string name, std::string trust) {
  CO_TRY(trust, co_await stored_trust(*options_.directory, ctx, actor.tenant, std::move(trust)));
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY_OK(find(data.roles, "role", name));
    data.roles.edit(name)->set_trust(trust);
    return {};
  });
}

task<Result<void>> Accounts::revoke_sessions(Context ctx, Actor actor, std::string name) {
  const WallMicros now = options_.clock->wall();
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Role* const role, find(data.roles, "role", name));
    if (role->revoked_us() < now) data.roles.edit(name)->set_revoked_us(now);
    return {};
  });
}

task<Result<void>> Accounts::delete_role(Context ctx, Actor actor, std::string name) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Role* const role, find(data.roles, "role", name));
    if (role->policies_size() != 0 || role->attached_size() != 0) {
      return Error(Errc::conflict, "the role has policies: remove those first");
    }
    data.roles.erase(name);
    return {};
  });
}

}  // namespace gabion::gateway::iam
