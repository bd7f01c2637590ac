// Finds or creates the user of a person whom the OpenID Connect provider has vouched for. Thread-safe; the backend must outlive
// the task.
#pragma once

#include <string>

#include "gateway/console/openid.h"
#include "gateway/iam_api/call.h"

namespace gabion::gateway::console {

// Returns the user's id. A user is matched by name at the first sign-in, and by the subject from then on. denied says why there
// is none.
task<Result<std::string>> find_vouched_user(const iam::api::Backend& backend, Context ctx, OpenId::Settings settings,
                                            OpenId::Person person);

}  // namespace gabion::gateway::console
