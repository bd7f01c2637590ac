// What the members of a disk may do. Pure.
#pragma once

#include <memory>
#include <string_view>

#include "gateway/objects/call.h"
#include "gateway/objects/members.pb.h"

namespace gabion::gateway::objects {

// Members that cannot be read grant nothing.
std::shared_ptr<const Members> decode_members(std::string_view text);
// The highest role that the identity has itself, through a group, or as the user whose home the disk is. That in a
// share counts only while the disk is seen through it.
Role member_role(const KnownBucket& disk, const iam::Identity& who);
struct ShareMembership {
  Role role = ROLE_NONE;
  std::uint64_t joined = UINT64_MAX;  // see Member
};
ShareMembership share_membership(const Share& share, const iam::Identity& who);
// In KnownBucket::share.
ShareMembership share_membership(const KnownBucket& disk, const iam::Identity& who);
// See Disks::invited().
std::uint64_t invited_at(const KnownBucket& disk, const iam::Identity& who);
bool is_granted_by(Role role, std::string_view action);

}  // namespace gabion::gateway::objects
