// The ACLs of Swift containers and accounts, as grants of S3 actions. They only permit; a Deny of a policy wins. Pure functions.
// Source: https://docs.openstack.org/swift/latest/overview_acl.html
//
// A user of another tenant also needs the permission of its own tenant. An element is "TENANT", "TENANT:USER" with "*" for either
// side, "*" for any authenticated caller,
// ".r:HOST" with an optional "-" before the host for a referrer, or ".rlistings".
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam/identity.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/outcome.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {

// The canonical form of an ACL header. InvalidArgument names what is wrong; referrers are refused if `for_writing`.
Outcome<std::string> clean_container_acl(std::string_view text, bool for_writing);
// Whether it grants anything to callers without credentials or to every tenant.
bool is_public_container_acl(std::string_view acl);

struct AclQuestion {
  std::string_view action;
  const iam::Identity* identity = nullptr;  // nullptr: anonymous
  std::string_view referer;
  bool ignore_public = false;
};

policy::Answer ask_container_acl(const Container& container, const AclQuestion& question);
policy::Answer ask_account_acl(const Account& account, const AclQuestion& question);

}  // namespace gabion::gateway::objects
