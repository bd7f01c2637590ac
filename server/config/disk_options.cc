#include "server/config/disk_options.h"

#include <fmt/format.h>

#include "server/config/base_url.h"

namespace gabion::serve {

Result<void> check_disks(const Config& config) {
  for (const auto& [name, value] : {std::pair("api", &config.disk_api), std::pair("webdav", &config.disk_webdav),
                                    std::pair("links", &config.disk_links), std::pair("homes", &config.disk_homes)}) {
    if (*value != "on" && *value != "off") return Error(Errc::invalid, fmt::format("disk.{} must be on or off", name));
  }
  if (!config.disk_url.empty()) TRY_OK(parse_base_url("disk.url", config.disk_url));
  return {};
}

}  // namespace gabion::serve
