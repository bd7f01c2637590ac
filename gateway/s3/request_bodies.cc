#include "gateway/s3/request_bodies.h"

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kDeleteKeysMax = 1000;
constexpr std::size_t kPartsMax = 10000;

S3Result<KeyToDelete> parse_key_to_delete(const XmlElement& element) {
  KeyToDelete out;
  for (const XmlElement& child : element.children()) {
    if (child.name() == "Key") out.key = child.text();
    if (child.name() == "VersionId") out.version_id = trimmed_text(child);
    if (child.name() == "ETag") out.etag = trimmed_text(child);
    if (child.name() == "Size") {
      out.size = parse_u64(trimmed_text(child));
      if (!out.size) return S3Error(kMalformedXML);
    }
    if (child.name() == "LastModifiedTime") {
      const std::string text = trimmed_text(child);
      out.modified = parse_http_date(text);
      if (!out.modified) out.modified = parse_iso_day_or_date(text);
      if (!out.modified) return S3Error(kMalformedXML);
    }
  }
  if (out.key.empty() || !is_valid_utf8(out.key)) return S3Error(kMalformedXML);
  return out;
}

S3Result<PartToComplete> parse_part(const XmlElement& element) {
  PartToComplete out;
  const auto number = trimmed_text(element.child("PartNumber"));
  const XmlElement etag = element.child("ETag");
  if (!parse_u64(number) || !etag.exists()) return S3Error(kMalformedXML);
  TRY(out.number, parse_part_number(number));
  out.etag = unquoted(trimmed_text(etag));
  TRY(out.checksum, read_checksum(element));
  return out;
}

}  // namespace

S3Result<DeleteBody> parse_delete(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "Delete"));
  DeleteBody out;
  for (const XmlElement& child : document.root().children()) {
    if (child.name() == "Quiet") {
      out.quiet = equals_ignoring_case(trimmed_text(child), "true");
    } else if (child.name() == "Object") {
      if (out.keys.size() == kDeleteKeysMax) {
        return S3Error(kMalformedXML, "One request can delete at most " + std::to_string(kDeleteKeysMax) + " keys.");
      }
      TRY(auto key, parse_key_to_delete(child));
      out.keys.push_back(std::move(key));
    } else {
      return S3Error(kMalformedXML);
    }
  }
  if (out.keys.empty()) return S3Error(kMalformedXML);
  return out;
}

S3Result<std::vector<PartToComplete>> parse_complete(std::string body) {
  const auto no_parts = [] { return S3Error(kInvalidRequest, "You must specify at least one part"); };
  if (body.empty()) return no_parts();
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "CompleteMultipartUpload"));
  std::vector<PartToComplete> out;
  for (const XmlElement& child : document.root().children()) {
    if (child.name() != "Part" || out.size() == kPartsMax) return S3Error(kMalformedXML);
    TRY(auto part, parse_part(child));
    out.push_back(std::move(part));
  }
  if (out.empty()) return no_parts();
  return out;
}

S3Result<BucketToCreate> parse_create_bucket(std::string body) {
  BucketToCreate out;
  if (body.empty()) return out;
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "CreateBucketConfiguration"));
  for (const XmlElement& child : document.root().children()) {
    if (child.name() == "LocationConstraint") {
      out.location = trimmed_text(child);
    } else if (child.name() == "Tags") {
      TRY(out.tags, parse_tags(child, kBucketTagsMax));
    } else if (child.name() == "Location" || child.name() == "Bucket") {
      return not_implemented(child.name(), "There are no directory buckets.");
    } else {
      return S3Error(kMalformedXML);
    }
  }
  return out;
}

}  // namespace gabion::gateway::s3
