// What the journal is told of how a change came about, for those who want to hear of it (gateway/upkeep/events.h).
#pragma once

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// Notes in the command who asks for the change, and how. Only where the bucket has notifications: nobody else reads it.
void set_origin(const Request& request, metadata::Cause cause, metadata::Command& command);

}  // namespace gabion::gateway::s3
