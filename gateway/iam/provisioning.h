// Users that the server creates for people: on an invitation, or at the first sign-in through a directory or an OpenID Connect
// provider. The latter two have a User.external_id, which is part of the format:
//   ldap:HEX                 of the entry's permanent id; empty for a user whose entry was bound to another user
//   openid:ISSUER SUBJECT
// Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/result.h"
#include "common/rng.h"
#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam {

inline constexpr std::string_view kLdapIdPrefix = "ldap:", kOpenIdPrefix = "openid:";

// Whether the tenant's directory checks the user's password.
bool is_directory_user(const Tenant& tenant, const User& user);
// invalid for such a user.
Result<void> check_local_password(const Tenant& tenant, const User& user);
// All that a user is told about a failure of the directory. The log has the cause.
inline constexpr const char* kDirectoryIsDown = "directory_down";
inline Error directory_down() {
  return {Errc::unavailable, "The LDAP directory is not available. Please try again later.", {.reason = kDirectoryIsDown}};
}
// "ldap", "openid", or empty for a local user.
std::string source_of(const User& user);

// The user's account at an OpenID provider, in the form of User.external_id; empty if none is known.
std::string_view openid_of(const User& user);

const User* find_external_user(const TenantData& data, std::string_view external_id);

// A valid name for the user of somebody who signs in as `text`: o_brien for o'brien. A valid one is returned unchanged.
std::string user_name_for(std::string_view text);
// `name`, or the first of NAME-2, NAME-3 and so on that no user has ever had: policies can give a folder to a name.
std::string unused_user_name(const TenantData& data, const std::string& name);

// Adds a user with the inline policy SelfService, which covers the user's own password, second factors and access keys.
Result<const User*> provision_user(TenantData& data, const std::string& name, std::string external_id, WallMicros now, Rng& rng);

}  // namespace gabion::gateway::iam
