// Where a server is and how to reach it. Plain data and pure functions.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::sync::remote {

struct Server {
  std::string origin;  // as parse_address() gives it
  std::string access_key;
  std::string secret_key;
  std::string session_token;  // of temporary credentials
  std::string ca_file;        // PEM; trusted besides the system's authorities
  std::string proxy;          // a URL, or "none"; empty: as http_proxy, https_proxy, all_proxy and no_proxy say
};

struct Address {
  std::string origin;          // "https://host:9000": in lower case, without a default port
  std::string disk;            // may be empty
  std::string subfolder = {};  // as it was typed; may be empty
};

// "[http[s]://]host[:port][/disk[/subfolder]]" as a person types it. The default is https.
Result<Address> parse_address(std::string_view text);

// "DISK" or "TENANT:DISK".
bool is_disk_name(std::string_view name);
bool is_loopback(std::string_view origin);

}  // namespace gabion::sync::remote
