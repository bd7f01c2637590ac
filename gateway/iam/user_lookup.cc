#include "gateway/iam/user_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "gateway/iam/namesakes.h"

namespace gabion::gateway::iam {
namespace {

bool is_known_as(const User& user, std::string_view name) {
  return equals_ignoring_case(user.name(), name) || signs_in_as(user, name);
}

bool was_known_as(const User& user, std::string_view name) {
  const auto is_it = [name](std::string_view former) { return equals_ignoring_case(former, name); };
  return std::ranges::any_of(user.former_sign_in_names(), is_it) ||
         std::ranges::any_of(user.former_arns(), is_it, [](const std::string& arn) { return NumberedArn(arn).name; });
}

std::vector<const User*> users_known_as(const TenantData& data, std::string_view name, Among among) {
  std::vector<const User*> found;
  const auto add_from = [&](const Named<User>& users) {
    for (const auto& [key, user] : users.all()) {
      if (is_known_as(*user, name) || (among == Among::all_time && was_known_as(*user, name))) found.push_back(user.get());
    }
  };
  add_from(data.users);
  if (among == Among::all_time) add_from(data.former);
  const auto has_left = [name](const User* user) { return user->disabled() && !equals_ignoring_case(user->name(), name); };
  if (among == Among::enabled && !std::ranges::all_of(found, has_left)) std::erase_if(found, has_left);
  return found;
}

}  // namespace

bool signs_in_as(const User& user, std::string_view name) {
  return !name.empty() && (equals_ignoring_case(user.directory_name(), name) || equals_ignoring_case(user.openid().name(), name));
}

std::string describe_user(const TenantView& tenant, const User& user) {
  const std::string_view state = tenant.user(user.id()) == nullptr ? "deleted" : user.disabled() ? "disabled" : "enabled";
  return fmt::format("{} ({}{}{}, {})", user.id(), user.display_name(), user.display_name().empty() ? "" : ", ", user.name(),
                     state);
}

const User* find_name_holder(const TenantData& data, std::string_view name) {
  if (const User* const user = data.users.find(name); user != nullptr || name.empty()) return user;
  for (const auto& [key, user] : data.users.all()) {
    if (!user->disabled() && equals_ignoring_case(user->directory_name(), name)) return user.get();
  }
  return nullptr;
}

Result<const User*> find_user(const TenantView& tenant, std::string_view text, Among among) {
  if (const User* const user = tenant.user(text)) return user;
  if (const User* const user = tenant.data().former.find(text); user != nullptr && among == Among::all_time) return user;
  const std::vector<const User*> found = users_known_as(tenant.data(), text, among);
  if (found.empty()) return Error(Errc::not_found, fmt::format("there is no user named '{}'", text));
  std::string candidates;
  for (const User* const user : found) candidates += (candidates.empty() ? "" : "; ") + describe_user(tenant, *user);
  if (found.size() > 1)
    return Error(Errc::conflict, fmt::format("several people have had the name '{}', so give an id: {}", text, candidates));
  if (is_known_as(*found.front(), text) || tenant.user(found.front()->id()) == nullptr) return found.front();
  return Error(Errc::not_found, fmt::format("there is no user named '{}'; it is a former name of {}", text, candidates));
}

}  // namespace gabion::gateway::iam
