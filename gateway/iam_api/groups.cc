// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateGroup.html and its kin
#include <algorithm>

#include "gateway/iam/names.h"
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"

namespace gabion::gateway::iam::api {
namespace {

bool is_member(const User& user, std::string_view lower_group) {
  return std::find(user.groups().begin(), user.groups().end(), lower_group) != user.groups().end();
}

// Members know their groups by name, so they change with it.
Result<void> rename_group(TenantData& data, const std::string& old_name, const std::string& name, const std::string& path) {
  const Group* const old = data.groups.find(old_name);
  if (old == nullptr) return Error(Errc::not_found, fmt::format("The group with name {} cannot be found.", old_name));
  Group group = *old;
  if (!name.empty()) group.set_name(name);
  if (!path.empty()) group.set_path(path);
  TRY_OK(check_name(group.name(), kGroupNameMax, "groupName"));
  TRY_OK(check_path(group.path()));
  const std::string before = to_lower(old_name);
  const std::string after = to_lower(group.name());
  if (before != after && data.groups.find(after) != nullptr) {
    return Error(Errc::already_exists, fmt::format("Group with name {} already exists.", group.name()));
  }
  data.groups.erase(before);
  data.groups.put(std::move(group));
  if (before == after) return {};
  std::vector<std::string> members;
  for (const auto& [user_name, user] : data.users.all()) {
    if (is_member(*user, before)) members.push_back(user_name);
  }
  for (const std::string& member : members) {
    auto& groups = *data.users.edit(member)->mutable_groups();
    std::replace(groups.begin(), groups.end(), before, after);
  }
  return {};
}

}  // namespace

task<ApiResult<>> create_group(const Backend& backend, Call& call) {
  CO_TRY(NewEntity group, call.new_entity("GroupName"));
  CO_TRY(const Group made, for_api(co_await backend.accounts.create_group(call.context, call.actor(), std::move(group))));
  write_entity(call.out, "Group", *call.tenant, made);
  co_return ApiResult<>();
}

task<ApiResult<>> get_group(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.require("GroupName"));
  CO_TRY(const Group* group, find_in(call.tenant->data().groups, "group", name));
  CO_TRY(Page page, Page::of(call));
  write_entity(call.out, "Group", *call.tenant, *group);
  call.out.open("Users");
  for (const auto& [user_name, user] : call.tenant->data().users.all()) {
    if (is_member(*user, to_lower(name)) && page.takes(user_name)) write_entity(call.out, "member", *call.tenant, *user);
  }
  call.out.close("Users");
  page.write_end(call.out);
  co_return ApiResult<>();
}

task<ApiResult<>> list_groups(const Backend&, Call& call) {
  CO_TRY(Page page, Page::of(call));
  const std::string prefix = call.get("PathPrefix");
  call.out.open("Groups");
  for (const auto& [name, group] : call.tenant->data().groups.all()) {
    if (group->path().starts_with(prefix) && page.takes(name)) write_entity(call.out, "member", *call.tenant, *group);
  }
  call.out.close("Groups");
  page.write_end(call.out);
  co_return ApiResult<>();
}

task<ApiResult<>> list_groups_for_user(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.require("UserName"));
  CO_TRY(const User* user, find_in(call.tenant->data().users, "user", name));
  call.out.open("Groups");
  for (const std::string& in : user->groups()) {
    const Group* const group = call.tenant->data().groups.find(in);
    if (group != nullptr) write_entity(call.out, "member", *call.tenant, *group);
  }
  call.out.close("Groups");
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

task<ApiResult<>> update_group(const Backend& backend, Call& call) {
  CO_TRY(const std::string name, call.require("GroupName"));
  if (call.parameters.find("DisplayName") != nullptr) co_return co_await update_display_name(backend, call);
  const auto edit = [name, new_name = call.get("NewGroupName"), path = call.get("NewPath")](TenantData& data) {
    return rename_group(data, name, new_name, path);
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> delete_group(const Backend& backend, Call& call) {
  CO_TRY(std::string name, call.require("GroupName"));
  co_return for_api(co_await backend.accounts.delete_group(call.context, call.actor(), std::move(name)));
}

task<ApiResult<>> add_user_to_group(const Backend& backend, Call& call) {
  CO_TRY(std::string group, call.require("GroupName"));
  CO_TRY(std::string user, call.require("UserName"));
  co_return for_api(co_await backend.accounts.add_to_group(call.context, call.actor(), std::move(group), std::move(user)));
}

task<ApiResult<>> remove_user_from_group(const Backend& backend, Call& call) {
  CO_TRY(std::string group, call.require("GroupName"));
  CO_TRY(std::string user, call.require("UserName"));
  co_return for_api(co_await backend.accounts.remove_from_group(call.context, call.actor(), std::move(group), std::move(user)));
}

}  // namespace gabion::gateway::iam::api
