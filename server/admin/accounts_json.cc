#include "server/admin/accounts_json.h"

#include <algorithm>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
using boost::json::array;
using boost::json::object;

template <class Texts>
array array_of(const Texts& texts) {
  array out;
  for (const auto& text : texts) out.push_back(boost::json::string(text));
  return out;
}

template <class T>
void add_holders(array& out, std::string_view kind, const iam::Named<T>& entities, std::string_view arn) {
  for (const auto& [name, entity] : entities.all()) {
    const auto& attached = entity->attached();
    if (std::find(attached.begin(), attached.end(), arn) == attached.end()) continue;
    out.push_back(boost::json::string(std::string(kind).append("/").append(entity->name())));
  }
}

template <class Entity>
array inline_policies_of(const Entity& entity) {
  array out;
  for (const iam::InlinePolicy& policy : entity.policies()) out.push_back(boost::json::string(policy.name()));
  return out;
}

array holders_of(const iam::TenantView& tenant, std::string_view arn) {
  array out;
  add_holders(out, "user", tenant.data().users, arn);
  add_holders(out, "group", tenant.data().groups, arn);
  add_holders(out, "role", tenant.data().roles, arn);
  return out;
}

}  // namespace

object tenant_json(const iam::TenantView& tenant) {
  const iam::TenantData& data = tenant.data();
  object out;
  out["name"] = data.tenant.name();
  out["id"] = data.tenant.id();
  out["state"] = data.tenant.suspended() ? "suspended" : "active";
  if (data.tenant.created_us() != 0) out["created"] = iso_date(data.tenant.created_us());
  out["storageClass"] = class_text(data.tenant.storage_class());
  if (!data.tenant.names_of().empty()) out["sharesNamesWith"] = data.tenant.names_of();
  if (!data.tenant.email().empty()) out["email"] = data.tenant.email();
  out["blocksPublicAccess"] = !data.tenant.public_access().empty();
  out["users"] = data.users.size();
  out["groups"] = data.groups.size();
  out["roles"] = data.roles.size();
  out["policies"] = data.policies.size();
  return out;
}

object user_json(const iam::TenantView& tenant, const iam::User& user) {
  object out;
  out["name"] = user.name();
  out["id"] = user.id();
  out["arn"] = iam::make_arn(tenant.name(), "user", user.path(), user.name());
  out["state"] = user.disabled() ? "disabled" : "enabled";
  out["created"] = iso_date(user.created_us());
  array groups;
  for (const std::string& name : user.groups()) {
    const iam::Group* const group = tenant.data().groups.find(name);
    groups.push_back(boost::json::string(group == nullptr ? name : group->name()));
  }
  out["groups"] = std::move(groups);
  out["policies"] = array_of(user.attached());
  out["inlinePolicies"] = inline_policies_of(user);
  if (!user.boundary().empty()) out["boundary"] = user.boundary();
  out["keys"] = user.keys_size();
  return out;
}

object user_group_json(const iam::TenantView& tenant, const iam::Group& group) {
  object out;
  out["name"] = group.name();
  out["arn"] = iam::make_arn(tenant.name(), "group", group.path(), group.name());
  array members;
  const std::string known_as = to_lower(group.name());
  for (const auto& [name, user] : tenant.data().users.all()) {
    const auto& groups = user->groups();
    if (std::find(groups.begin(), groups.end(), known_as) != groups.end()) members.push_back(boost::json::string(user->name()));
  }
  out["members"] = std::move(members);
  out["policies"] = array_of(group.attached());
  out["inlinePolicies"] = inline_policies_of(group);
  return out;
}

object role_json(const iam::TenantView& tenant, const iam::Role& role) {
  object out;
  out["name"] = role.name();
  out["id"] = role.id();
  out["arn"] = iam::make_arn(tenant.name(), "role", role.path(), role.name());
  out["created"] = iso_date(role.created_us());
  out["policies"] = array_of(role.attached());
  out["inlinePolicies"] = inline_policies_of(role);
  out["trust"] = role.trust();
  if (role.revoked_us() != 0) out["revokedBefore"] = iso_date(role.revoked_us());
  return out;
}

object key_json(const iam::AccessKey& key, const std::string& owner, iam::LastUse::When used) {
  object out;
  out["accessKey"] = key.id();
  out["user"] = owner.empty() ? "root" : owner;
  out["root"] = owner.empty();
  out["state"] = key.inactive() ? "disabled" : "enabled";
  out["created"] = iso_date(key.created_us());
  if (used.us != 0) out["lastUsed"] = iso_date(used.us);
  if (!key.description().empty()) out["description"] = key.description();
  if (key.device()) out["device"] = true;
  if (!key.policy().empty()) out["policy"] = key.policy();
  return out;
}

object new_key_json(const iam::NewKey& key, const std::string& tenant) {
  object out;
  out["tenant"] = tenant;
  out["user"] = key.owner.empty() ? "root" : key.owner;
  out["accessKey"] = key.id;
  out["secretKey"] = key.secret;
  return out;
}

object policy_json(const iam::TenantView& tenant, const iam::ManagedPolicy& policy, Document document) {
  const std::string arn = iam::make_arn(tenant.name(), "policy", policy.path(), policy.name());
  object out;
  out["name"] = policy.name();
  out["arn"] = arn;
  out["description"] = policy.description();
  out["version"] = policy.current();
  out["attachedTo"] = holders_of(tenant, arn);
  for (const iam::PolicyVersion& version : policy.versions()) {
    if (document == Document::with && version.number() == policy.current()) out["document"] = version.document();
  }
  return out;
}

object builtin_json(const iam::TenantView& tenant, std::string_view arn, Document document) {
  const iam::BuiltinPolicy& policy = *iam::find_builtin(arn);
  object out;
  out["name"] = policy.name;
  out["arn"] = arn;
  out["description"] = policy.description;
  out["version"] = 1;
  out["attachedTo"] = holders_of(tenant, arn);
  if (document == Document::with) out["document"] = policy.document;
  return out;
}

}  // namespace gabion::serve
