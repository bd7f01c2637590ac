// ListObjects and ListObjectsV2: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html
#include "common/text.h"
#include "gateway/s3/listing.h"
#include "gateway/s3/minio.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/opaque_token.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kObjectEntryBytes = 320;  // what a key takes in XML, about

// Ends the marker of a page that was broken off among deleted keys, where others would stand for a common prefix. No key has this
// character, and XML can say it only where names are URL-encoded.
constexpr char kBrokenOff = '\0';

std::string next_marker(const ListingQuery& query, const metadata::ObjectPage& page) {
  return page.broken_off && !query.delimiter.empty() ? page.last + kBrokenOff : page.last;
}

S3Result<std::string> read_marker(const Request& request, const ListingQuery& query) {
  const std::string_view marker = request.parameter("marker");
  if (!marker.ends_with(kBrokenOff) || query.encoding != KeyEncoding::url) return read_position(request, "marker");
  TRY_OK(check_key(marker.substr(0, marker.size() - 1)));
  return std::string(marker);
}

enum class Patience { limited, endless };  // endless: the client could not be told where to go on

task<S3Result<metadata::ObjectPage>> read_page(const Service& service, const Request& request, const ListingQuery& query,
                                               std::string after, Patience patience = Patience::limited) {
  metadata::ListRequest list;
  list.prefix = query.prefix;
  list.delimiter = query.delimiter;
  list.after = std::move(after);
  list.limit = query.limit;
  list.broken_off = list.after.ends_with(kBrokenOff);
  if (list.broken_off) list.after.pop_back();
  CO_TRY(auto page, co_await service.objects.list(request, std::move(list), patience == Patience::limited));
  for (metadata::ListedObject& object : page.objects) show_linked_content(object);
  co_return page;
}

XmlWriter begin_result(const Request& request, const ListingQuery& query, const metadata::ObjectPage& page) {
  XmlWriter xml("ListBucketResult", XmlWriter::Namespace::s3, 1024 + page.objects.size() * kObjectEntryBytes);
  xml.text("Name", request.target.bucket);
  write_name(xml, "Prefix", query.prefix, query.encoding);
  return xml;
}

void write_tail(XmlWriter& xml, const ListingQuery& query, const metadata::ObjectPage& page) {
  xml.number("MaxKeys", query.limit);
  if (!query.delimiter.empty()) write_name(xml, "Delimiter", query.delimiter, query.encoding);
  xml.boolean("IsTruncated", page.truncated);
  if (query.encoding == KeyEncoding::url) xml.text("EncodingType", "url");
}

struct V2Query {
  V2Query() = default;
  std::string start_after;
  std::optional<std::string> token;
  std::string after;
  bool fetch_owner = false;
};

S3Result<V2Query> read_v2_query(const Request& request) {
  V2Query out;
  if (request.parameter("list-type") != "2") {
    return S3Error(kInvalidArgument, "Invalid List Type specified in Request")
        .with("ArgumentName", "list-type")
        .with("ArgumentValue", std::string(request.parameter("list-type")));
  }
  TRY(out.start_after, read_position(request, "start-after"));
  out.after = out.start_after;
  out.fetch_owner = equals_ignoring_case(request.parameter("fetch-owner"), "true");
  if (const std::string* token = request.find_parameter("continuation-token")) {
    out.token = *token;
    if (!token->empty()) {
      TRY(out.after, decode_token(*token));
    }
  }
  return out;
}

}  // namespace

task<S3Result<>> list_objects(const Service& service, Request& request) {
  CO_TRY(const ListingQuery query, read_listing_query(request, "max-keys"));
  CO_TRY(const std::string marker, read_marker(request, query));
  const metadata::Bucket& bucket = request.bucket.record;
  const bool can_go_on = query.delimiter.empty() || query.encoding == KeyEncoding::url;
  CO_TRY(const auto page, co_await read_page(service, request, query, marker,
                                             can_go_on ? Patience::limited : Patience::endless));
  XmlWriter xml = begin_result(request, query, page);
  write_name(xml, "Marker", marker, query.encoding);
  write_tail(xml, query, page);
  // Without a delimiter clients go on from the last key, if there is one.
  if (page.truncated && (!query.delimiter.empty() || page.broken_off)) {
    write_name(xml, "NextMarker", next_marker(query, page), query.encoding);
  }
  write_objects(xml, page.objects, query.encoding, request.identity ? std::string_view(bucket.owner()) : std::string_view());
  write_common_prefixes(xml, page.common_prefixes, query.encoding);
  request.exchange.set_header("x-amz-bucket-region", service.options.region);
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> list_objects_v2(const Service& service, Request& request) {
  CO_TRY(const ListingQuery query, read_listing_query(request, "max-keys"));
  CO_TRY(const V2Query v2, read_v2_query(request));
  const metadata::Bucket& bucket = request.bucket.record;
  CO_TRY(const auto page, co_await read_page(service, request, query, v2.after));
  XmlWriter xml = begin_result(request, query, page);
  if (request.has_parameter("start-after")) write_name(xml, "StartAfter", v2.start_after, query.encoding);
  if (v2.token) xml.text("ContinuationToken", *v2.token);
  xml.number("KeyCount", page.objects.size() + page.common_prefixes.size());
  write_tail(xml, query, page);
  if (page.truncated) xml.text("NextContinuationToken", encode_token(next_marker(query, page)));
  std::vector<std::string> more(asks_for_listed_metadata(request) ? page.objects.size() : 0);
  for (std::size_t i = 0; i < more.size(); ++i) {
    CO_TRY(more[i], co_await listed_metadata(service, request, page.objects[i].key, std::nullopt));
  }
  write_objects(xml, page.objects, query.encoding, v2.fetch_owner ? std::string_view(bucket.owner()) : std::string_view(), more);
  write_common_prefixes(xml, page.common_prefixes, query.encoding);
  request.exchange.set_header("x-amz-bucket-region", service.options.region);
  co_return co_await respond_xml(request, std::move(xml).finish());
}

}  // namespace gabion::gateway::s3
