#include "gateway/iam_api/call.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::gateway::iam::api {

ApiResult<std::string> Call::require(std::string_view parameter) const {
  std::string value = parameters.get(parameter);
  if (value.empty()) return ApiError(kValidationError, fmt::format("The parameter {} is required.", parameter));
  return value;
}

ApiResult<std::uint64_t> Call::number(std::string_view parameter, std::uint64_t least, std::uint64_t most,
                                      std::uint64_t absent) const {
  const std::string* text = parameters.find(parameter);
  if (text == nullptr) return absent;
  const auto value = parse_u64(*text);
  if (value && *value >= least && *value <= most) return *value;
  return ApiError(kValidationError, fmt::format("{} must be a number from {} to {}.", parameter, least, most));
}

ApiResult<bool> Call::boolean(std::string_view parameter) const {
  const std::string value = to_lower(parameters.get(parameter));
  if (value.empty() || value == "false") return false;
  if (value == "true") return true;
  return ApiError(kValidationError, fmt::format("{} must be true or false.", parameter));
}

ApiResult<std::string> Call::user() const {
  if (std::string name = get("UserName"); !name.empty()) return name;
  switch (caller->kind) {
    case Identity::Kind::root: return std::string();
    case Identity::Kind::user:
    case Identity::Kind::service: return caller->arn.substr(caller->arn.rfind('/') + 1);
    case Identity::Kind::role:
    case Identity::Kind::federated: break;
  }
  return ApiError(kValidationError, "Must specify userName when calling with non-User credentials");
}

ApiResult<NewEntity> Call::new_entity(std::string_view name) const {
  NewEntity entity;
  TRY(entity.name, require(name));
  if (const std::string* path = parameters.find("Path")) entity.path = *path;
  entity.boundary = get("PermissionsBoundary");
  entity.tags = tags();
  entity.display_name = get("DisplayName");
  return entity;
}

std::vector<Tag> Call::tags() const {
  std::vector<Tag> all;
  for (const std::string& member : parameters.members("Tags")) {
    Tag& tag = all.emplace_back();
    tag.set_key(get(member + ".Key"));
    tag.set_value(get(member + ".Value"));
  }
  return all;
}

}  // namespace gabion::gateway::iam::api
