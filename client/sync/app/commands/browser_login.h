// `login --browser`: the user signs in at the web application, in any way, and approves this device there.
#pragma once

#include <string>

#include "client/sync/remote/account.h"

namespace gabion::sync::app {

// Shows the address and the code on standard error, and blocks for up to ten minutes.
Result<remote::DeviceKey> log_in_with_browser(remote::Account& account, const std::string& device);

}  // namespace gabion::sync::app
