// Conditions that the metadata cannot decide. The gateway checks them against a version, and the write then demands that this
// version is still there.
#pragma once

#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

// `sequence` is 0 for a free key. PreconditionFailed if the conditions demand another version.
Outcome<> bind_to_sequence(const Call& call, std::uint64_t sequence, metadata::Preconditions& conditions);
// Checks and removes if_unmodified_since. `version` is nullptr for a free key, which meets the condition.
Outcome<> decide_write_date(const Call& call, const metadata::Version* version, metadata::Preconditions& conditions);

}  // namespace gabion::gateway::objects
