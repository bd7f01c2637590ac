#include "server/admin/accounts/accounts_json.h"

#include <algorithm>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam/provisioning.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
using Names = std::vector<std::string>;

template <class T>
void add_holders(Names& out, std::string_view kind, const iam::Named<T>& entities, std::string_view arn) {
  for (const auto& [name, entity] : entities.all()) {
    const auto& attached = entity->attached();
    if (std::find(attached.begin(), attached.end(), arn) == attached.end()) continue;
    out.push_back(std::string(kind).append("/").append(entity->name()));
  }
}

template <class Entity>
Names inline_policies_of(const Entity& entity) {
  Names out;
  for (const iam::InlinePolicy& policy : entity.policies()) out.push_back(policy.name());
  return out;
}

Names holders_of(const iam::TenantView& tenant, std::string_view arn) {
  Names out;
  add_holders(out, "user", tenant.data().users, arn);
  add_holders(out, "group", tenant.data().groups, arn);
  add_holders(out, "role", tenant.data().roles, arn);
  return out;
}

}  // namespace

doc::Tenant tenant_json(const iam::TenantView& tenant) {
  const iam::TenantData& data = tenant.data();
  doc::Tenant out;
  out.name = data.tenant.name();
  out.id = data.tenant.id();
  out.state = data.tenant.has_deletion() ? doc::TenantState::deleting
              : data.tenant.suspended()  ? doc::TenantState::suspended
              : data.tenant.read_only()  ? doc::TenantState::read_only
                                         : doc::TenantState::active;
  if (data.tenant.created_us() != 0) out.created = doc::Time{data.tenant.created_us()};
  out.storage_class = class_text(data.tenant.storage_class());
  if (!data.tenant.names_of().empty()) out.shares_names_with = data.tenant.names_of();
  if (!data.tenant.email().empty()) out.email = data.tenant.email();
  out.blocks_public_access = !data.tenant.public_access().empty();
  out.users = data.users.size();
  out.groups = data.groups.size();
  out.roles = data.roles.size();
  out.policies = data.policies.size();
  return out;
}

doc::User user_json(const iam::TenantView& tenant, const iam::User& user) {
  doc::User out;
  out.name = user.name();
  out.id = user.id();
  out.display_name = doc::text_if_set(user.display_name());
  out.arn = iam::make_arn(tenant.name(), "user", user.path(), user.name());
  out.state = user.disabled() ? doc::Enablement::disabled : doc::Enablement::enabled;
  out.created = doc::Time{user.created_us()};
  Names groups;
  for (const std::string& name : user.groups()) {
    const iam::Group* const group = tenant.data().groups.find(name);
    groups.push_back(group == nullptr ? name : group->name());
  }
  out.groups = std::move(groups);
  out.policies = Names(user.attached().begin(), user.attached().end());
  out.inline_policies = inline_policies_of(user);
  if (!user.boundary().empty()) out.boundary = user.boundary();
  out.keys = user.keys_size();
  out.source = doc::text_if_set(iam::source_of(user));
  const std::string& at_source = user.directory_name().empty() ? user.openid().name() : user.directory_name();
  if (at_source != user.name()) out.signs_in_as = doc::text_if_set(at_source);
  out.email = doc::text_if_set(user.contact().address());
  if (out.email) out.email_confirmed = user.contact().confirmed();
  if (user.is_operator()) out.operator_ = true;
  return out;
}

doc::Group user_group_json(const iam::TenantView& tenant, const iam::Group& group) {
  doc::Group out;
  out.name = group.name();
  out.display_name = doc::text_if_set(group.display_name());
  out.arn = iam::make_arn(tenant.name(), "group", group.path(), group.name());
  Names members;
  const std::string known_as = to_lower(group.name());
  for (const auto& [name, user] : tenant.data().users.all()) {
    const auto& groups = user->groups();
    if (std::find(groups.begin(), groups.end(), known_as) != groups.end()) members.push_back(user->name());
  }
  out.members = std::move(members);
  if (group.disabled()) out.disabled = true;
  out.policies = Names(group.attached().begin(), group.attached().end());
  out.inline_policies = inline_policies_of(group);
  return out;
}

doc::Role role_json(const iam::TenantView& tenant, const iam::Role& role) {
  doc::Role out;
  out.name = role.name();
  out.id = role.id();
  out.arn = iam::make_arn(tenant.name(), "role", role.path(), role.name());
  out.created = doc::Time{role.created_us()};
  out.policies = Names(role.attached().begin(), role.attached().end());
  out.inline_policies = inline_policies_of(role);
  out.trust = iam::show_principals(tenant.data(), role.trust());
  if (role.revoked_us() != 0) out.revoked_before = doc::Time{role.revoked_us()};
  return out;
}

doc::AccessKey key_json(const iam::AccessKey& key, const std::string& owner, iam::LastUse::When used) {
  doc::AccessKey out;
  out.access_key = key.id();
  out.user = owner.empty() ? "root" : owner;
  out.root = owner.empty();
  out.state = key.inactive() ? doc::Enablement::disabled : doc::Enablement::enabled;
  out.created = doc::Time{key.created_us()};
  if (used.us != 0) out.last_used = doc::Time{used.us};
  if (!key.description().empty()) out.description = key.description();
  if (key.device()) out.device = true;
  if (!key.policy().empty()) out.policy = key.policy();
  return out;
}

doc::NewKey new_key_json(const iam::NewKey& key, const std::string& tenant) {
  doc::NewKey out;
  out.tenant = tenant;
  out.user = key.owner.empty() ? "root" : key.owner;
  out.access_key = key.id;
  out.secret_key = key.secret;
  return out;
}

doc::Policy policy_json(const iam::TenantView& tenant, const iam::ManagedPolicy& policy, Document document) {
  const std::string arn = iam::make_arn(tenant.name(), "policy", policy.path(), policy.name());
  doc::Policy out;
  out.name = policy.name();
  out.arn = arn;
  out.description = policy.description();
  out.version = policy.current();
  out.attached_to = holders_of(tenant, arn);
  for (const iam::PolicyVersion& version : policy.versions()) {
    if (document == Document::with && version.number() == policy.current()) out.document = version.document();
  }
  return out;
}

doc::Policy builtin_json(const iam::TenantView& tenant, std::string_view arn, Document document) {
  const iam::BuiltinPolicy& policy = *iam::find_builtin(arn);
  doc::Policy out;
  out.name = policy.name;
  out.arn = arn;
  out.description = policy.description;
  out.version = 1;
  out.attached_to = holders_of(tenant, arn);
  if (document == Document::with) out.document = policy.document;
  return out;
}

}  // namespace gabion::serve
