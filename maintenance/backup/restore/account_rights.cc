// keep_common_credentials() of rights.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <type_traits>
#include <utility>

#include "common/text.h"
#include "gateway/data/keys/key_records.pb.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/record_names.h"
#include "gateway/iam/tenant_state.h"
#include "gateway/objects/container.pb.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/statements.h"

namespace gabion::backup::restore {
namespace {

namespace iam = gateway::iam;

constexpr const char* kDenialsPolicy = "DeniedByRestore";
// A policy needs a statement.
constexpr const char* kPolicyWithoutEffect =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","NotAction":"*","Resource":"*"}]})";
constexpr const char* kTrustNobody =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sts:*"}]})";

template <class Visit>
void for_each_entity_kind(iam::TenantData& data, const Visit& visit) {
  visit("user", data.users);
  visit("group", data.groups);
  visit("role", data.roles);
  visit("policy", data.policies);
  visit("device", data.devices);
  visit("provider", data.providers);
}

// By id.
std::map<std::string, iam::TenantData> read_tenants(const Snapshot& snapshot) {
  std::map<std::string, iam::TenantData> tenants;
  for (const metadata::Record& record : snapshot.accounts()) {
    const iam::RecordName name = iam::parse_record_name(record.key());
    if (name.kind == "gone") continue;
    iam::TenantData& data = tenants[std::string(name.tenant)];
    if (name.kind == "tenant" && !data.tenant.ParseFromString(record.value())) data.tenant.Clear();
    for_each_entity_kind(data, [&]<class Entity>(std::string_view kind, iam::Named<Entity>& entities) {
      Entity entity;
      if (kind != name.kind || !entity.ParseFromString(record.value())) return;
      entities.put(std::string(name.name), std::make_shared<const Entity>(std::move(entity)));
    });
  }
  return tenants;
}

void write_tenants(std::map<std::string, iam::TenantData> tenants, Snapshot& snapshot) {
  std::map<std::string, std::string> values;
  for (metadata::Record& record : std::exchange(*snapshot.mutable_accounts(), {})) values[record.key()] = record.value();
  for (auto& [id, data] : tenants) {
    if (values.contains(iam::tenant_record(id))) values[iam::tenant_record(id)] = data.tenant.SerializeAsString();
    for_each_entity_kind(data, [&](std::string_view kind, const auto& entities) {
      for (const auto& [name, entity] : entities.all()) values[iam::entity_record(kind, id, name)] = entity->SerializeAsString();
    });
  }
  for (auto& [key, value] : values) {
    metadata::Record& record = *snapshot.add_accounts();
    record.set_key(key);
    record.set_value(std::move(value));
  }
}

// Returns whether it has erased any.
template <class Items, class Predicate>
bool erase_items(Items& items, Predicate is_erased) {
  const auto size = items.size();
  items.erase(std::remove_if(items.begin(), items.end(), is_erased), items.end());
  return items.size() != size;
}

// Without their Sids, which must be unique in a policy.
Statements unnamed_statements(const std::string& policy) {
  Statements out;
  for (boost::json::value& statement : statements_of(policy)) {
    if (statement.is_object()) statement.get_object().erase("Sid");
    add_statement(out, statement);
  }
  return out;
}

// Of a user, group or role, including those that a user has through its groups.
template <class Holder>
void collect_denials(const iam::TenantData& data, const Holder& holder, Statements& out) {
  const auto add = [&out](const std::string& policy) {
    for (const boost::json::value& statement : unnamed_statements(policy)) {
      if (is_denial(statement)) add_statement(out, statement);
    }
  };
  for (const iam::InlinePolicy& policy : holder.policies()) add(policy.document());
  for (const std::string& arn : holder.attached()) {
    if (const iam::BuiltinPolicy* const builtin = iam::find_builtin(arn)) add(std::string(builtin->document));
    if (const iam::ManagedPolicy* const policy = iam::find_policy(data, arn)) add(iam::current_document(*policy));
  }
  if constexpr (std::is_same_v<Holder, iam::User>) {
    for (const std::string& name : holder.groups()) {
      if (const iam::Group* const group = data.groups.find(name)) collect_denials(data, *group, out);
    }
  }
}

bool is_in_disabled_group(const iam::TenantData& data, const iam::User& user) {
  return std::ranges::any_of(user.groups(), [&data](const std::string& name) {
    const iam::Group* const group = data.groups.find(name);
    return group != nullptr && group->disabled();
  });
}

// A first sign-in at an OpenID provider records the account, and binds nobody else.
bool has_same_binding(const iam::User& user, const iam::User& later) {
  if (user.external_id() != later.external_id()) return false;
  return iam::openid_of(user).empty() ? user.openid().name() == later.openid().name()
                                      : iam::openid_of(user) == iam::openid_of(later);
}

// Reduces one tenant to the access that its later state has too.
class CommonAccess {
 public:
  CommonAccess(iam::TenantData& data, const iam::TenantData& later, bool tags_matter, std::vector<std::string>& notes)
      : data_(data), earlier_(data), later_(later), tags_matter_(tags_matter), notes_(notes) {}

  // In this order, as the denials of each depend on those before it.
  void reduce() {
    reduce_tenant(data_.tenant, later_.tenant);
    reduce_all(data_.policies, later_.policies);
    reduce_all(data_.groups, later_.groups);
    reduce_all(data_.roles, later_.roles);
    reduce_all(data_.users, later_.users);
    reduce_all(data_.providers, later_.providers);
    reduce_second_factors();
  }

 private:
  template <class... Arguments>
  void note(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    notes_.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
  }
  std::string tenant_name() const { return data_.tenant.name().empty() ? std::string(iam::kDefaultTenant) : data_.tenant.name(); }
  std::string label(std::string_view kind, std::string_view name) const {
    return fmt::format("the {} {}/{}", kind, tenant_name(), name);
  }

  // Users and groups can be renamed. The others are known to policies by their names.
  template <class Entity>
  void reduce_all(iam::Named<Entity>& entities, const iam::Named<Entity>& later) {
    const auto identity = [](const Entity& entity) {
      if constexpr (std::is_same_v<Entity, iam::ManagedPolicy> || std::is_same_v<Entity, iam::OpenIdProvider>) {
        return to_lower(entity.name());
      } else {
        return entity.id();
      }
    };
    std::map<std::string, const Entity*> successors;
    for (const auto& [name, entity] : later.all()) successors[identity(*entity)] = entity.get();
    for (const auto& [name, earlier] : typename iam::Named<Entity>::Map(entities.all())) {
      reduce(*entities.edit(name), successors[identity(*earlier)]);
    }
  }

  // `later` is nullptr if it was deleted.
  void reduce(iam::ManagedPolicy& policy, const iam::ManagedPolicy* later);
  void reduce(iam::Group& group, const iam::Group* later);
  void reduce(iam::Role& role, const iam::Role* later);
  void reduce(iam::User& user, const iam::User* later);
  void reduce(iam::OpenIdProvider& provider, const iam::OpenIdProvider* later);
  void reduce_tenant(iam::Tenant& tenant, const iam::Tenant& later);
  void reduce_swift_account(iam::Tenant& tenant, const iam::Tenant& later);
  void reduce_sign_in(iam::User& user, const iam::User& later, const std::string& who);
  void reduce_memberships(iam::User& user, const iam::User& later, const std::string& who);
  void reduce_second_factors();
  // Returns whether it has changed `policy`, which becomes `fallback` if no statement is left.
  bool reduce_document(std::string& policy, const std::string& later, const char* fallback, const std::string& what);
  template <class Holder>
  void reduce_keys(Holder& holder, const Holder& later, const std::string& who);
  template <class Holder>
  void reduce_policies(Holder& holder, const Holder& earlier, const Holder& later, const std::string& who);
  // Why the later limits of a user or role cannot be added to its earlier ones. Empty: they can.
  template <class Holder>
  std::string conflict(const Holder& holder, const Holder& later) const;

  iam::TenantData& data_;
  const iam::TenantData earlier_;
  const iam::TenantData& later_;
  const bool tags_matter_;
  std::vector<std::string>& notes_;
};

bool CommonAccess::reduce_document(std::string& policy, const std::string& later, const char* fallback, const std::string& what) {
  if (policy == later) return false;
  const Statements earlier = unnamed_statements(policy), kept = common_statements(earlier, unnamed_statements(later));
  if (kept == earlier) return false;
  note("{} keeps its later restrictions. It was: {}", what, policy);
  policy = kept.empty() ? fallback : policy_of(kept);
  return true;
}

template <class Holder>
void CommonAccess::reduce_keys(Holder& holder, const Holder& later, const std::string& who) {
  for (iam::AccessKey& key : *holder.mutable_keys()) {
    const auto kept = std::ranges::find(later.keys(), key.id(), &iam::AccessKey::id);
    const bool is_kept =
        kept != later.keys().end() && !kept->inactive() && kept->secret() == key.secret() && kept->policy() == key.policy();
    if (is_kept || key.inactive()) continue;
    key.set_inactive(true);
    note("the {} {} of {} is inactive. To undo: gabion admin key enable", key.device() ? "device" : "key", key.id(), who);
  }
}

template <class Holder>
void CommonAccess::reduce_policies(Holder& holder, const Holder& earlier, const Holder& later, const std::string& who) {
  auto& policies = *holder.mutable_policies();
  for (iam::InlinePolicy& policy : policies) {
    const auto found = std::ranges::find(later.policies(), policy.name(), &iam::InlinePolicy::name);
    reduce_document(*policy.mutable_document(), found == later.policies().end() ? "" : found->document(), "",
                    fmt::format("the inline policy {} of {}", policy.name(), who));
  }
  erase_items(policies, [](const iam::InlinePolicy& policy) { return policy.document().empty(); });
  erase_items(*holder.mutable_attached(), [&](const std::string& arn) {
    if (std::ranges::count(later.attached(), arn) != 0) return false;
    note("the policy {} is detached from {}. To undo: gabion admin policy attach", arn, who);
    return true;
  });

  // A denial may be in a policy or group that only one of the two states has.
  Statements missing, present;
  collect_denials(earlier_, earlier, missing);
  collect_denials(later_, later, missing);
  collect_denials(data_, holder, present);
  erase_items(missing, [&](const auto& denial) { return std::ranges::count(present, denial) != 0; });
  if (missing.empty()) return;
  const auto found = std::ranges::find(policies, kDenialsPolicy, &iam::InlinePolicy::name);
  iam::InlinePolicy& denials = found == policies.end() ? *policies.Add() : *found;
  Statements all = unnamed_statements(denials.document());
  all.insert(all.end(), missing.begin(), missing.end());
  denials.set_name(kDenialsPolicy);
  denials.set_document(policy_of(std::move(all)));
  note("{} has the denials of both times in the inline policy {}. To undo: gabion admin policy delete-inline", who,
       kDenialsPolicy);
}

template <class Holder>
std::string CommonAccess::conflict(const Holder& holder, const Holder& later) const {
  if (!later.boundary().empty() && later.boundary() != holder.boundary())
    return "it got the boundary " + later.boundary() + " later";
  const auto is_same = [](const iam::Tag& a, const iam::Tag& b) { return a.key() == b.key() && a.value() == b.value(); };
  if (tags_matter_ && !std::ranges::is_permutation(holder.tags(), later.tags(), is_same)) return "its tags were changed later";
  return {};
}

// One that was deleted had been detached.
void CommonAccess::reduce(iam::ManagedPolicy& policy, const iam::ManagedPolicy* later) {
  const auto current = std::ranges::find(*policy.mutable_versions(), policy.current(), &iam::PolicyVersion::number);
  if (later == nullptr || current == policy.mutable_versions()->end()) return;
  if (reduce_document(*current->mutable_document(), iam::current_document(*later), kPolicyWithoutEffect,
                      label("policy", policy.name()))) {
    current->clear_minio_document();
  }
}

// One that was deleted loses its members.
void CommonAccess::reduce(iam::Group& group, const iam::Group* later) {
  if (later == nullptr) return;
  const std::string who = label("group", group.name());
  reduce_policies(group, iam::Group(group), *later, who);
  if (group.disabled() || !later->disabled()) return;
  group.set_disabled(true);
  note("{} is disabled, which locks its members out. To undo: mc admin group enable", who);
}

void CommonAccess::reduce(iam::Role& role, const iam::Role* later) {
  const std::string who = label("role", role.name());
  const std::string cause = later == nullptr ? "it was deleted later" : conflict(role, *later);
  if (later != nullptr) {
    role.set_revoked_us(std::max(role.revoked_us(), later->revoked_us()));
    reduce_policies(role, iam::Role(role), *later, who);
  }
  if (cause.empty()) {
    reduce_document(*role.mutable_trust(), later->trust(), kTrustNobody, "the trust policy of " + who);
  } else {
    note("{} cannot be assumed, as {}. Its trust policy was: {}", who, cause, role.trust());
    role.set_trust(kTrustNobody);
  }
}

void CommonAccess::reduce(iam::User& user, const iam::User* later) {
  const iam::User earlier = user;
  const std::string who = label("user", user.name());
  std::string cause = "it was deleted later. It has its keys and password of that time";
  if (later != nullptr) {
    reduce_keys(user, *later, who);
    reduce_sign_in(user, *later, who);
    reduce_memberships(user, *later, who);
    reduce_policies(user, earlier, *later, who);
    const bool was_locked = is_in_disabled_group(earlier_, earlier) || is_in_disabled_group(later_, *later);
    cause = conflict(earlier, *later);
    if (was_locked && !is_in_disabled_group(data_, user)) cause = "it was in a disabled group";
    if (!has_same_binding(earlier, *later)) cause = "it was bound to another person later, and keeps that binding";
  }
  // The directory may enable a user only if nothing else speaks against that.
  if (!cause.empty() || (later->disabled() && !later->disabled_by_directory())) {
    user.clear_disabled_by_directory();
  } else if (later->disabled() && !user.disabled()) {
    user.set_disabled_by_directory(true);
  }
  if (cause.empty() && later->disabled()) cause = "it was disabled later";
  if (cause.empty() || user.disabled()) return;
  user.set_disabled(true);
  if (later != nullptr && later->has_at_departure()) *user.mutable_at_departure() = later->at_departure();
  note("{} is disabled, as {}. To undo: gabion admin user enable", who, cause);
}

void CommonAccess::reduce_sign_in(iam::User& user, const iam::User& later, const std::string& who) {
  // A binding that was corrected must not let the other person in again.
  user.set_external_id(later.external_id());
  user.clear_openid();
  if (later.has_openid()) (*user.mutable_openid() = later.openid()).clear_refresh_token();
  // The later password may be an intruder's.
  if (user.has_password() && user.password().verifier() != later.password().verifier()) {
    user.clear_password();
    note("{} needs a new password, as it was changed later: gabion admin user reset", who);
  }
  if (user.contact().confirmed() && (!later.contact().confirmed() || user.contact().address() != later.contact().address())) {
    note("the email address {} of {} is removed, as it was changed later", user.contact().address(), who);
    user.mutable_contact()->clear_address();
    user.mutable_contact()->clear_confirmed();
    user.mutable_contact()->clear_code();
  }
  if (user.is_operator() && !later.is_operator()) {
    user.clear_is_operator();
    note("{} is no operator. To undo: gabion admin user set", who);
  }
}

void CommonAccess::reduce_memberships(iam::User& user, const iam::User& later, const std::string& who) {
  erase_items(*user.mutable_groups(), [&](const std::string& name) {
    const iam::Group* const group = data_.groups.find(name);
    const auto is_same = [&](const std::string& other) {
      const iam::Group* const found = later_.groups.find(other);
      return group != nullptr && found != nullptr && found->id() == group->id();
    };
    if (std::ranges::any_of(later.groups(), is_same)) return false;
    note("{} is not in the group {}. To undo: gabion admin group add", who, name);
    return true;
  });
  // A share link ends with its creator's membership, even if that was given again.
  *user.mutable_stays() = later.stays();
}

void CommonAccess::reduce(iam::OpenIdProvider& provider, const iam::OpenIdProvider* later) {
  erase_items(*provider.mutable_clients(), [&](const std::string& client) {
    if (later != nullptr && std::ranges::count(later->clients(), client) != 0) return false;
    note("{} lacks the client {}", label("identity provider", provider.name()), client);
    return true;
  });
}

// A device that was taken from its user stays in place but accepts no code, as the password alone would be enough without it.
void CommonAccess::reduce_second_factors() {
  std::set<std::string> with_device, remaining;
  for (const auto& [name, user] : later_.users.all()) remaining.insert(user->id());
  for (const auto& [name, device] : earlier_.devices.all()) {
    with_device.insert(device->user());
    const iam::MfaDevice* const later = later_.devices.find(name);
    if (later != nullptr && later->id() == device->id() && later->user() == device->user()) continue;
    if (!remaining.contains(device->user()) || device->last_step() == UINT64_MAX) continue;
    data_.devices.edit(name)->set_last_step(UINT64_MAX);
    note("{} accepts no code, so its user cannot sign in until: gabion admin mfa disable", label("MFA device", device->name()));
  }
  std::map<std::string, std::string> unprotected;
  for (const auto& [name, user] : data_.users.all()) {
    if (!with_device.contains(user->id())) unprotected[user->id()] = user->name();
  }
  for (const auto& [name, device] : later_.devices.all()) {
    const auto user = unprotected.find(device->user());
    if (user == unprotected.end()) continue;
    iam::MfaDevice added = *device;
    const iam::MfaDevice* const namesake = data_.devices.find(name);
    if (namesake != nullptr && !namesake->user().empty()) added.set_name(device->id());
    note("{} needs the MFA device {}, which was enabled later. To undo: gabion admin mfa disable", label("user", user->second),
         added.name());
    data_.devices.put(std::move(added));
  }
}

void CommonAccess::reduce_swift_account(iam::Tenant& tenant, const iam::Tenant& later) {
  gateway::objects::Account account, last;
  if (!account.ParseFromString(tenant.swift())) return;
  if (!last.ParseFromString(later.swift())) last.Clear();
  const auto keep_common = [](auto& entries, const auto& others) {
    return erase_items(entries, [&](const std::string& entry) { return std::ranges::count(others, entry) == 0; });
  };
  bool has_changed = erase_items(*account.mutable_metadata(), [&](const metadata::Pair& pair) {
    const auto is_same = [&](const metadata::Pair& kept) { return kept.name() == pair.name() && kept.value() == pair.value(); };
    return pair.name().starts_with("temp-url-key") && std::ranges::none_of(last.metadata(), is_same);
  });
  has_changed |= keep_common(*account.mutable_admins(), last.admins());
  has_changed |= keep_common(*account.mutable_writers(), last.writers());
  has_changed |= keep_common(*account.mutable_readers(), last.readers());
  if (!has_changed) return;
  tenant.set_swift(account.SerializeAsString());
  note("the Swift account {} lacks the ACL entries or TempURL keys that were changed later", tenant_name());
}

void CommonAccess::reduce_tenant(iam::Tenant& tenant, const iam::Tenant& later) {
  const std::string who = "the tenant " + tenant_name();
  reduce_keys(tenant, later, who);
  erase_items(*tenant.mutable_admin_keys(), [&](const iam::AdminKey& key) {
    const auto is_same = [&key](const iam::AdminKey& kept) { return kept.key().id() == key.key().id(); };
    if (std::ranges::any_of(later.admin_keys(), is_same)) return false;
    note("the admin key {} is left out. For a new one: gabion admin admin-key create", key.name());
    return true;
  });
  if (iam::is_suspended(later) && !iam::is_suspended(tenant)) {
    tenant.set_suspended(true);
    note("{} is suspended, as it was suspended or deleted later. To undo: gabion admin tenant resume", who);
  }
  if (later.read_only() && !tenant.read_only()) {
    tenant.set_read_only(true);
    note("{} is read-only. To undo: gabion admin tenant resume", who);
  }
  if (std::string block = both_blocks(tenant.public_access(), later.public_access()); block != tenant.public_access()) {
    tenant.set_public_access(std::move(block));
    note("{} keeps its later public access block", who);
  }
  reduce_swift_account(tenant, later);
  // The later settings may name an intruder's server.
  if (tenant.has_ldap() && tenant.ldap().SerializeAsString() != later.ldap().SerializeAsString()) {
    note(
        "the LDAP settings of {}, for {} with the base {} and the filter {}, were changed later and are left out. Nobody signs "
        "in "
        "through the directory until: gabion admin ldap set",
        who, tenant.ldap().url(), tenant.ldap().base(), tenant.ldap().user_filter());
    tenant.clear_ldap();
  }
  // The later members of disks and the users' stays in groups are numbered by these.
  tenant.set_group_changes(std::max(tenant.group_changes(), later.group_changes()));
  tenant.set_departures(std::max(tenant.departures(), later.departures()));
}

// A deletion that was scheduled later is not, as it may be an intruder's.
void keep_keys_disabled(Snapshot& snapshot, const Snapshot& later, std::vector<std::string>& notes) {
  for (const SavedKey& last : later.keys()) {
    if (last.state() == gateway::data::KEY_ENABLED || last.state() == gateway::data::KEY_DESTROYED) continue;
    for (SavedKey& key : *snapshot.mutable_keys()) {
      const bool is_same = key.tenant() == last.tenant() && key.name() == last.name() && key.created_us() == last.created_us();
      if (!is_same || key.state() != gateway::data::KEY_ENABLED) continue;
      key.set_state(gateway::data::KEY_DISABLED);
      notes.push_back(fmt::format("the encryption key {}{}{} is disabled. To undo: gabion admin kms enable", key.tenant(),
                                  key.name().empty() ? "" : "/", key.name()));
    }
  }
}

bool mentions_principal_tags(const Snapshot& snapshot) {
  return to_lower(snapshot.SerializeAsString()).find("aws:principaltag") != std::string::npos;
}

}  // namespace

std::vector<std::string> keep_common_credentials(Snapshot& snapshot, const Snapshot& later) {
  std::vector<std::string> notes;
  auto tenants = read_tenants(snapshot), successors = read_tenants(later);
  const bool tags_matter = mentions_principal_tags(snapshot) || mentions_principal_tags(later);
  for (auto& [id, data] : tenants) {
    // The default tenant needs no record. Of another one that `later` lacks, only the deletion is known.
    if (id != iam::kDefaultTenant && !successors.contains(id)) (successors[id] = data).tenant.set_suspended(true);
    CommonAccess(data, successors[id], tags_matter, notes).reduce();
  }
  write_tenants(std::move(tenants), snapshot);
  keep_keys_disabled(snapshot, later, notes);
  return notes;
}

}  // namespace gabion::backup::restore
