// ListenBucketNotification, MinIO's stream of events that `mc watch` reads: an endless response with one JSON message a line.
#include <algorithm>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/objects/listener.h"
#include "gateway/s3/operations.h"
#include "gateway/upkeep/events.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::uint64_t kPingSecondsMax = 10;  // below the idle timeouts of proxies
constexpr std::string_view kPing = "{\"Records\":[]}\n";

// The others are in the journal only if the bucket has notifications.
bool is_listenable(std::string_view event) {
  return std::ranges::count(upkeep::kEvents, event) != 0 && !event.starts_with("s3:ObjectTagging") &&
         !event.starts_with("s3:ObjectAcl");
}

// mc always asks for reads or for events of buckets too, so a header names those instead of an error.
S3Result<upkeep::Notification> read_listened_events(const Request& request) {
  upkeep::Notification out;
  std::string missing;
  for (const QueryParameter& parameter : request.uri.query) {
    if (parameter.name != "events") continue;
    if (is_listenable(parameter.value)) {
      out.add_events(parameter.value);
    } else {
      missing.append(missing.empty() ? "" : ", ").append(parameter.value);
    }
  }
  if (out.events().empty()) {
    return invalid_argument("These events are not reported: '" + missing + "'. Ask for s3:ObjectCreated:* or s3:ObjectRemoved:*.",
                            "events", missing);
  }
  if (!missing.empty()) request.exchange.set_header("x-gabion-unreported-events", http::sanitize_header_value(missing));
  out.set_prefix(std::string(request.parameter("prefix")));
  out.set_suffix(std::string(request.parameter("suffix")));
  return out;
}

S3Result<Duration> read_ping_interval(const Request& request) {
  const std::string* const text = request.find_parameter("ping");
  const auto seconds = text != nullptr ? parse_u64(*text) : kPingSecondsMax;
  if (!seconds || *seconds == 0) return invalid_argument("ping must be a positive number of seconds", "ping", *text);
  return Duration(std::chrono::seconds(std::min(*seconds, kPingSecondsMax)));
}

// The response outlives its authorization: keys are revoked, sessions expire, policies change and buckets are deleted.
task<bool> may_still_listen(const Service& service, Request& request, objects::BucketRef name) {
  const auto current = co_await service.layer.catch_up(request.context);
  if (!current) co_return false;
  if (request.identity) {
    std::string_view token = request.header("x-amz-security-token");
    if (token.empty()) token = request.parameter("X-Amz-Security-Token");
    if (token.empty()) token = request.parameter("x-amz-security-token");
    const auto credential = service.credentials.find(request.access_key, token);
    if (!credential || (credential->expires_us && *credential->expires_us <= service.clock.wall())) co_return false;
    request.identity = credential->identity;
  }
  auto bucket = co_await service.buckets.peek(request, name);
  if (!bucket || !*bucket || (*bucket)->record.id() != request.bucket.record.id()) co_return false;
  request.bucket = std::move(**bucket);
  co_return service.objects.allows(request, "s3:ListenBucketNotification", {});
}

}  // namespace

task<S3Result<>> listen_bucket_notification(const Service& service, Request& request) {
  CO_TRY(const upkeep::Notification wanted, read_listened_events(request));
  CO_TRY(const Duration ping, read_ping_interval(request));
  const objects::BucketRef name(request.bucket.record.owner(),
                                std::string(objects::name_in_tenant(request.bucket.record.name())));
  const upkeep::EventSource source{service.options.region, name.name, name.tenant, request.version_ids};
  objects::Listener listener(service.layer, request);
  CO_CHECK(co_await listener.start());
  request.exchange.set_header("Content-Type", "text/event-stream");
  request.exchange.set_header("Cache-Control", "no-store");
  request.exchange.set_header("X-Accel-Buffering", "no");  // for nginx
  auto sent = co_await request.exchange.begin_chunked(200);
  TimePoint last_sent = service.clock.now();
  while (sent) {
    const auto entries = co_await listener.next(ping);
    if (!entries) break;
    std::string lines = upkeep::listener_lines(source, wanted, *entries);
    if (lines.empty() && service.clock.now() - last_sent < ping) continue;
    const bool allowed = co_await may_still_listen(service, request, name);
    if (!allowed) break;
    if (lines.empty()) lines = kPing;
    sent = co_await request.exchange.write(Bytes::unowned(as_bytes(lines)));
    request.meter_sent_bytes();
    last_sent = service.clock.now();
  }
  if (sent) co_await request.exchange.end_chunked();
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
