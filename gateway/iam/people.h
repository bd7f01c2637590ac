// Users and groups as their colleagues see them. A display name is free text in any script. It need not be unique, and no right
// depends on it. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"
#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

inline constexpr std::size_t kDisplayNameMax = 256;  // bytes

// For a name that somebody typed: trims it. invalid if it is too long, not UTF-8, or has control characters. Empty: none.
Result<std::string> parse_display_name(std::string_view text);
// For a name from a directory or a token: drops what parse_display_name() would reject.
std::string clean_display_name(std::string_view text);

// Points into the TenantView.
struct Person {
  std::string_view name;
  std::string_view display_name;  // empty: none
  bool is_group = false;
  bool departed = false;  // disabled or deleted. The name of a deleted user may be somebody else's by now
  bool deleted = false;

  std::string_view shown() const { return display_name.empty() ? name : display_name; }
};

// The user, deleted user, group or root with this id.
std::optional<Person> find_person(const TenantView& tenant, std::string_view id);

}  // namespace gabion::gateway::iam
