// The quota headers of an account, which are the limits of its tenant.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "gateway/iam/accounts.h"
#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

// The new values as text, which points into the request. An empty one removes the quota.
struct QuotaChange {
  std::string_view policy;  // empty: the whole account
  std::optional<std::string_view> bytes, objects;
};
using AccountQuotas = std::vector<QuotaChange>;

// 403 if the request changes a quota and the caller is no reseller admin.
Outcome<AccountQuotas> read_account_quotas(const Service& service, const Request& request);
task<Outcome<>> change_account_quotas(const Service& service, const Request& request, const AccountQuotas& quotas);
void set_quota_headers(Request& request, const iam::Limits& limits);

}  // namespace gabion::gateway::swift
