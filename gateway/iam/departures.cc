#include "gateway/iam/departures.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "gateway/iam/changed_entities.h"
#include "gateway/iam/namesakes.h"

namespace gabion::gateway::iam {
namespace {

void record_active_keys(const User& user, User& out) {
  out.clear_keys();
  for (const AccessKey& key : user.keys()) {
    if (key.inactive() || key.policy().empty()) continue;
    AccessKey& kept = *out.add_keys();
    kept.set_id(key.id());
    if (!key.device()) kept.set_policy(key.policy());
  }
}

// It has no secrets, and names groups by their ids.
User rights_at_departure(const TenantData& data, const User& user) {
  if (user.has_at_departure()) return user.at_departure();
  User out;
  for (const std::string& name : user.groups()) {
    if (const Group* const group = data.groups.find(name)) out.add_groups(group->id());
  }
  *out.mutable_stays() = user.stays();
  *out.mutable_policies() = user.policies();
  *out.mutable_attached() = user.attached();
  *out.mutable_tags() = user.tags();
  out.set_boundary(user.boundary());
  record_active_keys(user, out);
  return out;
}

User former_user(const TenantData& data, const User& user) {
  User out;
  out.set_id(user.id());
  out.set_name(user.name());
  out.set_path(user.path());
  out.set_display_name(user.display_name());
  out.set_namesakes(user.namesakes());
  *out.mutable_former_arns() = user.former_arns();
  *out.mutable_at_departure() = rights_at_departure(data, user);
  return out;
}

// `old`: nullptr for a new user.
User with_history(const TenantData& before, const User* old, User user) {
  if (old == nullptr || !equals_ignoring_case(old->name(), user.name()))
    user.set_namesakes(count_name_holders(before, user.name()));
  if (old == nullptr) return user;
  if (old->name() != user.name() || old->path() != user.path()) {
    std::string former = stored_arns(before.tenant.name(), *old).front();
    if (std::ranges::count(user.former_arns(), former) == 0) user.add_former_arns(std::move(former));
  }
  if (user.disabled()) {
    *user.mutable_at_departure() = rights_at_departure(before, *old);
    record_active_keys(user, *user.mutable_at_departure());  // a stolen device is often revoked after the user is locked out
  } else {
    user.clear_at_departure();
  }
  return user;
}

}  // namespace

bool record_user_changes(const TenantView& before, TenantData& after) {
  const auto changes = changed_entities(before.data().users, after.users);
  std::map<std::string, const User*> deleted;
  for (const auto& change : changes) {
    if (change.before != nullptr) deleted.emplace(change.before->id(), change.before);
  }
  std::vector<User> amended;
  for (const auto& change : changes) {
    if (change.after == nullptr) continue;
    deleted.erase(change.after->id());
    User user = with_history(before.data(), before.user(change.after->id()), *change.after);
    if (user.SerializeAsString() != change.after->SerializeAsString()) amended.push_back(std::move(user));
  }
  for (User& user : amended) after.users.put(std::move(user));
  for (const auto& [id, user] : deleted)
    after.former.put(to_lower(id), std::make_shared<const User>(former_user(before.data(), *user)));
  return !amended.empty() || !deleted.empty();
}

TenantData with_leaver_present(const TenantView& tenant, const User& leaver) {
  TenantData data = tenant.data();
  User user = former_user(data, leaver);
  const User& then = user.at_departure();
  for (const std::string& id : then.groups()) {
    const Group* const group = tenant.group(id);
    if (group == nullptr) continue;
    user.add_groups(to_lower(group->name()));
    if (group->disabled()) data.groups.edit(group->name())->clear_disabled();
  }
  for (const std::string& arn : then.attached()) {
    if (tenant.policy(arn)) user.add_attached(arn);
  }
  if (tenant.policy(then.boundary())) user.set_boundary(then.boundary());
  *user.mutable_stays() = then.stays();
  *user.mutable_policies() = then.policies();
  *user.mutable_tags() = then.tags();
  if (tenant.user(leaver.id()) != nullptr) data.users.erase(leaver.name());
  data.users.put("#leaver", std::make_shared<const User>(std::move(user)));  // a namesake may have the name
  return data;
}

}  // namespace gabion::gateway::iam
