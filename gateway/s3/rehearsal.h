// The S3 side of the policy tester. References must outlive the task.
#pragma once

#include "gateway/objects/layer.h"
#include "gateway/policy/rehearsal.h"

namespace gabion::gateway::s3 {

// What the object layer decides about such a request, signed in its header and sent over TLS from an unknown address.
task<Result<policy::Decision>> rehearse(const objects::Layer& layer, Context ctx, iam::IdentityPtr who,
                                        policy::Rehearsal& request);

}  // namespace gabion::gateway::s3
