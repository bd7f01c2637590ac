#include "gateway/s3/bucket/replication_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/text.h"
#include "gateway/aws/xml_fields.h"

namespace gabion::gateway::s3 {
namespace {

using upkeep::ReplicationRule;

constexpr int kReplicationRulesMax = 1000;
constexpr int kReplicationTagsMax = 10;
constexpr std::size_t kReplicationDestinationsMax = 8;
constexpr std::size_t kReplicationNameMax = 255;
constexpr std::size_t kReplicationTextMax = 1024;
constexpr std::string_view kDestinationPrefix = "arn:gabion:replication::";

S3Error invalid_replication(std::string message) { return {kInvalidRequest, std::move(message)}; }

S3Result<bool> read_switch(const XmlElement* status) {
  const std::string text = status ? trimmed_text(*status) : std::string();
  if (text != "Enabled" && text != "Disabled") return S3Error(kMalformedXML);
  return text == "Enabled";
}

// <Element><Status>Enabled</Status></Element>; absent if there is no such element.
S3Result<std::optional<bool>> read_feature(const XmlFields& parent, std::string_view name) {
  const XmlElement* const element = find_field(parent, name);
  if (!element) return std::optional<bool>();
  TRY(const XmlFields fields, fields_of(*element, {"Status"}));
  TRY(const bool enabled, read_switch(find_field(fields, "Status")));
  return std::optional(enabled);
}

S3Result<std::string> read_bounded(const XmlElement& element, std::size_t limit) {
  std::string text = element.text();
  if (text.size() <= limit) return text;
  return invalid_argument(fmt::format("The value has more than {} bytes.", limit), element.name(), "");
}

// For values that are sent as headers or in paths.
S3Result<std::string> read_word(const XmlElement* element) {
  if (!element) return std::string();
  std::string text = trimmed_text(*element);
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7f; };
  if (text.size() <= kReplicationTextMax && std::ranges::all_of(text, is_plain)) return text;
  return invalid_argument("The value must be ASCII without spaces, and at most 1024 bytes.", element->name(), "");
}

S3Result<> read_rule_tag(const XmlElement& element, ReplicationRule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"Key", "Value"}));
  const XmlElement* const key = find_field(fields, "Key");
  const XmlElement* const value = find_field(fields, "Value");
  if (!key || !value) return S3Error(kMalformedXML);
  if (rule.tags_size() == kReplicationTagsMax) return invalid_replication("A filter has at most 10 tags.");
  if (std::ranges::count(rule.tags(), key->text(), &ReplicationRule::Tag::key) != 0) {
    return invalid_replication("Duplicate Tag Keys are not allowed.");
  }
  ReplicationRule::Tag& tag = *rule.add_tags();
  TRY(*tag.mutable_key(), read_bounded(*key, kReplicationTextMax));
  TRY(*tag.mutable_value(), read_bounded(*value, kReplicationTextMax));
  return {};
}

S3Result<> read_rule_conditions(const XmlFields& fields, ReplicationRule& rule) {
  for (const auto& [name, element] : fields) {
    if (name == "Tag") TRY_OK(read_rule_tag(element, rule));
    if (name != "Prefix") continue;
    TRY(*rule.mutable_prefix(), read_bounded(element, kReplicationTextMax));
  }
  return {};
}

S3Result<> read_rule_filter(const XmlElement& filter, ReplicationRule& rule) {
  TRY(const XmlFields fields, fields_of(filter, {"Prefix", "Tag", "And"}));
  if (fields.size() > 1) return S3Error(kMalformedXML);
  const XmlElement* const all = find_field(fields, "And");
  rule.set_form(all ? ReplicationRule::FORM_AND : ReplicationRule::FORM_FILTER);
  if (!all) return read_rule_conditions(fields, rule);
  TRY(const XmlFields conditions, fields_of(*all, {"Prefix"}, {"Tag"}));
  return read_rule_conditions(conditions, rule);
}

S3Result<> read_destination_name(const XmlElement* element, ReplicationRule& rule) {
  if (!element) return S3Error(kMalformedXML);
  TRY(const std::string arn, read_word(element));
  const std::size_t colon = arn.find(':', kDestinationPrefix.size());
  if (arn.starts_with(kDestinationPrefix) && colon != std::string::npos) {
    rule.set_remote(arn.substr(kDestinationPrefix.size(), colon - kDestinationPrefix.size()));
    rule.set_bucket(arn.substr(colon + 1));
  }
  const std::string& bucket = rule.bucket();
  const bool is_name = !bucket.empty() && bucket.size() <= kReplicationNameMax && bucket.find('/') == std::string::npos;
  if (!rule.remote().empty() && is_name && !bucket.starts_with('.')) return {};
  return invalid_argument("The destination must be arn:gabion:replication::REMOTE:BUCKET.", "Bucket", arn);
}

S3Result<> read_destination(const XmlElement* element, ReplicationRule& rule) {
  if (!element) return S3Error(kMalformedXML);
  TRY(const XmlFields fields, fields_of(*element, {"Bucket", "StorageClass", "EncryptionConfiguration", "Account",
                                                   "AccessControlTranslation", "Metrics", "ReplicationTime"}));
  for (const std::string_view name : {"Account", "AccessControlTranslation"}) {
    if (fields.contains(name)) return not_implemented(name, "Replicas are written with the credentials of the remote.");
  }
  for (const std::string_view name : {"Metrics", "ReplicationTime"}) {
    if (fields.contains(name)) return not_implemented(name, "Operators see the lag of every rule in the server's metrics.");
  }
  TRY_OK(read_destination_name(find_field(fields, "Bucket"), rule));
  TRY(*rule.mutable_storage_class(), read_word(find_field(fields, "StorageClass")));
  const XmlElement* const encryption = find_field(fields, "EncryptionConfiguration");
  if (!encryption) return {};
  TRY(const XmlFields keys, fields_of(*encryption, {"ReplicaKmsKeyID"}));
  TRY(*rule.mutable_kms_key(), read_word(find_field(keys, "ReplicaKmsKeyID")));
  return {};
}

S3Result<> read_source_criteria(const XmlElement& element, ReplicationRule& rule) {
  TRY(const XmlFields fields, fields_of(element, {"SseKmsEncryptedObjects", "ReplicaModifications"}));
  TRY(const auto kms, read_feature(fields, "SseKmsEncryptedObjects"));
  TRY(const auto changes, read_feature(fields, "ReplicaModifications"));
  if (kms == false) return not_implemented("SseKmsEncryptedObjects", "It cannot be disabled.");
  if (changes == true) return not_implemented("ReplicaModifications", "Changes of replicas are not sent back.");
  rule.set_names_kms_objects(kms.has_value());
  rule.set_names_replica_changes(changes.has_value());
  return {};
}

// The first version of the schema has no Filter, and always replicates delete markers.
S3Result<> read_rule_selection(const XmlFields& fields, ReplicationRule& rule) {
  const XmlElement* const filter = find_field(fields, "Filter");
  TRY(const auto markers, read_feature(fields, "DeleteMarkerReplication"));
  if (filter && fields.contains("Prefix")) return S3Error(kMalformedXML);
  TRY_OK(filter ? read_rule_filter(*filter, rule) : read_rule_conditions(fields, rule));
  if (!filter && (markers || fields.contains("Priority"))) {
    return invalid_replication("Priority and DeleteMarkerReplication need a Filter in the rule.");
  }
  if (filter && !markers) return invalid_replication("DeleteMarkerReplication must be specified for a rule with a Filter.");
  rule.set_delete_markers(markers.value_or(true));
  if (rule.delete_markers() && !rule.tags().empty()) {
    return invalid_replication("Delete marker replication is not supported if any Tag filter is specified.");
  }
  return {};
}

S3Result<ReplicationRule> read_replication_rule(const XmlElement& element) {
  TRY(const XmlFields fields,
      fields_of(element, {"ID", "Priority", "Status", "Prefix", "Filter", "Destination", "DeleteMarkerReplication",
                          "ExistingObjectReplication", "SourceSelectionCriteria", "DeleteReplication"}));
  if (fields.contains("DeleteReplication")) return not_implemented("DeleteReplication", "Permanent deletions are never sent.");
  ReplicationRule rule;
  if (const XmlElement* const id = find_field(fields, "ID")) {
    TRY(*rule.mutable_id(), read_bounded(*id, kReplicationNameMax));
  }
  TRY(const bool enabled, read_switch(find_field(fields, "Status")));
  rule.set_enabled(enabled);
  if (const XmlElement* const priority = find_field(fields, "Priority")) {
    const auto number = parse_u64(trimmed_text(*priority));
    if (!number || *number > INT32_MAX) return invalid_argument("Priority must be between 0 and 2147483647.", "Priority", "");
    rule.set_priority(static_cast<std::uint32_t>(*number));
  }
  TRY_OK(read_rule_selection(fields, rule));
  TRY(const auto existing, read_feature(fields, "ExistingObjectReplication"));
  if (existing) rule.set_existing(*existing);
  if (const XmlElement* const criteria = find_field(fields, "SourceSelectionCriteria")) {
    TRY_OK(read_source_criteria(*criteria, rule));
  }
  TRY_OK(read_destination(find_field(fields, "Destination"), rule));
  return rule;
}

// For each destination, one rule must decide about a version.
S3Result<> check_rule_pair(const ReplicationRule& a, const ReplicationRule& b) {
  if (a.id() == b.id()) return invalid_argument("Rule Id must be unique", "ID", a.id());
  const bool is_first_schema = a.form() == ReplicationRule::FORM_PREFIX;
  if (is_first_schema != (b.form() == ReplicationRule::FORM_PREFIX)) {
    return invalid_replication("Either all rules have a Filter, or none has.");
  }
  const bool overlap = a.prefix().starts_with(b.prefix()) || b.prefix().starts_with(a.prefix());
  if (!overlap || a.remote() != b.remote() || a.bucket() != b.bucket() || a.priority() != b.priority()) return {};
  return invalid_replication(fmt::format("The rules '{}' and '{}' overlap, and have the same destination{}.", a.id(), b.id(),
                                         is_first_schema ? "" : " and priority"));
}

void write_feature(XmlWriter& xml, std::string_view name, bool enabled) {
  xml.open(name);
  xml.text("Status", enabled ? "Enabled" : "Disabled");
  xml.close(name);
}

void write_rule_selection(XmlWriter& xml, const ReplicationRule& rule) {
  const bool has_filter = rule.form() != ReplicationRule::FORM_PREFIX, has_and = rule.form() == ReplicationRule::FORM_AND;
  if (has_filter) xml.open("Filter");
  if (has_and) xml.open("And");
  if (rule.has_prefix()) xml.text("Prefix", rule.prefix());
  for (const ReplicationRule::Tag& tag : rule.tags()) {
    xml.open("Tag");
    xml.text("Key", tag.key());
    xml.text("Value", tag.value());
    xml.close("Tag");
  }
  if (has_and) xml.close("And");
  if (has_filter) xml.close("Filter");
  if (has_filter) write_feature(xml, "DeleteMarkerReplication", rule.delete_markers());
  if (rule.has_existing()) write_feature(xml, "ExistingObjectReplication", rule.existing());
  if (!rule.names_kms_objects() && !rule.names_replica_changes()) return;
  xml.open("SourceSelectionCriteria");
  if (rule.names_kms_objects()) write_feature(xml, "SseKmsEncryptedObjects", true);
  if (rule.names_replica_changes()) write_feature(xml, "ReplicaModifications", false);
  xml.close("SourceSelectionCriteria");
}

void write_destination(XmlWriter& xml, const ReplicationRule& rule) {
  xml.open("Destination");
  xml.text("Bucket", fmt::format("{}{}:{}", kDestinationPrefix, rule.remote(), rule.bucket()));
  if (!rule.storage_class().empty()) xml.text("StorageClass", rule.storage_class());
  if (!rule.kms_key().empty()) {
    xml.open("EncryptionConfiguration");
    xml.text("ReplicaKmsKeyID", rule.kms_key());
    xml.close("EncryptionConfiguration");
  }
  xml.close("Destination");
}

}  // namespace

S3Result<upkeep::ReplicationRules> parse_replication(std::string body, Rng& rng) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "ReplicationConfiguration"));
  TRY(const XmlFields fields, fields_of(document.root(), {"Role"}, {"Rule"}));
  upkeep::ReplicationRules out;
  TRY(*out.mutable_role(), read_word(find_field(fields, "Role")));
  std::set<std::pair<std::string, std::string>> destinations;
  for (const auto& [name, element] : fields) {
    if (name != "Rule") continue;
    if (out.rules_size() == kReplicationRulesMax) return invalid_replication("A bucket has at most 1000 replication rules.");
    TRY(ReplicationRule rule, read_replication_rule(element));
    if (rule.id().empty()) rule.set_id(new_id(rng));
    for (const ReplicationRule& earlier : out.rules()) TRY_OK(check_rule_pair(earlier, rule));
    destinations.emplace(rule.remote(), rule.bucket());
    *out.add_rules() = std::move(rule);
  }
  if (out.rules().empty()) return S3Error(kMalformedXML);
  if (destinations.size() > kReplicationDestinationsMax) return invalid_replication("A bucket has at most 8 destinations.");
  return out;
}

std::string replication_xml(const upkeep::ReplicationRules& rules) {
  XmlWriter xml("ReplicationConfiguration");
  xml.text("Role", rules.role());
  for (const ReplicationRule& rule : rules.rules()) {
    xml.open("Rule");
    xml.text("ID", rule.id());
    if (rule.has_priority()) xml.number("Priority", rule.priority());
    xml.text("Status", rule.enabled() ? "Enabled" : "Disabled");
    write_rule_selection(xml, rule);
    write_destination(xml, rule);
    xml.close("Rule");
  }
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
