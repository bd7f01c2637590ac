#include "gateway/iam_api/password_sign_in.h"

#include "common/text.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/iam_api/recovery_codes.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/ldap/service.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kSignInsMax = 4;  // at once from one address
constexpr WallMicros kPasswordDay = 86'400'000'000;

task<Result<bool>> check_sign_in_code(const Backend& backend, Context ctx, IdentityPtr who, const TenantView& tenant,
                                      std::string code) {
  if (is_recovery_code(code)) co_return co_await take_recovery_code(backend, ctx, std::move(who), std::move(code));
  if (!code.empty()) co_return co_await take_second_factor(backend, ctx, std::move(who), std::nullopt, std::move(code));
  co_return !has_second_factor(tenant.data(), who->id);
}

// A local user hides an entry of the same name in the directory.
bool asks_directory(const TenantPtr& tenant, const std::string& name) {
  if (!tenant || !tenant->data().tenant.has_ldap()) return false;
  const User* const user = tenant->data().users.find(name);
  return user == nullptr || is_directory_user(tenant->data().tenant, *user);
}

// If `typed` is nobody's name, but the confirmed mail address of exactly one user who signs in with a password: that user's name.
// Otherwise `typed`. Wrong passwords are counted by the result, so the address gives no further attempts.
std::string sign_in_name(const TenantPtr& tenant, const std::string& typed) {
  if (!tenant || typed.find('@') == std::string::npos || find_name_holder(tenant->data(), typed) != nullptr) return typed;
  std::optional<std::string> found;
  for (const auto& [key, user] : tenant->data().users.all()) {
    if (user->disabled() || !user->contact().confirmed() || !equals_ignoring_case(user->contact().address(), typed)) continue;
    const bool in_directory = is_directory_user(tenant->data().tenant, *user);
    if (!in_directory && !user->has_password()) continue;
    if (found) return typed;
    found = in_directory && !user->directory_name().empty() ? user->directory_name() : user->name();
  }
  return found.value_or(typed);
}

// The id of the user, if the password is right.
task<Result<std::optional<std::string>>> check_local_user(const Backend& backend, TenantPtr tenant, SignInForm form) {
  CO_TRY(const bool is_right, co_await backend.accounts.is_password_of(form.tenant, form.user, std::move(form.password)));
  const TenantPtr now = backend.directory.tenant(form.tenant);
  const User* const user = is_right && tenant && now ? now->data().users.find(form.user) : nullptr;
  co_return user != nullptr && tenant->user(user->id()) != nullptr ? std::optional(user->id()) : std::nullopt;
}

}  // namespace

bool may_carry_password(const http::RequestHead& head) {
  const std::string_view peer = head.peer;
  return head.encrypted || peer.starts_with("127.") || peer.starts_with("[::1]:") || peer.starts_with("[::ffff:127.");
}

void SignInForm::tidy() {
  tenant = to_lower(trim(tenant));
  user = std::string(trim(user));
  std::erase(code, ' ');
}

std::string claimed_user(const Backend& backend, const SignInForm& form) {
  const TenantPtr tenant = backend.directory.tenant(form.tenant);
  const std::string name = sign_in_name(tenant, form.user);
  return tenant && tenant->data().users.find(name) != nullptr ? form.tenant + "/" + name : std::string();
}

bool SignInAttempt::is_over_limit() const { return share_.held() > kSignInsMax; }

Error sign_in_failed() { return {Errc::denied, "Sign-in failed. Please check what you have entered.", {.reason = kWrongSignIn}}; }

Error code_needed() { return {Errc::denied, "Enter your two-factor authentication code.", {.reason = kLacksCode}}; }

task<Result<SignedInUser>> check_sign_in(const Backend& backend, Context ctx, SignInForm form) {
  CO_CHECK(co_await backend.directory.catch_up(ctx));
  SignedInUser out;
  out.tenant = backend.directory.tenant(form.tenant);
  form.user = sign_in_name(out.tenant, form.user);
  out.by_directory = backend.ldap != nullptr && asks_directory(out.tenant, form.user);
  auto check = out.by_directory ? backend.ldap->sign_in(ctx, out.tenant, form.user, form.password)
                                : check_local_user(backend, out.tenant, form);
  CO_TRY(const auto id, co_await std::move(check));
  const TenantPtr tenant = backend.directory.tenant(form.tenant);
  if (out.by_directory) out.tenant = tenant;  // the user may be new
  out.identity = id && tenant ? tenant->identity_even_if_suspended(*id) : nullptr;
  if (!out.identity) co_return sign_in_failed();
  const bool has_code = !form.code.empty();
  CO_TRY(const bool good, co_await check_sign_in_code(backend, ctx, out.identity, *tenant, std::move(form.code)));
  if (!good) co_return form.asks_for_code && !has_code ? code_needed() : sign_in_failed();
  if (has_code) out.mfa_us = backend.clock.wall();
  co_return out;
}

bool must_change_password(const Tenant& tenant, const Password& password, WallMicros now) {
  const std::uint64_t days = tenant.password_policy().days_max();
  return password.must_change() || (days != 0 && now >= password.changed_us() + days * kPasswordDay);
}

}  // namespace gabion::gateway::iam::api
