// The OpenAPI 3.1 description of the admin API, derived from its routing tables. docs/reference/admin-openapi.json is a copy,
// from which the web application's types are generated. Thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "common/result.h"

namespace gabion::serve {

inline constexpr std::string_view kOpenApiPath = "/admin/v1/openapi.json";

boost::json::object describe_admin_api();

// `invalid` if the body asks for a dry run and the operation at `path` has none.
Result<void> check_dry_run(std::string_view path, const boost::json::object& body);

}  // namespace gabion::serve
