#include "gateway/swift/account/account_settings.h"

namespace gabion::gateway::swift {

Outcome<AccountSettings> read_account_settings(const Service& service, const objects::Call& call, std::string_view tenant) {
  const auto account = service.layer.credentials().swift_account(tenant);
  if (!account) return account_failure(call, account.error());
  AccountSettings out;
  out.created = account->created_us;
  if (!out.stored.ParseFromString(account->content)) {
    return objects::failure(call, Error(Errc::corrupt, "the settings of a Swift account cannot be decoded"));
  }
  return out;
}

task<Outcome<>> open_account(const Service& service, Request& request, std::string_view action) {
  if (request.identity && request.identity->operates && request.identity->tenant != request.tenant) {
    auto owner = std::make_shared<iam::Identity>(*request.identity);  // the audit log keeps the operator's ARN
    owner->tenant = request.tenant;
    request.identity = std::move(owner);
  }
  const objects::BucketRef account = request.container();
  co_return co_await service.layer.buckets.open_tenant(request, account, action);
}

iam::Actor operator_in(const std::string& tenant) { return {iam::root_of(std::string(iam::kDefaultTenant)), tenant}; }

Failure account_failure(const objects::Call& call, const Error& error) {
  return error.code == Errc::not_found ? Failure(kNotFound, "The account does not exist") : objects::failure(call, error);
}

}  // namespace gabion::gateway::swift
