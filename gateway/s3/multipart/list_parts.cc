// ListParts: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListParts.html
#include <algorithm>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/listing.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

struct PartsQuery {
  PartsQuery() = default;
  std::uint32_t marker = 0;
  std::size_t limit = 0;
  KeyEncoding encoding = KeyEncoding::xml;
};

S3Result<PartsQuery> read_parts_query(const Request& request) {
  PartsQuery out;
  TRY(const auto listing, read_listing_query(request, "max-parts"));
  out.limit = listing.limit;
  out.encoding = listing.encoding;
  const std::string_view marker = request.parameter("part-number-marker");
  if (marker.empty()) return out;
  const auto number = parse_u64(marker);
  if (!number || *number > 0x7fffffff) {
    return S3Error(kInvalidArgument, "Provided part-number-marker not an integer or within integer range")
        .with("ArgumentName", "part-number-marker")
        .with("ArgumentValue", std::string(marker));
  }
  out.marker = static_cast<std::uint32_t>(*number);
  return out;
}

void write_part(XmlWriter& xml, const metadata::Part& part) {
  xml.open("Part");
  xml.number("PartNumber", part.number());
  xml.date("LastModified", part.modified_us() / 1000000 * 1000000);
  xml.text("ETag", quoted_etag(etag_text(part.md5(), 0)));
  xml.number("Size", part.size());
  write_checksum(xml, part.checksum(), 0);
  xml.close("Part");
}

std::string to_xml(const Service& service, const Request& request, const PartsQuery& query,
                   const metadata::PartPage& page) {
  XmlWriter xml("ListPartsResult", XmlWriter::Namespace::s3, 1024 + page.parts.size() * 256);
  xml.text("Bucket", request.target.bucket);
  write_name(xml, "Key", request.target.key, query.encoding);
  xml.text("UploadId", page.upload.id());
  xml.open("Initiator");
  xml.raw(identity_markup(owner_of(request, page.upload)));
  xml.close("Initiator");
  write_owner(xml, owner_of(request, page.upload));
  xml.text("StorageClass", class_text(page.upload.attributes().storage_class()));
  xml.number("PartNumberMarker", query.marker);
  xml.number("NextPartNumberMarker", page.parts.empty() ? 0 : page.parts.back().number());
  xml.number("MaxParts", query.limit);
  xml.boolean("IsTruncated", page.truncated);
  if (const ChecksumKind* kind = checksum_kind(page.upload.checksum_algorithm())) {
    xml.text("ChecksumAlgorithm", kind->name);
    xml.text("ChecksumType", checksum_type(page.upload.checksum_composite()));
  }
  for (const auto& part : page.parts) write_part(xml, part);
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> list_parts(const Service& service, Request& request) {
  CO_TRY(const PartsQuery query, read_parts_query(request));
  const objects::UploadRef upload = requested_upload(request);
  CO_TRY(const auto page, co_await service.uploads.list_parts(request, upload, query.marker, query.limit));
  if (has_lifecycle(request)) co_await tell_abortion(service, request, page.upload.initiated_us());
  co_return co_await respond_xml(request, to_xml(service, request, query, page));
}

}  // namespace gabion::gateway::s3
