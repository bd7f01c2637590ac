// `mc admin user` and `mc admin group`. A user of MinIO is a user with an access key whose id is the user's name.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include "gateway/iam/names.h"
#include "server/minio/command.h"

namespace gabion::serve::mc {
namespace {

constexpr ErrorCode kGroupNotEmpty{"XMinioAdminGroupNotEmpty", 400, "The group has members: remove them first."};

template <class T>
std::string policy_list(const T& holder) {
  return fmt::format("{}", fmt::join(policy_names(holder.attached()), ","));
}

json::object user_info(const iam::TenantData& data, const iam::User& user) {
  json::object out{{"status", user.disabled() ? "disabled" : "enabled"}};
  if (!user.attached().empty()) out["policyName"] = policy_list(user);
  json::array groups;
  for (const std::string& name : user.groups()) {
    if (const iam::Group* const group = data.groups.find(name)) groups.emplace_back(group->name());
  }
  if (!groups.empty()) out["memberOf"] = std::move(groups);
  return out;
}

json::array members_of(const iam::TenantData& data, std::string_view group) {
  json::array members;
  for (const auto& [key, user] : data.users.all()) {
    if (std::ranges::count(user->groups(), to_lower(group)) != 0) members.emplace_back(user->name());
  }
  return members;
}

// IAM deletes only what has nothing left, so the caller must be allowed to remove each part. `kind` is "User" or "Group".
template <class T>
ApiResult<> authorize_stripping(const Command& command, const T& holder, std::string_view kind) {
  const std::string parameter = fmt::format("{}Name", kind);
  for (const std::string& arn : holder.attached()) {
    TRY_OK(command.authorize(fmt::format("Detach{}Policy", kind), {{parameter, holder.name()}, {"PolicyArn", arn}}));
  }
  if (holder.policies().empty()) return {};
  return command.authorize(fmt::format("Delete{}Policy", kind), {{parameter, holder.name()}});
}

ApiResult<> authorize_removal(const Command& command, const iam::User& user) {
  TRY_OK(authorize_stripping(command, user, "User"));
  for (const std::string& group : user.groups()) TRY_OK(command.authorize("RemoveUserFromGroup", {{"GroupName", group}}));
  if (!user.keys().empty()) TRY_OK(command.authorize("DeleteAccessKey", {{"UserName", user.name()}}));
  if (user.has_password()) TRY_OK(command.authorize("DeleteLoginProfile", {{"UserName", user.name()}}));
  for (const auto& [name, device] : command.data().devices.all()) {
    if (device->user() == user.id()) return command.authorize("DeactivateMFADevice", {{"UserName", user.name()}});
  }
  return {};
}

Reply remove_group(Command& command, std::string name) {
  CO_CHECK(command.authorize("DeleteGroup", {{"GroupName", name}}));
  const iam::Group* const group = find_exact(command.data().groups, name);
  if (group == nullptr) co_return ApiError(kNoSuchGroup);
  CO_CHECK(authorize_stripping(command, *group, "Group"));
  const auto removed =
      co_await command.accounts().change(command.ctx, command.actor(), [&](iam::TenantData& data) -> Result<void> {
        if (!members_of(data, name).empty()) return Error(Errc::conflict, "the group has members");
        data.groups.erase(name);
        return {};
      });
  if (!removed) co_return removed.error().code == Errc::conflict ? ApiError(kGroupNotEmpty) : to_minio(removed.error());
  co_return json::value();
}

Result<void> set_membership(iam::TenantData& data, const std::string& group, const std::string& member, bool is_member) {
  const iam::User* const user = find_exact(data.users, member);
  if (user == nullptr || find_exact(data.groups, group) == nullptr) {
    return Error(Errc::conflict, "the user or group was removed meanwhile, or its name differs in case");
  }
  if ((std::ranges::count(user->groups(), to_lower(group)) != 0) == is_member) return {};
  auto& groups = *data.users.edit(member)->mutable_groups();
  if (is_member) {
    groups.Add(to_lower(group));
  } else {
    groups.erase(std::ranges::find(groups, to_lower(group)));
  }
  if (!is_member || std::cmp_less_equal(groups.size(), iam::kMinioListMax)) return {};
  return Error(Errc::too_large, fmt::format("a user can be in at most {} groups", iam::kMinioListMax));
}

}  // namespace

// For a user that exists it sets the secret and the status, as MinIO does.
Reply add_user(Command& command) {
  iam::GivenKey key;
  key.id = key.user = command.parameter("accessKey");
  CO_TRY(key.secret, command.text("secretKey"));
  CO_TRY(const std::string status, command.text("status"));
  CO_TRY(const bool enabled, is_enabled(status.empty() ? "enabled" : status));
  const auto authorize = [&](std::string_view action) { return command.authorize(action, {{"UserName", key.user}}); };
  const iam::User* const user = find_exact(command.data().users, key.user);
  key.creates_user = user == nullptr;
  if (key.creates_user) CO_CHECK(authorize("CreateUser"));
  CO_CHECK(authorize("CreateAccessKey"));
  const bool changes_status = enabled == (user != nullptr && user->disabled());
  if (changes_status) CO_CHECK(authorize(enabled ? "EnableUser" : "DisableUser"));
  if (user != nullptr) {
    if (const auto old = std::ranges::find(user->keys(), key.id, &iam::AccessKey::id); old != user->keys().end()) {
      CO_CHECK(authorize("DeleteAccessKey"));
      key.policy = old->policy();
      key.description = old->description();
    }
  }
  const auto stored = co_await command.accounts().import_key(command.ctx, command.actor(), key);
  if (!stored && key.creates_user && stored.error().code == Errc::already_exists) {
    // Several containers may run the same set-up script at once.
    CO_TRY(command.tenant, for_minio(co_await command.accounts().tenant(command.ctx, command.caller().tenant)));
    if (find_exact(command.data().users, key.user) != nullptr) co_return co_await add_user(command);
  }
  if (!stored) co_return to_minio(stored.error());
  if (changes_status)
    CO_CHECK(for_minio(co_await command.accounts().enable_user(command.ctx, command.actor(), key.user, enabled)));
  co_return json::value();
}

Reply remove_user(Command& command) {
  const std::string name = command.parameter("accessKey");
  CO_CHECK(command.authorize("DeleteUser", {{"UserName", name}}));
  const iam::User* const user = find_exact(command.data().users, name);
  if (user == nullptr) co_return ApiError(kNoSuchUser);
  if (user->id() == command.caller().id) co_return ApiError(kInvalidArgument, "a user cannot remove itself");
  CO_CHECK(authorize_removal(command, *user));
  CO_CHECK(
      for_minio(co_await command.accounts().delete_user(command.ctx, command.actor(), name, iam::Accounts::Belongings::remove)));
  co_return json::value();
}

Reply set_user_status(Command& command) {
  const std::string name = command.parameter("accessKey");
  CO_TRY(const bool enabled, is_enabled(command.parameter("status")));
  command.minio_actions = enabled ? "EnableUser" : "DisableUser";
  CO_CHECK(command.authorize(command.minio_actions, {{"UserName", name}}));
  if (find_exact(command.data().users, name) == nullptr) co_return ApiError(kNoSuchUser);
  CO_CHECK(for_minio(co_await command.accounts().enable_user(command.ctx, command.actor(), name, enabled)));
  co_return json::value();
}

Reply get_user(Command& command) {
  const std::string name = command.parameter("accessKey");
  for (const char* const action : {"GetUser", "ListAttachedUserPolicies", "ListGroupsForUser"}) {
    CO_CHECK(command.authorize(action, {{"UserName", name}}));
  }
  const iam::User* const user = find_exact(command.data().users, name);
  if (user == nullptr) co_return ApiError(kNoSuchUser);
  co_return json::value(user_info(command.data(), *user));
}

Reply list_users(Command& command) {
  CO_CHECK(command.authorize("ListUsers"));
  json::object out;
  for (const auto& [key, user] : command.data().users.all()) {
    json::object info = user_info(command.data(), *user);
    if (!command.authorize("ListAttachedUserPolicies", {{"UserName", key}})) info.erase("policyName");
    if (!command.authorize("ListGroupsForUser", {{"UserName", key}})) info.erase("memberOf");
    out[user->name()] = std::move(info);
  }
  co_return json::value(std::move(out));
}

// Adding creates the group, and removing no member removes it.
Reply update_group_members(Command& command) {
  CO_TRY(const std::string name, command.text("group"));
  CO_TRY(const auto members, command.texts("members"));
  const json::value& direction = command.member("isRemove");
  if (!direction.is_null() && !direction.is_bool()) co_return ApiError(kInvalidArgument, "\"isRemove\" must be true or false");
  const bool removes = direction.is_bool() && direction.get_bool();
  command.minio_actions = removes ? "RemoveUserFromGroup" : "AddUserToGroup";
  if (removes && members.empty()) co_return co_await remove_group(command, name);
  CO_CHECK(command.authorize(command.minio_actions, {{"GroupName", name}}));
  for (const std::string& member : members) {
    if (find_exact(command.data().users, member) == nullptr) co_return ApiError(kNoSuchUser);
  }
  if (find_exact(command.data().groups, name) == nullptr) {
    if (removes) co_return ApiError(kNoSuchGroup);
    CO_CHECK(command.authorize("CreateGroup", {{"GroupName", name}}));
    const auto created = co_await command.accounts().create_group(command.ctx, command.actor(), iam::NewEntity(name));
    const bool lost_race = !created && created.error().code == Errc::already_exists && !command.data().groups.find(name);
    if (!created && !lost_race) co_return to_minio(created.error());
  }
  const auto edit = [&](iam::TenantData& data) -> Result<void> {
    for (const std::string& member : members) TRY_OK(set_membership(data, name, member, !removes));
    return {};
  };
  CO_CHECK(for_minio(co_await command.accounts().change(command.ctx, command.actor(), edit)));
  co_return json::value();
}

Reply set_group_status(Command& command) {
  const std::string name = command.parameter("group");
  CO_TRY(const bool enabled, is_enabled(command.parameter("status")));
  command.minio_actions = enabled ? "EnableGroup" : "DisableGroup";
  CO_CHECK(command.authorize(command.minio_actions, {{"GroupName", name}}));
  const auto done = co_await command.accounts().change(command.ctx, command.actor(), [&](iam::TenantData& data) -> Result<void> {
    if (find_exact(data.groups, name) == nullptr) return Error(Errc::not_found, "there is no such group");
    data.groups.edit(name)->set_disabled(!enabled);
    return {};
  });
  if (!done) co_return done.error().code == Errc::not_found ? ApiError(kNoSuchGroup) : to_minio(done.error());
  co_return json::value();
}

Reply get_group(Command& command) {
  const std::string name = command.parameter("group");
  for (const char* const action : {"GetGroup", "ListAttachedGroupPolicies"})
    CO_CHECK(command.authorize(action, {{"GroupName", name}}));
  const iam::Group* const group = find_exact(command.data().groups, name);
  if (group == nullptr) co_return ApiError(kNoSuchGroup);
  co_return json::value{{"name", name},
                        {"status", group->disabled() ? "disabled" : "enabled"},
                        {"members", members_of(command.data(), name)},
                        {"policy", group->disabled() ? std::string() : policy_list(*group)}};
}

Reply list_groups(Command& command) {
  CO_CHECK(command.authorize("ListGroups"));
  json::array names;
  for (const auto& [key, group] : command.data().groups.all()) names.emplace_back(group->name());
  co_return json::value(std::move(names));
}

}  // namespace gabion::serve::mc
