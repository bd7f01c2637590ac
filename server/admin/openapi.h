// The OpenAPI 3.1 description of the admin API, derived from its routing tables. docs/reference/admin-openapi.json is a copy,
// from which the web application's types are generated. Thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

namespace gabion::serve {

inline constexpr std::string_view kOpenApiPath = "/admin/v1/openapi.json";

boost::json::object describe_admin_api();

}  // namespace gabion::serve
