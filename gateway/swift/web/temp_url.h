// Serves requests that a TempURL key authorizes.
#pragma once

#include <string>
#include <vector>

#include "gateway/swift/web/request.h"
#include "gateway/swift/web/signature.h"

namespace gabion::gateway::swift::front {

// The grant of the account's or container's key with which `signature` signs one of the messages. denied if there is none.
task<Result<Grant>> verify_signature(const Request& request, Signature signature, std::vector<std::string> messages);

task<void> serve_temp_url(const Request& request);

}  // namespace gabion::gateway::swift::front
