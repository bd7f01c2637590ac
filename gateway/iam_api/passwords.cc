// With what users sign in at the console.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateLoginProfile.html and its kin
#include <fmt/format.h>

#include "gateway/iam/contact.h"
#include "gateway/iam/passwords.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/password_links.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::uint64_t kLengthLeast = 6;
constexpr std::uint64_t kDaysMost = 1095;

// What a tenant wants of passwords is told as a violation of that, all else as usual.
ApiResult<> for_password(Result<void> result) {
  if (!result && result.error().code == Errc::invalid) return ApiError(kPasswordPolicyViolation, result.error().message);
  return for_api(std::move(result));
}

void write_profile(s3::XmlWriter& out, const User& user) {
  out.open("LoginProfile");
  out.text("UserName", user.name());
  out.date("CreateDate", user.password().created_us());
  out.boolean("PasswordResetRequired", user.password().must_change());
  out.close("LoginProfile");
}

ApiResult<const User*> user_with_password(const TenantView& tenant, const std::string& name) {
  const User* const user = tenant.data().users.find(name);
  if (user != nullptr && user->has_password()) return user;
  return ApiError(kNoSuchEntity, fmt::format("Login Profile for User {} cannot be found.", name));
}

// An extension. It is a parameter and no action of its own, so that policies on passwords cover it.
task<ApiResult<>> answer_with_link(const Backend& backend, Call& call, std::string user, LinkPurpose purpose) {
  if (call.parameters.find("Password") != nullptr) co_return ApiError(kValidationError, "Give either Password or Link.");
  const LinkRecipient recipient{call.get("Email"), call.get("Language")};
  CO_TRY(const auto link,
         for_api(co_await create_password_link(backend, call.context, call.actor(), std::move(user), purpose, recipient)));
  if (!link.mailed_to.empty()) call.out.text("MailedTo", link.mailed_to);
  call.out.text("LinkToken", link.token);
  call.out.date("Expiration", link.expires_us);
  co_return ApiResult<>();
}

// An extension of UpdateLoginProfile, because links that set the password are mailed to the address.
task<ApiResult<>> update_mail_address(const Backend& backend, Call& call, std::string name) {
  if (call.parameters.find("Password") != nullptr || call.parameters.find("PasswordResetRequired") != nullptr) {
    co_return ApiError(kValidationError, "Email cannot be combined with a change of the password.");
  }
  const std::string tenant = call.tenant->name();
  std::string asked;  // the id of the user, if a confirmation is to be mailed
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    User* const user = data.users.edit(name);
    if (user == nullptr) return Error(Errc::not_found, fmt::format("there is no user named '{}'", name));
    TRY_OK(set_mail_address(*user, call.get("Email"), backend.rng));
    // A user who cannot sign in yet confirms the address by accepting an invitation.
    const bool can_confirm = user->has_password() || !source_of(*user).empty();
    const bool is_unconfirmed = !user->contact().address().empty() && !user->contact().confirmed();
    if (!can_confirm || !is_unconfirmed || !backend.sends_notices()) return {};
    if (asked.empty()) TRY_OK(backend.notices->admit_invitation(tenant));  // once, if the edit is repeated
    asked = user->id();
    return {};
  };
  CO_CHECK(for_api(co_await backend.accounts.change(call.context, call.actor(), edit)));
  if (!asked.empty()) backend.post({Notice::Kind::confirmation, tenant, asked});
  co_return ApiResult<>();
}

}  // namespace

task<ApiResult<>> create_login_profile(const Backend& backend, Call& call) {
  CO_TRY(const std::string name, call.user());
  if (name.empty()) co_return ApiError(kValidationError, "The root user has no password.");
  CO_TRY(const bool by_link, call.boolean("Link"));
  if (by_link) co_return co_await answer_with_link(backend, call, name, LinkPurpose::first_password);
  NewPassword password;
  CO_TRY(password.text, call.require("Password"));
  CO_TRY(password.must_change, call.boolean("PasswordResetRequired"));
  password.is = NewPassword::Is::first;
  CO_CHECK(for_password(co_await backend.accounts.set_password(call.context, call.actor(), name, password)));
  CO_TRY(const TenantPtr now, for_api(co_await backend.accounts.tenant(call.context, call.tenant->name())));
  CO_TRY(const User* const user, user_with_password(*now, name));
  write_profile(call.out, *user);
  co_return ApiResult<>();
}

task<ApiResult<>> get_login_profile(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.user());
  CO_TRY(const User* const user, user_with_password(*call.tenant, name));
  write_profile(call.out, *user);
  co_return ApiResult<>();
}

task<ApiResult<>> update_login_profile(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("UserName"));
  CO_TRY(const bool by_link, call.boolean("Link"));
  if (by_link) co_return co_await answer_with_link(backend, call, name, LinkPurpose::reset);
  if (call.parameters.find("Email") != nullptr) co_return co_await update_mail_address(backend, call, name);
  NewPassword password;
  password.text = call.get("Password");
  if (call.parameters.find("PasswordResetRequired") != nullptr) {
    CO_TRY(password.must_change, call.boolean("PasswordResetRequired"));
  }
  password.is = NewPassword::Is::next;
  co_return for_password(co_await backend.accounts.set_password(call.context, call.actor(), std::move(name), password));
}

task<ApiResult<>> delete_login_profile(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.user());
  CO_CHECK(user_with_password(*call.tenant, name));
  co_return for_api(co_await backend.accounts.delete_password(call.context, call.actor(), std::move(name)));
}

task<ApiResult<>> change_password(const Backend& backend, Call& call) {
  CO_TRY(std::string old_one, call.require("OldPassword"));
  CO_TRY(std::string new_one, call.require("NewPassword"));
  co_return for_password(
      co_await backend.accounts.change_password(call.context, call.actor(), std::move(old_one), std::move(new_one)));
}

task<ApiResult<>> get_account_password_policy(const Backend&, Call& call) {
  const Tenant& tenant = call.tenant->data().tenant;
  if (!tenant.has_password_policy()) {
    co_return ApiError(kNoSuchEntity, fmt::format("The Password Policy with domain name {} cannot be found.", tenant.name()));
  }
  const PasswordPolicy& policy = tenant.password_policy();
  call.out.open("PasswordPolicy");
  call.out.number("MinimumPasswordLength", policy.length_min());
  call.out.boolean("RequireSymbols", policy.symbols());
  call.out.boolean("RequireNumbers", policy.numbers());
  call.out.boolean("RequireUppercaseCharacters", policy.upper_case());
  call.out.boolean("RequireLowercaseCharacters", policy.lower_case());
  call.out.boolean("AllowUsersToChangePassword", policy.users_may_change());
  call.out.boolean("ExpirePasswords", policy.days_max() != 0);
  if (policy.days_max() != 0) call.out.number("MaxPasswordAge", policy.days_max());
  call.out.close("PasswordPolicy");
  co_return ApiResult<>();
}

// What is not sent is not wanted, whatever was before.
task<ApiResult<>> update_account_password_policy(const Backend& backend, Call& call) {
  // A history of passwords would be kept for the one, and users locked out for good by the other.
  for (const std::string_view missing : {"PasswordReusePrevention", "HardExpiry"}) {
    const std::string value = call.get(missing);
    if (!value.empty() && value != "0" && value != "false") {
      co_return ApiError(kNotImplemented, fmt::format("{} is not supported.", missing));
    }
  }
  PasswordPolicy policy;
  CO_TRY(const std::uint64_t length, call.number("MinimumPasswordLength", kLengthLeast, kPasswordMax, kLengthLeast));
  policy.set_length_min(static_cast<std::uint32_t>(length));
  CO_TRY(const std::uint64_t days, call.number("MaxPasswordAge", 0, kDaysMost, 0));
  policy.set_days_max(static_cast<std::uint32_t>(days));
  const std::pair<std::string_view, void (PasswordPolicy::*)(bool)> switches[] = {
      {"RequireSymbols", &PasswordPolicy::set_symbols},
      {"RequireNumbers", &PasswordPolicy::set_numbers},
      {"RequireUppercaseCharacters", &PasswordPolicy::set_upper_case},
      {"RequireLowercaseCharacters", &PasswordPolicy::set_lower_case},
      {"AllowUsersToChangePassword", &PasswordPolicy::set_users_may_change}};
  for (const auto& [name, set] : switches) {
    CO_TRY(const bool wanted, call.boolean(name));
    (policy.*set)(wanted);
  }
  const Accounts::Edit edit = [&policy](TenantData& data) -> Result<void> {
    *data.tenant.mutable_password_policy() = policy;
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> delete_account_password_policy(const Backend& backend, Call& call) {
  if (!call.tenant->data().tenant.has_password_policy()) co_return co_await get_account_password_policy(backend, call);
  const Accounts::Edit edit = [](TenantData& data) -> Result<void> {
    data.tenant.clear_password_policy();
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

}  // namespace gabion::gateway::iam::api
