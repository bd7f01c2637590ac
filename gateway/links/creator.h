// A link acts as its creator, with the rights that the creator has at the time of each use. Thread-safe.
#pragma once

#include "gateway/links/link.pb.h"
#include "gateway/objects/layer.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::links {

// The caller as a link remembers it. AccessDenied for a caller that cannot be identified later with the same limits: a role, a
// federated user, or a session with a policy of its own.
objects::Outcome<Creator> creator_of(const iam::Directory& directory, const objects::Call& call);

// nullptr if the user is deleted or disabled, the tenant is suspended, or the key that the link depends on is revoked.
iam::IdentityPtr identity_of(const iam::Directory& directory, const Creator& creator);

// Whether the caller may itself do to the node what a link with this right allows.
bool may_share(const objects::Layer& layer, const objects::Call& call, const objects::Entry& node, Record::Right right);

}  // namespace gabion::gateway::links
