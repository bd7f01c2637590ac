// Since when a user has been a member of a disk without a gap, itself or through any of its groups. A link remembers the moment
// at which it was made, so a membership that ended stays ended for it, and nothing has to find the link when members change.
// Moments are counts of changes, not times. History that was forgotten counts as a gap. Pure functions.
#pragma once

#include <span>
#include <string>

#include "gateway/iam/accounts.pb.h"
#include "gateway/objects/members.pb.h"

namespace gabion::gateway::links {

inline constexpr int kPastRolesMax = 500;  // of one disk; older ones are forgotten

objects::Moment present_moment(const objects::Members& members, const iam::Tenant& tenant);

// Notes that the member `id` is about to get `role`, which may be ROLE_NONE. A new member must be there already, without a role.
void record_role_change(objects::Members& members, const std::string& id, objects::Role role, const iam::Tenant& tenant);

// The highest role that the user has had at every moment from `since` on. `groups`: the ids of those that it is in now.
objects::Role lasting_role(const objects::Members& members, const iam::User& user, std::span<const std::string> groups,
                           const objects::Moment& since);

}  // namespace gabion::gateway::links
