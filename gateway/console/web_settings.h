// A tenant's settings for the web application: its name, its logo, and whether users may stay signed in. Thread-safe.
#pragma once

#include <string_view>

#include "gateway/console/own_account.h"

namespace gabion::gateway::console {

inline constexpr std::string_view kConfigureWebAction = "gabion:ConfigureWeb";

// The member "organization" of a response. It also has the rule for new passwords, if the tenant has its own.
json::object describe_organization(const iam::Tenant& tenant);

// Changes those of "name", "logo" and "stay_signed_in" that the body has. denied without kConfigureWebAction.
task<Result<void>> change_web_settings(OwnCall call);

}  // namespace gabion::gateway::console
