#include "gateway/objects/disks/roles.h"

#include <algorithm>

#include "gateway/objects/disks.h"

namespace gabion::gateway::objects {
namespace {

struct RoleAction {
  std::string_view action;
  Role least;
};

constexpr RoleAction kRoleActions[] = {
    {"s3:GetObject", ROLE_READER},
    {"s3:PutObject", ROLE_EDITOR},
    {"s3:ListBucket", ROLE_READER},
    {"s3:ListBucketVersions", ROLE_READER},
    {"s3:GetBucketLocation", ROLE_READER},
    {"s3:GetBucketVersioning", ROLE_READER},
    {"s3:GetObjectVersion", ROLE_READER},
    {"s3:GetObjectAttributes", ROLE_READER},
    {"s3:GetObjectVersionAttributes", ROLE_READER},
    {"s3:RestoreObject", ROLE_READER},
    {"s3:GetObjectTagging", ROLE_READER},
    {"s3:GetObjectVersionTagging", ROLE_READER},
    {"s3:DeleteObject", ROLE_EDITOR},
    {"s3:PutObjectTagging", ROLE_EDITOR},
    {"s3:DeleteObjectTagging", ROLE_EDITOR},
    {"s3:AbortMultipartUpload", ROLE_EDITOR},
    {"s3:ListMultipartUploadParts", ROLE_EDITOR},
    {"s3:ListBucketMultipartUploads", ROLE_EDITOR},
    {"s3:DeleteObjectVersion", ROLE_MANAGER},
    {"s3:GetBucketAcl", ROLE_MANAGER},
    {"s3:PutBucketAcl", ROLE_MANAGER},
    {"s3:GetLifecycleConfiguration", ROLE_MANAGER},
    {"s3:PutLifecycleConfiguration", ROLE_MANAGER},
};

}  // namespace

bool applies_to(const Member& member, const iam::Identity& who) {
  return Role_IsValid(member.role()) && (member.id() == who.id || std::ranges::count(who.groups, member.id()) != 0);
}

std::shared_ptr<const Members> decode_members(std::string_view text) {
  auto out = std::make_shared<Members>();
  if (!out->ParseFromArray(text.data(), static_cast<int>(text.size()))) {
    out->Clear();
    out->mutable_link_rules()->set_least_role(ROLE_NONE);
  }
  return out;
}

Role member_role(const KnownBucket& disk, const iam::Identity& who) {
  if (who.tenant != disk.record.owner() || who.id.empty()) return ROLE_NONE;
  if (who.id == disk.record.home_of()) return ROLE_MANAGER;
  if (!disk.members) return ROLE_NONE;
  Role role = share_membership(disk, who).role;
  for (const Member& member : disk.members->members()) {
    if (applies_to(member, who)) role = std::max(role, member.role());
  }
  return role;
}

ShareMembership share_membership(const Share& share, const iam::Identity& who) {
  ShareMembership out;
  for (const Member& member : share.members()) {
    if (applies_to(member, who)) out = {std::max(out.role, member.role()), std::min(out.joined, member.joined())};
  }
  return out;
}

ShareMembership share_membership(const KnownBucket& disk, const iam::Identity& who) {
  if (!disk.share || !disk.members) return {};
  const auto share = std::ranges::find(disk.members->shares(), disk.share->node, &Share::node);
  return share == disk.members->shares().end() ? ShareMembership() : share_membership(*share, who);
}

std::uint64_t invited_at(const KnownBucket& disk, const iam::Identity& who) {
  std::uint64_t latest = 0;
  if (!disk.members || who.id == disk.record.home_of()) return latest;
  const auto add = [&](const auto& members) {
    for (const Member& member : members) {
      if (member.added_by().empty() || member.added_by() == who.id || !applies_to(member, who)) continue;
      latest = std::max(latest, member.joined());
    }
  };
  if (!disk.share) add(disk.members->members());
  for (const Share& share : disk.members->shares()) {
    if (disk.share && share.node() == disk.share->node) add(share.members());
  }
  return latest;
}

bool is_granted_by(Role role, std::string_view action) {
  const auto* const found = std::ranges::find(kRoleActions, action, &RoleAction::action);
  return found != std::end(kRoleActions) && role >= found->least;
}

}  // namespace gabion::gateway::objects
