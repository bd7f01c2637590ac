#include "server/config/disk_options.h"

#include <fmt/format.h>

#include "common/text.h"
#include "server/config/base_url.h"

namespace gabion::serve {

namespace {

Result<void> check_disk_url(const Config& config) {
  TRY(const auto address, parse_base_url("disk.url", config.disk_url));
  if (address.target.find_first_not_of('/') != std::string::npos) return Error(Errc::invalid, "disk.url cannot have a path");
  // There a link would be a request for an object, and the bucket's owner would find its token in the access log.
  for (const auto* domains : {&config.domains, &config.website_domains}) {
    for (const std::string_view domain : *domains) {
      if (!to_lower(address.host).ends_with("." + to_lower(domain.substr(domain.find(':') + 1)))) continue;
      return Error(Errc::invalid,
                   fmt::format("disk.url: '{}' is below '{}', where host names are S3 buckets", address.host, domain));
    }
  }
  return {};
}

}  // namespace

Result<void> check_disks(const Config& config) {
  for (const auto& [name, value] :
       {std::pair("api", &config.disk_api), std::pair("webdav", &config.disk_webdav), std::pair("links", &config.disk_links),
        std::pair("homes", &config.disk_homes), std::pair("previews", &config.disk_previews)}) {
    if (*value != "on" && *value != "off") return Error(Errc::invalid, fmt::format("disk.{} must be on or off", name));
  }
  return config.disk_url.empty() ? Result<void>() : check_disk_url(config);
}

}  // namespace gabion::serve
