#include "gateway/iam/group_history.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "gateway/iam/changed_entities.h"
#include "gateway/iam/provisioning.h"

namespace gabion::gateway::iam {
namespace {

std::set<std::string> group_ids_of(const TenantData& data, const User& user) {
  std::set<std::string> out;
  for (const std::string& name : user.groups()) {
    if (const Group* const group = data.groups.find(name)) out.insert(group->id());
  }
  return out;
}

// Ends the user's stay in the group, and moves it behind all others.
void end_stay(User& user, const std::string& group, std::uint64_t change, bool resumable) {
  auto& stays = *user.mutable_stays();
  const auto open =
      std::ranges::find_if(stays, [&](const GroupStay& stay) { return stay.group() == group && stay.until() == 0; });
  GroupStay ended;
  ended.set_group(group);
  ended.set_until(change);
  ended.set_resumable(resumable);
  if (open != stays.end()) {
    ended.set_since(open->since());
    stays.erase(open);
  }
  const auto is_past = [resumable](const GroupStay& stay) { return stay.until() != 0 && stay.resumable() == resumable; };
  if (std::ranges::count_if(stays, is_past) >= (resumable ? kResumableStaysMax : kPastStaysMax))
    stays.erase(std::ranges::find_if(stays, is_past));
  stays.Add(std::move(ended));
}

void begin_stay(User& user, const std::string& group, std::uint64_t change, bool may_resume) {
  auto& stays = *user.mutable_stays();
  const auto last = std::find_if(stays.rbegin(), stays.rend(), [&](const GroupStay& stay) { return stay.group() == group; });
  if (may_resume && last != stays.rend() && last->resumable()) {
    last->clear_until();
    last->clear_resumable();
    return;
  }
  GroupStay& begun = *stays.Add();
  begun.set_group(group);
  begun.set_since(change);
}

bool is_mapped(const User& user, const std::string& group) {
  return std::ranges::count(user.mapped_groups(), group, &MappedGroup::group) != 0;
}

// A directory can change a user's name and groups at once.
const User* renamed_user(const TenantData& data, const std::string& id) {
  for (const auto& [name, user] : data.users.all()) {
    if (user->id() == id) return user.get();
  }
  return nullptr;
}

}  // namespace

void record_group_changes(const TenantData& before, TenantData& after) {
  const std::uint64_t change = before.tenant.group_changes() + 1;
  std::vector<User> changed;
  for (const auto& [name, namesake, user] : changed_entities(before.users, after.users)) {
    if (user == nullptr) continue;
    const User* old = namesake;
    if (old == nullptr || old->id() != user->id()) old = renamed_user(before, user->id());
    if (old == nullptr) continue;
    const std::set<std::string> had = group_ids_of(before, *old), has = group_ids_of(after, *user);
    if (had == has) continue;
    User& edited = changed.emplace_back(*user);
    const auto by_directory = [&](const std::string& group) {
      return (is_directory_user(after.tenant, edited) || is_directory_user(after.tenant, *old)) &&
             (is_mapped(*old, group) || is_mapped(edited, group));
    };
    for (const std::string& group : had) {
      if (!has.contains(group)) end_stay(edited, group, change, by_directory(group));
    }
    for (const std::string& group : has) {
      if (!had.contains(group)) begin_stay(edited, group, change, by_directory(group));
    }
  }
  if (changed.empty()) return;
  for (User& user : changed) after.users.put(std::move(user));
  after.tenant.set_group_changes(change);
}

}  // namespace gabion::gateway::iam
