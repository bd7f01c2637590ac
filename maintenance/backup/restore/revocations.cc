#include "maintenance/backup/restore/revocations.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "gateway/data/keys/key_records.pb.h"
#include "gateway/iam/tenant_state.h"
#include "gateway/links/link.pb.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/members.pb.h"
#include "maintenance/backup/restore/saved_accounts.h"
#include "maintenance/backup/restore/snapshot.h"

namespace gabion::backup::restore {
namespace {

// Everything that grants or restricts access, by its description, with a value that changes when it does. A grant that is
// switched off has no entry. A restriction always has one, so that adding it counts as a change.
class AccessTable {
 public:
  struct Entry {
    std::string value;
    std::string owner;  // the description of what it belongs to
  };

  explicit AccessTable(const Snapshot& snapshot);
  const std::map<std::string, Entry>& entries() const { return entries_; }

 private:
  void add(const std::string& what, std::string value = {}) { entries_[what] = {std::move(value), {}}; }
  void add_part(std::string_view part, const std::string& owner, std::string value = {}) {
    entries_[fmt::format("{} of {}", part, owner)] = {std::move(value), owner};
  }
  template <class Entity>
  void add_record(const std::string& label, const std::string& value) {
    Entity entity;
    if (entity.ParseFromString(value)) add_entity(label, entity);
  }
  template <class Entity>
  void add_keys(const std::string& label, const Entity& entity);
  template <class Entity>
  void add_policies(const std::string& label, const Entity& entity, std::string boundary);
  void add_entity(const std::string& label, const gateway::iam::Tenant& tenant);
  void add_entity(const std::string& label, const gateway::iam::User& user);
  void add_entity(const std::string& label, const gateway::iam::Group& group);
  void add_entity(const std::string& label, const gateway::iam::Role& role);
  void add_entity(const std::string& label, const gateway::iam::ManagedPolicy& policy);
  void add_entity(const std::string& label, const gateway::iam::MfaDevice& device);
  void add_entity(const std::string& label, const gateway::iam::OpenIdProvider& provider);
  void add_bucket(const metadata::Bucket& bucket);
  void add_members(const std::string& label, const gateway::objects::Members& members);

  const SavedAccounts accounts_;
  std::map<std::string, Entry> entries_;
};

AccessTable::AccessTable(const Snapshot& snapshot) : accounts_(snapshot) {
  namespace iam = gateway::iam;
  for (const metadata::Record& record : snapshot.accounts()) {
    const iam::RecordName name = iam::parse_record_name(record.key());
    const std::string label = accounts_.label(name.kind, name.tenant, name.name);
    if (name.kind == "tenant") add_record<iam::Tenant>(label, record.value());
    if (name.kind == "user") add_record<iam::User>(label, record.value());
    if (name.kind == "group") add_record<iam::Group>(label, record.value());
    if (name.kind == "role") add_record<iam::Role>(label, record.value());
    if (name.kind == "policy") add_record<iam::ManagedPolicy>(label, record.value());
    if (name.kind == "device") add_record<iam::MfaDevice>(label, record.value());
    if (name.kind == "provider") add_record<iam::OpenIdProvider>(label, record.value());
  }
  for (const metadata::Bucket& bucket : snapshot.buckets()) add_bucket(bucket);
  for (const std::string& saved : snapshot.links()) {
    gateway::links::Record link;
    if (!link.ParseFromString(saved)) continue;
    const bool is_used_up = link.has_max_downloads() && link.downloads() >= link.max_downloads();
    if (is_used_up) continue;
    add_part("the share link " + link.id(), "the bucket " + link.disk(),
             fmt::format("{} {}", link.expires_us(), link.verifier()));
  }
  for (const SavedKey& key : snapshot.keys()) {
    // A key that is destroyed stays so.
    if (key.state() != gateway::data::KEY_ENABLED && key.state() != gateway::data::KEY_DESTROYED) continue;
    add(fmt::format("the encryption key {}{}{}", key.tenant(), key.name().empty() ? "" : "/", key.name()));
  }
  for (const SavedRemote& remote : snapshot.remotes()) {
    add("the remote " + remote.name(), fmt::format("{} {} {}", remote.tenant(), remote.url(), remote.access_key()));
  }
}

template <class Entity>
void AccessTable::add_keys(const std::string& label, const Entity& entity) {
  for (const gateway::iam::AccessKey& key : entity.keys()) {
    if (key.inactive()) continue;
    add_part(fmt::format("the {} {}", key.device() ? "device key" : "access key", key.id()), label, key.secret() + key.policy());
  }
}

template <class Entity>
void AccessTable::add_policies(const std::string& label, const Entity& entity, std::string boundary) {
  std::string all = std::move(boundary);
  for (const gateway::iam::InlinePolicy& policy : entity.policies()) all += policy.document();
  for (const std::string& arn : entity.attached()) all.append(" ").append(arn);
  add(label, entity.id());
  add_part("the policies", label, std::move(all));
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::Tenant& tenant) {
  if (gateway::iam::is_suspended(tenant)) return;
  add(label, tenant.id());
  add_keys(label, tenant);
  for (const gateway::iam::AdminKey& key : tenant.admin_keys()) add("the admin key " + key.name(), key.key().id());
  if (!tenant.read_only()) add_part("the write access", label);
  add_part("the public access block", label, tenant.public_access());
  if (!tenant.swift().empty()) add_part("the Swift account settings", label, tenant.swift());
  if (tenant.has_ldap()) add_part("the LDAP settings", label, tenant.ldap().SerializeAsString());
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::User& user) {
  if (user.disabled()) return;
  add_policies(label, user, user.boundary());
  add_keys(label, user);
  if (user.has_password()) add_part("the password", label, user.password().verifier());
  if (user.is_operator()) add_part("the rights of an operator", label);
  if (user.contact().confirmed()) add_part("the email address", label, user.contact().address());
  if (!user.external_id().empty()) add_part("the binding", label, user.external_id());
  if (!user.openid().id().empty()) add_part("the OpenID account", label, user.openid().id());
  for (const std::string& group : user.groups()) add_part("the membership in the group " + group, label);
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::Group& group) {
  add_policies(label, group, group.disabled() ? "disabled" : "");
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::Role& role) {
  add_policies(label, role, role.boundary());
  add_part("the trust policy", label, role.trust());
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::ManagedPolicy& policy) {
  const auto current = std::ranges::find(policy.versions(), policy.current(), &gateway::iam::PolicyVersion::number);
  if (current != policy.versions().end()) add(label, current->document());
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::MfaDevice& device) {
  add(label, device.user() + device.seed());
}

void AccessTable::add_entity(const std::string& label, const gateway::iam::OpenIdProvider& provider) {
  add(label);
  for (const std::string& client : provider.clients()) add_part("the client " + client, label);
}

void AccessTable::add_bucket(const metadata::Bucket& bucket) {
  const auto content = [&bucket](metadata::DocumentKind kind) {
    const std::string* const found = find_document(bucket, kind);
    return found == nullptr ? std::string() : *found;
  };
  const std::string label = "the bucket " + bucket.name();
  add(label, std::to_string(bucket.id()));
  add_part("the policy", label, content(metadata::DOCUMENT_POLICY));
  add_part("the public access block", label, content(metadata::DOCUMENT_PUBLIC_ACCESS));
  const std::string acl = content(metadata::DOCUMENT_ACL) + content(metadata::DOCUMENT_OWNERSHIP);
  if (!acl.empty()) add_part("the ACL settings", label, acl);
  gateway::objects::Container container;
  if (container.ParseFromString(content(metadata::DOCUMENT_SWIFT))) {
    if (!container.read_acl().empty()) add_part("the Swift read ACL", label, container.read_acl());
    if (!container.write_acl().empty()) add_part("the Swift write ACL", label, container.write_acl());
    for (const metadata::Pair& secret : container.secrets()) add_part("the Swift secret " + secret.name(), label, secret.value());
  }
  gateway::objects::Members members;
  if (members.ParseFromString(content(metadata::DOCUMENT_MEMBERS))) add_members(label, members);
}

void AccessTable::add_members(const std::string& label, const gateway::objects::Members& members) {
  const auto add_all = [&](const auto& shared, const std::string& where) {
    for (const gateway::objects::Member& member : shared.members()) {
      const std::string who = accounts_.label_of_id(member.id());
      if (!who.empty()) add_part(fmt::format("{} as a member{}", who, where), label, std::to_string(member.role()));
    }
  };
  add_all(members, "");
  for (const gateway::objects::Share& share : members.shares()) add_all(share, " of the share " + share.label());
  add_part("the rules for links", label, members.has_link_rules() ? "set " + members.link_rules().SerializeAsString() : "");
}

}  // namespace

std::vector<std::string> describe_revocations(const Snapshot& then, const Snapshot& newest) {
  const AccessTable earlier(then), later(newest);
  std::vector<std::string> out;
  for (const auto& [what, entry] : earlier.entries()) {
    if (!entry.owner.empty() && !later.entries().contains(entry.owner)) continue;  // its owner is named
    const auto found = later.entries().find(what);
    if (found == later.entries().end()) {
      out.push_back(what + ": removed or disabled after that time");
    } else if (found->second.value != entry.value) {
      out.push_back(what + ": changed after that time");
    }
  }
  return out;
}

}  // namespace gabion::backup::restore
