#include "gateway/webdav/webdav_handler.h"

#include <chrono>

#include "common/log.h"
#include "gateway/webdav/origins.h"
#include "gateway/webdav/resource.h"
#include "gateway/webdav/share_names.h"

namespace gabion::gateway::webdav {
namespace {

// Clients probe the server's root before they use a URL below it, or are given nothing else. S3 keeps its own requests there, its
// CORS preflights, and the bare OPTIONS with which load balancers check a server.
bool probes_server_root(const http::RequestHead& head) {
  if (!is_server_root(head.path())) return false;
  if (head.method == "PROPFIND" || parse_basic(head.get("authorization"))) return true;
  return head.method == "OPTIONS" && head.find("user-agent") && !head.find("origin") && head.query().empty();
}

// Without Access-Control-Allow-Credentials, so that a browser shows no response that it got with remembered credentials.
void allow_application(Request& request) {
  request.exchange.set_header("Access-Control-Allow-Origin", request.head.get("origin"));
  request.exchange.set_header("Access-Control-Expose-Headers", "*");
}

}  // namespace

http::Route::Match WebDavHandler::match(const http::RequestHead& head) const {
  return (is_mounted(head.path()) || probes_server_root(head)) && !names_bucket_(head.get("host")) ? Match::yes : Match::no;
}

task<Outcome<>> WebDavHandler::serve(Request& request) {
  const http::RequestHead& head = request.head;
  request.method = find_method(head.method);
  const bool is_root = is_server_root(head.path());
  if (head.method == "OPTIONS" && head.find("access-control-request-method") && sender_of(head) == Sender::application) {
    if (!protects_secrets(head)) co_return Failure(kNeedsTls);
    co_return co_await preflight(service_, request);
  }
  if (is_root && head.method == "OPTIONS") co_return co_await options(service_, request);
  // The audit record of a failed sign-in names the file too.
  const Outcome<Location> location = parse_location(is_root ? kMountPath : std::string_view(head.target));
  if (location) request.location = *location;
  CO_CHECK(co_await authenticator_.identify(request));
  CO_CHECK(location);
  CO_TRY(request.location, co_await service_.share_names.resolve(request, *location));
  CO_CHECK(request.refuse_s3_protection_headers());
  if (request.method == nullptr) co_return not_allowed(request, "WebDAV has no such method.");
  CO_TRY(request.if_lists, parse_if(head.get("if")));
  for (const IfList& list : request.if_lists) {
    for (const IfCondition& condition : list.conditions) {
      if (!condition.is_etag) request.lock_tokens.push_back(condition.value);
    }
  }
  if (request.location.disk.empty()) {
    if (request.method->needs_disk) co_return not_allowed(request, "The list of disks cannot be changed.");
  } else if (const auto opened = co_await open_disk(service_, request, request.location.disk); !opened) {
    const bool creates = head.method == "PUT" || head.method == "MKCOL";
    if (!creates || opened.error().code != &objects::kNoSuchDisk) co_return opened;
    if (request.location.path.empty()) co_return Failure(kForbidden, "Files and folders must be inside a disk.");
    co_return Failure(kNoParent, opened.error().message);
  }
  co_return co_await request.method->run(service_, request);
}

task<void> WebDavHandler::handle(http::Exchange& connection) {
  objects::Envelope envelope(service_.layer, connection);
  Request request(envelope.exchange());
  envelope.attach(request);
  http::Exchange& exchange = request.exchange;
  exchange.set_header("Content-Security-Policy", "sandbox");
  exchange.set_header("X-Content-Type-Options", "nosniff");
  exchange.set_header("Cache-Control", "private, no-cache");
  exchange.set_header("Vary", "Origin");
  if (sender_of(request.head) == Sender::application) allow_application(request);
  const Outcome<> result = co_await serve(request);
  const Duration latency = co_await envelope.finish(result);
  metrics_.record(request.method, exchange.status(), latency, exchange.bytes_in(), exchange.bytes_out());
  LOG(debug, "webdav", "request", field("request_id", exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.access_key), field("method", request.head.method), field("disk", request.location.disk),
      field("path", request.location.path), field("status", exchange.status()), field("bytes_in", exchange.bytes_in()),
      field("bytes_out", exchange.bytes_out()),
      field("microseconds", std::chrono::duration_cast<std::chrono::microseconds>(latency).count()));
}

}  // namespace gabion::gateway::webdav
