#include "gateway/s3/bucket/logging_body.h"

#include "gateway/aws/xml_fields.h"
#include "gateway/s3/acl_request.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kLoggingRoot = "BucketLoggingStatus";
constexpr std::size_t kLogPrefixMax = 800;  // so that there is room for what comes behind it

S3Result<Logging::KeyFormat> parse_key_format(const XmlElement& element) {
  TRY(const XmlFields fields, fields_of(element, {"SimplePrefix", "PartitionedPrefix"}));
  if (fields.size() != 1) return S3Error(kMalformedXML);
  const XmlElement* const partitioned = find_field(fields, "PartitionedPrefix");
  if (partitioned == nullptr) return Logging::SIMPLE;
  TRY(const XmlFields inside, fields_of(*partitioned, {"PartitionDateSource"}));
  const XmlElement* const source = find_field(inside, "PartitionDateSource");
  const std::string text = source ? trimmed_text(*source) : "EventTime";
  if (text == "EventTime") return Logging::EVENT_TIME;
  if (text == "DeliveryTime") return Logging::DELIVERY_TIME;
  return S3Error(kMalformedXML);
}

S3Result<Logging> parse_enabled(const XmlElement& element, const CredentialSource& tenants) {
  TRY(const XmlFields fields, fields_of(element, {"TargetBucket", "TargetGrants", "TargetPrefix", "TargetObjectKeyFormat"}));
  const XmlElement* const target = find_field(fields, "TargetBucket");
  const XmlElement* const prefix = find_field(fields, "TargetPrefix");
  if (!target || !prefix) return S3Error(kMalformedXML);
  Logging out;
  out.set_target(trimmed_text(*target));
  out.set_prefix(prefix->text());
  if (!is_addressable_bucket_name(out.target())) {
    return S3Error(kInvalidBucketName).with("BucketName", out.target());
  }
  if (out.prefix().size() > kLogPrefixMax) {
    return invalid_argument("The prefix of a log has at most 800 bytes", "TargetPrefix", "");
  }
  if (const XmlElement* const format = find_field(fields, "TargetObjectKeyFormat")) {
    TRY(const Logging::KeyFormat parsed, parse_key_format(*format));
    out.set_key_format(parsed);
  }
  if (const XmlElement* const grants = find_field(fields, "TargetGrants")) {
    TRY(const Acl acl, parse_grants(tenants, *grants));
    if (!acl.grants.empty()) out.set_grants(acl.encode());
  }
  return out;
}

void write_key_format(XmlWriter& xml, Logging::KeyFormat format) {
  if (format == Logging::DEFAULT) return;
  xml.open("TargetObjectKeyFormat");
  if (format == Logging::SIMPLE) {
    xml.text("SimplePrefix", "");
  } else {
    xml.open("PartitionedPrefix");
    xml.text("PartitionDateSource", format == Logging::EVENT_TIME ? "EventTime" : "DeliveryTime");
    xml.close("PartitionedPrefix");
  }
  xml.close("TargetObjectKeyFormat");
}

}  // namespace

S3Result<std::optional<Logging>> parse_logging(std::string body, const CredentialSource& tenants) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), kLoggingRoot));
  TRY(const XmlFields fields, fields_of(document.root(), {"LoggingEnabled"}));
  const XmlElement* const enabled = find_field(fields, "LoggingEnabled");
  if (enabled == nullptr) return std::optional<Logging>();
  TRY(Logging logging, parse_enabled(*enabled, tenants));
  return std::optional(std::move(logging));
}

std::string logging_xml(const std::optional<Logging>& logging) {
  XmlWriter xml(kLoggingRoot);
  if (!logging) return std::move(xml).finish();
  xml.open("LoggingEnabled");
  xml.text("TargetBucket", logging->target());
  if (!logging->grants().empty()) {
    xml.open("TargetGrants");
    write_grants(xml, *decode_acl(logging->grants()));
    xml.close("TargetGrants");
  }
  xml.text("TargetPrefix", logging->prefix());
  write_key_format(xml, logging->key_format());
  xml.close("LoggingEnabled");
  return std::move(xml).finish();
}

}  // namespace gabion::gateway::s3
