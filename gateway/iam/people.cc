#include "gateway/iam/people.h"

#include <fmt/format.h>

#include "common/characters.h"
#include "common/text.h"

namespace gabion::gateway::iam {

Result<std::string> parse_display_name(std::string_view text) {
  std::string name = clean_display_name(text);
  if (name == trim(text)) return name;
  return Error(Errc::invalid,
               fmt::format("a display name must be at most {} bytes of UTF-8 without control characters", kDisplayNameMax));
}

std::string clean_display_name(std::string_view text) {
  std::string name;
  for (text = trim(text); !text.empty();) {
    const Character next = first_character(text);
    if (name.size() + next.bytes > kDisplayNameMax) break;
    if (next.valid && next.is_xml() && !next.is_control()) name.append(text.substr(0, next.bytes));
    text.remove_prefix(next.bytes);
  }
  return std::string(trim(name));
}

std::optional<Person> find_person(const TenantView& tenant, std::string_view id) {
  if (const User* const user = tenant.user(id)) {
    return Person{.name = user->name(), .display_name = user->display_name(), .departed = user->disabled()};
  }
  if (const Group* const group = tenant.group(id)) {
    return Person{.name = group->name(), .display_name = group->display_name(), .is_group = true, .departed = group->disabled()};
  }
  if (const User* const former = tenant.data().former.find(id)) {
    return Person{.name = former->name(), .display_name = former->display_name(), .departed = true, .deleted = true};
  }
  if (id == tenant.data().tenant.id()) return Person{.name = "root", .display_name = {}};
  return std::nullopt;
}

}  // namespace gabion::gateway::iam
