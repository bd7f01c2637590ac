// Reports the node's state to the service manager that started it, using systemd's notification protocol (sd_notify(3)).
// Without NOTIFY_SOCKET in the environment these functions do nothing. A failure is logged and never stops the node.
#pragma once

#include <string_view>

namespace gabion::serve {

// `status` is one line for `systemctl status`.
void notify_status(std::string_view status);
// The ports are open: `systemctl start` returns. May be repeated.
void notify_ready(std::string_view status);
void notify_stopping();

}  // namespace gabion::serve
