#include "gateway/s3/bucket/inventory_body.h"

#include <algorithm>

#include "gateway/aws/xml_fields.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kInventoryRoot = "InventoryConfiguration";
constexpr std::string_view kTargetArn = "arn:aws:s3:::";
constexpr ErrorCode kInvalidTargetArn{"InvalidS3DestinationBucket", 400, "Invalid bucket ARN."};
constexpr std::size_t kInventoryIdMax = 64;
constexpr std::size_t kListPrefixMax = 512;  // so that there is room for what comes behind it

bool is_inventory_id(std::string_view id) {
  const auto fits = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '-' || c == '_';
  };
  return !id.empty() && id.size() <= kInventoryIdMax && std::all_of(id.begin(), id.end(), fits);
}

// One of the two words that an element may have.
S3Result<bool> is_second(const XmlElement* element, std::string_view first, std::string_view second) {
  if (element == nullptr) return S3Error(kMalformedXML);
  const std::string text = trimmed_text(*element);
  if (text != first && text != second) return S3Error(kMalformedXML);
  return text == second;
}

S3Result<> parse_list_encryption(const XmlElement& element, Inventory& out) {
  TRY(const XmlFields fields, fields_of(element, {"SSE-S3", "SSE-KMS"}));
  if (fields.size() != 1) return S3Error(kMalformedXML);
  const XmlElement* const kms = find_field(fields, "SSE-KMS");
  out.set_encryption(kms ? "aws:kms" : "AES256");
  if (!kms) return {};
  TRY(const XmlFields inside, fields_of(*kms, {"KeyId"}));
  const XmlElement* const key = find_field(inside, "KeyId");
  if (!key) return S3Error(kMalformedXML);
  out.set_encryption_key(trimmed_text(*key));
  return {};
}

S3Result<> parse_destination(const XmlElement* element, Inventory& out) {
  if (element == nullptr) return S3Error(kMalformedXML);
  TRY(const XmlFields outer, fields_of(*element, {"S3BucketDestination"}));
  const XmlElement* const destination = find_field(outer, "S3BucketDestination");
  if (!destination) return S3Error(kMalformedXML);
  TRY(const XmlFields fields, fields_of(*destination, {"AccountId", "Bucket", "Encryption", "Format", "Prefix"}));
  const XmlElement* const bucket = find_field(fields, "Bucket");
  const XmlElement* const format = find_field(fields, "Format");
  if (!bucket || !format) return S3Error(kMalformedXML);
  const std::string kind = trimmed_text(*format);
  if (kind == "ORC" || kind == "Parquet") {
    return not_implemented(kind, "Inventories are written as CSV.");
  }
  if (kind != "CSV") return S3Error(kMalformedXML);
  const std::string arn = trimmed_text(*bucket);
  if (!arn.starts_with(kTargetArn) || !is_addressable_bucket_name(std::string_view(arn).substr(kTargetArn.size()))) {
    return S3Error(kInvalidTargetArn);
  }
  out.set_target(arn.substr(kTargetArn.size()));
  if (const XmlElement* const account = find_field(fields, "AccountId")) out.set_target_account(trimmed_text(*account));
  if (const XmlElement* const prefix = find_field(fields, "Prefix")) out.set_prefix(prefix->text());
  if (out.prefix().size() > kListPrefixMax) {
    return invalid_argument("The prefix of an inventory has at most 512 bytes", "Prefix", "");
  }
  if (const XmlElement* const encryption = find_field(fields, "Encryption")) return parse_list_encryption(*encryption, out);
  return {};
}

S3Result<> parse_fields(const XmlElement& element, Inventory& out) {
  TRY(const XmlFields fields, fields_of(element, {}, {"Field"}));
  for (const auto& [name, field] : fields) {
    const std::string text = trimmed_text(field);
    if (std::find(std::begin(kInventoryFields), std::end(kInventoryFields), text) == std::end(kInventoryFields)) {
      if (text != "LifecycleExpirationDate") return S3Error(kMalformedXML);
      return not_implemented(text, "Inventories do not have this field.");
    }
    if (std::find(out.fields().begin(), out.fields().end(), text) == out.fields().end()) out.add_fields(text);
  }
  return {};
}

S3Result<> parse_listed_prefix(const XmlElement& element, Inventory& out) {
  TRY(const XmlFields fields, fields_of(element, {"Prefix"}));
  const XmlElement* const prefix = find_field(fields, "Prefix");
  if (!prefix) return S3Error(kMalformedXML);
  out.set_filter(prefix->text());
  return out.filter().size() <= kKeyBytesMax ? S3Result<>() : S3Error(kMalformedXML);
}

void write_destination(XmlWriter& xml, const Inventory& inventory) {
  xml.open("Destination");
  xml.open("S3BucketDestination");
  if (!inventory.target_account().empty()) xml.text("AccountId", inventory.target_account());
  xml.text("Bucket", std::string(kTargetArn).append(inventory.target()));
  xml.text("Format", "CSV");
  if (!inventory.prefix().empty()) xml.text("Prefix", inventory.prefix());
  if (!inventory.encryption().empty()) {
    xml.open("Encryption");
    if (inventory.encryption() == "AES256") {
      xml.text("SSE-S3", "");
    } else {
      xml.open("SSE-KMS");
      xml.text("KeyId", inventory.encryption_key());
      xml.close("SSE-KMS");
    }
    xml.close("Encryption");
  }
  xml.close("S3BucketDestination");
  xml.close("Destination");
}

void write_inventory(XmlWriter& xml, const Inventory& inventory) {
  write_destination(xml, inventory);
  xml.boolean("IsEnabled", inventory.enabled());
  if (!inventory.filter().empty()) {
    xml.open("Filter");
    xml.text("Prefix", inventory.filter());
    xml.close("Filter");
  }
  xml.text("Id", inventory.id());
  xml.text("IncludedObjectVersions", inventory.all_versions() ? "All" : "Current");
  if (!inventory.fields().empty()) {
    xml.open("OptionalFields");
    for (const std::string& field : inventory.fields()) xml.text("Field", field);
    xml.close("OptionalFields");
  }
  xml.open("Schedule");
  xml.text("Frequency", inventory.weekly() ? "Weekly" : "Daily");
  xml.close("Schedule");
}

}  // namespace

S3Result<Inventory> parse_inventory(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), kInventoryRoot));
  TRY(const XmlFields fields, fields_of(document.root(), {"Destination", "IsEnabled", "Filter", "Id", "IncludedObjectVersions",
                                                          "OptionalFields", "Schedule"}));
  Inventory out;
  const XmlElement* const id = find_field(fields, "Id");
  if (!id) return S3Error(kMalformedXML);
  out.set_id(trimmed_text(*id));
  if (!is_inventory_id(out.id())) return invalid_argument("The id is up to 64 letters, digits, '.', '-' and '_'", "Id", out.id());
  TRY(const bool enabled, is_second(find_field(fields, "IsEnabled"), "false", "true"));
  out.set_enabled(enabled);
  TRY(const bool all, is_second(find_field(fields, "IncludedObjectVersions"), "Current", "All"));
  out.set_all_versions(all);
  TRY_OK(parse_destination(find_field(fields, "Destination"), out));
  if (const XmlElement* const filter = find_field(fields, "Filter")) TRY_OK(parse_listed_prefix(*filter, out));
  if (const XmlElement* const optional = find_field(fields, "OptionalFields")) TRY_OK(parse_fields(*optional, out));
  const XmlElement* const schedule = find_field(fields, "Schedule");
  if (!schedule) return S3Error(kMalformedXML);
  TRY(const XmlFields inside, fields_of(*schedule, {"Frequency"}));
  TRY(const bool weekly, is_second(find_field(inside, "Frequency"), "Daily", "Weekly"));
  out.set_weekly(weekly);
  return out;
}

std::string inventory_xml(const Inventory& inventory) {
  XmlWriter xml(kInventoryRoot);
  write_inventory(xml, inventory);
  return std::move(xml).finish();
}

std::string inventories_xml(const Inventories& inventories) {
  XmlWriter xml("ListInventoryConfigurationsResult");
  for (const Inventory& inventory : inventories.inventories()) {
    xml.open(kInventoryRoot);
    write_inventory(xml, inventory);
    xml.close(kInventoryRoot);
  }
  xml.boolean("IsTruncated", false);
  return std::move(xml).finish();
}

std::string inventory_folder(const Inventory& inventory, std::string_view bucket) {
  std::string out = inventory.prefix();
  if (!out.empty() && !out.ends_with('/')) out.push_back('/');
  return out.append(bucket).append("/").append(inventory.id()).append("/");
}

}  // namespace gabion::gateway::s3
