#include "gateway/console/forms.h"

#include <algorithm>
#include <array>

#include "gateway/iam_api/parameters.h"

namespace gabion::gateway::console {

const FormRoute* find_form_route(std::string_view path) {
  static constexpr std::array<FormRoute, 3> kRoutes = {{{"/console/sign-in", "POST", "session"},
                                                        {"/console/sign-out", "DELETE", "session"},
                                                        {"/console/password", "POST", "password"}}};
  const auto* const found = std::ranges::find(kRoutes, path, &FormRoute::path);
  return found == kRoutes.end() ? nullptr : found;
}

Outcome<json::object> parse_form(std::string_view body) {
  const auto form = iam::api::Parameters::parse(body);
  if (!form) return Failure(s3::kAccessDenied, "The form is malformed.");
  if (form->get("new") != form->get("again")) return Failure(s3::kAccessDenied, "The new passwords do not match.");
  json::object fields;
  for (const std::string_view name : {"tenant", "user", "password", "code", "key"}) fields[name] = form->get(name);
  fields["old_password"] = form->get("old");
  fields["new_password"] = form->get("new");
  return fields;
}

}  // namespace gabion::gateway::console
