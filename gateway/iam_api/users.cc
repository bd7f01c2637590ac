// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateUser.html and its kin
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"

namespace gabion::gateway::iam::api {
namespace {

// Root as IAM shows it: its id is the account's.
void write_root(s3::XmlWriter& out, const TenantView& tenant) {
  out.open("User");
  out.text("Path", "/");
  out.text("UserName", tenant.name());
  out.text("UserId", tenant.name());
  out.text("Arn", root_arn(tenant.name()));
  out.date("CreateDate", tenant.data().tenant.created_us());
  out.close("User");
}

// An extension of UpdateUser: AWS cannot disable a user.
task<ApiResult<>> set_user_status(const Backend& backend, Call& call, std::string name) {
  const std::string status = call.get("Status");
  if ((status != "Active" && status != "Inactive") || !call.get("NewUserName").empty() || !call.get("NewPath").empty()) {
    co_return ApiError(kValidationError, "Status must be Active or Inactive, and cannot be combined with a new name or path.");
  }
  co_return for_api(co_await backend.accounts.enable_user(call.context, call.actor(), std::move(name), status == "Active"));
}

}  // namespace

task<ApiResult<>> create_user(const Backend& backend, Call& call) {
  CO_TRY(NewEntity user, call.new_entity("UserName"));
  CO_TRY(const bool is_invited, call.boolean("Link"));
  if (is_invited) CO_CHECK(for_api(co_await check_invitable(backend, call.context, call.tenant->name(), user.name)));
  CO_TRY(const User made, for_api(co_await backend.accounts.create_user(call.context, call.actor(), std::move(user))));
  write_entity(call.out, "User", *call.tenant, made);
  co_return ApiResult<>();
}

task<ApiResult<>> get_user(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.user());
  if (name.empty()) {
    write_root(call.out, *call.tenant);
    co_return ApiResult<>();
  }
  CO_TRY(const User* user, find_in(call.tenant->data().users, "user", name));
  write_entity(call.out, "User", *call.tenant, *user);
  if (const Contact& contact = user->contact(); !contact.address().empty()) {  // an extension, which listings leave out
    call.out.text("Email", contact.address());
    call.out.boolean("EmailConfirmed", contact.confirmed());
  }
  co_return ApiResult<>();
}

task<ApiResult<>> list_users(const Backend&, Call& call) {
  CO_TRY(Page page, Page::of(call));
  const std::string prefix = call.get("PathPrefix");
  CO_TRY(const bool lists_deleted, call.boolean("Deleted"));  // an extension, for handovers
  const TenantData& data = call.tenant->data();
  call.out.open("Users");
  for (const auto& [name, user] : (lists_deleted ? data.former : data.users).all()) {
    if (user->path().starts_with(prefix) && page.takes(name)) write_entity(call.out, "member", *call.tenant, *user);
  }
  call.out.close("Users");
  page.write_end(call.out);
  co_return ApiResult<>();
}

// An extension of UpdateUser and UpdateGroup.
task<ApiResult<>> update_display_name(const Backend& backend, Call& call) {
  for (const std::string_view other : {"Status", "NewUserName", "NewGroupName", "NewPath"}) {
    if (call.get(other).empty()) continue;
    co_return ApiError(kValidationError, fmt::format("DisplayName cannot be combined with {}.", other));
  }
  const bool is_group = call.about == About::group;
  const Holder holder{is_group ? Holder::Kind::group : Holder::Kind::user, call.get(is_group ? "GroupName" : "UserName")};
  co_return for_api(co_await backend.accounts.set_display_name(call.context, call.actor(), holder, call.get("DisplayName")));
}

task<ApiResult<>> update_user(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("UserName"));
  if (call.parameters.find("DisplayName") != nullptr) co_return co_await update_display_name(backend, call);
  if (call.parameters.find("Status") != nullptr) co_return co_await set_user_status(backend, call, name);
  co_return for_api(co_await backend.accounts.rename_user(call.context, call.actor(), std::move(name), call.get("NewUserName"),
                                                          call.get("NewPath")));
}

task<ApiResult<>> delete_user(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("UserName"));
  co_return for_api(
      co_await backend.accounts.delete_user(call.context, call.actor(), std::move(name), Accounts::Belongings::refuse));
}

}  // namespace gabion::gateway::iam::api
