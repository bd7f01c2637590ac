#include "server/jobs/openid_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/log.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/tenant_secrets.h"
#include "gateway/upkeep/claims.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr std::chrono::seconds kOpenIdStep(10);

bool depends_on_provider(const gateway::iam::Tenant& tenant, const gateway::iam::User& user) {
  return !gateway::iam::openid_of(user).empty() && !gateway::iam::is_directory_user(tenant, user) &&
         (!user.disabled() || user.disabled_by_directory());
}

}  // namespace

OpenIdChecks::OpenIdChecks(Storage& storage, const gateway::iam::api::Backend& backend, const gateway::console::OpenId& openid,
                           Duration interval)
    : Periodic(backend.clock,
               {"openid", "cannot check users at the provider", interval,
                gateway::upkeep::under_lease(storage.metadata(), backend.clock, static_cast<std::uint32_t>(storage.self()),
                                             "openid/", "check", [] { return true; })}),
      backend_(backend),
      openid_(openid) {}

Context OpenIdChecks::soon() const {
  Context ctx;
  ctx.deadline = backend_.clock.now() + kOpenIdStep;
  return ctx;
}

task<Result<void>> OpenIdChecks::change(gateway::iam::Accounts::Edit edit) {
  const gateway::iam::Actor operators(gateway::iam::root_of(std::string(gateway::iam::kDefaultTenant)),
                                      openid_.settings().tenant);
  co_return co_await backend_.accounts.change(soon(), operators, std::move(edit));
}

task<Result<void>> OpenIdChecks::step(Context) {
  constexpr std::size_t kNamedMax = 5;
  CO_TRY(const gateway::iam::TenantPtr tenant, co_await backend_.accounts.tenant(soon(), openid_.settings().tenant));
  std::vector<std::string> problems, without_token;
  for (const auto& [name, user] : tenant->data().users.all()) {
    if (!depends_on_provider(tenant->data().tenant, *user)) continue;
    if (user->openid().refresh_token().empty() || user->openid().token_holder() != openid_.settings().token_holder) {
      if (!user->disabled()) without_token.push_back(user->name());
      continue;
    }
    // A token may work only once, so two nodes must not use it.
    CO_TRY(const bool holds_lease, co_await is_here(soon()));
    if (!holds_lease || stopping()) co_return skipped();
    const auto checked = co_await check(*user);
    if (!checked && problems.empty())
      problems.push_back(fmt::format("cannot check {} at the provider: {}", user->name(),
                                     gateway::iam::clean_display_name(checked.error().message)));
  }
  if (const std::size_t count = without_token.size(); count != 0) {
    without_token.resize(std::min(count, kNamedMax));
    problems.push_back(fmt::format("users without a refresh token must sign in again, or be disabled: {} ({} in all)",
                                   fmt::join(without_token, ", "), count));
  }
  const gateway::iam::Accounts::Edit note = [&problems](gateway::iam::TenantData& data) -> Result<void> {
    data.tenant.set_openid_problem(fmt::format("{}", fmt::join(problems, "; ")));
    return {};
  };
  co_return co_await change(note);
}

task<Result<void>> OpenIdChecks::check(gateway::iam::User user) {
  const gateway::iam::SecretBox& secrets = backend_.directory.secrets();
  const std::string owner = gateway::iam::openid_owner(user);
  CO_TRY(const std::string token, secrets.open(user.openid().refresh_token(), owner));
  CO_TRY(const auto next, co_await openid_.refresh(token));
  if (user.disabled() ? !next : next == token) co_return Result<void>();
  if (!next) LOG(info, "console", "the provider rejects a user's refresh token", field("user", user.name()));
  const gateway::iam::Accounts::Edit edit = [&](gateway::iam::TenantData& data) -> Result<void> {
    const gateway::iam::User* const now = gateway::iam::find_external_user(data, user.openid().id());
    if (now == nullptr) return {};
    // A sign-in since then knows better.
    if (const auto stored = secrets.open(now->openid().refresh_token(), owner); !stored || *stored != token) return {};
    gateway::iam::User& changed = *data.users.edit(now->name());
    if (next) changed.mutable_openid()->set_refresh_token(secrets.seal(*next, owner, backend_.rng));
    if (depends_on_provider(data.tenant, changed)) {
      changed.set_disabled(!next);
      changed.set_disabled_by_directory(!next);
    }
    return {};
  };
  co_return co_await change(edit);
}

}  // namespace gabion::serve
