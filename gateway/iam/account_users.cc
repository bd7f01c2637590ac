// Users and groups.
#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"

namespace gabion::gateway::iam {
namespace {

Result<void> check_free(const TenantData& data, const std::string& name) {
  if (data.users.find(name) != nullptr) return exists_already("user", name);
  return {};
}

Result<void> check_unused(const User& user) {
  const bool has_any = user.has_password() || user.keys_size() != 0 || user.groups_size() != 0 || user.policies_size() != 0 ||
                       user.attached_size() != 0;
  if (!has_any) return {};
  return Error(Errc::conflict, "the user has a password, access keys, policies or groups: remove those first");
}

// A device that belongs to nobody can be given to another.
Result<void> remove_devices(TenantData& data, const User& user, Accounts::Belongings belongings) {
  std::vector<std::string> his;
  for (const auto& [name, device] : data.devices.all()) {
    if (device->user() == user.id()) his.push_back(name);
  }
  if (!his.empty() && belongings == Accounts::Belongings::refuse) return Error(Errc::conflict, "the user has an MFA device");
  for (const std::string& name : his) data.devices.erase(name);
  return {};
}

// The next synchronization would undo the change.
Result<void> check_not_mapped(const Tenant& tenant, const Group& group, const User& user) {
  const auto mapping = std::ranges::find(tenant.ldap().groups(), group.id(), &LdapSettings::Mapping::group);
  if (mapping == tenant.ldap().groups().end() || !is_directory_user(tenant, user)) return {};
  return Error(Errc::invalid, fmt::format("the LDAP directory decides whether {} is in this group: change {} there, and run "
                                          "`gabion admin ldap sync`", user.name(), mapping->dn()));
}

}  // namespace

task<Result<User>> Accounts::create_user(Context ctx, Actor actor, NewEntity wanted) {
  CO_CHECK(check_entity(wanted, kUserNameMax));
  User user = make_entity<User>(wanted, "AIDA", options_);
  CO_TRY(*user.mutable_display_name(), parse_display_name(wanted.display_name));
  user.set_boundary(wanted.boundary);
  user.mutable_tags()->Assign(wanted.tags.begin(), wanted.tags.end());
  CO_CHECK(co_await change(ctx, actor, [&user](TenantData& data) -> Result<void> {
    TRY_OK(check_free(data, user.name()));
    TRY_OK(check_room(data.users));
    TRY_OK(check_boundary(data, user.boundary()));
    data.users.put(user);
    return {};
  }));
  co_return user;
}

task<Result<void>> Accounts::rename_user(Context ctx, Actor actor, std::string name, std::string new_name, std::string new_path) {
  if (!new_name.empty()) CO_CHECK(check_name(new_name, kUserNameMax, "the new name"));
  if (!new_path.empty()) CO_CHECK(check_path(new_path));
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const User* const old, find(data.users, "user", name));
    User user = *old;
    if (!new_path.empty()) user.set_path(new_path);
    if (!new_name.empty()) {
      if (!equals_ignoring_case(name, new_name)) TRY_OK(check_free(data, new_name));
      user.set_name(new_name);
    }
    data.users.erase(name);
    data.users.put(std::move(user));
    return {};
  });
}

task<Result<void>> Accounts::set_display_name(Context ctx, Actor actor, Holder holder, std::string text) {
  CO_TRY(const std::string shown, parse_display_name(text));
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    if (holder.kind == Holder::Kind::group) {
      TRY_OK(find(data.groups, "group", holder.name));
      data.groups.edit(holder.name)->set_display_name(shown);
      return {};
    }
    TRY(const User* const user, find(data.users, "user", holder.name));
    if (is_directory_user(data.tenant, *user) && !user->disabled()) {
      return Error(Errc::invalid, "the display name of this user comes from the LDAP directory: change it there");
    }
    data.users.edit(holder.name)->set_display_name(shown);
    return {};
  });
}

task<Result<void>> Accounts::enable_user(Context ctx, Actor actor, std::string name, bool enabled) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const User* const user, find(data.users, "user", name));
    if (user->disabled() != enabled && !user->disabled_by_directory()) return {};
    if (enabled && user->disabled_by_directory() && is_directory_user(data.tenant, *user)) {
      return Error(Errc::invalid, "the person is disabled or missing in the LDAP directory: correct that, or detach the user "
                                  "with `gabion admin user bind --local`");
    }
    User& changed = *data.users.edit(name);
    changed.set_disabled(!enabled);
    changed.clear_disabled_by_directory();
    changed.clear_password_link();
    return {};
  });
}

task<Result<void>> Accounts::delete_user(Context ctx, Actor actor, std::string name, Belongings belongings) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const User* const user, find(data.users, "user", name));
    if (belongings == Belongings::refuse) TRY_OK(check_unused(*user));
    // An administrator may delete an operator, but may not remove the second factor first.
    TRY_OK(remove_devices(data, *user, user->is_operator() ? Belongings::remove : belongings));
    data.users.erase(name);
    return {};
  });
}

task<Result<Group>> Accounts::create_group(Context ctx, Actor actor, NewEntity wanted) {
  CO_CHECK(check_entity(wanted, kGroupNameMax));
  Group group = make_entity<Group>(wanted, "AGPA", options_);
  CO_TRY(*group.mutable_display_name(), parse_display_name(wanted.display_name));
  CO_CHECK(co_await change(ctx, actor, [&group](TenantData& data) -> Result<void> {
    if (data.groups.find(group.name()) != nullptr) return exists_already("group", group.name());
    TRY_OK(check_room(data.groups));
    data.groups.put(group);
    return {};
  }));
  co_return group;
}

task<Result<void>> Accounts::delete_group(Context ctx, Actor actor, std::string name) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Group* const group, find(data.groups, "group", name));
    const auto& users = data.users.all();
    const bool has_members = std::any_of(users.begin(), users.end(), [&](const auto& user) {
      return contains(user.second->groups(), to_lower(name));
    });
    if (has_members || group->policies_size() != 0 || group->attached_size() != 0) {
      return Error(Errc::conflict, "the group has members or policies: remove those first");
    }
    data.groups.erase(name);
    return {};
  });
}

task<Result<void>> Accounts::add_to_group(Context ctx, Actor actor, std::string group, std::string user) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Group* const joined, find(data.groups, "group", group));
    TRY(const User* const member, find(data.users, "user", user));
    if (contains(member->groups(), to_lower(group))) return {};
    TRY_OK(check_not_mapped(data.tenant, *joined, *member));
    if (member->groups_size() >= static_cast<int>(kGroupsOfUserMax)) return over_limit("groups of a user", kGroupsOfUserMax);
    data.users.edit(user)->add_groups(to_lower(group));
    return {};
  });
}

task<Result<void>> Accounts::remove_from_group(Context ctx, Actor actor, std::string group, std::string user) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Group* const left, find(data.groups, "group", group));
    TRY(const User* const member, find(data.users, "user", user));
    if (!contains(member->groups(), to_lower(group))) return Error(Errc::not_found, "the user is not in the group");
    if (!member->disabled()) TRY_OK(check_not_mapped(data.tenant, *left, *member));  // IAM deletes only users without groups
    remove(*data.users.edit(user)->mutable_groups(), to_lower(group));
    return {};
  });
}

}  // namespace gabion::gateway::iam
