// A handover must know whether a disk's policy is still the one under which a leaver's links last worked. References must outlive
// the task.
#pragma once

#include <string>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Sets Members.policy_changed of Call::bucket, and Members.deny_changed if the `replaced` policy has a Deny.
task<Outcome<>> record_policy_change(const Backend& backend, const Call& call, std::string replaced);

}  // namespace gabion::gateway::objects
