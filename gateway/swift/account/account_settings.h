// The stored settings of a Swift account, and admission to requests about it.
#pragma once

#include <string_view>

#include "gateway/iam/accounts.h"
#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

struct AccountSettings {
  AccountSettings() = default;
  objects::Account stored;
  WallMicros created = 0;
};

// From this node's copy of the accounts, without authorization. 404 if there is no such tenant.
Outcome<AccountSettings> read_account_settings(const Service& service, const objects::Call& call, std::string_view tenant);
// Authorizes an action on the request's account. The cluster's root is Swift's reseller admin: it acts as the account's owner.
task<Outcome<>> open_account(const Service& service, Request& request, std::string_view action);
// The actor for a reseller admin's changes is the cluster's root, because a Keystone user has no IAM identity.
iam::Actor operator_in(const std::string& tenant);
// The failure for an error of iam::Accounts.
Failure account_failure(const objects::Call& call, const Error& error);

}  // namespace gabion::gateway::swift
