// Finds the user whom somebody means by an id, a user's name, or a name in the directory or at the OpenID provider. A name that
// fits several people is refused with `conflict` and their ids. Pure; the results point into the tenant.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"
#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

// Who counts besides the user who has the name.
enum class Among {
  enabled,   // those who sign in with it. Disabled ones count only if there is nobody else
  existing,  // also those who did until they were disabled
  all_time,  // everybody who has ever had it, deleted users too
};

Result<const User*> find_user(const TenantView& tenant, std::string_view text, Among among);
// The user of this name, or else an enabled one who has it in the LDAP directory. nullptr: there is none.
const User* find_name_holder(const TenantData& data, std::string_view name);
bool signs_in_as(const User& user, std::string_view name);
// "AIDA... (Gus O'Brien, gus, disabled)"
std::string describe_user(const TenantView& tenant, const User& user);

}  // namespace gabion::gateway::iam
