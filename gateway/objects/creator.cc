#include "gateway/objects/creator.h"

#include <algorithm>

#include "gateway/iam/directory.h"
#include "gateway/iam/stand_in.h"
#include "gateway/objects/call.h"
#include "gateway/objects/container.pb.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::pair<Creator::Kind, iam::StandInRights> kKeystoneCreators[] = {
    {Creator::KEYSTONE_GUEST, iam::StandInRights::none},
    {Creator::KEYSTONE_READER, iam::StandInRights::read},
    {Creator::KEYSTONE_OPERATOR, iam::StandInRights::full}};

Creator::Kind creator_kind(const iam::Identity* who, std::string_view tenant) {
  using Kind = iam::Identity::Kind;
  if (who == nullptr || who->issued_us || who->kind == Kind::role) return Creator::UNTRACEABLE;
  if (who->kind == Kind::root && who->session.empty() && who->tenant == tenant) return Creator::OWN_ROOT;
  if (who->kind != Kind::federated) return Creator::IAM;
  for (const auto& [kind, rights] : kKeystoneCreators) {
    if (rights == iam::account_rights(*who)) return kind;
  }
  return Creator::UNTRACEABLE;
}

iam::IdentityPtr find_in_own_tenant(const iam::Directory& directory, const Creator& creator) {
  for (const auto& [kind, rights] : kKeystoneCreators) {
    if (kind == creator.kind()) return iam::make_stand_in(directory, creator.tenant(), creator.id(), rights);
  }
  const iam::TenantPtr home = directory.tenant(creator.tenant());
  if (creator.kind() != Creator::IAM || !home) return nullptr;
  if (creator.access_key().empty()) return home->identity(creator.id());
  const auto key = directory.find(creator.access_key(), {});
  return key && key->identity->id == creator.id() ? key->identity : nullptr;
}

}  // namespace

std::string creator_record(const Call& call, std::string_view tenant) {
  const iam::Identity* const who = call.identity.get();
  Creator out;
  out.set_kind(creator_kind(who, tenant));
  if (who != nullptr && out.kind() != Creator::UNTRACEABLE && out.kind() != Creator::OWN_ROOT) {
    out.set_tenant(std::string(policy::account_in(who->arn).value_or(who->tenant)));
    out.set_id(who->id);
    if (!who->session.empty()) out.set_access_key(call.access_key);
    out.set_as_member(out.tenant() != who->tenant);
  }
  return out.SerializeAsString();
}

iam::IdentityPtr find_creator(const iam::Directory& directory, std::string_view record, std::string_view tenant) {
  const iam::TenantPtr owner = directory.tenant(tenant);
  Creator creator;
  if (!owner || !creator.ParseFromArray(record.data(), static_cast<int>(record.size()))) return nullptr;
  if (creator.kind() == Creator::OWN_ROOT) return owner->identity(owner->data().tenant.id());
  iam::IdentityPtr found = find_in_own_tenant(directory, creator);
  if (!found || !creator.as_member()) return found;
  auto member = std::make_shared<iam::Identity>(*found);
  member->tenant = tenant;
  member->account = owner->data().tenant.id();
  return member;
}

iam::IdentityPtr find_link_creator(const iam::Directory& directory, const metadata::Version& version, std::string_view tenant) {
  const auto record = std::ranges::find(version.headers(), kLinkCreatorHeader, &metadata::Pair::name);
  if (record != version.headers().end()) return find_creator(directory, record->value(), tenant);
  // A POST sets the target of a dynamic large object, and leaves its writer.
  if (version.link().kind() == metadata::LINK_DYNAMIC && version.posted_us() != 0) return nullptr;
  const iam::TenantPtr owner = directory.tenant(tenant);
  if (!owner || (!version.owner().empty() && version.owner() != tenant)) return nullptr;
  return owner->identity(version.writer().empty() ? owner->data().tenant.id() : version.writer());
}

}  // namespace gabion::gateway::objects
