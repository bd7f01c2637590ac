// The address of the web application, for links that the server hands out. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/config/config.h"

namespace gabion::serve {

// web.url if it is set. Otherwise `port`, which is the web port or else the admin port, on the host of `s3_origin` if that is
// given and leads there too.
std::string console_url(const Config& config, std::uint16_t port, std::string_view s3_origin);

}  // namespace gabion::serve
