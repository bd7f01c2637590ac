// The address of the S3 port, for answers to requests that did not come through it. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "server/config/config.h"

namespace gabion::serve {

// web.s3_url or web.url, without a final slash. Otherwise `port` on this node, or nothing if that is 0.
std::string s3_port_url(const Config& config, std::uint16_t port);

}  // namespace gabion::serve
