#include "gateway/console/vouched_user.h"

#include <fmt/format.h>

#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/tenant_secrets.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/iam_api/directory_people.h"

namespace gabion::gateway::console {
namespace {

Error no_active_user(std::string_view name) {
  return {Errc::denied, fmt::format("There is no active user '{}'. Please ask an administrator.", name)};
}

bool may_create(std::string_view rule, const OpenId::Person& person) {
  return rule == "yes" || (rule.starts_with('@') && !person.is_private && to_lower(person.name).ends_with(to_lower(rule)));
}

// For a subject that no user has. `issuer` begins the ids of its accounts.
Result<const iam::User*> match_by_name(const iam::TenantData& data, std::string_view issuer, const std::string& name) {
  const iam::User* of_former_issuer = nullptr;
  for (const auto& [key, user] : data.users.all()) {
    if (!equals_ignoring_case(user->openid().name(), name)) continue;
    if (user->openid().id().empty()) return user.get();  // from `user bind`
    if (!user->openid().id().starts_with(issuer)) of_former_issuer = user.get();
  }
  if (of_former_issuer != nullptr) return of_former_issuer;
  const iam::User* const user = iam::find_name_holder(data, name);
  if (user == nullptr || (!user->has_openid() && !user->external_id().starts_with(issuer) && !user->is_operator())) return user;
  return Error(Errc::denied,
               fmt::format("The user '{}' belongs to another account at the identity provider. An administrator must "
                           "rename or delete that user, or run `gabion admin user bind` if it is yours.",
                           name));
}

// Only the latest holder of a name is matched by it after a change of the issuer.
void forget_former_holders(iam::TenantData& data, const iam::User& holder) {
  for (const auto& [key, user] : data.users.all()) {
    if (user->id() == holder.id() || user->openid().id().empty()) continue;
    if (equals_ignoring_case(user->openid().name(), holder.openid().name())) data.users.edit(key)->mutable_openid()->clear_name();
  }
}

// A directory has the last word on its own users.
void note_sign_in(const iam::api::Backend& backend, const OpenId::Settings& settings, const OpenId::Person& person,
                  const iam::Tenant& tenant, iam::User& user) {
  iam::OpenIdAccount& account = *user.mutable_openid();
  account.set_name(person.name);
  if (iam::is_directory_user(tenant, user)) return;
  if (user.disabled_by_directory() && !account.token_holder().empty()) {
    user.clear_disabled();
    user.clear_disabled_by_directory();
  }
  if (!person.display_name.empty()) user.set_display_name(person.display_name);
  if (user.display_name().empty() && iam::user_name_for(person.name) != person.name)
    user.set_display_name(iam::clean_display_name(person.name));
  account.set_token_holder(settings.token_holder);
  account.clear_refresh_token();
  if (!person.refresh_token.empty())
    account.set_refresh_token(backend.directory.secrets().seal(person.refresh_token, iam::openid_owner(user), backend.rng));
}

}  // namespace

task<Result<std::string>> find_vouched_user(const iam::api::Backend& backend, Context ctx, OpenId::Settings settings,
                                            OpenId::Person person) {
  const auto tenant = co_await backend.accounts.tenant(ctx, settings.tenant);
  if (!tenant) co_return tenant.error().code == Errc::not_found ? no_active_user(person.name) : tenant.error();
  const std::string issuer = fmt::format("{}{} ", iam::kOpenIdPrefix, settings.issuer), external_id = issuer + person.subject;
  if (iam::find_external_user((*tenant)->data(), external_id) == nullptr)
    CO_CHECK(co_await iam::api::check_name_not_reused(backend, *tenant, person.name));
  std::string id;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    const iam::User* user = iam::find_external_user(data, external_id);
    if (user == nullptr) {
      TRY(user, match_by_name(data, issuer, person.name));
    }
    if (user == nullptr && may_create(settings.create_users, person)) {
      const std::string name = iam::unused_user_name(data, iam::user_name_for(person.name));
      TRY(user, iam::provision_user(data, name, external_id, backend.clock.wall(), backend.rng));
    }
    if (user != nullptr) {
      iam::User& changed = *data.users.edit(std::string(user->name()));
      changed.mutable_openid()->set_id(external_id);
      note_sign_in(backend, settings, person, data.tenant, changed);
      forget_former_holders(data, changed);
      user = &changed;
    }
    if (user == nullptr || user->disabled()) return no_active_user(person.name);
    id = user->id();
    return {};
  };
  const iam::Actor root(iam::root_of(settings.tenant, (*tenant)->data().tenant.id()));
  CO_CHECK(co_await backend.accounts.change(ctx, root, edit));
  co_return id;
}

}  // namespace gabion::gateway::console
