// The nginx configuration of an edge, from conf/nginx-edge.conf. Pure.
#pragma once

#include <string>

#include "common/result.h"
#include "server/edges/edge.pb.h"

namespace gabion::serve {

// invalid: names the setting that is wrong. No setting can add directives to the file.
Result<std::string> nginx_file(const EdgeRecord& edge);

}  // namespace gabion::serve
