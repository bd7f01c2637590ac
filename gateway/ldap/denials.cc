#include "gateway/ldap/denials.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/accounts.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::ldap {

bool has_deny(const iam::TenantData& data, const iam::Group& group) {
  const auto denies = [](const auto& stored) {
    const auto parsed = policy::parse_large(stored.document());
    return !parsed || (*parsed)->has_deny();
  };
  return std::ranges::any_of(group.policies(), denies) || std::ranges::any_of(group.attached(), [&](const std::string& arn) {
           const iam::ManagedPolicy* const managed = iam::find_policy(data, arn);
           return managed != nullptr && std::ranges::any_of(managed->versions(), [&](const iam::PolicyVersion& version) {
                    return version.number() == managed->current() && denies(version);
                  });
         });
}

Result<void> check_denials_mapped(const iam::TenantData& data, const iam::LdapSettings& settings) {
  for (const auto& [key, group] : data.groups.all()) {
    if (std::ranges::count(settings.groups(), group->id(), &iam::LdapSettings::Mapping::group) != 0 || !has_deny(data, *group))
      continue;
    for (const auto& [name, user] : data.users.all()) {
      const auto record = std::ranges::find(user->mapped_groups(), group->id(), &iam::MappedGroup::group);
      if (user->disabled() || record == user->mapped_groups().end() || record->was_member()) continue;
      return Error(Errc::conflict, fmt::format("without a mapping, the Deny of the group {0} would end for its members; "
                                               "pass --group DN={0}, or first take that policy from the group",
                                               group->name()));
    }
  }
  return {};
}

}  // namespace gabion::gateway::ldap
