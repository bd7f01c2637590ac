// PreviousDocument, an extension of the actions that replace a policy: the change is made only if the policy is still that text.
// Pure.
#pragma once

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// Call::actor() with that precondition, if the parameter was sent. It must not outlive the call.
Actor policy_editor(const Call& call);

}  // namespace gabion::gateway::iam::api
