// The policy tester of the command line and the console. It decides nothing itself: it calls what authorizes real requests.
// References must outlive the task.
#pragma once

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// `who` belongs to `tenant`.
task<Result<policy::Decision>> test_request(const Backend& backend, Context ctx, const TenantView& tenant, IdentityPtr who,
                                            policy::Rehearsal& request);

}  // namespace gabion::gateway::iam::api
