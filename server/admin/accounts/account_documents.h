// The documents of the admin API about tenants, their users, access keys, policies and limits: see described.h. Policy documents
// are strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

struct Created {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Created, (), (name))

struct Deleted {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Deleted, (), (name))

BOOST_DEFINE_ENUM_CLASS(TenantState, active, suspended, read_only, deleting)

struct Tenant {
  std::string name, id;
  TenantState state{};
  std::optional<Time> created;
  std::string storage_class;
  std::optional<std::string> shares_names_with, email;
  bool blocks_public_access = false;
  std::uint64_t users = 0, groups = 0, roles = 0, policies = 0;
};
BOOST_DESCRIBE_STRUCT(Tenant, (),
                      (name, id, state, created, storage_class, shares_names_with, email, blocks_public_access, users, groups,
                       roles, policies))

struct TenantList {
  std::vector<Tenant> items;
};
BOOST_DESCRIBE_STRUCT(TenantList, (), (items))

struct TenantRequest {
  std::string name;
  std::optional<std::string> email, share_names_with;
};
BOOST_DESCRIBE_STRUCT(TenantRequest, (), (name, email, share_names_with))

struct TenantChange {
  std::optional<std::string> email;
  std::optional<bool> block_public_access;
};
BOOST_DESCRIBE_STRUCT(TenantChange, (), (email, block_public_access))

struct DefaultClass {
  std::string storage_class;
};
BOOST_DESCRIBE_STRUCT(DefaultClass, (), (storage_class))

BOOST_DEFINE_ENUM_CLASS(Enablement, enabled, disabled)

struct User {
  std::string name, id, arn;
  Enablement state{};
  Time created;
  std::vector<std::string> groups, policies, inline_policies;
  std::optional<std::string> boundary;
  int keys = 0;
  std::optional<std::string> source;  // ldap or openid
  std::optional<std::string> display_name;
  std::optional<std::string> signs_in_as;  // the name at that source, if it is another one
  std::optional<std::string> email;
  std::optional<bool> email_confirmed, operator_;
};
BOOST_DESCRIBE_STRUCT(User, (),
                      (name, id, arn, state, created, groups, policies, inline_policies, boundary, keys, source, display_name,
                       signs_in_as, email, email_confirmed, operator_))

struct UserList {
  std::vector<User> items;
};
BOOST_DESCRIBE_STRUCT(UserList, (), (items))

struct UserRequest {
  std::string name;
  std::optional<std::string> path, boundary, display_name;
};
BOOST_DESCRIBE_STRUCT(UserRequest, (), (name, path, boundary, display_name))

// Of a user or group. An empty one removes it.
struct DisplayName {
  std::string display_name;
};
BOOST_DESCRIBE_STRUCT(DisplayName, (), (display_name))

struct NewPassword {
  std::string user, password;
};
BOOST_DESCRIBE_STRUCT(NewPassword, (), (user, password))

struct Group {
  std::string name, arn;
  std::vector<std::string> members, policies, inline_policies;
  std::optional<bool> disabled;  // by `mc admin group disable`: its members are locked out
  std::optional<std::string> display_name;
};
BOOST_DESCRIBE_STRUCT(Group, (), (name, arn, members, policies, inline_policies, disabled, display_name))

struct GroupList {
  std::vector<Group> items;
};
BOOST_DESCRIBE_STRUCT(GroupList, (), (items))

struct GroupRequest {
  std::string name;
  std::optional<std::string> display_name;
};
BOOST_DESCRIBE_STRUCT(GroupRequest, (), (name, display_name))

struct Role {
  std::string name, id, arn;
  Time created;
  std::vector<std::string> policies, inline_policies;
  std::string trust;
  std::optional<Time> revoked_before;
};
BOOST_DESCRIBE_STRUCT(Role, (), (name, id, arn, created, policies, inline_policies, trust, revoked_before))

struct RoleList {
  std::vector<Role> items;
};
BOOST_DESCRIBE_STRUCT(RoleList, (), (items))

struct RoleRequest {
  std::string name, trust;
};
BOOST_DESCRIBE_STRUCT(RoleRequest, (), (name, trust))

struct AccessKey {
  std::string access_key, user;
  bool root = false;
  Enablement state{};
  Time created;
  std::optional<Time> last_used;
  std::optional<std::string> description;
  std::optional<bool> device;
  std::optional<std::string> policy;
};
BOOST_DESCRIBE_STRUCT(AccessKey, (), (access_key, user, root, state, created, last_used, description, device, policy))

struct KeyList {
  std::vector<AccessKey> items;
};
BOOST_DESCRIBE_STRUCT(KeyList, (), (items))

// Either `user` or `root`.
struct KeyRequest {
  std::optional<std::string> user;
  std::optional<bool> root;
  std::optional<std::string> policy, description;
  std::optional<std::string> access_key, secret_key;  // both or neither; absent: they are generated
};
BOOST_DESCRIBE_STRUCT(KeyRequest, (), (user, root, policy, description, access_key, secret_key))

struct NewKey {
  std::string tenant, user, access_key, secret_key;
};
BOOST_DESCRIBE_STRUCT(NewKey, (), (tenant, user, access_key, secret_key))

struct Key {
  std::string access_key;
  Enablement state{};
};
BOOST_DESCRIBE_STRUCT(Key, (), (access_key, state))

struct Policy {
  std::string name, arn, description;
  std::uint64_t version = 0;
  std::vector<std::string> attached_to;
  std::optional<std::string> document;  // absent in lists
};
BOOST_DESCRIBE_STRUCT(Policy, (), (name, arn, description, version, attached_to, document))

struct PolicyList {
  std::vector<Policy> items;
};
BOOST_DESCRIBE_STRUCT(PolicyList, (), (items))

struct PolicyRequest {
  std::string name, document;
  std::optional<std::string> description;
};
BOOST_DESCRIBE_STRUCT(PolicyRequest, (), (name, document, description))

// Exactly one of them.
struct Holder {
  std::optional<std::string> user, group, role;
};
BOOST_DESCRIBE_STRUCT(Holder, (), (user, group, role))

struct InlinePolicy : Holder {
  std::string document;
};
BOOST_DESCRIBE_STRUCT(InlinePolicy, (Holder), (document))

struct PolicyQuery {
  std::string user, action, resource;
  std::optional<std::vector<std::string>> conditions;  // KEY=VALUE
};
BOOST_DESCRIBE_STRUCT(PolicyQuery, (), (user, action, resource, conditions))

struct PolicyTest {
  bool allowed = false;
  std::optional<std::string> reason;
  std::optional<std::vector<std::string>> missing_conditions;  // keys that a policy has read, and that were not given
};
BOOST_DESCRIBE_STRUCT(PolicyTest, (), (allowed, reason, missing_conditions))

BOOST_DEFINE_ENUM_CLASS(Limited, tenant, user, bucket, new_users, new_tenants)
BOOST_DEFINE_ENUM_CLASS(Newcomers, users, tenants)

struct Limits {
  Limited of{};
  std::string name;
  std::optional<std::uint64_t> bytes, soft_bytes, objects, soft_objects, buckets, soft_buckets, requests_per_second,
      bytes_in_per_second, bytes_out_per_second;
  std::optional<bool> deduplicate, compress;
  std::optional<std::uint64_t> stored_bytes, stored_objects, stored_buckets;
  std::optional<std::uint64_t> upload_bytes;  // of stored_bytes, those of unfinished uploads
};
BOOST_DESCRIBE_STRUCT(Limits, (),
                      (of, name, bytes, soft_bytes, objects, soft_objects, buckets, soft_buckets, requests_per_second,
                       bytes_in_per_second, bytes_out_per_second, deduplicate, compress, stored_bytes, stored_objects,
                       stored_buckets, upload_bytes))

struct LimitList {
  std::vector<Limits> items;
};
BOOST_DESCRIBE_STRUCT(LimitList, (), (items))

// A value sets a limit, null removes it, and an absent member leaves it unchanged.
struct LimitsRequest {
  std::optional<std::string> user, bucket;
  std::optional<Nullable<std::uint64_t>> bytes, soft_bytes, objects, soft_objects, buckets, soft_buckets, requests_per_second,
      bytes_in_per_second, bytes_out_per_second;
  std::optional<Nullable<bool>> deduplicate, compress;
  std::optional<Newcomers> default_for;  // `tenants`: only in the tenant "default"
};
BOOST_DESCRIBE_STRUCT(LimitsRequest, (),
                      (user, bucket, bytes, soft_bytes, objects, soft_objects, buckets, soft_buckets, requests_per_second,
                       bytes_in_per_second, bytes_out_per_second, deduplicate, compress, default_for))

inline constexpr Operation<TenantList> kListTenants{"GET", "tenants", "ListTenants", "All tenants."};
inline constexpr Operation<NewKey, TenantRequest> kCreateTenant{"POST", "tenants", "CreateTenant",
                                                                "Create a tenant and the access key of its root user."};
inline constexpr Operation<Tenant> kGetTenant{"GET", "tenants/{tenant}", "GetTenant", "One tenant."};
inline constexpr Operation<Tenant, TenantChange> kChangeTenant{"POST", "tenants/{tenant}/change", "ChangeTenant",
                                                               "Change a tenant's settings."};
inline constexpr Operation<Tenant> kSuspendTenant{"POST", "tenants/{tenant}/suspend", "SuspendTenant",
                                                  "Deny a tenant's users and all access to its buckets."};
inline constexpr Operation<Tenant> kRestrictTenant{"POST", "tenants/{tenant}/restrict", "RestrictTenant",
                                                   "Make a tenant read-only: it can download and delete, but not store."};
inline constexpr Operation<Tenant> kResumeTenant{"POST", "tenants/{tenant}/resume", "ResumeTenant",
                                                 "End a suspension or the read-only state."};
inline constexpr Operation<Tenant, DefaultClass> kSetDefaultClass{"POST", "tenants/{tenant}/class", "SetDefaultClass",
                                                                  "Set a tenant's default storage class."};
inline constexpr Operation<Deleted> kDeleteTenant{"POST", "tenants/{tenant}/delete", "DeleteTenant",
                                                  "Delete a tenant that has no buckets."};
inline constexpr Operation<UserList> kListUsers{"GET", "tenants/{tenant}/users", "ListUsers", "A tenant's users."};
inline constexpr Operation<User, UserRequest> kCreateUser{"POST", "tenants/{tenant}/users", "CreateUser", "Create a user."};
inline constexpr Operation<User> kGetUser{"GET", "tenants/{tenant}/users/{user}", "GetUser", "One user."};
inline constexpr Operation<DisplayName, DisplayName> kChangeUser{"POST", "tenants/{tenant}/users/{user}/change", "ChangeUser",
                                                                 "Set a user's display name."};
inline constexpr Operation<User> kEnableUser{"POST", "tenants/{tenant}/users/{user}/enable", "EnableUser", "Enable a user."};
inline constexpr Operation<User> kDisableUser{"POST", "tenants/{tenant}/users/{user}/disable", "DisableUser", "Disable a user."};
inline constexpr Operation<NewPassword> kResetPassword{"POST", "tenants/{tenant}/users/{user}/passwd", "ResetPassword",
                                                       "Set a random password that the user must change."};
inline constexpr Operation<Deleted> kDeleteUser{"POST", "tenants/{tenant}/users/{user}/delete", "DeleteUser",
                                                "Delete a user with its keys and inline policies."};
inline constexpr Operation<User> kAddToGroup{"POST", "tenants/{tenant}/users/{user}/groups/{group}/add", "AddToGroup",
                                             "Add a user to a group."};
inline constexpr Operation<User> kRemoveFromGroup{"POST", "tenants/{tenant}/users/{user}/groups/{group}/remove",
                                                  "RemoveFromGroup", "Remove a user from a group."};
inline constexpr Operation<GroupList> kListGroups{"GET", "tenants/{tenant}/groups", "ListGroups", "A tenant's groups."};
inline constexpr Operation<Created, GroupRequest> kCreateGroup{"POST", "tenants/{tenant}/groups", "CreateGroup",
                                                               "Create a group."};
inline constexpr Operation<DisplayName, DisplayName> kChangeGroup{"POST", "tenants/{tenant}/groups/{group}/change", "ChangeGroup",
                                                                  "Set a group's display name."};
inline constexpr Operation<Deleted> kDeleteGroup{"POST", "tenants/{tenant}/groups/{group}/delete", "DeleteGroup",
                                                 "Delete a group."};
inline constexpr Operation<RoleList> kListRoles{"GET", "tenants/{tenant}/roles", "ListRoles", "A tenant's roles."};
inline constexpr Operation<Role, RoleRequest> kCreateRole{"POST", "tenants/{tenant}/roles", "CreateRole", "Create a role."};
inline constexpr Operation<Role> kGetRole{"GET", "tenants/{tenant}/roles/{role}", "GetRole", "One role."};
inline constexpr Operation<Role> kRevokeSessions{"POST", "tenants/{tenant}/roles/{role}/revoke", "RevokeSessions",
                                                 "End all sessions of a role."};
inline constexpr Operation<Deleted> kDeleteRole{"POST", "tenants/{tenant}/roles/{role}/delete", "DeleteRole", "Delete a role."};
inline constexpr Operation<KeyList> kListKeys{"GET", "tenants/{tenant}/keys", "ListKeys",
                                              "A tenant's access keys, without secrets."};
inline constexpr Operation<NewKey, KeyRequest> kCreateKey{"POST", "tenants/{tenant}/keys", "CreateKey",
                                                          "Create an access key for a user or the root."};
inline constexpr Operation<NewKey> kRotateKey{"POST", "tenants/{tenant}/keys/{key}/rotate", "RotateKey",
                                              "Create a replacement key; the old one stays valid."};
inline constexpr Operation<Key> kEnableKey{"POST", "tenants/{tenant}/keys/{key}/enable", "EnableKey", "Enable an access key."};
inline constexpr Operation<Key> kDisableKey{"POST", "tenants/{tenant}/keys/{key}/disable", "DisableKey",
                                            "Disable an access key."};
inline constexpr Operation<Deleted> kDeleteKey{"POST", "tenants/{tenant}/keys/{key}/delete", "DeleteKey",
                                               "Delete an access key."};
inline constexpr Operation<PolicyList> kListPolicies{"GET", "tenants/{tenant}/policies", "ListPolicies",
                                                     "A tenant's policies and the built-in ones."};
inline constexpr Operation<Policy, PolicyRequest> kCreatePolicy{"POST", "tenants/{tenant}/policies", "CreatePolicy",
                                                                "Create a policy."};
inline constexpr Operation<Policy> kGetPolicy{"GET", "tenants/{tenant}/policies/{policy}", "GetPolicy",
                                              "One policy with its document."};
inline constexpr Operation<Policy, Holder> kAttachPolicy{"POST", "tenants/{tenant}/policies/{policy}/attach", "AttachPolicy",
                                                         "Attach a policy to a user, group or role."};
inline constexpr Operation<Policy, Holder> kDetachPolicy{"POST", "tenants/{tenant}/policies/{policy}/detach", "DetachPolicy",
                                                         "Detach a policy."};
inline constexpr Operation<Created, InlinePolicy> kPutInlinePolicy{"POST", "tenants/{tenant}/policies/{policy}/put-inline",
                                                                   "PutInlinePolicy", "Create or replace an inline policy."};
inline constexpr Operation<Deleted, Holder> kDeleteInlinePolicy{"POST", "tenants/{tenant}/policies/{policy}/delete-inline",
                                                                "DeleteInlinePolicy", "Delete an inline policy."};
inline constexpr Operation<Deleted> kDeletePolicy{"POST", "tenants/{tenant}/policies/{policy}/delete", "DeletePolicy",
                                                  "Delete a policy."};
inline constexpr Operation<LimitList> kListLimits{"GET", "tenants/{tenant}/limits", "ListLimits", "Quotas and rate limits."};
inline constexpr Operation<LimitList, LimitsRequest> kSetLimits{"POST", "tenants/{tenant}/limits", "SetLimits",
                                                                "Change the limits of a tenant, user or bucket."};

}  // namespace gabion::serve::doc
