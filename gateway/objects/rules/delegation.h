// Decides whether a caller may pass rights on to others, by an ACL or a shared key. It must have them for every key and under
// every condition: see Policy::for_delegation(). A tenant's root user always may, as it can change every policy.
#pragma once

#include <span>

#include "gateway/objects/call.h"
#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

Outcome<> authorize_delegation(const Backend& backend, const Call& call, const KnownBucket& bucket,
                               std::span<const std::string_view> actions);

}  // namespace gabion::gateway::objects
