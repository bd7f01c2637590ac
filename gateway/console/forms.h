// The form routes /console/sign-in, /console/sign-out and /console/password, which are aliases of routes under /console/api/.
// Pure.
#pragma once

#include <string_view>

#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"

namespace gabion::gateway::console {

struct FormRoute {
  std::string_view path;
  std::string_view method, route;  // that it stands for
};

// nullptr for any other path.
const FormRoute* find_form_route(std::string_view path);

// The fields under the names that the JSON routes use. "key" is the session's key.
Outcome<json::object> parse_form(std::string_view body);

}  // namespace gabion::gateway::console
