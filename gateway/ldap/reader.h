// Reader finds people and their groups in a directory, as its service account. Calls block. For one thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/ldap/connection.h"

namespace gabion::gateway::ldap {

struct Person {
  std::string id;  // as User.external_id
  std::string dn, name;
  bool disabled = false;
  std::set<std::string> groups;  // ids of the tenant's groups, after Reader::add_groups()
};

class Reader {
 public:
  static constexpr std::size_t kGroupsMax = 2000;  // of one person, nested ones included

  // The password in `settings` is not sealed. `now` decides which accounts have expired.
  Reader(iam::LdapSettings settings, WallMicros now, std::stop_token stop)
      : settings_(std::move(settings)), now_(now), connection_(std::move(stop)) {}

  Result<void> open();
  // The mapped groups that the directory does not have. They count as empty.
  const std::vector<std::string>& missing_groups() const { return missing_groups_; }

  // nullopt unless exactly one entry matches.
  Result<std::optional<Person>> find(std::string_view name);
  Result<void> for_each(const std::function<void(Person)>& visit) { return search_people("*", visit); }
  Result<void> add_groups(Person& person);
  // The last call: the connection then no longer has the rights of the service account.
  Result<bool> check_password(const Person& person, const std::string& password) { return connection_.bind(person.dn, password); }

 private:
  Result<void> search_people(std::string_view pattern, const std::function<void(Person)>& visit);
  // In lower case, and otherwise as the server spells them.
  Result<std::vector<std::string>> find_dns(const std::string& base, std::string filter);

  const iam::LdapSettings settings_;
  const WallMicros now_;
  Connection connection_;
  std::string group_base_;
  std::multimap<std::string, std::string> mapped_;  // ids of the tenant's groups, by DN
  std::vector<std::string> missing_groups_;
  std::map<std::string, std::vector<std::string>> parents_;  // the groups that contain a group, by DN
};

}  // namespace gabion::gateway::ldap
