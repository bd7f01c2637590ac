#include "gateway/swift/swift_handler.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "common/text.h"
#include "gateway/aws/authenticate.h"
#include "gateway/objects/creator.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/ownership.h"
#include "gateway/swift/routes.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::size_t kTransactionExtraMax = 32;

// Swift's form, with the request id of the audit log in it.
void set_transaction_id(Request& request, WallMicros now) {
  std::string id = fmt::format("tx{:0>21}-{:010x}", to_lower(request.exchange.request_id()), now / kMicrosPerSecond);
  if (const std::string* extra = request.head.find("x-trans-id-extra")) {
    id.append("-").append(quote(std::string_view(*extra).substr(0, kTransactionExtraMax)));
  }
  request.exchange.set_header("X-Trans-Id", id);
  request.exchange.set_header("X-Openstack-Request-Id", id);
}

task<Outcome<StoredSettings>> read_stored_settings(const Service& service, const objects::Call& call,
                                                   const objects::BucketRef& container) {
  StoredSettings out;
  CO_TRY(const AccountSettings account, read_account_settings(service, call, container.tenant));
  for (const metadata::Pair& pair : account.stored.metadata()) out.account[pair.name()] = pair.value();
  for (const metadata::Pair& pair : account.stored.creators()) out.account_creators[pair.name()] = pair.value();
  if (!is_container_name(container.name)) co_return out;
  CO_TRY(const auto bucket, co_await service.layer.buckets.peek(call, container));
  out.container_exists = bucket.has_value();
  if (!bucket || !bucket->container || bucket->record.owner() != container.tenant) co_return out;
  CO_TRY(const Pairs secrets, co_await open_container_secrets(service, call, *bucket));
  for (const metadata::Pair& pair : bucket->container->metadata()) out.container[pair.name()] = pair.value();
  for (const metadata::Pair& pair : secrets) out.container[pair.name()] = pair.value();
  for (const metadata::Pair& pair : bucket->container->creators()) out.container_creators[pair.name()] = pair.value();
  co_return out;
}

// Who a temporary URL or form acts as at present.
task<Outcome<iam::IdentityPtr>> find_key_user(const Service& service, const Grant& grant, Context ctx) {
  const std::string& tenant = grant.identity->tenant;
  const UnrecordedCall call(ctx);
  const objects::BucketRef container(tenant, grant.container);
  CO_TRY(const StoredSettings stored, co_await read_stored_settings(service, call, container));
  const auto is_the_key = [&](const auto& item) { return is_temp_url_key(item.first) && item.second == grant.key; };
  iam::IdentityPtr user =
      grant.creator.empty() ? grant.identity : objects::find_creator(service.authenticator.directory(), grant.creator, tenant);
  if (user && std::ranges::any_of(grant.container.empty() ? stored.account : stored.container, is_the_key)) co_return user;
  co_return Failure(kUnauthorized, "The TempURL key was replaced, or its user lost access, while the request was running");
}

task<Result<Authenticator::Caller>> add_service_token(const Authenticator& authenticator, Request& request,
                                                      Authenticator::Caller caller) {
  std::string token(request.head.get("x-service-token"));
  if (token.empty()) co_return caller;
  const std::string tenant = authenticator.tenant_of(request.target.account);
  CO_TRY(iam::IdentityPtr identity, co_await authenticator.with_service_token(caller.identity, tenant, std::move(token)));
  // The caller's policies would not recognize the names of its own buckets from there, so a Deny could miss.
  if (identity != caller.identity) request.scope.emplace(tenant, "");
  caller.identity = std::move(identity);
  co_return caller;
}

}  // namespace

task<Outcome<>> SwiftHandler::identify(Request& request, const Grant& grant) const {
  if (grant.identity) {
    CO_CHECK(co_await service_.layer.catch_up(request.context));
    request.state.find_caller = [this, &grant, &request] { return find_key_user(service_, grant, request.context); };
    co_return act_for_key(service_, grant, request);
  }
  auto caller = co_await service_.authenticator.authenticate(request.context, request.head);
  if (caller && !caller->access_key.empty()) request.set_caller(caller->identity, caller->access_key);
  if (caller && caller->identity && request.target.account.starts_with(kServiceAccountPrefix)) {
    caller = co_await add_service_token(service_.authenticator, request, *std::move(caller));
  }
  if (!caller && caller.error().is(iam::kSuspended)) co_return Failure(s3::kAccountSuspended);
  if (!caller && caller.error().code == Errc::denied) co_return Failure(kUnauthorized);
  if (!caller) co_return Failure(s3::kServiceUnavailable, "The token cannot be checked at the moment. Please try again.");
  request.identity = std::move(caller->identity);
  request.has_token = request.identity != nullptr;
  if (request.has_token) request.set_tenant(request.identity->tenant);
  request.received = service_.layer.clock().now();
  co_return Outcome<>();
}

task<Outcome<>> SwiftHandler::serve(Request& request, const Grant& grant) const {
  CO_TRY(request.target, parse_target(request.head.target));
  CO_TRY(request.route, find_route(request));
  if (request.route->resource != Resource::info) {
    CO_CHECK(co_await identify(request, grant));
    CO_TRY(request.tenant, tenant_of(service_, request.target.account));
    CO_CHECK(request.refuse_s3_protection_headers());
  }
  co_return co_await request.route->run(service_, request);
}

task<void> SwiftHandler::handle_granted(http::Exchange& connection, Grant grant) {
  objects::Envelope envelope(service_.layer, connection);
  Request request(envelope.exchange());
  envelope.attach(request);
  set_transaction_id(request, service_.layer.clock().wall());
  const Outcome<> result = co_await serve(request, grant);
  const Duration latency = co_await envelope.finish(result);
  const http::Exchange& exchange = request.exchange;
  metrics_.record(request.route, exchange.status(), latency, exchange.bytes_in(), exchange.bytes_out());
  LOG(debug, "swift", "request", field("request_id", exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.access_key), field("method", request.head.method), field("account", request.target.account),
      field("container", request.target.container), field("object", request.target.object), field("status", exchange.status()),
      field("bytes_in", exchange.bytes_in()), field("bytes_out", exchange.bytes_out()),
      field("microseconds", std::chrono::duration_cast<std::chrono::microseconds>(latency).count()));
}

task<Result<StoredSettings>> SwiftHandler::settings(Context ctx, std::string account, std::string container) {
  const objects::BucketRef bucket(service_.authenticator.tenant_of(account), std::move(container));
  if (bucket.tenant.empty()) co_return StoredSettings();
  const UnrecordedCall call(ctx);
  auto stored = co_await read_stored_settings(service_, call, bucket);
  if (stored) co_return *std::move(stored);
  if (is_missing(stored.error())) co_return StoredSettings();
  co_return Error(Errc::unavailable, stored.error().message);
}

}  // namespace gabion::gateway::swift
