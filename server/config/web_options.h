// Checks the settings of the web application and of its sign-in with OpenID Connect. Pure.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

Result<void> check_web(const Config& config);

}  // namespace gabion::serve
