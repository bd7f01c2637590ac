#include "gateway/console/sign_in.h"

namespace gabion::gateway::console {
namespace {

constexpr WallMicros kSecond = 1'000'000;
constexpr WallMicros kSessionTime = 12 * 3600 * kSecond;
constexpr char kBetween = '.';  // the access key and the token, neither of which has one

}  // namespace

using iam::api::sign_in_failed;

task<Result<std::string>> SignIn::enter(Context ctx, SignInForm form) const {
  CO_TRY(const auto user, co_await iam::api::check_sign_in(backend_, ctx, std::move(form)));
  co_return issue(user.tenant, *user.identity, user.mfa_us);
}

Result<std::string> SignIn::issue(const iam::TenantPtr& tenant, const iam::Identity& who, WallMicros mfa_us) const {
  const iam::User* const user = tenant ? tenant->user(who.id) : nullptr;
  if (user == nullptr) return sign_in_failed();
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
    if (user == nullptr || user->id() != who->id || !user->has_password()) return sign_in_failed();
    iam::Password& password = *data.users.edit(who->name)->mutable_password();
    password.set_sign_outs(password.sign_outs() + 1);
    return {};
  };
  // It is the tenant that keeps the count, whatever he may change.
  co_return co_await backend_.accounts.change(ctx, iam::Actor(iam::root_of(who->tenant, who->account)), edit);
}

Result<Visitor> SignIn::find(std::string_view kept) const {
  const auto between = kept.find(kBetween);
  if (between == std::string_view::npos || between + 1 == kept.size()) return sign_in_failed();
  const auto session = backend_.sessions.find(kept.substr(0, between), kept.substr(between + 1));
  const WallMicros now = backend_.clock.wall();
  if (!session || !session->expires_us || now >= *session->expires_us) return sign_in_failed();
  // Other sessions are for signing requests, and whoever was lent one has not signed in.
  const iam::TenantPtr tenant = backend_.directory.tenant(session->identity->tenant);
  const iam::User* const user = tenant ? tenant->user(session->identity->id) : nullptr;
  if (user == nullptr || !user->has_password() || !session->signed_in) return sign_in_failed();
  Visitor visitor;
  visitor.identity = session->identity;
  visitor.access_key = session->access_key;
  visitor.secret = session->secret_key;
  visitor.until = *session->expires_us;
  visitor.must_change_password = iam::api::must_change_password(tenant->data().tenant, user->password(), now);
  return visitor;
}

}  // namespace gabion::gateway::console
