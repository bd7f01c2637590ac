#include "gateway/swift/auth/authenticator.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/swift/auth/external_keystone.h"
#include "gateway/swift/auth/tokens.h"

namespace gabion::gateway::swift {

std::string_view token_of(const http::RequestHead& head) {
  const std::string_view token = head.get("x-auth-token");
  return token.empty() ? head.get("x-storage-token") : token;
}

task<Result<Authenticator::Caller>> Authenticator::authenticate(Context ctx, const http::RequestHead& head) const {
  iam::Directory& directory = tokens_.directory();
  if (!directory.current() && !co_await directory.catch_up(ctx)) {
    co_return Error(Errc::unavailable, "Account data is temporarily unavailable. Please try again.");
  }
  const std::string_view text = token_of(head);
  Caller caller;
  if (text.empty()) co_return caller;
  if (keystone_ != nullptr && !text.starts_with(kTokenPrefix)) {
    CO_TRY(caller.identity, co_await keystone_->identify(std::string(text)));
    co_return caller;
  }
  CO_TRY(Token token, tokens_.verify(text));
  caller.identity = std::move(token.identity);
  caller.access_key = std::move(token.access_key);
  co_return caller;
}

task<Result<bool>> Authenticator::is_service(std::string token) const {
  if (keystone_ != nullptr && !token.starts_with(kTokenPrefix)) co_return co_await keystone_->is_service(std::move(token));
  CO_TRY(const Token verified, tokens_.verify(token));
  if (!verified.identity->session.empty()) co_return false;  // a key that is narrowed by a policy of its own
  const std::string name = fmt::format("{}:{}", verified.identity->tenant, user_name(*verified.identity));
  co_return std::ranges::any_of(service_users_, [&](const std::string& user) { return equals_ignoring_case(user, name); });
}

task<Result<iam::IdentityPtr>> Authenticator::with_service_token(iam::IdentityPtr caller, std::string tenant,
                                                                 std::string token) const {
  CO_TRY(const bool vouches, co_await is_service(std::move(token)));
  const iam::TenantPtr view = tokens_.directory().tenant(tenant);
  if (!vouches || tenant != std::string(kServiceTenantPrefix) + caller->tenant || !view ||
      iam::is_suspended(view->data().tenant)) {
    co_return caller;
  }
  auto member = std::make_shared<iam::Identity>(*caller);  // the audit log keeps the caller's ARN
  member->tenant = std::move(tenant);
  member->account = view->data().tenant.id();
  co_return iam::IdentityPtr(std::move(member));
}

const iam::Directory& Authenticator::directory() const { return tokens_.directory(); }

std::string Authenticator::tenant_of(std::string_view account) const {
  const bool is_service_account = account.starts_with(kServiceAccountPrefix);
  if (!is_service_account && !account.starts_with(kAccountPrefix)) return {};
  account.remove_prefix(account.find('_') + 1);
  const std::string_view mapped = keystone_ != nullptr ? keystone_->tenant_of(account) : std::string_view();
  return std::string(is_service_account ? kServiceTenantPrefix : "").append(mapped.empty() ? account : mapped);
}

}  // namespace gabion::gateway::swift
