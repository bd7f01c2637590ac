// The ACLs of Swift containers and accounts, as grants of S3 actions. They only permit; a Deny of a policy wins. Pure functions.
// Source: https://docs.openstack.org/swift/latest/overview_acl.html
//
// A user of another tenant also needs the permission of its own tenant. An element is "TENANT", "TENANT:USER" with "*" for either
// side, "*" for any authenticated caller,
// ".r:HOST" with an optional "-" before the host for a referrer, or ".rlistings".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/identity.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/outcome.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {

// The canonical form of an ACL header. InvalidArgument names what is wrong; referrers are refused if `for_writing`.
Outcome<std::string> clean_container_acl(std::string_view text, bool for_writing);
// Whether it grants anything to callers without credentials or to every tenant.
bool is_public_container_acl(std::string_view acl);

// The actions that a change of a container's ACL may grant to somebody who did not have them.
std::vector<std::string_view> newly_granted_actions(std::string_view before, std::string_view after, bool for_writing);
// All that the account ACL can grant.
std::vector<std::string_view> account_admin_actions();

struct AclQuestion {
  std::string_view action;
  const iam::Identity* identity = nullptr;  // nullptr: anonymous
  std::string_view referer;
  bool ignore_public = false;
};

policy::Answer ask_container_acl(const Container& container, const AclQuestion& question);
policy::Answer ask_account_acl(const Account& account, const AclQuestion& question);

}  // namespace gabion::gateway::objects
