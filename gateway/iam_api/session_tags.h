// The tags that AssumeRole gives a session: those of the request, and the transitive ones of the caller's own session. Pure.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/id_session-tags.html
#pragma once

#include "gateway/iam_api/call.h"
#include "gateway/iam_api/facts.h"

namespace gabion::gateway::iam::api {

// Adds them to `claims`, and the condition keys that describe them to `facts`.
ApiResult<> add_session_tags(const Call& call, SessionClaims& claims, MoreFacts& facts);

}  // namespace gabion::gateway::iam::api
