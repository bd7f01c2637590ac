// Recovery codes take the place of a lost second factor at a sign-in. Each has 80 random bits and works once. Thread-safe; the
// backend must outlive the tasks.
#pragma once

#include <string>
#include <vector>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// By its length alone.
bool is_recovery_code(std::string_view typed);

// Replaces the user's codes. invalid if the user has no second factor.
task<Result<std::vector<std::string>>> renew_recovery_codes(const Backend& backend, Context ctx, IdentityPtr who);

// Whether it is an unused code of the user, which is then used.
task<Result<bool>> take_recovery_code(const Backend& backend, Context ctx, IdentityPtr who, std::string typed);

}  // namespace gabion::gateway::iam::api
