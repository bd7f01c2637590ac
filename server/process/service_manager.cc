#include "server/process/service_manager.h"

#include <fmt/format.h>

#include <cstdlib>
#include <string>

#include "common/log.h"
#include "common/service_manager.h"

namespace gabion::serve {
namespace {

void notify_or_warn(std::string_view message) {
  if (const auto sent = notify_service_manager(message); !sent) {
    LOG(warn, "serve", "cannot notify the service manager", field("socket", std::string(std::getenv("NOTIFY_SOCKET"))),
        field("error", sent.error().message));
  }
}

}  // namespace

void notify_status(std::string_view status) { notify_or_warn(fmt::format("STATUS={}\n", status)); }

void notify_ready(std::string_view status) { notify_or_warn(fmt::format("READY=1\nSTATUS={}\n", status)); }

void notify_stopping() { notify_or_warn("STOPPING=1\nSTATUS=stopping\n"); }

}  // namespace gabion::serve
