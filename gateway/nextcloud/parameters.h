// The parameters of a request outside WebDAV, which the apps send in the query, as a form or as JSON. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "gateway/nextcloud/address.h"

namespace gabion::gateway::nextcloud {

using Parameters = std::map<std::string, std::string>;

// Those of the body replace those of the query. A JSON value that is no string is given as its JSON text, and null is left out.
Outcome<Parameters> parse_parameters(std::string_view query, std::string_view body);
// As tree_path(), from a path that is not percent-encoded, such as "/a/b/".
Outcome<std::string> parse_tree_path(std::string_view text);

}  // namespace gabion::gateway::nextcloud
