// The user whom an administrator's request means: see iam/user_lookup.h. The tenant's directory is asked too, because it may have
// given the name to another person since the last synchronization. Thread-safe; references must outlive the task.
#pragma once

#include <string>

#include "gateway/iam/user_lookup.h"
#include "gateway/iam_api/call.h"

namespace gabion::serve {

// Returns the user's name. `people`: nullptr while the node starts; then only the recorded names count.
task<Result<std::string>> resolve_user(const gateway::iam::api::Backend* people, gateway::iam::TenantPtr tenant, std::string text,
                                       gateway::iam::Among among = gateway::iam::Among::enabled);

}  // namespace gabion::serve
