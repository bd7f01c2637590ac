// The JSON of X-Account-Access-Control. Pure functions.
// Source: https://docs.openstack.org/swift/latest/overview_acl.html
#pragma once

#include <string>
#include <string_view>

#include "gateway/objects/container.pb.h"
#include "gateway/swift/errors.h"

namespace gabion::gateway::swift {

// Replaces the ACL of `account`. Empty text removes it.
Outcome<> parse_account_acl(std::string_view text, objects::Account& account);
// Empty if the ACL grants nothing.
std::string format_account_acl(const objects::Account& account);

}  // namespace gabion::gateway::swift
