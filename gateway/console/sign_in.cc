#include "gateway/console/sign_in.h"

#include "gateway/iam_api/second_factor.h"

namespace gabion::gateway::console {
namespace {

constexpr WallMicros kSecond = 1'000'000;
constexpr WallMicros kSessionTime = 12 * 3600 * kSecond;
constexpr WallMicros kDay = 24 * 3600 * kSecond;
constexpr char kBetween = '.';  // the access key and the token, neither of which has one

Error wrong() { return {Errc::denied, "Sign-in failed. Please check what you have entered."}; }

bool must_change(const iam::Tenant& tenant, const iam::Password& password, WallMicros now) {
  const std::uint64_t days = tenant.password_policy().days_max();
  return password.must_change() || (days != 0 && now >= password.changed_us() + days * kDay);
}

}  // namespace

task<Result<bool>> SignIn::take_code(Context ctx, iam::IdentityPtr who, const iam::TenantView& tenant, std::string code) const {
  if (!code.empty()) {
    co_return co_await iam::api::take_second_factor(backend_, ctx, std::move(who), std::nullopt, std::move(code));
  }
  for (const auto& [name, device] : tenant.data().devices.all()) {
    if (device->user() == who->id && device->enabled_us() != 0) co_return false;
  }
  co_return true;
}

task<Result<std::string>> SignIn::enter(Context ctx, SignInForm form) const {
  CO_CHECK(co_await backend_.directory.catch_up(ctx));
  const iam::TenantPtr before = backend_.directory.tenant(form.tenant);  // the password may change while it is checked
  CO_TRY(const bool known, co_await backend_.accounts.is_password_of(form.tenant, form.user, std::move(form.password)));
  if (!known) co_return wrong();
  const iam::TenantPtr tenant = backend_.directory.tenant(form.tenant);
  const iam::User* const user = tenant ? tenant->data().users.find(form.user) : nullptr;
  const iam::IdentityPtr who = user != nullptr ? tenant->identity(user->id()) : nullptr;
  if (!who) co_return wrong();
  const bool has_code = !form.code.empty();
  CO_TRY(const bool good, co_await take_code(ctx, who, *tenant, std::move(form.code)));
  if (!good) co_return wrong();
  co_return issue(before, *who, has_code ? backend_.clock.wall() : 0);
}

Result<std::string> SignIn::issue(const iam::TenantPtr& tenant, const iam::Identity& who, WallMicros mfa_us) const {
  const iam::User* const user = tenant ? tenant->user(who.id) : nullptr;
  if (user == nullptr) return wrong();
  iam::api::SessionClaims claims;
  claims.set_kind(iam::api::SessionClaims::SIGNED_IN);
  claims.set_tenant(who.tenant);
  claims.set_account(who.account);
  claims.set_principal(who.id);
  claims.set_parent_key(std::to_string(user->password().changed_us()));
  claims.set_sign_outs(user->password().sign_outs());
  claims.set_issued_us(backend_.clock.wall());
  claims.set_expires_us(backend_.clock.wall() + kSessionTime);
  claims.set_mfa_us(mfa_us);
  TRY(const auto session, backend_.sessions.issue(std::move(claims)));
  return session.access_key + kBetween + session.token;
}

Result<std::string> SignIn::renew(const Visitor& visitor) const {
  return issue(backend_.directory.tenant(visitor.identity->tenant), *visitor.identity, visitor.identity->mfa_us.value_or(0));
}

task<Result<void>> SignIn::leave(Context ctx, iam::IdentityPtr who) const {
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    const iam::User* const user = data.users.find(who->name);
    if (user == nullptr || user->id() != who->id || !user->has_password()) return wrong();
    iam::Password& password = *data.users.edit(who->name)->mutable_password();
    password.set_sign_outs(password.sign_outs() + 1);
    return {};
  };
  // It is the tenant that keeps the count, whatever he may change.
  co_return co_await backend_.accounts.change(ctx, iam::Actor(iam::root_of(who->tenant, who->account)), edit);
}

Result<Visitor> SignIn::find(std::string_view kept) const {
  const auto between = kept.find(kBetween);
  if (between == std::string_view::npos || between + 1 == kept.size()) return wrong();
  const auto session = backend_.sessions.find(kept.substr(0, between), kept.substr(between + 1));
  const WallMicros now = backend_.clock.wall();
  if (!session || !session->expires_us || now >= *session->expires_us) return wrong();
  // Other sessions are for signing requests, and whoever was lent one has not signed in.
  const iam::TenantPtr tenant = backend_.directory.tenant(session->identity->tenant);
  const iam::User* const user = tenant ? tenant->user(session->identity->id) : nullptr;
  if (user == nullptr || !user->has_password() || !session->signed_in) return wrong();
  Visitor visitor;
  visitor.identity = session->identity;
  visitor.access_key = session->access_key;
  visitor.secret = session->secret_key;
  visitor.until = *session->expires_us;
  visitor.must_change_password = must_change(tenant->data().tenant, user->password(), now);
  return visitor;
}

}  // namespace gabion::gateway::console
