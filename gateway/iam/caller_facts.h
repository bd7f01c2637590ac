// The condition keys that tell who asks, whatever he asks for. Pure.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
#pragma once

#include <string_view>

#include "common/clock.h"
#include "gateway/iam/identity.h"
#include "gateway/policy/question.h"

namespace gabion::gateway::iam {

// What the access keys of sessions begin with.
inline constexpr std::string_view kTemporaryKeyPrefix = "ASIA";

// The claims of a web token that are condition keys, each after its provider's name and a colon.
inline constexpr std::string_view kWebClaims[] = {"sub", "aud", "oaud", "amr", "email", "email_verified"};

// `key` in lower case: "aws:username". `access_key` is the one that he has signed with. No values: it is another key, or he does
// not have it.
policy::Values find_caller_fact(const Identity& who, std::string_view access_key, std::string_view key, WallMicros now);

}  // namespace gabion::gateway::iam
