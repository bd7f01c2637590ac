// Reader finds people and their groups at one server of a directory, as its service account. Calls block. For one thread; the
// references must outlive it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway/iam/tenant_data.h"
#include "gateway/ldap/person.h"

namespace gabion::gateway::ldap {

// How the directory spells the DNs in the settings, in lower case. It is kept between connections, to save a search for each.
using Spellings = std::map<std::string, std::string>;

class Reader {
 public:
  static constexpr std::size_t kGroupsMax = 2000;  // of one person, nested ones included
  using Visit = std::function<void(Person)>;
  using GroupNames = std::map<std::string, std::string>;  // display names, by the DN in the settings

  // `now` decides which accounts have expired.
  Reader(const iam::TenantData& data, Spellings& spellings, WallMicros now, std::stop_token stop);

  Result<void> open(const std::string& url, const std::string& password);
  // The mapped groups that the directory has. The others count as empty, unless they have a Deny.
  Result<GroupNames> read_groups();

  // nullopt unless exactly one entry matches, and then it was the last call.
  Result<std::optional<Person>> find(std::string_view name);
  Result<void> for_each(const Visit& visit);
  // Also those whom the base and the conditions of the user filter leave out.
  Result<void> for_each_in_domain(const Visit& visit);
  // The last call: up to `limit` people with the text in their name or display name.
  Result<void> for_each_containing(std::string_view text, std::size_t limit, const Visit& visit);
  Result<void> add_groups(Person& person);
  // The last call: the connection then no longer has the rights of the service account.
  Result<bool> check_password(const Person& person, const std::string& password) { return connection_.bind(person.dn, password); }

 private:
  using Dns = std::vector<std::string>;  // in lower case

  Result<void> search_people(std::string base, std::string filter, std::size_t limit, const Visit& visit);
  // Notes the entry's spelling, and returns its display name; nullopt if it does not exist.
  Result<std::optional<std::string>> look_up(const std::string& dn);
  Result<void> locate_groups();
  Result<Dns> find_groups(const std::string& conditions);
  Result<Dns> find_parents(const Dns& groups);

  const iam::LdapSettings& settings_;
  Spellings& spellings_;
  const WallMicros now_;
  Connection connection_;
  std::set<std::string_view> known_ids_;
  std::set<std::pair<std::string_view, std::string_view>> denied_;  // ids of a mapped group with a Deny, and of a member
  std::string name_attribute_;
  std::optional<std::string> group_base_;
  std::set<std::string> top_groups_;  // known to be in no other group
};

}  // namespace gabion::gateway::ldap
