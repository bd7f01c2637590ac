#include "gateway/s3/bucket/notification_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/upkeep/events.h"

namespace gabion::gateway::s3 {
namespace {

constexpr int kNotificationsMax = 100;
constexpr std::size_t kNotificationIdMax = 255;
constexpr std::size_t kKeyPartMax = 1024;

// A webhook or broker stands in for either.
struct TargetKind {
  std::string_view configuration, element, service;
};
constexpr TargetKind kQueueTarget{"QueueConfiguration", "Queue", "sqs"}, kTopicTarget{"TopicConfiguration", "Topic", "sns"};

const TargetKind& target_kind(const upkeep::Notification& of) { return of.topic() ? kTopicTarget : kQueueTarget; }

// MinIO's clients ask for these among others, and `mc event add` does so by default. No journal has them.
constexpr std::string_view kUnreportedEvents[] = {
    "s3:ObjectAccessed:", "s3:ObjectCreated:PutLegalHold", "s3:ObjectCreated:PutRetention", "s3:ObjectRemoved:NoOP",
    "s3:ObjectRemoved:DeleteAllVersions", "s3:ObjectRestore:", "s3:ObjectTransition:Failed", "s3:Replication:", "s3:Scanner:",
    "s3:LifecycleDelMarkerExpiration:", "s3:BucketCreated:", "s3:BucketRemoved:"};
constexpr std::size_t kEventWordMax = 64;  // bytes of an event's name or a region
constexpr int kEventsMax = 64;

std::string arn_of(const upkeep::Notification& of, std::string_view target) {
  return fmt::format("arn:{}:{}:{}:{}", of.has_minio_region() ? "minio" : "gabion", target_kind(of).service, of.minio_region(),
                     target);
}

S3Result<> add_target(const XmlElement& element, const std::vector<std::string>& targets, upkeep::Notification& out) {
  const std::string arn = trimmed_text(element);
  if (const auto parts = split(arn, ':'); parts.size() == 6 && parts[1] == "minio" && parts[3].size() <= kEventWordMax) {
    out.set_minio_region(std::string(parts[3]));
  }
  const auto named = std::ranges::find_if(targets, [&](const auto& name) { return arn == arn_of(out, name); });
  if (named == targets.end()) {
    if (!arn.starts_with("arn:")) return invalid_argument("The ARN could not be parsed", element.name(), arn);
    return S3Error(kInvalidArgument, "Unable to validate the following destination configurations")
        .with("ArgumentName1", arn)
        .with("ArgumentValue1", fmt::format("The destination {} does not exist", out.topic() ? "topic" : "queue"));
  }
  out.set_target(named->substr(0, named->find(':')));
  return {};
}

S3Error unsupported_event(const std::string& name) {
  return invalid_argument("The event is not supported for notifications", "Event", name);
}

S3Result<> add_event(const XmlElement& event, upkeep::Notification& out) {
  const std::string name = trimmed_text(event);
  const bool is_tolerated = name.size() <= kEventWordMax && out.events_size() < kEventsMax &&
                            std::ranges::any_of(kUnreportedEvents, [&](std::string_view kind) {
                              return name.starts_with(kind) && (out.has_minio_region() || kind == kUnreportedEvents[0]);
                            });
  if (!is_tolerated && !upkeep::is_reported(out, name)) return unsupported_event(name);
  if (std::find(out.events().begin(), out.events().end(), name) == out.events().end()) out.add_events(name);
  return {};
}

// MinIO does not decode the value, and takes '*' for a wildcard.
S3Result<std::string> filter_value(std::string text, bool is_prefix, const upkeep::Notification& of) {
  if (!of.has_minio_region()) {
    if (auto decoded = percent_decode(text, Plus::space)) return *std::move(decoded);
    return invalid_argument("The value of a filter rule must be URL-encoded", "FilterRule.Value", text);
  }
  if (is_prefix && text.ends_with('*')) text.pop_back();
  if (!is_prefix && text.starts_with('*')) text.erase(0, 1);
  if (text.find('*') == std::string::npos) return text;
  return invalid_argument("A wildcard can only end a prefix or begin a suffix", "FilterRule.Value", text);
}

S3Result<> add_filter_rule(const XmlElement& element, upkeep::Notification& out) {
  TRY(const XmlFields fields, fields_of(element, {"Name", "Value"}));
  const XmlElement* const name = find_field(fields, "Name");
  const XmlElement* const value = find_field(fields, "Value");
  if (!name || !value) return S3Error(kMalformedXML);
  const std::string which = trimmed_text(*name);
  const bool is_prefix = which == "prefix" || which == "Prefix";
  if (!is_prefix && which != "suffix" && which != "Suffix") {
    return invalid_argument("filter rule name must be either prefix or suffix", "FilterRule.Name", which);
  }
  if (is_prefix ? out.has_prefix() : out.has_suffix()) {
    return invalid_argument("Cannot specify more than one prefix or suffix rule in a filter.", "FilterRule.Name", which);
  }
  std::string text = value->text();
  if (text.size() > kKeyPartMax) {
    return invalid_argument("Size of filter rule value cannot exceed 1024 bytes in UTF-8 representation", "FilterRule.Value", "");
  }
  TRY(const std::string decoded, filter_value(text, is_prefix, out));
  *(is_prefix ? out.mutable_prefix() : out.mutable_suffix()) = decoded;
  if (text != decoded) *(is_prefix ? out.mutable_encoded_prefix() : out.mutable_encoded_suffix()) = std::move(text);
  return {};
}

S3Result<> add_filter(const XmlElement& element, upkeep::Notification& out) {
  TRY(const XmlFields fields, fields_of(element, {"S3Key"}));
  const XmlElement* const key = find_field(fields, "S3Key");
  if (!key) return {};
  TRY(const XmlFields rules, fields_of(*key, {}, {"FilterRule"}));
  for (const auto& [name, rule] : rules) TRY_OK(add_filter_rule(rule, out));
  return {};
}

S3Result<upkeep::Notification> parse_notification(const XmlElement& element, const std::vector<std::string>& targets) {
  upkeep::Notification out;
  out.set_topic(element.name() == kTopicTarget.configuration);
  const TargetKind& kind = target_kind(out);
  TRY(const XmlFields fields, fields_of(element, {"Id", kind.element, "Filter"}, {"Event"}));
  const XmlElement* const target = find_field(fields, kind.element);
  if (element.name() != kind.configuration || !target || !fields.contains("Event")) return S3Error(kMalformedXML);
  if (const XmlElement* const id = find_field(fields, "Id")) out.set_id(id->text());
  if (out.id().size() > kNotificationIdMax)
    return invalid_argument("ID length should not exceed allowed limit of 255", "Id", out.id());
  TRY_OK(add_target(*target, targets, out));
  if (const XmlElement* const filter = find_field(fields, "Filter")) TRY_OK(add_filter(*filter, out));
  const auto [first, last] = fields.equal_range("Event");
  for (auto event = first; event != last; ++event) TRY_OK(add_event(event->second, out));
  const auto is_reported = [&](const std::string& event) { return upkeep::is_reported(out, event); };
  if (std::ranges::none_of(out.events(), is_reported)) return unsupported_event(out.events(0));
  return out;
}

// A second `mc event add` sends the subscription twice, the second time without an id.
bool is_repeated(const upkeep::Notifications& earlier, const upkeep::Notification& added) {
  return added.has_minio_region() && std::ranges::any_of(earlier.notifications(), [&](upkeep::Notification one) {
    one.clear_id();
    return one.SerializeAsString() == added.SerializeAsString();
  });
}

void write_rule(XmlWriter& xml, std::string_view name, std::string_view value, std::string_view encoded) {
  xml.open("FilterRule");
  xml.text("Name", name);
  xml.text("Value", encoded.empty() ? value : encoded);
  xml.close("FilterRule");
}

}  // namespace

S3Result<upkeep::Notifications> parse_notifications(std::string body, const std::vector<std::string>& targets, Rng& rng) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "NotificationConfiguration"));
  upkeep::Notifications out;
  std::set<std::string> ids;
  for (const XmlElement& child : document.root().children()) {
    const std::string_view kind = child.name();
    if (kind == "CloudFunctionConfiguration" || kind == "EventBridgeConfiguration") {
      return not_implemented(kind, "Events go to the targets that operators have configured: use QueueConfiguration.");
    }
    if (out.notifications_size() == kNotificationsMax) return S3Error(kMalformedXML);
    TRY(upkeep::Notification notification, parse_notification(child, targets));
    if (is_repeated(out, notification)) continue;
    if (notification.id().empty()) notification.set_id(new_id(rng));
    if (!ids.insert(notification.id()).second) {
      return invalid_argument("Same ID used for multiple configurations. IDs must be unique", "Id", notification.id());
    }
    for (const upkeep::Notification& earlier : out.notifications()) {
      if ((earlier.has_minio_region() && notification.has_minio_region()) || !upkeep::overlap(earlier, notification)) continue;
      return invalid_argument("Configurations overlap: those with an event type in common need filters that exclude each other.",
                              "Id", notification.id());
    }
    *out.add_notifications() = std::move(notification);
  }
  return out;
}

std::string notifications_xml(const upkeep::Notifications& notifications, const std::vector<std::string>& targets) {
  XmlWriter xml("NotificationConfiguration");
  for (const upkeep::Notification& notification : notifications.notifications()) {
    const TargetKind& kind = target_kind(notification);
    xml.open(kind.configuration);
    xml.text("Id", notification.id());
    const std::string name = notification.target() + ":";
    const auto target = std::ranges::find_if(targets, [&](const std::string& one) { return one.starts_with(name); });
    xml.text(kind.element, arn_of(notification, target == targets.end() ? name + "webhook" : *target));
    for (const std::string& event : notification.events()) xml.text("Event", event);
    if (notification.has_prefix() || notification.has_suffix()) {
      xml.open("Filter");
      xml.open("S3Key");
      const bool minio = notification.has_minio_region();
      const std::string_view prefix = minio ? "prefix" : "Prefix", suffix = minio ? "suffix" : "Suffix";
      if (notification.has_prefix()) write_rule(xml, prefix, notification.prefix(), notification.encoded_prefix());
      if (notification.has_suffix()) write_rule(xml, suffix, notification.suffix(), notification.encoded_suffix());
      xml.close("S3Key");
      xml.close("Filter");
    }
    xml.close(kind.configuration);
  }
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
