// The documents of the admin API about admin keys: see described.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/admin/accounts/account_documents.h"

namespace gabion::serve::doc {

// Their words are stored. front/permissions.cc has the operations of each.
BOOST_DEFINE_ENUM_CLASS(Permission, health, usage, tenants, delete_tenants)

struct AdminKey {
  std::string name, access_key;
  std::vector<std::string> permissions;
  Time created;
  std::optional<Time> expires;
  bool expired = false;
};
BOOST_DESCRIBE_STRUCT(AdminKey, (), (name, access_key, permissions, created, expires, expired))

struct AdminKeyList {
  std::vector<AdminKey> items;
};
BOOST_DESCRIBE_STRUCT(AdminKeyList, (), (items))

struct AdminKeyRequest {
  std::string name;
  std::vector<Permission> permissions;
  std::optional<Time> expires;
};
BOOST_DESCRIBE_STRUCT(AdminKeyRequest, (), (name, permissions, expires))

struct NewAdminKey {
  std::string name, access_key, secret_key;
};
BOOST_DESCRIBE_STRUCT(NewAdminKey, (), (name, access_key, secret_key))

inline constexpr Operation<AdminKeyList> kListAdminKeys{"GET", "admin-keys", "ListAdminKeys", "The admin keys, without secrets."};
inline constexpr Operation<NewAdminKey, AdminKeyRequest> kCreateAdminKey{"POST", "admin-keys", "CreateAdminKey",
                                                                         "Create a key with some permissions for this API."};
inline constexpr Operation<Deleted> kRevokeAdminKey{"POST", "admin-keys/{name}/revoke", "RevokeAdminKey", "Revoke an admin key."};

}  // namespace gabion::serve::doc
