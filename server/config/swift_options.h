// Checks and translates the settings of the Swift API. Pure.
#pragma once

#include <optional>

#include "gateway/swift/auth/external_keystone.h"
#include "server/config/config.h"

namespace gabion::serve {

Result<void> check_swift(const Config& config);
// nullopt: no external Keystone is configured.
Result<std::optional<gateway::swift::ExternalKeystone::Options>> keystone_options(const Config& config);

}  // namespace gabion::serve
