// Records who stored something that acts later, such as a TempURL key or a symlink, and finds that caller's present rights. The
// record is an encoded Creator (container.proto). Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam/identity.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::objects {

class Call;

// The name of the record among the headers of a version with a link. No HTTP header can have it.
inline constexpr std::string_view kLinkCreatorHeader = "link:creator";

// For a record that `tenant` stores. Never empty.
std::string creator_record(const Call& call, std::string_view tenant);
// nullptr if the creator is deleted, disabled or cannot be traced.
iam::IdentityPtr find_creator(const iam::Directory& directory, std::string_view record, std::string_view tenant);
// The same for the link of a version in a bucket of `tenant`. Without a record, the version's writer stands for the creator.
iam::IdentityPtr find_link_creator(const iam::Directory& directory, const metadata::Version& version, std::string_view tenant);

}  // namespace gabion::gateway::objects
