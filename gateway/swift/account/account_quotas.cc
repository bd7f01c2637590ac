#include "gateway/swift/account/account_quotas.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {
namespace {

QuotaChange read_quota_change(const http::RequestHead& head, std::string_view policy) {
  const std::string suffix = policy.empty() ? "" : "-policy-" + to_lower(policy);
  QuotaChange out{policy, changed_setting(head, "account-quota-bytes" + suffix),
                  changed_setting(head, "account-quota-count" + suffix)};
  if (policy.empty() && !out.bytes) out.bytes = changed_setting(head, "account-meta-quota-bytes");
  return out;
}

// The name in the first per-policy quota header that names none of `policies`.
std::optional<std::string_view> unknown_quota_policy(const http::RequestHead& head,
                                                     const std::vector<std::string_view>& policies) {
  constexpr std::string_view kInfix = "-policy-";
  for (const http::Header& header : head.headers) {
    const std::size_t at = header.name.find(kInfix);
    if (!header.name.starts_with("x-account-quota-") || at == std::string::npos) continue;
    const std::string_view name = std::string_view(header.name).substr(at + kInfix.size());
    if (std::ranges::none_of(policies, [&](std::string_view known) { return equals_ignoring_case(known, name); })) return name;
  }
  return std::nullopt;
}

// For iam::Limits and iam::ClassQuota.
template <class Quota>
void apply_quota_change(const QuotaChange& change, Quota& quota) {
  if (change.bytes) quota.clear_bytes();
  if (change.objects) quota.clear_objects();
  if (const auto bytes = parse_u64(change.bytes.value_or(""))) quota.set_bytes(*bytes);
  if (const auto count = parse_u64(change.objects.value_or(""))) quota.set_objects(*count);
}

void apply_policy_quota(const QuotaChange& change, iam::Limits& limits) {
  auto& quotas = *limits.mutable_classes();
  iam::ClassQuota quota;
  const auto known = std::ranges::find(quotas, change.policy, &iam::ClassQuota::storage_class);
  if (known != quotas.end()) {
    quota = *known;
    quotas.erase(known);
  }
  quota.set_storage_class(std::string(change.policy));
  apply_quota_change(change, quota);
  if (quota.has_bytes() || quota.has_objects()) *quotas.Add() = quota;
}

}  // namespace

Outcome<AccountQuotas> read_account_quotas(const Service& service, const Request& request) {
  const std::vector<std::string_view> policies = storage_policies(service);
  if (const auto unknown = unknown_quota_policy(request.head, policies)) {
    return bad_request(fmt::format("There is no storage policy '{}'", quote(*unknown)));
  }
  AccountQuotas out{read_quota_change(request.head, {})};
  for (const std::string_view policy : policies) out.push_back(read_quota_change(request.head, policy));
  std::erase_if(out, [](const QuotaChange& change) { return !change.bytes && !change.objects; });
  if (!out.empty() && !request.identity->operates)
    return Failure(s3::kAccessDenied, "Only a reseller admin may set account quotas");
  for (const QuotaChange& change : out) {
    for (const auto& value : {change.bytes, change.objects}) {
      if (value && !value->empty() && !parse_u64(*value)) return bad_request("An account quota must be a whole number");
    }
  }
  return out;
}

task<Outcome<>> change_account_quotas(const Service& service, const Request& request, const AccountQuotas& quotas) {
  if (quotas.empty()) co_return Outcome<>();
  const iam::Accounts::LimitsEdit edit = [&quotas](iam::Limits& limits) {
    for (const QuotaChange& change : quotas) {
      if (change.policy.empty()) {
        apply_quota_change(change, limits);
      } else {
        apply_policy_quota(change, limits);
      }
    }
  };
  const auto changed = co_await service.accounts.set_limits(request.context, operator_in(request.tenant), iam::Limited(), edit);
  if (!changed) co_return account_failure(request, changed.error());
  co_return Outcome<>();
}

void set_quota_headers(Request& request, const iam::Limits& limits) {
  const auto show = [&](const auto& quota, const std::string& suffix) {
    if (quota.has_bytes()) request.set_header("X-Account-Quota-Bytes" + suffix, std::to_string(quota.bytes()));
    if (quota.has_objects()) request.set_header("X-Account-Quota-Count" + suffix, std::to_string(quota.objects()));
  };
  show(limits, "");
  if (limits.has_bytes()) request.set_header("X-Account-Meta-Quota-Bytes", std::to_string(limits.bytes()));
  for (const iam::ClassQuota& quota : limits.classes()) show(quota, "-Policy-" + quota.storage_class());
}

}  // namespace gabion::gateway::swift
