// The documents of PeopleApi: see described.h.
#pragma once

#include "server/admin/accounts/account_documents.h"

namespace gabion::serve::doc {

struct PasswordLink {
  std::string user, url;
  Time expires;
  std::vector<std::string> notes;
  std::optional<std::string> mailed_to;
};
BOOST_DESCRIBE_STRUCT(PasswordLink, (), (user, url, expires, notes, mailed_to))

// An empty address removes it. The language is en or zh-CN.
struct ContactRequest {
  std::optional<std::string> email, language;
};
BOOST_DESCRIBE_STRUCT(ContactRequest, (), (email, language))

struct OperatorRequest {
  bool enabled = false;
};
BOOST_DESCRIBE_STRUCT(OperatorRequest, (), (enabled))

struct UserName {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(UserName, (), (name))

// `source` is ldap, openid or local. `name` is the person's name there, by default the user's.
struct BindRequest {
  std::string source;
  std::optional<std::string> name;
  std::optional<bool> replace;
};
BOOST_DESCRIBE_STRUCT(BindRequest, (), (source, name, replace))

struct BoundUser {
  std::string user, source;
  std::optional<std::string> name, replaced;
};
BOOST_DESCRIBE_STRUCT(BoundUser, (), (user, source, name, replaced))

// A group is written as DN=GROUP. Several URLs are separated by spaces.
struct LdapRequest {
  std::string url, bind_dn, password, base, user_filter;
  std::optional<std::vector<std::string>> groups;
  std::optional<std::string> ca;
  std::optional<std::uint64_t> interval_seconds;
};
BOOST_DESCRIBE_STRUCT(LdapRequest, (), (url, bind_dn, password, base, user_filter, groups, ca, interval_seconds))

struct Ldap {
  std::string url, bind_dn, base, user_filter;
  std::vector<std::string> groups;
  bool private_ca = false;
  std::uint64_t interval_seconds = 0;
  std::optional<std::string> problem;
};
BOOST_DESCRIBE_STRUCT(Ldap, (), (url, bind_dn, base, user_filter, groups, private_ca, interval_seconds, problem))

struct LdapCheckRequest {
  std::optional<std::string> user;
};
BOOST_DESCRIBE_STRUCT(LdapCheckRequest, (), (user))

// Either `entries`, or the rest for one user.
struct LdapCheck {
  std::optional<std::uint64_t> entries;
  std::optional<std::string> user, dn;
  std::optional<std::vector<std::string>> groups;
};
BOOST_DESCRIBE_STRUCT(LdapCheck, (), (entries, user, dn, groups))

struct LdapSyncRequest {
  std::optional<bool> dry_run, confirm;
};
BOOST_DESCRIBE_STRUCT(LdapSyncRequest, (), (dry_run, confirm))

enum class LdapAction { disable, enable, join, leave, hold, name };
BOOST_DESCRIBE_ENUM(LdapAction, disable, enable, join, leave, hold, name)

struct LdapChange {
  std::string user;
  LdapAction action{};
  std::optional<std::string> detail;
};
BOOST_DESCRIBE_STRUCT(LdapChange, (), (user, action, detail))

struct LdapSync {
  std::vector<LdapChange> items;
  std::optional<std::string> problem;
};
BOOST_DESCRIBE_STRUCT(LdapSync, (), (items, problem))

inline constexpr Operation<PolicyTest, PolicyQuery> kTestPolicies{"POST", "tenants/{tenant}/policy-test", "TestPolicies",
                                                                  "Whether a user's request would be allowed."};
inline constexpr Operation<PasswordLink, ContactRequest> kInviteUser{
    "POST", "tenants/{tenant}/users/{user}/invite", "InviteUser",
    "Create a user if necessary, and a one-time link to choose a password."};
inline constexpr Operation<PasswordLink> kCreateResetLink{"POST", "tenants/{tenant}/users/{user}/reset", "CreateResetLink",
                                                          "Create a one-time link to replace a password."};
inline constexpr Operation<User, ContactRequest> kSetContact{"POST", "tenants/{tenant}/users/{user}/contact", "SetContact",
                                                             "Set a user's email address or language."};
inline constexpr Operation<User, OperatorRequest> kSetOperator{"POST", "tenants/{tenant}/users/{user}/operator", "SetOperator",
                                                               "Appoint or remove an operator. Only for root."};
inline constexpr Operation<UserName, UserName> kRenameUser{"POST", "tenants/{tenant}/users/{user}/rename", "RenameUser",
                                                           "Rename a user."};
inline constexpr Operation<BoundUser, BindRequest> kBindUser{
    "POST", "tenants/{tenant}/users/{user}/bind", "BindUser",
    "Bind a user to a person in the directory or at the OpenID provider."};
inline constexpr Operation<Ldap> kGetLdap{"GET", "tenants/{tenant}/ldap", "GetLdap", "A tenant's LDAP directory."};
inline constexpr Operation<Ldap, LdapRequest> kSetLdap{"POST", "tenants/{tenant}/ldap", "SetLdap",
                                                       "Test and store the settings of the directory."};
inline constexpr Operation<LdapCheck, LdapCheckRequest> kCheckLdap{"POST", "tenants/{tenant}/ldap/check", "CheckLdap",
                                                                   "Test the directory, or one of its users."};
inline constexpr Operation<LdapSync, LdapSyncRequest> kSyncLdap{"POST", "tenants/{tenant}/ldap/sync", "SyncLdap",
                                                                "Update users from the directory now."};
inline constexpr Operation<Deleted> kDeleteLdap{"POST", "tenants/{tenant}/ldap/delete", "DeleteLdap",
                                                "Stop using the directory."};

}  // namespace gabion::serve::doc
