// POST of an account: its metadata, its ACL, and its quotas, which are the limits of the tenant.
#include <algorithm>

#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/swift/account/account_acl.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/routes.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {
namespace {

// The new values as text. An empty one removes the quota.
struct AccountQuotas {
  std::optional<std::string_view> bytes, objects;
};

Outcome<AccountQuotas> read_account_quotas(const Request& request) {
  AccountQuotas out{changed_setting(request.head, "account-quota-bytes"), changed_setting(request.head, "account-quota-count")};
  if (!out.bytes) out.bytes = changed_setting(request.head, "account-meta-quota-bytes");
  const bool names_policy = std::ranges::any_of(request.head.headers, [](const http::Header& header) {
    return header.name.find("account-quota-") != std::string::npos && header.name.find("-policy-") != std::string::npos;
  });
  if (!out.bytes && !out.objects && !names_policy) return out;
  if (!request.identity->operates) return Failure(s3::kAccessDenied, "Only the cluster's root user may set account quotas");
  if (names_policy) return bad_request("Account quotas for single storage policies are not supported");
  for (const auto& value : {out.bytes, out.objects}) {
    if (value && !value->empty() && !parse_u64(*value)) return bad_request("An account quota must be a whole number");
  }
  return out;
}

task<Outcome<>> change_account_quotas(const Service& service, const Request& request, AccountQuotas quotas) {
  if (!quotas.bytes && !quotas.objects) co_return Outcome<>();
  const iam::Accounts::LimitsEdit edit = [quotas](iam::Limits& limits) {
    if (quotas.bytes) limits.clear_bytes();
    if (quotas.objects) limits.clear_objects();
    if (const auto bytes = parse_u64(quotas.bytes.value_or(""))) limits.set_bytes(*bytes);
    if (const auto count = parse_u64(quotas.objects.value_or(""))) limits.set_objects(*count);
  };
  // A reseller admin of an external Keystone has no account of its own that could make the change.
  const iam::Actor actor(iam::root_of(std::string(iam::kDefaultTenant)), request.tenant);
  const auto changed = co_await service.accounts.set_limits(request.context, actor, iam::Limited(), edit);
  if (!changed) co_return account_failure(request, changed.error());
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> post_account(const Service& service, Request& request) {
  CO_CHECK(co_await open_account(service, request, objects::kAccountAdminAction));
  CO_TRY(MetadataChanges changes, read_metadata(request.head, MetadataOf::account));
  CO_TRY(const AccountQuotas quotas, read_account_quotas(request));
  changes.erase("quota-bytes");
  const auto acl = changed_setting(request.head, "account-access-control");
  const bool sets_key = std::ranges::any_of(changes, [](const auto& change) { return is_temp_url_key(change.first); });
  if ((acl || sets_key) && !owns_account(service, request)) {
    co_return Failure(s3::kAccessDenied, "TempURL keys and the account ACL need full access to the account, without any Deny");
  }
  const iam::Accounts::SwiftEdit edit = [&](std::string& content) -> Result<void> {
    objects::Account account;
    if (!account.ParseFromString(content)) return Error(Errc::corrupt, "the settings of a Swift account cannot be decoded");
    Outcome<> applied = merge_metadata(*account.mutable_metadata(), changes);
    if (applied && acl) applied = parse_account_acl(*acl, account);
    if (!applied) return Error(Errc::invalid, applied.error().message);
    content = account.SerializeAsString();
    return {};
  };
  const auto changed = co_await service.accounts.change_swift(request.context, request.tenant, edit);
  if (!changed) co_return account_failure(request, changed.error());
  CO_CHECK(co_await change_account_quotas(service, request, quotas));
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::swift
