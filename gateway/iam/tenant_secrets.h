// The sealed fields of the accounts, and the owners that bind them to their places (see SecretBox). Part of the format.
#pragma once

#include <string>

#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

inline std::string swift_owner(const Tenant& tenant) { return "swift/" + tenant.id(); }
inline std::string document_key_owner(const Tenant& tenant) { return "documents/" + tenant.id(); }
inline std::string ldap_owner(const Tenant& tenant) { return "ldap/" + tenant.id(); }
inline std::string openid_owner(const User& user) { return "openid/" + user.id(); }

// Calls visit(secret, owner) for each sealed field that is set. Master key rotation and backups rely on this list being complete.
template <class Visit>
void for_each_secret(Tenant& tenant, const Visit& visit) {
  for (AccessKey& key : *tenant.mutable_keys()) visit(*key.mutable_secret(), key.id());
  for (AdminKey& key : *tenant.mutable_admin_keys()) visit(*key.mutable_key()->mutable_secret(), key.key().id());
  if (!tenant.swift().empty()) visit(*tenant.mutable_swift(), swift_owner(tenant));
  if (!tenant.document_key().empty()) visit(*tenant.mutable_document_key(), document_key_owner(tenant));
  if (tenant.has_ldap()) visit(*tenant.mutable_ldap()->mutable_password(), ldap_owner(tenant));
}

template <class Visit>
void for_each_secret(User& user, const Visit& visit) {
  for (AccessKey& key : *user.mutable_keys()) visit(*key.mutable_secret(), key.id());
  if (user.has_password()) visit(*user.mutable_password()->mutable_verifier(), user.id());
  if (!user.openid().refresh_token().empty()) visit(*user.mutable_openid()->mutable_refresh_token(), openid_owner(user));
}

template <class Visit>
void for_each_secret(MfaDevice& device, const Visit& visit) {
  visit(*device.mutable_seed(), device.id());
}

}  // namespace gabion::gateway::iam
