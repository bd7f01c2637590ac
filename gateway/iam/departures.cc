#include "gateway/iam/departures.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/crypto/digest.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/changed_entities.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/policy/policy.h"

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

SharedPolicies shared_policies_of(const TenantView& tenant, const User& user) {
  SharedPolicies out;
  std::set<std::string> digests;
  const auto add = [&](std::string label, const std::string& text, bool is_limit) {
    const auto [digest, is_new] = digests.insert(sha256(as_bytes(text)));
    if (!is_new || !is_limit) return;
    SharedPolicies::Limit& limit = *out.add_limits();
    limit.set_label(std::move(label));
    limit.set_digest(*digest);
  };
  const auto text_at = [&](const std::string& arn) {
    const ManagedPolicy* const own = find_policy(tenant.data(), arn);
    return own != nullptr ? current_document(*own) : arn;  // built-in policies do not change
  };
  const auto add_attached = [&](const auto& holder) {
    for (const std::string& arn : holder.attached()) {
      const PolicyPtr parsed = tenant.policy(arn);
      add("the policy " + arn.substr(arn.rfind('/') + 1), text_at(arn), !parsed || parsed->has_deny());
    }
  };
  add_attached(user);
  for (const std::string& name : user.groups()) {
    const Group* const group = tenant.data().groups.find(name);
    if (group == nullptr) continue;
    add_attached(*group);
    for (const InlinePolicy& each : group->policies()) {
      const auto parsed = policy::parse_large(each.document());
      add(fmt::format("the policy {} of the group {}", each.name(), name), each.document(), !parsed || (*parsed)->has_deny());
    }
  }
  if (!user.boundary().empty()) add("the permissions boundary", "boundary " + text_at(user.boundary()), true);
  out.set_digest(sha256(as_bytes(fmt::format("{}", fmt::join(digests, "")))));
  return out;
}

// It has no secrets, and names groups by their ids.
User rights_at_departure(const TenantView& tenant, const User& user) {
  if (user.has_at_departure()) return user.at_departure();
  const TenantData& data = tenant.data();
  User out;
  if (!user.disabled()) out.set_departure(data.tenant.departures() + 1);
  *out.mutable_shared_policies() = shared_policies_of(tenant, user);
  out.set_name(user.name());
  out.set_namesakes(user.namesakes());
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

void record_sign_in_names(const User& old, User& user) {
  constexpr int kNamesMax = 32;
  auto& names = *user.mutable_former_sign_in_names();
  for (const std::string& name : {old.directory_name(), old.openid().name()}) {
    if (!name.empty() && !signs_in_as(user, name) && std::ranges::count(names, name) == 0) *names.Add() = name;
  }
  names.DeleteSubrange(0, std::max(names.size() - kNamesMax, 0));
}

User former_user(const TenantView& tenant, const User& user) {
  User out;
  out.set_id(user.id());
  out.set_name(user.name());
  out.set_path(user.path());
  out.set_display_name(user.display_name());
  out.set_namesakes(user.namesakes());
  *out.mutable_former_arns() = user.former_arns();
  out.set_created_us(user.created_us());
  out.set_external_id(user.external_id());
  *out.mutable_former_sign_in_names() = user.former_sign_in_names();
  record_sign_in_names(user, out);
  *out.mutable_at_departure() = rights_at_departure(tenant, user);
  return out;
}

// `old`: nullptr for a new user.
User with_history(const TenantView& before, const User* old, User user) {
  if (old == nullptr || !equals_ignoring_case(old->name(), user.name()))
    user.set_namesakes(count_name_holders(before.data(), user.name()));
  if (old == nullptr) return user;
  record_sign_in_names(*old, user);
  if (old->name() != user.name() || old->path() != user.path()) {
    std::string former = stored_arns(before.name(), *old).front();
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

void record_role_changes(const TenantData& before, TenantData& after) {
  for (const auto& change : changed_entities(before.roles, after.roles)) {
    const Role* const earlier = before.former_roles.find(change.name);
    if (change.after == nullptr) {
      Role former;
      former.set_name(change.before->name());
      former.set_namesakes(change.before->namesakes());
      after.former_roles.put(std::move(former));
    } else if (change.before == nullptr && earlier != nullptr) {
      after.roles.edit(change.name)->set_namesakes(earlier->namesakes() + 1);
    }
  }
}

void record_user_changes(const TenantView& before, TenantData& after) {
  const auto changes = changed_entities(before.data().users, after.users);
  std::map<std::string, const User*> deleted;
  for (const auto& change : changes) {
    if (change.before != nullptr) deleted.emplace(change.before->id(), change.before);
  }
  std::vector<User> amended;
  for (const auto& change : changes) {
    if (change.after == nullptr) continue;
    deleted.erase(change.after->id());
    User user = with_history(before, before.user(change.after->id()), *change.after);
    if (user.SerializeAsString() != change.after->SerializeAsString()) amended.push_back(std::move(user));
  }
  const std::uint64_t departure = before.data().tenant.departures() + 1;
  const auto is_leaving = [departure](const User& user) { return user.at_departure().departure() == departure; };
  if (!deleted.empty() || std::ranges::any_of(amended, is_leaving)) after.tenant.set_departures(departure);
  for (User& user : amended) after.users.put(std::move(user));
  for (const auto& [id, user] : deleted) after.former.put(to_lower(id), std::make_shared<const User>(former_user(before, *user)));
}

}  // namespace

void record_principal_changes(const TenantView& before, TenantData& after) {
  record_role_changes(before.data(), after);
  record_user_changes(before, after);
}

PolicyDrift policy_drift(const TenantView& tenant, const User& leaver) {
  if (leaver.at_departure().departure() == 0) return {true, "the leaver's policies were not recorded before the upgrade"};
  const SharedPolicies& then = leaver.at_departure().shared_policies();
  const SharedPolicies now = shared_policies_of(tenant, leaver);
  for (const SharedPolicies::Limit& limit : then.limits()) {
    if (std::ranges::count(now.limits(), limit.digest(), &SharedPolicies::Limit::digest) == 0)
      return {true, limit.label() + " was changed or removed after the departure"};
  }
  return {now.digest() != then.digest(), {}};
}

TenantData with_leaver_present(const TenantView& tenant, const User& leaver) {
  TenantData data = tenant.data();
  User user = former_user(tenant, leaver);
  const User& then = user.at_departure();
  if (then.departure() != 0) {  // a Deny may have the name as a variable
    user.add_former_arns(stored_arns(tenant.name(), leaver).front());
    user.set_name(then.name());
    user.set_namesakes(then.namesakes());
  }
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
