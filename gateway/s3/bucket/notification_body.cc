#include "gateway/s3/bucket/notification_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/encoding.h"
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

std::string arn_of(const TargetKind& kind, std::string_view target) {
  return fmt::format("arn:gabion:{}::{}", kind.service, target);
}

S3Result<> add_target(const XmlElement& element, const std::vector<std::string>& targets, upkeep::Notification& out) {
  const std::string arn = trimmed_text(element);
  const auto named = std::ranges::find_if(targets, [&](const auto& name) { return arn == arn_of(target_kind(out), name); });
  if (named == targets.end()) {
    if (!arn.starts_with("arn:")) return invalid_argument("The ARN could not be parsed", element.name(), arn);
    return S3Error(kInvalidArgument, "Unable to validate the following destination configurations")
        .with("ArgumentName1", arn)
        .with("ArgumentValue1", fmt::format("The destination {} does not exist", out.topic() ? "topic" : "queue"));
  }
  out.set_target(named->substr(0, named->find(':')));
  return {};
}

S3Result<> add_event(const XmlElement& event, upkeep::Notification& out) {
  const std::string name = trimmed_text(event);
  if (std::find(std::begin(upkeep::kEvents), std::end(upkeep::kEvents), name) == std::end(upkeep::kEvents)) {
    return invalid_argument("The event is not supported for notifications", "Event", name);
  }
  if (std::find(out.events().begin(), out.events().end(), name) == out.events().end()) out.add_events(name);
  return {};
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
  const auto decoded = percent_decode(text, Plus::space);
  if (!decoded) return invalid_argument("The value of a filter rule must be URL-encoded", "FilterRule.Value", text);
  *(is_prefix ? out.mutable_prefix() : out.mutable_suffix()) = *decoded;
  if (text != *decoded) *(is_prefix ? out.mutable_encoded_prefix() : out.mutable_encoded_suffix()) = std::move(text);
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
  return out;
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
    if (notification.id().empty()) notification.set_id(new_id(rng));
    if (!ids.insert(notification.id()).second) {
      return invalid_argument("Same ID used for multiple configurations. IDs must be unique", "Id", notification.id());
    }
    for (const upkeep::Notification& earlier : out.notifications()) {
      if (!upkeep::overlap(earlier, notification)) continue;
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
    xml.text(kind.element, arn_of(kind, target == targets.end() ? name + "webhook" : *target));
    for (const std::string& event : notification.events()) xml.text("Event", event);
    if (notification.has_prefix() || notification.has_suffix()) {
      xml.open("Filter");
      xml.open("S3Key");
      if (notification.has_prefix()) write_rule(xml, "Prefix", notification.prefix(), notification.encoded_prefix());
      if (notification.has_suffix()) write_rule(xml, "Suffix", notification.suffix(), notification.encoded_suffix());
      xml.close("S3Key");
      xml.close("Filter");
    }
    xml.close(kind.configuration);
  }
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
