#include "gateway/swift/auth/authenticator.h"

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

std::string Authenticator::tenant_of(std::string_view account) const {
  if (!account.starts_with(kAccountPrefix)) return {};
  account.remove_prefix(kAccountPrefix.size());
  const std::string_view mapped = keystone_ != nullptr ? keystone_->tenant_of(account) : std::string_view();
  return std::string(mapped.empty() ? account : mapped);
}

}  // namespace gabion::gateway::swift
