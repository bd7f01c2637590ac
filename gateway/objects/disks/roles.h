// What the members of a disk may do. Pure.
#pragma once

#include <memory>
#include <string_view>

#include "gateway/objects/call.h"
#include "gateway/objects/members.pb.h"

namespace gabion::gateway::objects {

// Members that cannot be read grant nothing.
std::shared_ptr<const Members> decode_members(std::string_view text);
// The highest role that the identity has itself, through a group, or as the user whose home the disk is.
Role member_role(const KnownBucket& disk, const iam::Identity& who);
bool is_granted_by(Role role, std::string_view action);

}  // namespace gabion::gateway::objects
