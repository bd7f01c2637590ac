#include "gateway/nextcloud/handler.h"

#include <algorithm>

#include "common/log.h"
#include "gateway/iam/directory.h"
#include "gateway/iam_api/call.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr s3::ErrorCode kNoSuchRoute{"NotFound", 404, "Gabion does not have this part of Nextcloud's API."};

Outcome<> find_app_route(Request& request) {
  TRY(Segments segments, parse_url(add_missing_prefix(request.head.path()).value_or(request.head.target)));
  if (segments.size() >= 2 && segments[0] == "ocs" && (segments[1] == "v1.php" || segments[1] == "v2.php")) {
    request.ocs_version = segments[1] == "v1.php" ? 1 : 2;
    segments.erase(segments.begin() + 1);
  }
  for (const Route& route : all_routes()) {
    if (!route.method.empty() && route.method != request.head.method) continue;
    auto arguments = match_segments(route.pattern, segments);
    if (!arguments) continue;
    request.route = &route;
    request.arguments = *std::move(arguments);
    return {};
  }
  return Failure(kNoSuchRoute);
}

// An app signs out after a 401. It uses its password at once, perhaps on a node that has not yet learned of it, and it keeps
// calling a new server that is about to be recovered from a backup.
task<Outcome<>> await_key(const Service& service, const Request& request) {
  const objects::Layer& layer = service.layer;
  const auto sent = request.credentials();
  if (!sent || layer.credentials().find_even_if_suspended(sent->user, {})) co_return Outcome<>();
  const auto caught_up = co_await layer.credentials().catch_up(request.context);
  if (!caught_up) co_return Failure(s3::kServiceUnavailable, "Account data is temporarily unavailable. Please try again.");
  const auto has_users = [](const iam::TenantPtr& tenant) { return !tenant->data().users.all().empty(); };
  if (std::ranges::any_of(service.accounts.directory.tenants(), has_users)) co_return Outcome<>();
  co_return Failure(s3::kServiceUnavailable, "This server has no users yet.");
}

}  // namespace

http::Route::Match Handler::match(const http::RequestHead& head) const {
  // S3's clients keep buckets of these names.
  const bool lacks_prefix =
      add_missing_prefix(head.path()) && is_nextcloud_app(head.get("user-agent")) && !head.find("authorization");
  return (has_prefix(head.path()) || lacks_prefix) && !names_bucket_(head.get("host")) ? Match::yes : Match::no;
}

task<Outcome<>> Handler::serve(Request& request) {
  CO_CHECK(find_app_route(request));
  request.method = webdav::find_method(request.head.method);
  if (request.route->access == nextcloud::Route::Access::user) {
    CO_CHECK(co_await await_key(service_, request));
    CO_CHECK(co_await authenticator_.identify(request));
  }
  CO_CHECK(request.refuse_s3_protection_headers());
  co_return co_await request.route->run(service_, request);
}

task<void> Handler::handle(http::Exchange& connection) {
  objects::Envelope envelope(service_.layer, connection);
  Request request(envelope.exchange());
  envelope.attach(request);
  http::Exchange& exchange = request.exchange;
  exchange.set_header("Content-Security-Policy", "sandbox");
  exchange.set_header("X-Content-Type-Options", "nosniff");
  exchange.set_header("Cache-Control", "private, no-cache");
  const Outcome<> result = co_await serve(request);
  const Duration latency = co_await envelope.finish(result);
  metrics_.record(request.method, exchange.status(), latency, exchange.bytes_in(), exchange.bytes_out());
  // Without the query, which may have the token of a sign-in.
  LOG(debug, "nextcloud", "request", field("request_id", exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.access_key), field("method", request.head.method), field("path", request.head.path()),
      field("status", exchange.status()));
}

}  // namespace gabion::gateway::nextcloud
