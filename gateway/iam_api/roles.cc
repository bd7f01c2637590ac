// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateRole.html and its kin
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/previous_document.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::uint64_t kSessionSecondsLeast = 3600;
constexpr std::uint64_t kSessionSecondsMost = 43200;
constexpr std::size_t kDescriptionMax = 1000;

// What UpdateRole changes; what was not sent stays.
ApiResult<Accounts::Edit> role_edit(const Call& call) {
  TRY(std::string name, call.require("RoleName"));
  TRY(const std::uint64_t seconds, call.number("MaxSessionDuration", kSessionSecondsLeast, kSessionSecondsMost, 0));
  std::optional<std::string> description;
  if (const std::string* text = call.parameters.find("Description")) description = *text;
  if (description && description->size() > kDescriptionMax) return ApiError(kValidationError, "The description is too long.");
  return Accounts::Edit([name, seconds, description](TenantData& data) -> Result<void> {
    Role* const role = data.roles.edit(name);
    if (role == nullptr) return Error(Errc::not_found, no_such("role", name).message);
    if (description) role->set_description(*description);
    if (seconds != 0) role->set_session_seconds_max(static_cast<std::uint32_t>(seconds));
    return {};
  });
}

}  // namespace

task<ApiResult<>> create_role(const Backend& backend, Call& call) {
  CO_TRY(NewEntity role, call.new_entity("RoleName"));
  CO_TRY(std::string trust, call.require("AssumeRolePolicyDocument"));
  CO_TRY(const std::uint64_t seconds,
         call.number("MaxSessionDuration", kSessionSecondsLeast, kSessionSecondsMost, kSessionSecondsLeast));
  CO_TRY(const Role made, for_policy(co_await backend.accounts.create_role(call.context, call.actor(), std::move(role),
                                                                           std::move(trust), call.get("Description"),
                                                                           static_cast<std::uint32_t>(seconds))));
  write_entity(call.out, "Role", *call.tenant, made);
  co_return ApiResult<>();
}

task<ApiResult<>> get_role(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.require("RoleName"));
  CO_TRY(const Role* role, find_in(call.tenant->data().roles, "role", name));
  write_entity(call.out, "Role", *call.tenant, *role);
  co_return ApiResult<>();
}

task<ApiResult<>> list_roles(const Backend&, Call& call) {
  CO_TRY(Page page, Page::of(call));
  const std::string prefix = call.get("PathPrefix");
  call.out.open("Roles");
  for (const auto& [name, role] : call.tenant->data().roles.all()) {
    if (role->path().starts_with(prefix) && page.takes(name)) write_entity(call.out, "member", *call.tenant, *role);
  }
  call.out.close("Roles");
  page.write_end(call.out);
  co_return ApiResult<>();
}

task<ApiResult<>> update_role(const Backend& backend, Call& call) {
  CO_TRY(Accounts::Edit edit, role_edit(call));
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), std::move(edit)));
}

task<ApiResult<>> update_role_description(const Backend& backend, Call& call) {
  CO_CHECK(co_await update_role(backend, call));
  CO_TRY(const TenantPtr tenant, for_api(co_await backend.accounts.tenant(call.context, call.tenant->name())));
  CO_TRY(const Role* role, find_in(tenant->data().roles, "role", call.get("RoleName")));
  write_entity(call.out, "Role", *tenant, *role);
  co_return ApiResult<>();
}

task<ApiResult<>> update_assume_role_policy(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("RoleName"));
  CO_TRY(std::string trust, call.require("PolicyDocument"));
  co_return for_policy(
      co_await backend.accounts.change_trust(call.context, policy_editor(call), std::move(name), std::move(trust)));
}

task<ApiResult<>> delete_role(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("RoleName"));
  co_return for_api(co_await backend.accounts.delete_role(call.context, call.actor(), std::move(name)));
}

}  // namespace gabion::gateway::iam::api
