// The name and logo of a tenant, as pages receive and send them. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "common/result.h"
#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

// {"name", "logo"}, each empty if it is not set. The logo is a data URL.
boost::json::object brand_json(const Tenant& tenant);

// The file in a data URL, or nothing for an empty text. invalid unless it is a small PNG: that format cannot hold a script.
Result<std::string> parse_logo(std::string_view url);

}  // namespace gabion::gateway::iam
