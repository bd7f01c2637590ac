// Ties the entries of a Swift ACL that name a user to that user's id, so that a later user of the name does not inherit them.
// Each has a record, an encoded Creator, in the `creators` of its container or account. Thread-safe.
#pragma once

#include <string_view>
#include <vector>

#include "gateway/objects/container.pb.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::objects {

// A record's name is this prefix and the entry. The other names in `creators` are those of TempURL keys.
inline constexpr std::string_view kAclUserPrefix = "acl:";

// Drops the records of entries that are gone from `entries`, and adds those that are missing. `granted` are the entries that the
// caller adds, or all if it sets the same ACL again: they pass to the user who has the name, or gets it next. Those that an edit
// only carries along keep their user. `tenant` has the ACL.
void note_acl_users(const iam::Directory& directory, std::string_view tenant, const std::vector<std::string_view>& entries,
                    const std::vector<std::string_view>& granted, google::protobuf::RepeatedPtrField<metadata::Pair>& records);

}  // namespace gabion::gateway::objects
