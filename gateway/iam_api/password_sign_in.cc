#include "gateway/iam_api/password_sign_in.h"

#include "common/text.h"
#include "gateway/iam_api/second_factor.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kSignInsMax = 4;  // at once from one address
constexpr WallMicros kPasswordDay = 86'400'000'000;

task<Result<bool>> check_sign_in_code(const Backend& backend, Context ctx, IdentityPtr who, const TenantView& tenant,
                                      std::string code) {
  if (!code.empty()) co_return co_await take_second_factor(backend, ctx, std::move(who), std::nullopt, std::move(code));
  for (const auto& [name, device] : tenant.data().devices.all()) {
    if (device->user() == who->id && device->enabled_us() != 0) co_return false;
  }
  co_return true;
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
  return tenant && tenant->data().users.find(form.user) != nullptr ? form.tenant + "/" + form.user : std::string();
}

bool SignInAttempt::is_over_limit() const { return share_.held() > kSignInsMax; }

Error sign_in_failed() { return {Errc::denied, "Sign-in failed. Please check what you have entered."}; }

task<Result<SignedInUser>> check_sign_in(const Backend& backend, Context ctx, SignInForm form) {
  CO_CHECK(co_await backend.directory.catch_up(ctx));
  SignedInUser out;
  out.tenant = backend.directory.tenant(form.tenant);
  CO_TRY(const bool known, co_await backend.accounts.is_password_of(form.tenant, form.user, std::move(form.password)));
  if (!known) co_return sign_in_failed();
  const TenantPtr tenant = backend.directory.tenant(form.tenant);
  const User* const user = tenant ? tenant->data().users.find(form.user) : nullptr;
  out.identity = user != nullptr ? tenant->identity(user->id()) : nullptr;
  if (!out.identity) co_return sign_in_failed();
  const bool has_code = !form.code.empty();
  CO_TRY(const bool good, co_await check_sign_in_code(backend, ctx, out.identity, *tenant, std::move(form.code)));
  if (!good || !out.tenant || out.tenant->user(out.identity->id) == nullptr) co_return sign_in_failed();
  if (has_code) out.mfa_us = backend.clock.wall();
  co_return out;
}

bool must_change_password(const Tenant& tenant, const Password& password, WallMicros now) {
  const std::uint64_t days = tenant.password_policy().days_max();
  return password.must_change() || (days != 0 && now >= password.changed_us() + days * kPasswordDay);
}

}  // namespace gabion::gateway::iam::api
