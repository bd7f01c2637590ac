// Identity is who sends a request, with all that decides what he may do: made once by the directory (or for a session, once a
// request), never changed, shared by the requests that he sends. What it may do is decided by gateway/policy, not here.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/clock.h"

namespace gabion::gateway::policy {
class Policy;
}

namespace gabion::gateway::iam {

using PolicyPtr = std::shared_ptr<const policy::Policy>;

// The tenant that always exists: of the root credentials that a node is given. Its root operates the cluster.
inline constexpr std::string_view kDefaultTenant = "default";

struct Identity {
  // root: of its tenant, in which it may do everything that a policy of a resource does not refuse; `policies` are not asked,
  // those of `session` are.
  enum class Kind { root, user, role, federated, service };

  Identity() = default;
  Kind kind = Kind::user;
  std::string tenant;                   // name; takes the place of AWS's account number
  std::string account;                  // id of the tenant, which no later one of that name has
  std::string id;                       // AIDA..., AROA...:SESSION; of root the tenant's. Never given twice
  std::string name;                     // without its path
  std::string arn;
  // ARNs by which policies may name it: its own; of a session of a role also the role's. That of the tenant's root, which stands
  // for the whole tenant, is here for root alone.
  std::vector<std::string> principals;
  // After a rename, or for a later user or role of a name: what stored policies have instead. See namesakes.h.
  std::vector<std::string> stored_principals;
  std::vector<PolicyPtr> policies;      // attached, inline, of its groups: one of them must allow
  std::vector<std::string> groups;      // ids of the user's groups
  PolicyPtr boundary;                   // must allow as well; nullptr: there is none
  std::vector<PolicyPtr> session;       // each must allow as well; of sessions and service accounts
  std::optional<WallMicros> mfa_us;     // when the second factor was shown
  std::optional<WallMicros> issued_us;  // when the session began; of temporary credentials alone
  // Of a session: tenant and id of the user or root who asked for it, or for the first of a chain. Empty: a web identity did.
  std::string asker_tenant, asker;
  std::vector<std::pair<std::string, std::string>> tags;  // of the user or role; keys in lower case, as policies ask for them
  std::vector<std::pair<std::string, std::string>> transitive_tags;  // session tags that a chained session inherits, as written
  std::vector<std::pair<std::string, std::string>> web_facts;        // condition keys of the web token that began the session
  bool device = false;                  // a device's key, or a session made from one: it may use no bucket but disks
  bool operates = false;                // may use the admin API of the cluster: root of the default tenant, never narrowed
  bool is_signed_in_operator = false;   // a console session of that root or of an operator. On the admin port, it also operates
  bool suspended = false;               // its tenant is. Only the lookups named "even_if_suspended" return such an identity
  std::vector<std::string> admin_permissions;  // not empty: an admin key
};

using IdentityPtr = std::shared_ptr<const Identity>;

// What the principals of bucket and trust policies are compared with.
inline const std::vector<std::string>& names_in_policies(const Identity& who) {
  return who.stored_principals.empty() ? who.principals : who.stored_principals;
}

inline std::string root_arn(std::string_view tenant) { return std::string("arn:aws:iam::").append(tenant).append(":root"); }

inline IdentityPtr root_of(std::string tenant, std::string account) {
  auto root = std::make_shared<Identity>();
  root->kind = Identity::Kind::root;
  root->id = account;
  root->account = std::move(account);
  root->name = "root";
  root->arn = root_arn(tenant);
  root->principals = {root->arn};
  root->operates = tenant == kDefaultTenant;
  root->tenant = std::move(tenant);
  return root;
}
// Of the default tenant, or of one whose id does not matter.
inline IdentityPtr root_of(const std::string& tenant) { return root_of(tenant, tenant); }

}  // namespace gabion::gateway::iam
