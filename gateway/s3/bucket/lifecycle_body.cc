#include "gateway/s3/bucket/lifecycle_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/objects/layer.h"
#include "gateway/upkeep/due.h"

namespace gabion::gateway::s3 {
namespace {

constexpr int kRulesMax = 1000;
constexpr std::size_t kRuleIdMax = 255;
constexpr std::size_t kStoredMax = 128 * 1024;  // of the document of a bucket
constexpr std::size_t kPrefixMax = 1024;
constexpr std::size_t kTagKeyMax = 128, kTagValueMax = 256;  // characters
constexpr std::uint64_t kLifecycleDaysMax = INT32_MAX;
constexpr std::uint64_t kSizeMax = 1'099'511'627'776'000;  // as AWS has it

std::size_t characters(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

S3Result<std::uint32_t> days_in(const XmlElement& element, std::string_view action, std::uint64_t least) {
  const std::string text = trimmed_text(element);
  const std::string_view digits = std::string_view(text).substr(text.starts_with('-') ? 1 : 0);
  const auto days = parse_u64(digits);
  if (!days) return malformed_xml(fmt::format("{} in {} must be a whole number", element.name(), action));
  if (text.starts_with('-') || *days < least || *days > kLifecycleDaysMax) {
    return invalid_argument(fmt::format("'{}' for {} action must be a {} integer", element.name(), action,
                                        least == 0 ? "nonnegative" : "positive"),
                            element.name(), text);
  }
  return static_cast<std::uint32_t>(*days);
}
S3Result<std::uint32_t> positive_days(const XmlElement& element, std::string_view action) { return days_in(element, action, 1); }

S3Result<bool> boolean(const XmlElement& element) {
  const std::string text = trimmed_text(element);
  if (text != "true" && text != "false") return malformed_xml(fmt::format("{} must be true or false", element.name()));
  return text == "true";
}

// --- What a rule is about ---

S3Result<> add_tag(const XmlElement& element, upkeep::Filter& filter) {
  TRY(const XmlFields fields, fields_of(element, {"Key", "Value"}));
  const XmlElement* const key = find_field(fields, "Key");
  const XmlElement* const value = find_field(fields, "Value");
  if (!key) return malformed_xml("Tag needs a Key");
  upkeep::Tag& tag = *filter.add_tags();
  tag.set_key(key->text());
  if (value) tag.set_value(value->text());
  if (tag.key().empty() || characters(tag.key()) > kTagKeyMax) {
    return S3Error(kInvalidRequest, "A Tag's Key must be a length between 1 and 128.");
  }
  if (characters(tag.value()) > kTagValueMax) {
    return S3Error(kInvalidRequest, "A Tag's Value must be a length between 0 and 256.");
  }
  const auto is_same = [&](const upkeep::Tag& other) { return other.key() == tag.key(); };
  if (std::count_if(filter.tags().begin(), filter.tags().end(), is_same) > 1) {
    return S3Error(kInvalidRequest, "Duplicate Tag Keys are not allowed.");
  }
  return {};
}

S3Result<std::uint64_t> object_size(const XmlElement& element) {
  const auto size = parse_u64(trimmed_text(element));
  if (!size) return malformed_xml(fmt::format("{} must be a number of bytes", element.name()));
  if (*size <= kSizeMax) return *size;
  return S3Error(kInvalidRequest, fmt::format("'{}' should be between 0 and {}.", element.name(), kSizeMax));
}

S3Result<> add_prefix(const XmlElement& element, upkeep::Filter& filter) {
  filter.set_prefix(element.text());
  if (filter.prefix().size() > kPrefixMax) return S3Error(kInvalidRequest, "The maximum size of a prefix is 1024");
  return {};
}

S3Result<> add_conditions(const XmlFields& fields, upkeep::Filter& filter) {
  for (const auto& [name, element] : fields) {
    if (name == "Prefix") TRY_OK(add_prefix(element, filter));
    if (name == "Tag") TRY_OK(add_tag(element, filter));
    if (name == "ObjectSizeGreaterThan") {
      TRY(const std::uint64_t size, object_size(element));
      filter.set_larger_than(size);
    }
    if (name == "ObjectSizeLessThan") {
      TRY(const std::uint64_t size, object_size(element));
      filter.set_smaller_than(size);
    }
  }
  if (filter.has_larger_than() && filter.has_smaller_than() && filter.smaller_than() <= filter.larger_than()) {
    return S3Error(kInvalidRequest, "'ObjectSizeLessThan' has to be a value greater than 'ObjectSizeGreaterThan'.");
  }
  return {};
}

// One condition, or several within And.
S3Result<upkeep::Filter> parse_filter(const XmlElement& element) {
  upkeep::Filter filter;
  TRY(const XmlFields fields, fields_of(element, {"Prefix", "Tag", "ObjectSizeGreaterThan", "ObjectSizeLessThan", "And"}));
  if (fields.size() > 1) return malformed_xml("several conditions of a Filter must be inside And");
  const XmlElement* const all_of = find_field(fields, "And");
  if (!all_of) {
    TRY_OK(add_conditions(fields, filter));
    return filter;
  }
  filter.set_form(upkeep::Filter::AND);
  TRY(const XmlFields conditions, fields_of(*all_of, {"Prefix", "ObjectSizeGreaterThan", "ObjectSizeLessThan"}, {"Tag"}));
  if (conditions.empty()) return malformed_xml("And needs a condition");
  TRY_OK(add_conditions(conditions, filter));
  return filter;
}

// --- What it does ---

S3Result<WallMicros> midnight(const XmlElement& element) {
  const std::string text = trimmed_text(element);
  const auto date = parse_iso_day_or_date(text);
  if (!date) return malformed_xml("Date must be a date in ISO 8601");
  if (*date % upkeep::kDay != 0) return invalid_argument("'Date' must be at midnight GMT", "Date", text);
  return *date;
}

S3Result<> add_expiration(const XmlElement& element, upkeep::Rule& rule) {
  TRY(XmlFields fields, fields_of(element, {"Days", "Date", "ExpiredObjectDeleteMarker", "ExpiredObjectAllVersions"}));
  if (const auto all = fields.extract("ExpiredObjectAllVersions")) {
    TRY(const bool wanted, boolean(all.mapped()));
    if (wanted && !fields.contains("Days")) return malformed_xml("ExpiredObjectAllVersions needs Days");
    rule.set_expire_all_versions(wanted);
  }
  if (fields.size() != 1) return malformed_xml("Expiration needs exactly one of Days, Date and ExpiredObjectDeleteMarker");
  const auto& [name, value] = *fields.begin();
  if (name == "Days") {
    TRY(const std::uint32_t days, positive_days(value, "Expiration"));
    rule.set_expire_days(days);
  } else if (name == "Date") {
    TRY(const WallMicros date, midnight(value));
    rule.set_expire_date_us(date);
  } else {
    TRY(const bool wanted, boolean(value));
    rule.set_expire_lone_marker(wanted);
  }
  return {};
}

// MinIO needs only one of the two.
S3Result<> add_noncurrent_expiration(const XmlElement& element, upkeep::Rule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"NoncurrentDays", "NewerNoncurrentVersions"}));
  if (fields.empty()) return malformed_xml("NoncurrentVersionExpiration needs NoncurrentDays or NewerNoncurrentVersions");
  if (const XmlElement* const days = find_field(fields, "NoncurrentDays")) {
    TRY(const std::uint32_t after, positive_days(*days, "NoncurrentVersionExpiration"));
    rule.set_noncurrent_days(after);
  }
  if (const XmlElement* const newer = find_field(fields, "NewerNoncurrentVersions")) {
    TRY(const std::uint32_t kept, days_in(*newer, "NoncurrentVersionExpiration", rule.noncurrent_days() == 0 ? 1 : 0));
    rule.set_keep_noncurrent(kept);
  }
  return {};
}

S3Result<> add_marker_expiration(const XmlElement& element, upkeep::Rule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"Days"}));
  if (fields.empty()) return malformed_xml("DelMarkerExpiration needs Days");
  TRY(const std::uint32_t days, positive_days(fields.begin()->second, "DelMarkerExpiration"));
  rule.set_marker_days(days);
  return {};
}

S3Result<> add_abortion(const XmlElement& element, upkeep::Rule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"DaysAfterInitiation"}));
  if (fields.empty()) return malformed_xml("AbortIncompleteMultipartUpload needs DaysAfterInitiation");
  TRY(const std::uint32_t days, positive_days(fields.begin()->second, "AbortIncompleteMultipartUpload"));
  rule.set_abort_days(days);
  return {};
}

// --- Where it moves objects ---

S3Result<upkeep::Transition> parse_transition(const XmlFields& fields) {
  const XmlElement* const storage_class = find_field(fields, "StorageClass");
  if (!storage_class) return malformed_xml("a transition needs a StorageClass");
  upkeep::Transition out;
  out.set_storage_class(trimmed_text(*storage_class));
  const std::size_t rank = class_rank(out.storage_class());
  if (rank != 0 && rank != kStorageClasses.size()) return out;
  return S3Error(kInvalidStorageClass, fmt::format("Objects cannot move to the storage class '{}'", out.storage_class()))
      .with("StorageClassRequested", out.storage_class());
}

S3Result<> add_transition(const XmlElement& element, upkeep::Rule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"Days", "Date", "StorageClass"}));
  TRY(upkeep::Transition added, parse_transition(fields));
  const XmlElement* const days = find_field(fields, "Days");
  const XmlElement* const date = find_field(fields, "Date");
  if ((days == nullptr) == (date == nullptr)) return malformed_xml("Transition needs either Days or Date");
  if (days) {
    TRY(const std::uint32_t after, days_in(*days, "Transition", 0));
    added.set_days(after);
  } else {
    TRY(const WallMicros at, midnight(*date));
    added.set_date_us(at);
  }
  *rule.add_transitions() = std::move(added);
  return {};
}

S3Result<> add_noncurrent_transition(const XmlElement& element, upkeep::Rule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"NoncurrentDays", "NewerNoncurrentVersions", "StorageClass"}));
  TRY(upkeep::Transition added, parse_transition(fields));
  const XmlElement* const days = find_field(fields, "NoncurrentDays");
  if (!days) return malformed_xml("NoncurrentVersionTransition needs NoncurrentDays");
  TRY(const std::uint32_t after, days_in(*days, "NoncurrentVersionTransition", 0));
  added.set_days(after);
  if (const XmlElement* const newer = find_field(fields, "NewerNoncurrentVersions")) {
    TRY(const std::uint32_t kept, positive_days(*newer, "NoncurrentVersionTransition"));
    added.set_keep_noncurrent(kept);
  }
  *rule.add_noncurrent_transitions() = std::move(added);
  return {};
}

// Objects move one way, so of two transitions the one to the class that is read less often comes later; and before the
// expiration.
using Transitions = google::protobuf::RepeatedPtrField<upkeep::Transition>;
S3Result<> check_transition_order(const Transitions& transitions, std::string_view action) {
  for (const upkeep::Transition& one : transitions) {
    for (const upkeep::Transition& other : transitions) {
      if (&one == &other || class_rank(one.storage_class()) > class_rank(other.storage_class())) continue;
      if (one.storage_class() == other.storage_class()) {
        return S3Error(kInvalidRequest, fmt::format("'StorageClass' must be different for '{}' actions in same 'Rule'", action));
      }
      if (one.date_us() < other.date_us() || one.days() < other.days()) continue;
      return invalid_argument(fmt::format("The {0} action to StorageClass '{1}' must be later than that to '{2}'", action,
                                          other.storage_class(), one.storage_class()),
                              "StorageClass", other.storage_class());
    }
  }
  return {};
}

S3Result<> check_transitions(const upkeep::Rule& rule) {
  TRY_OK(check_transition_order(rule.transitions(), "Transition"));
  TRY_OK(check_transition_order(rule.noncurrent_transitions(), "NoncurrentVersionTransition"));
  bool by_days = rule.expire_days() != 0, by_date = rule.has_expire_date_us();
  for (const upkeep::Transition& transition : rule.transitions()) {
    (transition.has_date_us() ? by_date : by_days) = true;
    const bool in_time = rule.expire_days() == 0 || transition.days() < rule.expire_days();
    if (in_time && (!rule.has_expire_date_us() || transition.date_us() < rule.expire_date_us())) continue;
    return invalid_argument("The Expiration action must be later than the Transition action", "StorageClass",
                            transition.storage_class());
  }
  for (const upkeep::Transition& transition : rule.noncurrent_transitions()) {
    if (rule.noncurrent_days() == 0 || transition.days() < rule.noncurrent_days()) continue;
    return invalid_argument("'NoncurrentDays' in the NoncurrentVersionExpiration action must be greater than that in the "
                            "NoncurrentVersionTransition action", "NoncurrentDays", std::to_string(transition.days()));
  }
  if (!by_days || !by_date) return {};
  return S3Error(kInvalidRequest, "Found mixed 'Date' and 'Days' based Expiration and Transition actions in lifecycle rule");
}

S3Result<> check_conflicts(const upkeep::Rule& rule) {
  const upkeep::Filter& filter = rule.filter();
  const std::string_view of_content = filter.tags_size() != 0                                  ? "Tags"
                                      : filter.has_larger_than() || filter.has_smaller_than() ? "Object Size"
                                                                                               : "";
  if (of_content.empty()) return {};
  const std::string_view action = rule.abort_days() != 0       ? "AbortIncompleteMultipartUpload"
                                  : rule.expire_all_versions() ? "ExpiredObjectAllVersions"
                                  : rule.marker_days() != 0    ? "DelMarkerExpiration"
                                                               : "";
  if (action.empty()) return {};
  return S3Error(kInvalidRequest, fmt::format("{} cannot be specified with {}.", action, of_content));
}

S3Result<> add_actions(const XmlFields& fields, upkeep::Rule& rule) {
  for (const auto& [name, element] : fields) {
    if (name == "Transition") TRY_OK(add_transition(element, rule));
    if (name == "NoncurrentVersionTransition") TRY_OK(add_noncurrent_transition(element, rule));
  }
  const XmlElement* const expiration = find_field(fields, "Expiration");
  const XmlElement* const noncurrent = find_field(fields, "NoncurrentVersionExpiration");
  const XmlElement* const abortion = find_field(fields, "AbortIncompleteMultipartUpload");
  const XmlElement* const marker = find_field(fields, "DelMarkerExpiration");
  if (marker) TRY_OK(add_marker_expiration(*marker, rule));
  if (expiration) TRY_OK(add_expiration(*expiration, rule));
  if (noncurrent) TRY_OK(add_noncurrent_expiration(*noncurrent, rule));
  if (abortion) TRY_OK(add_abortion(*abortion, rule));
  TRY_OK(check_transitions(rule));
  if (expiration || noncurrent || abortion || marker || is_about_classes(rule)) return check_conflicts(rule);
  return S3Error(kInvalidRequest, "At least one action needs to be specified in a rule");
}

enum class Moves { keep, skip };

S3Result<upkeep::Rule> parse_rule(const XmlElement& element, Moves moves = Moves::keep) {
  TRY(XmlFields fields,
      fields_of(element, {"ID", "Prefix", "Filter", "Status", "Expiration", "NoncurrentVersionExpiration",
                          "AbortIncompleteMultipartUpload", "DelMarkerExpiration"},
                {"Transition", "NoncurrentVersionTransition"}));
  if (moves == Moves::skip) std::erase_if(fields, [](const auto& field) { return field.first.ends_with("Transition"); });
  upkeep::Rule rule;
  if (const XmlElement* const id = find_field(fields, "ID")) rule.set_id(id->text());
  if (rule.id().size() > kRuleIdMax) {
    return invalid_argument("ID length should not exceed allowed limit of 255", "ID", rule.id());
  }
  const XmlElement* const status = find_field(fields, "Status");
  const std::string wanted = status ? trimmed_text(*status) : std::string();
  if (wanted != "Enabled" && wanted != "Disabled") return malformed_xml("Status must be Enabled or Disabled");
  rule.set_enabled(wanted == "Enabled");
  const XmlElement* const filter = find_field(fields, "Filter");
  const XmlElement* const prefix = find_field(fields, "Prefix");
  if (prefix && filter && !filter->children().empty()) return malformed_xml("a Rule needs either a Filter or a Prefix");
  // As in MinIO, a rule with neither covers the whole bucket. It is read back without a Filter, as minio-py needs.
  if (filter && !prefix) {
    TRY(*rule.mutable_filter(), parse_filter(*filter));
  } else {
    rule.mutable_filter()->set_form(upkeep::Filter::PREFIX_ALONE);
    if (prefix) TRY_OK(add_prefix(*prefix, *rule.mutable_filter()));
  }
  TRY_OK(add_actions(fields, rule));
  return rule;
}

S3Error in_rule(S3Error error, const XmlElement& rule, int number) {
  const std::string id = rule.child("ID").text();
  error.message += id.empty() || id.size() > kRuleIdMax ? fmt::format(" (rule {})", number) : fmt::format(" (rule '{}')", id);
  return error;
}

// --- Writing ---

void write_conditions(XmlWriter& xml, const upkeep::Filter& filter) {
  if (filter.has_prefix()) xml.text("Prefix", filter.prefix());
  for (const upkeep::Tag& tag : filter.tags()) {
    xml.open("Tag");
    xml.text("Key", tag.key());
    xml.text("Value", tag.value());
    xml.close("Tag");
  }
  if (filter.has_larger_than()) xml.number("ObjectSizeGreaterThan", filter.larger_than());
  if (filter.has_smaller_than()) xml.number("ObjectSizeLessThan", filter.smaller_than());
}

void write_filter(XmlWriter& xml, const upkeep::Filter& filter) {
  if (filter.form() == upkeep::Filter::PREFIX_ALONE) return write_conditions(xml, filter);
  xml.open("Filter");
  if (filter.form() == upkeep::Filter::AND) xml.open("And");
  write_conditions(xml, filter);
  if (filter.form() == upkeep::Filter::AND) xml.close("And");
  xml.close("Filter");
}

void write_transitions(XmlWriter& xml, const upkeep::Rule& rule) {
  for (const upkeep::Transition& transition : rule.transitions()) {
    xml.open("Transition");
    if (transition.has_date_us()) xml.date("Date", transition.date_us());
    else xml.number("Days", transition.days());
    xml.text("StorageClass", transition.storage_class());
    xml.close("Transition");
  }
  for (const upkeep::Transition& transition : rule.noncurrent_transitions()) {
    xml.open("NoncurrentVersionTransition");
    xml.number("NoncurrentDays", transition.days());
    if (transition.keep_noncurrent() != 0) xml.number("NewerNoncurrentVersions", transition.keep_noncurrent());
    xml.text("StorageClass", transition.storage_class());
    xml.close("NoncurrentVersionTransition");
  }
}

void write_actions(XmlWriter& xml, const upkeep::Rule& rule) {
  write_transitions(xml, rule);
  if (rule.expire_days() != 0 || rule.has_expire_date_us() || rule.has_expire_lone_marker()) {
    xml.open("Expiration");
    if (rule.expire_days() != 0) xml.number("Days", rule.expire_days());
    if (rule.has_expire_date_us()) xml.date("Date", rule.expire_date_us());
    if (rule.has_expire_lone_marker()) xml.boolean("ExpiredObjectDeleteMarker", rule.expire_lone_marker());
    if (rule.expire_all_versions()) xml.boolean("ExpiredObjectAllVersions", true);
    xml.close("Expiration");
  }
  if (rule.marker_days() != 0) {
    xml.open("DelMarkerExpiration");
    xml.number("Days", rule.marker_days());
    xml.close("DelMarkerExpiration");
  }
  if (rule.noncurrent_days() != 0 || rule.keep_noncurrent() != 0) {
    xml.open("NoncurrentVersionExpiration");
    if (rule.noncurrent_days() != 0) xml.number("NoncurrentDays", rule.noncurrent_days());
    if (rule.keep_noncurrent() != 0) xml.number("NewerNoncurrentVersions", rule.keep_noncurrent());
    xml.close("NoncurrentVersionExpiration");
  }
  if (rule.abort_days() != 0) {
    xml.open("AbortIncompleteMultipartUpload");
    xml.number("DaysAfterInitiation", rule.abort_days());
    xml.close("AbortIncompleteMultipartUpload");
  }
}

}  // namespace

S3Result<upkeep::Rules> parse_lifecycle(std::string body, Rng& rng) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "LifecycleConfiguration"));
  upkeep::Rules rules;
  std::set<std::string> ids;
  for (const XmlElement& child : document.root().children()) {
    if (child.name() == "ExpiryUpdatedAt") continue;  // MinIO adds it to what it stores
    if (child.name() != "Rule") return unexpected_element(child, document.root());
    if (rules.rules_size() == kRulesMax) return malformed_xml("there can be at most 1000 rules");
    auto parsed = parse_rule(child);
    if (!parsed) return in_rule(parsed.error(), child, rules.rules_size() + 1);
    upkeep::Rule& rule = *parsed;
    if (rule.id().empty()) rule.set_id(new_id(rng));
    if (!ids.insert(rule.id()).second) {
      return invalid_argument("Rule ID must be unique. Found same ID for more than one rule", "ID", rule.id());
    }
    *rules.add_rules() = std::move(rule);
  }
  if (rules.rules().empty()) return malformed_xml("there must be at least one Rule");
  if (rules.ByteSizeLong() > kStoredMax) return S3Error(kInvalidRequest, "The rules are larger than 128 KiB together");
  return rules;
}

S3Result<> check_lifecycle_rule(const objects::Layer& layer, const upkeep::Rule& rule) {
  for (const auto* transitions : {&rule.transitions(), &rule.noncurrent_transitions()}) {
    for (const upkeep::Transition& transition : *transitions) {
      const std::string& name = transition.storage_class();
      if (name != kStandardClass && layer.buckets.takes_transitions(name)) continue;
      return S3Error(kInvalidStorageClass).with("StorageClassRequested", name);
    }
  }
  return {};
}

bool is_count_ignored_by_minio(const upkeep::Rules& rules, const upkeep::Rule& rule) {
  if (!rule.enabled() || rule.keep_noncurrent() == 0) return false;
  const upkeep::Filter& filter = rule.filter();
  if (!filter.tags().empty() || filter.has_larger_than() || filter.has_smaller_than()) return true;
  for (const upkeep::Rule& earlier : rules.rules()) {
    if (&earlier == &rule || rule.noncurrent_days() == 0) break;
    if (!earlier.enabled() || earlier.keep_noncurrent() == 0) continue;
    const std::string& prefix = earlier.filter().prefix();
    const bool covers = filter.prefix().starts_with(prefix);
    const bool keeps_more =
        earlier.keep_noncurrent() > rule.keep_noncurrent() || earlier.noncurrent_days() > rule.noncurrent_days();
    if (covers || (keeps_more && prefix.starts_with(filter.prefix()))) return keeps_more;
  }
  return false;
}

S3Result<UsableRules> usable_lifecycle(const objects::Layer& layer, std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "LifecycleConfiguration"));
  const auto usable = [&](const XmlElement& element, Moves moves) -> S3Result<upkeep::Rule> {
    TRY(upkeep::Rule rule, parse_rule(element, moves));
    TRY_OK(check_lifecycle_rule(layer, rule));
    return rule;
  };
  UsableRules out;
  int number = 0;
  for (const XmlElement& child : document.root().children()) {
    if (child.name() != "Rule") continue;
    if (++number > kRulesMax) return malformed_xml("there can be at most 1000 rules");
    auto rule = usable(child, Moves::keep);
    if (!rule) {
      S3Error reason = in_rule(rule.error(), child, number);
      rule = usable(child, Moves::skip);
      out.omissions.push_back({std::move(reason), rule.has_value()});
    }
    if (rule) *out.rules.add_rules() = *std::move(rule);
  }
  return out;
}

std::string lifecycle_xml(const upkeep::Rules& rules) {
  XmlWriter xml("LifecycleConfiguration");
  for (const upkeep::Rule& rule : rules.rules()) {
    xml.open("Rule");
    xml.text("ID", rule.id());
    write_filter(xml, rule.filter());
    xml.text("Status", rule.enabled() ? "Enabled" : "Disabled");
    write_actions(xml, rule);
    xml.close("Rule");
  }
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
