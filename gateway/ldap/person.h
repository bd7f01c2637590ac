// What an entry says about a person, in the attributes of each kind of directory. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "gateway/ldap/connection.h"

namespace gabion::gateway::ldap {

struct Person {
  std::string id;  // as User.external_id; empty if the entry shows none
  std::string dn, name, display_name;
  std::string primary_group;  // its SID, in Active Directory
  bool disabled = false;
  std::optional<std::set<std::string>> groups;  // ids of the tenant's groups, after Reader::add_groups()

  // denied for an entry without an id.
  Result<void> check_id() const;
};

// Those that read_person() needs. `name` is the attribute that holds the names of users.
std::vector<std::string> person_attributes(const std::string& name);
// Of several ids, one in `known` is preferred: a server can begin to show another kind. `now` decides whether it has expired.
Person read_person(const Entry& entry, const std::string& name, const std::set<std::string_view>& known, WallMicros now);
// Of a person or group, from displayName and cn.
std::string display_name_of(const Entry& entry);

}  // namespace gabion::gateway::ldap
