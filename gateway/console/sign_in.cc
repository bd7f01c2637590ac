#include "gateway/console/sign_in.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/iam_api/sign_outs.h"

namespace gabion::gateway::console {
namespace {

using iam::api::kSignInTime;
using iam::api::SessionClaims;
using iam::api::sign_in_failed;

constexpr WallMicros kStayTime = WallMicros{30} * 86'400 * 1'000'000;

std::string derived_from(const SessionClaims& claims, std::string_view purpose) {
  return hex_encode(as_bytes(hmac_sha256(claims.secret_key(), purpose)).first(16));
}

}  // namespace

// The token alone is in every presigned URL, so it must not be enough.
std::string Visitor::cookie() const { return fmt::format("{}.{}", derived_from(claims, "gabion console cookie"), token); }

std::string Visitor::key() const { return derived_from(claims, "gabion console key"); }

std::uint64_t Visitor::stay_seconds() const {
  return claims.expires_us() - claims.issued_us() > kSignInTime ? kStayTime / 1'000'000 : 0;
}

task<Result<Visitor>> SignIn::with_password(Context ctx, iam::api::SignInForm form, bool stays) const {
  CO_TRY(const auto user, co_await iam::api::check_sign_in(backend_, ctx, std::move(form)));
  SessionClaims claims;
  claims.set_mfa_us(user.mfa_us);
  if (user.by_directory) claims.set_proof(SessionClaims::LDAP);
  co_return issue(user.tenant, *user.identity, std::move(claims), stays);
}

task<Result<Visitor>> SignIn::with_root_key(Context ctx, std::string access_key, std::string secret_key) const {
  CO_CHECK(co_await backend_.directory.catch_up(ctx));
  const auto known = backend_.directory.find_even_if_suspended(access_key, {});
  const std::string digest = sha256(as_bytes(secret_key));
  const std::string expected = sha256(as_bytes(known ? known->secret_key : access_key));
  if (!equal_in_constant_time(digest, expected) || !known) co_return sign_in_failed();
  const iam::Identity& who = *known->identity;
  if (who.kind != iam::Identity::Kind::root || !who.session.empty()) {
    co_return Error(Errc::denied, "Only an unrestricted key of a tenant's root can sign in. Users sign in with a password.");
  }
  if (known->last_use) known->last_use->note(backend_.clock.wall(), iam::Service::sts);
  SessionClaims claims;
  claims.set_proof(SessionClaims::KEY);
  claims.set_parent_key(access_key);
  claims.set_parent_digest(digest);
  co_return issue(backend_.directory.tenant(who.tenant), who, std::move(claims));
}

Result<Visitor> SignIn::as_vouched_user(std::string_view tenant_name, std::string_view user_id) const {
  const iam::TenantPtr tenant = backend_.directory.tenant(tenant_name);
  const iam::IdentityPtr who = tenant ? tenant->identity_even_if_suspended(user_id) : nullptr;
  if (!who) return sign_in_failed();
  SessionClaims claims;
  claims.set_proof(SessionClaims::OPENID);
  return issue(tenant, *who, std::move(claims));
}

Result<Visitor> SignIn::issue(const iam::TenantPtr& tenant, const iam::Identity& who, SessionClaims claims, bool stays) const {
  if (!tenant) return sign_in_failed();
  claims.set_kind(SessionClaims::SIGNED_IN);
  claims.set_tenant(who.tenant);
  claims.set_account(who.account);
  claims.set_principal(who.id);
  if (claims.issued_us() == 0) claims.set_operates(admits_operators_);  // a renewed session gains nothing
  const iam::User* const user = tenant->user(who.id);
  if (admits_operators_ && user != nullptr && user->is_operator()) stays = false;
  claims.set_issued_us(backend_.clock.wall());
  claims.set_expires_us(claims.issued_us() + (stays && !tenant->data().tenant.web().short_sessions() ? kStayTime : kSignInTime));
  if (claims.proof() == SessionClaims::PASSWORD) {
    if (user == nullptr) return sign_in_failed();
    claims.set_parent_key(std::to_string(user->password().changed_us()));
    claims.set_sign_outs(user->password().sign_outs());
  } else {
    claims.set_sign_outs(iam::api::sign_outs_of(*tenant, who.id));
  }
  TRY(const auto session, backend_.sessions.issue(std::move(claims)));
  return open(session.token);
}

Result<Visitor> SignIn::open(std::string_view token) const {
  Visitor visitor;
  TRY(visitor.claims, backend_.sessions.claims_of(token));
  const SessionClaims& claims = visitor.claims;
  const WallMicros now = backend_.clock.wall();
  // Sessions of other kinds are lent to programs, which know their secrets.
  if (claims.kind() != SessionClaims::SIGNED_IN) return sign_in_failed();
  const auto session = backend_.sessions.find_even_if_suspended(claims.access_key(), token);
  const iam::TenantPtr tenant = backend_.directory.tenant(claims.tenant());
  if (!session || !tenant || (session->identity->operates && !admits_operators_)) return sign_in_failed();
  if (now >= session->expires_us.value_or(0)) return sign_in_failed();
  visitor.identity = session->identity;
  visitor.token = token;
  const iam::User* const user = claims.proof() == SessionClaims::PASSWORD ? tenant->user(claims.principal()) : nullptr;
  visitor.must_change_password = user != nullptr && iam::api::must_change_password(tenant->data().tenant, user->password(), now);
  return visitor;
}

Result<Visitor> SignIn::find(std::string_view cookie, std::string_view key) const {
  TRY(Visitor visitor, open(cookie.substr(cookie.find('.') + 1)));
  if (!equal_in_constant_time(cookie, visitor.cookie()) || !equal_in_constant_time(key, visitor.key())) return sign_in_failed();
  return visitor;
}

Result<Visitor> SignIn::renew(const Visitor& visitor) const {
  return issue(backend_.directory.tenant(visitor.identity->tenant), *visitor.identity, visitor.claims,
               visitor.stay_seconds() != 0);
}

task<Result<void>> SignIn::leave(Context ctx, const Visitor& visitor) const {
  const iam::IdentityPtr who = visitor.identity;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) {
    return iam::api::count_sign_out(data, *who, &visitor.claims, backend_.clock.believed());
  };
  // The tenant keeps the count, whatever the user may change.
  const iam::Actor root(iam::root_of(who->tenant, who->account));
  co_return co_await backend_.accounts.change(ctx, root, edit);
}

}  // namespace gabion::gateway::console
