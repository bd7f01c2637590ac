#include "gateway/ldap/mirror.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/one_time.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"

namespace gabion::gateway::ldap {

std::map<std::string, std::string> mapped_groups(const iam::TenantData& data, const iam::LdapSettings& settings) {
  std::map<std::string, std::string> out;
  for (const auto& [key, group] : data.groups.all()) {
    if (std::ranges::count(settings.groups(), group->id(), &iam::LdapSettings::Mapping::group) != 0)
      out[group->id()] = group->name();
  }
  return out;
}

// The limit on a user's groups does not apply: a group that was left out could be the one with a Deny.
bool Mirror::set_membership(iam::User& user, const std::string& group, bool is_member) {
  auto& memberships = *user.mutable_groups();
  const auto found = std::ranges::find(memberships, to_lower(group));
  const bool was_member = found != memberships.end();
  if (was_member == is_member) return was_member;
  if (was_member) {
    memberships.erase(found);
  } else {
    memberships.Add(to_lower(group));
  }
  changes_.push_back({user.name(), was_member ? Change::Kind::leave : Change::Kind::join, group});
  return was_member;
}

void Mirror::update_groups(iam::User& user, const std::set<std::string>& wanted) {
  auto& records = *user.mutable_mapped_groups();
  for (const auto& [id, name] : groups_) {
    const bool is_member = wanted.contains(id), was_member = set_membership(user, name, is_member);
    if (!is_member && !was_member) continue;
    const auto record = std::ranges::find(records, id, &iam::MappedGroup::group);
    if (record == records.end()) {
      iam::MappedGroup& added = *records.Add();
      added.set_group(id);
      added.set_was_member(was_member);
    } else if (!is_member) {
      records.erase(record);  // the person has left the directory's group, which the end of the mapping must not undo
    }
  }
}

void Mirror::restore_unmapped_groups(iam::User& user) {
  const auto is_unmapped = [this](const iam::MappedGroup& record) { return !groups_.contains(record.group()); };
  for (const iam::MappedGroup& record : user.mapped_groups()) {
    if (!is_unmapped(record)) continue;
    for (const auto& [key, group] : data_.groups.all()) {
      if (group->id() == record.group()) set_membership(user, group->name(), record.was_member());
    }
  }
  iam::erase_where(*user.mutable_mapped_groups(), is_unmapped);
}

// The name for signing in is shown only where there is no better one, and the user's name differs from it.
void Mirror::update_display_name(iam::User& user, const Person& person) {
  std::string name = person.display_name;
  if (name.empty() && user.display_name().empty()) name = iam::clean_display_name(person.name);
  if (name.empty() || name == user.name() || name == user.display_name()) return;
  user.set_display_name(name);
  changes_.push_back({user.name(), Change::Kind::name, name});
}

void Mirror::name_groups(const Reader::GroupNames& names) {
  const auto& mappings = data_.tenant.ldap().groups();
  const auto groups = data_.groups.all();
  for (const auto& [key, group] : groups) {
    std::string name;
    if (std::ranges::count(mappings, group->id(), &iam::LdapSettings::Mapping::group) == 1) {
      const auto found = names.find(std::ranges::find(mappings, group->id(), &iam::LdapSettings::Mapping::group)->dn());
      if (found == names.end()) continue;
      if (found->second != group->name()) name = found->second;
    }
    const bool is_chosen = !group->display_name().empty() && group->display_name() != group->directory_name();
    if (is_chosen || name == group->display_name()) continue;
    iam::Group& changed = *data_.groups.edit(key);
    changed.set_display_name(name);
    changed.set_directory_name(name);
  }
}

bool Mirror::update(iam::User user, const Person& person) {
  const std::string before = user.SerializeAsString();
  const std::string name = user.name();
  if (changes_access(user, person)) {
    user.set_disabled(person.disabled);
    user.set_disabled_by_directory(person.disabled);
    changes_.push_back({name, person.disabled ? Change::Kind::disable : Change::Kind::enable, ""});
  }
  if (!person.name.empty()) user.set_directory_name(iam::clean_display_name(person.name));
  if (person.groups) {
    restore_unmapped_groups(user);
    update_groups(user, *person.groups);
    update_display_name(user, person);
  }
  if (user.SerializeAsString() == before) return false;
  data_.users.put(std::move(user));
  return true;
}

// Policies name users. So a user keeps its name, and a later person of that name gets another one.
Result<std::string> Mirror::free_name(const std::string& name) const {
  const iam::User* const holder = data_.users.find(name);
  if (holder == nullptr) return iam::unused_user_name(data_, iam::user_name_for(name));
  if (!iam::is_directory_user(data_.tenant, *holder)) {
    return Error(Errc::denied,
                 fmt::format("Another user is named '{0}'. An administrator must rename or delete that user, or run "
                             "`gabion admin user bind {0}` if it is the same person.",
                             name));
  }
  // In a directory that was rebuilt, the same people have new ids.
  if (data_.tenant.ldap_problem().find(kMassDeparture) != std::string::npos) {
    return Error(Errc::denied, fmt::format("The user '{}' belongs to another entry of the directory, which has changed a lot. An "
                                           "administrator must run `gabion admin ldap sync`.",
                                           name));
  }
  return iam::unused_user_name(data_, name);
}

Result<std::string> Mirror::admit(const Person& person, WallMicros now, Rng& rng) {
  TRY_OK(person.check_id());
  const iam::User* user = iam::find_external_user(data_, person.id);
  if (user == nullptr) {
    if (person.name.empty()) return Error(Errc::denied, "The service account cannot read the name of " + person.dn);
    TRY(const std::string name, free_name(person.name));
    const auto created = iam::provision_user(data_, name, person.id, now, rng);
    if (!created)
      return created.error()
          .with_message(fmt::format("The user cannot be created: {}.", created.error().message))
          .as(Errc::denied);
    user = *created;
  }
  std::string id = user->id();
  update(*user, person);
  return id;
}

}  // namespace gabion::gateway::ldap
