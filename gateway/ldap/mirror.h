// Mirror makes a tenant's users agree with what its directory says about them. It matches by User.external_id alone. For one
// thread; the data must outlive it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/rng.h"
#include "gateway/iam/tenant_data.h"
#include "gateway/ldap/reader.h"

namespace gabion::gateway::ldap {

// In Tenant.ldap_problem, these words mark departures that wait for an administrator.
inline constexpr std::string_view kMassDeparture = "users are gone";

struct Change {
  enum class Kind { disable, enable, join, leave, name };
  std::string user;
  Kind kind = Kind::disable;
  std::string detail;  // the group, or the display name
};

// The names of the groups that `settings` maps, by id. Those that were deleted are left out.
std::map<std::string, std::string> mapped_groups(const iam::TenantData& data, const iam::LdapSettings& settings);

// Whether the user is to be disabled, or enabled again.
inline bool changes_access(const iam::User& user, const Person& person) {
  return person.disabled ? !user.disabled() : user.disabled_by_directory();
}

class Mirror {
 public:
  explicit Mirror(iam::TenantData& data) : data_(data), groups_(mapped_groups(data, data.tenant.ldap())) {}

  // Creates or updates the user of a person, and returns its id. denied: a local user has the name.
  Result<std::string> admit(const Person& person, WallMicros now, Rng& rng);
  // Returns whether the user has changed.
  bool update(iam::User user, const Person& person);
  // Leaves the display names that an administrator has chosen.
  void name_groups(const Reader::GroupNames& names);

  const std::vector<Change>& changes() const { return changes_; }

 private:
  // Returns whether the user was a member before.
  bool set_membership(iam::User& user, const std::string& group, bool is_member);
  void update_groups(iam::User& user, const std::set<std::string>& wanted);
  void restore_unmapped_groups(iam::User& user);
  void update_display_name(iam::User& user, const Person& person);
  Result<std::string> free_name(const std::string& name) const;

  iam::TenantData& data_;
  const std::map<std::string, std::string> groups_;
  std::vector<Change> changes_;
};

}  // namespace gabion::gateway::ldap
