#include "gateway/iam/tenant_view.h"

#include <algorithm>

#include "common/log.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "gateway/iam/namesakes.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam {
namespace {

PolicyPtr parse_document(const std::string& document, bool& sound) {
  auto policy = policy::parse_large(document);
  if (policy) return *std::move(policy);
  sound = false;
  return nullptr;
}

// A key with a policy of its own is a service account: it may do what both that and its owner's policies allow.
IdentityPtr narrowed(const IdentityPtr& owner, const std::string& key, const PolicyPtr& policy, bool device) {
  auto identity = std::make_shared<Identity>(*owner);
  if (owner->kind != Identity::Kind::root) identity->kind = Identity::Kind::service;
  identity->name = key;
  identity->session.push_back(policy);
  identity->device = device;
  identity->operates = false;
  return identity;
}

}  // namespace

const std::string& current_document(const ManagedPolicy& policy) {
  static const std::string none;
  for (const PolicyVersion& version : policy.versions()) {
    if (version.number() == policy.current()) return version.document();
  }
  return none;
}

void TenantView::add_keys(Parsed& out, const google::protobuf::RepeatedPtrField<AccessKey>& keys, const SecretBox& box) {
  for (const AccessKey& key : keys) {
    if (key.inactive()) continue;
    auto secret = box.open(key.secret(), key.id());
    bool sound = secret.has_value();
    PolicyPtr narrowing = key.policy().empty() ? nullptr : parse_document(key.policy(), sound);
    if (sound) out.keys.push_back({key.id(), *std::move(secret), std::move(narrowing), key.device()});
    else LOG(error, "iam", "rejecting an access key that cannot be read", field("access_key", key.id()));
  }
}

template <class T>
TenantView::Parsed TenantView::parse(const T& entity, const SecretBox& box) {
  Parsed out;
  if constexpr (std::is_same_v<T, ManagedPolicy>) {
    out.policies.push_back(parse_document(current_document(entity), out.sound));
  } else {
    for (const InlinePolicy& policy : entity.policies()) out.policies.push_back(parse_document(policy.document(), out.sound));
  }
  if constexpr (std::is_same_v<T, User>) add_keys(out, entity.keys(), box);
  if (!out.sound) {
    LOG(error, "iam", "cannot parse a policy: denying all access for its principals", field("of", entity.name()));
  }
  return out;
}

template <class T>
void TenantView::parse_all(const Named<T>& entities, const SecretBox& box, const TenantView* before) {
  for (const auto& [name, entity] : entities.all()) {
    ParsedPtr& parsed = parsed_[entity.get()];
    if (before != nullptr) {
      // `before` holds the entity, so nothing else can have its address.
      if (const auto known = before->parsed_.find(entity.get()); known != before->parsed_.end()) parsed = known->second;
    }
    if (!parsed) parsed = std::make_shared<const Parsed>(parse(*entity, box));
  }
}

TenantView::TenantView(TenantData data, const SecretBox& box, const TenantView* before) : data_(std::move(data)) {
  for (const auto& [name, entity] : data_.users.all()) users_.emplace(entity->id(), entity.get());
  for (const auto& [name, entity] : data_.groups.all()) groups_.emplace(entity->id(), entity.get());
  parse_all(data_.policies, box, before);
  parse_all(data_.groups, box, before);
  parse_all(data_.roles, box, before);
  parse_all(data_.users, box, before);
  for (const auto& [name, policy] : data_.policies.all()) {
    const Parsed& parsed = *parsed_.at(policy.get());
    if (parsed.sound) managed_[make_arn(this->name(), "policy", policy->path(), policy->name())] = parsed.policies.front();
  }
  const TenantView* const same = before != nullptr && shares_with(*before) ? before : nullptr;
  make_identities(data_.users, Identity::Kind::user, "user", same);
  make_identities(data_.roles, Identity::Kind::role, "role", same);
  // The cluster is operated with the credentials that its nodes are given, alone: those are good without news of the records,
  // and a key from here that was deleted may still be known where the news do not arrive.
  auto root = std::make_shared<Identity>(*root_of(this->name(), data_.tenant.id()));
  root->operates = false;
  root->suspended = is_suspended(data_.tenant);
  identities_[root->id] = root;
  Parsed keys;
  add_keys(keys, data_.tenant.keys(), box);
  add_keys(keys, root);
  add_admin_keys(box);
}

void TenantView::add_admin_keys(const SecretBox& box) {
  for (const AdminKey& key : data_.tenant.admin_keys()) {
    auto secret = box.open(key.key().secret(), key.key().id());
    if (!secret) LOG(error, "iam", "rejecting an admin key that cannot be read", field("name", key.name()));
    if (!secret) continue;
    auto identity = std::make_shared<Identity>();
    identity->kind = Identity::Kind::service;
    identity->tenant = name();
    identity->id = key.key().id();
    identity->name = key.name();
    identity->arn = make_arn(name(), "admin-key", "/", key.name());
    identity->admin_permissions.assign(key.permissions().begin(), key.permissions().end());
    admin_keys_.push_back({key.key().id(), *std::move(secret), std::move(identity)});
    if (key.expires_us() != 0) admin_keys_.back().expires_us = key.expires_us();
  }
}

// Identities that were made from an entity then are still right.
bool TenantView::shares_with(const TenantView& before) const {
  return before.data_.groups.all() == data_.groups.all() && before.data_.policies.all() == data_.policies.all() &&
         is_suspended(before.data_.tenant) == is_suspended(data_.tenant);
}

IdentityPtr TenantView::identity(std::string_view id) const {
  return is_suspended(data_.tenant) ? nullptr : identity_even_if_suspended(id);
}

IdentityPtr TenantView::identity_even_if_suspended(std::string_view id) const {
  const auto it = identities_.find(std::string(id));
  return it == identities_.end() ? nullptr : it->second;
}

const User* TenantView::user(std::string_view id) const {
  const auto found = users_.find(id);
  return found == users_.end() ? nullptr : found->second;
}

const Group* TenantView::group(std::string_view id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second;
}

PolicyPtr TenantView::policy(std::string_view arn) const {
  if (PolicyPtr builtin = parsed_builtin(arn)) return builtin;
  const auto it = managed_.find(std::string(arn));
  return it == managed_.end() ? nullptr : it->second;
}

template <class T>
bool TenantView::collect(const T& entity, Identity& identity) const {
  const Parsed& parsed = *parsed_.at(&entity);
  identity.policies.insert(identity.policies.end(), parsed.policies.begin(), parsed.policies.end());
  for (const std::string& arn : entity.attached()) {
    identity.policies.push_back(policy(arn));
    if (!identity.policies.back()) return false;
  }
  return parsed.sound;
}

template <class T>
IdentityPtr TenantView::make_identity(const T& entity, Identity::Kind kind, std::string_view kind_name) const {
  auto identity = std::make_shared<Identity>();
  identity->kind = kind;
  identity->suspended = is_suspended(data_.tenant);
  identity->tenant = name();
  identity->account = data_.tenant.id();
  identity->id = entity.id();
  identity->name = entity.name();
  identity->arn = make_arn(name(), kind_name, entity.path(), entity.name());
  identity->principals = {identity->arn};
  for (const Tag& tag : entity.tags()) identity->tags.emplace_back(to_lower(tag.key()), tag.value());
  bool sound = collect(entity, *identity);
  if constexpr (std::is_same_v<T, User>) {
    if (entity.namesakes() != 0 || !entity.former_arns().empty()) identity->stored_principals = stored_arns(name(), entity);
    for (const std::string& group_name : entity.groups()) {
      const Group* const group = data_.groups.find(group_name);
      sound = sound && group != nullptr && collect(*group, *identity);
      if (group != nullptr) identity->groups.push_back(group->id());
    }
  } else if (entity.namesakes() != 0) {
    identity->stored_principals = {stored_arn(identity->arn, entity.namesakes())};
  }
  if (!entity.boundary().empty()) {
    identity->boundary = policy(entity.boundary());
    sound = sound && identity->boundary != nullptr;
  }
  if (sound) return identity;
  LOG(error, "iam", "denying all access for principal: cannot parse its policy", field("arn", identity->arn));
  return nullptr;
}

template <class T>
void TenantView::make_identities(const Named<T>& entities, Identity::Kind kind, std::string_view kind_name,
                                 const TenantView* before) {
  for (const auto& [name, entity] : entities.all()) {
    if constexpr (std::is_same_v<T, User>) {
      // As in MinIO, a disabled group locks its members out. Leaving out its policies could lift a Deny.
      const auto is_disabled = [this](const std::string& of) {
        const Group* const group = data_.groups.find(of);
        return group != nullptr && group->disabled();
      };
      if (entity->disabled() || std::ranges::any_of(entity->groups(), is_disabled)) continue;
    }
    IdentityPtr identity;
    if (before != nullptr && before->parsed_.contains(entity.get())) identity = before->identity_even_if_suspended(entity->id());
    if (!identity) identity = make_identity(*entity, kind, kind_name);
    if (!identity) continue;
    add_keys(*parsed_.at(entity.get()), identity);
    identities_[entity->id()] = std::move(identity);
  }
}

void TenantView::add_keys(const Parsed& parsed, const IdentityPtr& owner) {
  for (const Parsed::Key& key : parsed.keys) {
    keys_.push_back({key.id, key.secret, key.narrowing ? narrowed(owner, key.id, key.narrowing, key.device) : owner});
  }
}

}  // namespace gabion::gateway::iam
