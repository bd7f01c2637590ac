#include "gateway/s3/notification_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "gateway/s3/xml_fields.h"
#include "gateway/upkeep/events.h"

namespace gabion::gateway::s3 {
namespace {

constexpr int kNotificationsMax = 100;
constexpr std::size_t kNotificationIdMax = 255;
constexpr std::size_t kKeyPartMax = 1024;
// arn:gabion:sqs::NAME:webhook
constexpr std::string_view kArnBegin = "arn:gabion:sqs::", kArnEnd = ":webhook";

std::string arn_of(std::string_view target) { return fmt::format("{}{}{}", kArnBegin, target, kArnEnd); }

S3Result<> add_target(const XmlElement& queue, const std::vector<std::string>& targets, upkeep::Notification& out) {
  const std::string arn = trimmed_text(queue);
  const auto named = std::find_if(targets.begin(), targets.end(), [&](const std::string& name) { return arn == arn_of(name); });
  if (named == targets.end()) {
    return invalid_argument("Unable to validate the following destination configurations", "Queue", arn);
  }
  out.set_target(*named);
  return {};
}

S3Result<> add_event(const XmlElement& event, upkeep::Notification& out) {
  const std::string name = trimmed_text(event);
  if (std::find(std::begin(upkeep::kEvents), std::end(upkeep::kEvents), name) == std::end(upkeep::kEvents)) {
    return invalid_argument("The event is not supported for notifications", "Event", name);
  }
  out.add_events(name);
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
  if (is_prefix) out.set_prefix(std::move(text));
  else out.set_suffix(std::move(text));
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
  TRY(const XmlFields fields, fields_of(element, {"Id", "Queue", "Filter"}, {"Event"}));
  const XmlElement* const queue = find_field(fields, "Queue");
  if (!queue || !fields.contains("Event")) return S3Error(kMalformedXML);
  upkeep::Notification out;
  if (const XmlElement* const id = find_field(fields, "Id")) out.set_id(id->text());
  if (out.id().size() > kNotificationIdMax)
    return invalid_argument("ID length should not exceed allowed limit of 255", "Id", out.id());
  TRY_OK(add_target(*queue, targets, out));
  if (const XmlElement* const filter = find_field(fields, "Filter")) TRY_OK(add_filter(*filter, out));
  const auto [first, last] = fields.equal_range("Event");
  for (auto event = first; event != last; ++event) TRY_OK(add_event(event->second, out));
  return out;
}

void write_rule(XmlWriter& xml, std::string_view name, std::string_view value) {
  xml.open("FilterRule");
  xml.text("Name", name);
  xml.text("Value", value);
  xml.close("FilterRule");
}

}  // namespace

S3Result<upkeep::Notifications> parse_notifications(std::string body, const std::vector<std::string>& targets, Rng& rng) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "NotificationConfiguration"));
  upkeep::Notifications out;
  std::set<std::string> ids;
  for (const XmlElement& child : document.root().children()) {
    const std::string_view kind = child.name();
    if (kind == "TopicConfiguration" || kind == "CloudFunctionConfiguration" || kind == "EventBridgeConfiguration") {
      return S3Error(kNotImplemented)
          .with("Header", std::string(kind))
          .with("additionalMessage", "Events go to the webhooks that operators have configured: use QueueConfiguration.");
    }
    if (kind != "QueueConfiguration" || out.notifications_size() == kNotificationsMax) return S3Error(kMalformedXML);
    TRY(upkeep::Notification notification, parse_notification(child, targets));
    if (notification.id().empty()) notification.set_id(new_id(rng));
    if (!ids.insert(notification.id()).second) {
      return invalid_argument("Same ID used for multiple configurations. IDs must be unique", "Id", notification.id());
    }
    *out.add_notifications() = std::move(notification);
  }
  return out;
}

std::string notifications_xml(const upkeep::Notifications& notifications) {
  XmlWriter xml("NotificationConfiguration");
  for (const upkeep::Notification& notification : notifications.notifications()) {
    xml.open("QueueConfiguration");
    xml.text("Id", notification.id());
    xml.text("Queue", arn_of(notification.target()));
    for (const std::string& event : notification.events()) xml.text("Event", event);
    if (notification.has_prefix() || notification.has_suffix()) {
      xml.open("Filter");
      xml.open("S3Key");
      if (notification.has_prefix()) write_rule(xml, "Prefix", notification.prefix());
      if (notification.has_suffix()) write_rule(xml, "Suffix", notification.suffix());
      xml.close("S3Key");
      xml.close("Filter");
    }
    xml.close("QueueConfiguration");
  }
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
