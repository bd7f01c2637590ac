// systemd's notification protocol (sd_notify(3)). Thread-safe.
#pragma once

#include <string_view>

#include "common/result.h"

namespace gabion {

// Sends assignments such as "READY=1\n" to the socket that NOTIFY_SOCKET names. Without that variable it does nothing.
Result<> notify_service_manager(std::string_view message);

}  // namespace gabion
