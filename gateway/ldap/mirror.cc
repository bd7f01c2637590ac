#include "gateway/ldap/mirror.h"

#include <fmt/format.h>

#include <algorithm>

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
void Mirror::update_groups(iam::User& user, const Person& person) {
  auto& memberships = *user.mutable_groups();
  for (const auto& [id, name] : groups_) {
    const auto found = std::ranges::find(memberships, to_lower(name));
    const bool is_member = found != memberships.end();
    if (is_member == person.groups.contains(id)) continue;
    if (is_member) {
      memberships.erase(found);
    } else {
      memberships.Add(to_lower(name));
    }
    changes_.push_back({user.name(), is_member ? Change::Kind::leave : Change::Kind::join, name});
  }
}

bool Mirror::update(iam::User user, const Person& person) {
  const std::size_t before = changes_.size();
  const std::string name = user.name();
  if (person.disabled ? !user.disabled() : user.disabled_by_directory()) {
    user.set_disabled(person.disabled);
    user.set_disabled_by_directory(person.disabled);
    changes_.push_back({name, person.disabled ? Change::Kind::disable : Change::Kind::enable, ""});
  }
  if (!person.disabled) update_groups(user, person);
  if (changes_.size() == before) return false;
  data_.users.erase(name);
  data_.users.put(std::move(user));
  return true;
}

// Policies name users. So a user keeps its name, and a later person of that name gets another one.
Result<std::string> Mirror::free_name(const std::string& name) const {
  const iam::User* const holder = data_.users.find(name);
  if (holder == nullptr) return name;
  if (!iam::is_directory_user(data_.tenant, *holder)) {
    return Error(Errc::denied,
                 fmt::format("Another user is named '{}'. An administrator must rename or delete that user.", name));
  }
  // In a directory that was rebuilt, the same people have new ids.
  if (data_.tenant.ldap_problem().find(kMassDeparture) != std::string::npos) {
    return Error(Errc::denied, fmt::format("The user '{}' belongs to another entry of the directory, which has changed a lot. An "
                                           "administrator must run `gabion admin ldap sync`.",
                                           name));
  }
  for (int number = 2;; ++number) {
    std::string numbered = fmt::format("{:.56}-{}", name, number);
    if (data_.users.find(numbered) == nullptr) return numbered;
  }
}

Result<std::string> Mirror::admit(const Person& person, WallMicros now, Rng& rng) {
  const iam::User* user = iam::find_external_user(data_, person.id);
  if (user == nullptr) {
    TRY(const std::string name, free_name(person.name));
    const auto created = iam::provision_user(data_, name, person.id, now, rng);
    if (!created) return Error(Errc::denied, fmt::format("The user cannot be created: {}.", created.error().message));
    user = *created;
  }
  std::string id = user->id();
  update(*user, person);
  return id;
}

}  // namespace gabion::gateway::ldap
