#include "gateway/console/vouched_user.h"

#include <fmt/format.h>

#include "gateway/iam/provisioning.h"

namespace gabion::gateway::console {
namespace {

Error no_active_user(std::string_view name) {
  return {Errc::denied, fmt::format("There is no active user '{}'. Please ask an administrator.", name)};
}

bool may_create(std::string_view rule, std::string_view name) {
  return rule == "yes" || (rule.starts_with('@') && to_lower(name).ends_with(to_lower(rule)));
}

}  // namespace

task<Result<std::string>> find_vouched_user(const iam::api::Backend& backend, Context ctx, OpenId::Settings settings,
                                            OpenId::Person person) {
  const auto tenant = co_await backend.accounts.tenant(ctx, settings.tenant);
  if (!tenant) co_return tenant.error().code == Errc::not_found ? no_active_user(person.name) : tenant.error();
  const Result<void> upgraded = co_await backend.accounts.check_rights_level(ctx, "creating a user at a sign-in");
  const std::string issuer = fmt::format("{}{} ", iam::kOpenIdPrefix, settings.issuer), external_id = issuer + person.subject;
  std::string id;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    const iam::User* user = iam::find_external_user(data, external_id);
    if (user == nullptr) {
      user = data.users.find(person.name);
      if (user != nullptr && user->external_id().starts_with(issuer)) {
        return Error(Errc::denied, fmt::format("The user '{}' belongs to another account at the identity provider. An "
                                               "administrator must rename or delete that user.",
                                               person.name));
      }
    }
    if (user == nullptr && may_create(settings.create_users, person.name)) {
      TRY_OK(upgraded);
      TRY(user, iam::provision_user(data, person.name, external_id, backend.clock.wall(), backend.rng));
    }
    if (user == nullptr || user->disabled() || data.tenant.suspended()) return no_active_user(person.name);
    id = user->id();
    return {};
  };
  const iam::Actor root(iam::root_of(settings.tenant, (*tenant)->data().tenant.id()));
  CO_CHECK(co_await backend.accounts.change(ctx, root, edit));
  co_return id;
}

}  // namespace gabion::gateway::console
