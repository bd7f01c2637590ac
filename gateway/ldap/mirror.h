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

// In Tenant.ldap_problem while a synchronization waits for its confirmation.
inline constexpr std::string_view kMassDeparture = "users are gone or disabled in the directory";

struct Change {
  enum class Kind { disable, enable, join, leave };
  std::string user;
  Kind kind = Kind::disable;
  std::string detail;  // the group
};

// The names of the groups that `settings` maps, by id. Those that were deleted are left out.
std::map<std::string, std::string> mapped_groups(const iam::TenantData& data, const iam::LdapSettings& settings);

class Mirror {
 public:
  explicit Mirror(iam::TenantData& data) : data_(data), groups_(mapped_groups(data, data.tenant.ldap())) {}

  // Creates or updates the user of a person who has signed in, and returns its id. denied: a local user has the name.
  Result<std::string> admit(const Person& person, WallMicros now, Rng& rng);
  // Returns whether the user has changed.
  bool update(iam::User user, const Person& person);

  const std::vector<Change>& changes() const { return changes_; }

 private:
  void update_groups(iam::User& user, const Person& person);
  Result<std::string> free_name(const std::string& name) const;

  iam::TenantData& data_;
  const std::map<std::string, std::string> groups_;
  std::vector<Change> changes_;
};

}  // namespace gabion::gateway::ldap
