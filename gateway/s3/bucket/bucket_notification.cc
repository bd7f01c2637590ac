// Get and PutBucketNotificationConfiguration, and their older forms GetBucketNotification and PutBucketNotification:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html
#include <set>

#include "common/text.h"
#include "gateway/objects/listener.h"
#include "gateway/s3/bucket/notification_body.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"
#include "gateway/upkeep/events.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kNotificationBytesMax = 512 * KiB;  // 100 notifications with long filters

// None when the bucket has no such document.
task<S3Result<upkeep::Notifications>> read_notifications(const Service& service, const Request& request) {
  upkeep::Notifications out;
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_NOTIFICATION));
  if (!document) co_return out;
  if (!out.ParseFromString(document->content())) {
    co_return failure(request, Error(Errc::corrupt, "the notifications of a bucket cannot be read"));
  }
  co_return out;
}

std::string without_beginning(upkeep::Notification notification) {
  notification.clear_since_us();
  notification.clear_start();
  notification.clear_test();
  return notification.SerializeAsString();
}

// Events that still wait for `old` must not be dropped when it is saved again with another ID, filter or list of events.
void inherit_start(const upkeep::Notification& old, upkeep::Notification& notification) {
  if (!old.has_start()) {
    notification.clear_start();
    notification.set_since_us(std::min(notification.since_us(), old.since_us()));
  } else if (upkeep::start_position(old) < upkeep::start_position(notification)) {
    *notification.mutable_start() = old.start();
  }
}

// What was wanted before goes on to be told from where it is; for the rest it begins now, with a test.
void set_beginnings(const Request& request, upkeep::Notifications& next, const upkeep::Notifications& before, WallMicros now,
                    const objects::Listener::Heads& heads) {
  for (upkeep::Notification& notification : *next.mutable_notifications()) {
    const std::string wanted = without_beginning(notification);
    notification.set_since_us(now);
    for (const auto& [group, sequence] : heads) {
      upkeep::Told::Journal& journal = *notification.mutable_start()->add_journals();
      journal.set_group(group);
      journal.set_sequence(sequence);
    }
    if (!notification.has_minio_region() && !equals_ignoring_case(request.header("x-amz-skip-destination-validation"), "true")) {
      notification.mutable_test()->set_request_id(request.exchange.request_id());
      notification.mutable_test()->set_host_id(request.exchange.host_id());
    }
    for (const upkeep::Notification& old : before.notifications()) {
      if (without_beginning(old) == wanted) notification = old;
      else if (old.target() == notification.target() && upkeep::overlap(old, notification)) inherit_start(old, notification);
    }
  }
}

// A target that is reserved for other tenants looks like one that does not exist.
std::vector<std::string> targets_of_tenant(const Options& options, const std::string& tenant) {
  std::vector<std::string> targets = options.event_targets;
  for (const auto& [target, tenants] : options.event_tenants) {
    if (!tenants.empty() && std::ranges::count(tenants, tenant) == 0) std::erase(targets, target);
  }
  return targets;
}

void name_unreported_events(const Request& request, const upkeep::Notifications& notifications) {
  constexpr std::size_t kNamedMax = 32;
  std::set<std::string> seen;
  std::string names;
  for (const upkeep::Notification& notification : notifications.notifications()) {
    for (const std::string& event : notification.events()) {
      if (upkeep::is_reported(notification, event) || seen.size() == kNamedMax || !seen.insert(event).second) continue;
      names.append(names.empty() ? "" : ", ").append(event);
    }
  }
  if (!names.empty()) request.exchange.set_header("x-gabion-unreported-events", http::sanitize_header_value(names));
}

}  // namespace

task<S3Result<>> get_bucket_notification(const Service& service, Request& request) {
  CO_TRY(const auto notifications, co_await read_notifications(service, request));
  co_return co_await respond_xml(request, notifications_xml(notifications, service.options.event_targets));
}

task<S3Result<>> put_bucket_notification(const Service& service, Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kNotificationBytesMax));
  const auto targets = targets_of_tenant(service.options, request.bucket.record.owner());
  CO_TRY(auto notifications, parse_notifications(std::move(body), targets, service.rng));
  CO_TRY(const auto before, co_await read_notifications(service, request));
  objects::Listener journals(service.layer, request);
  CO_TRY(const auto heads, co_await journals.read_heads());
  set_beginnings(request, notifications, before, service.clock.wall(), heads);
  // An empty text: there is to be none.
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_NOTIFICATION, notifications.SerializeAsString()));
  name_unreported_events(request, notifications);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
