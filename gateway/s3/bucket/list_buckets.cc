// ListBuckets: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListBuckets.html
#include <algorithm>

#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/opaque_token.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::uint64_t kBucketsMax = 10000;

struct BucketQuery {
  BucketQuery() = default;
  std::string prefix;
  std::string after;   // as the metadata has it
  std::string region;  // empty: any
  std::size_t limit = kBucketsMax;
};

S3Result<BucketQuery> read_buckets_query(const Request& request) {
  BucketQuery out;
  out.prefix = request.parameter("prefix");
  out.region = request.parameter("bucket-region");
  if (const std::string* text = request.find_parameter("max-buckets")) {
    const auto limit = parse_u64(*text);
    if (!limit || *limit == 0 || *limit > kBucketsMax) {
      return S3Error(kInvalidArgument, "Provided max-buckets not an integer or within integer range")
          .with("ArgumentName", "max-buckets")
          .with("ArgumentValue", *text);
    }
    out.limit = *limit;
  }
  if (const std::string* token = request.find_parameter("continuation-token"); token && !token->empty()) {
    TRY(out.after, decode_token(*token));
  }
  return out;
}

// Within its tenant.
std::string_view name_of(const metadata::Bucket& bucket) { return parse_bucket_name(bucket.name(), {}).bucket; }

// Swift allows names that no S3 request could address.
bool is_addressable(const metadata::Bucket& bucket) {
  return name_of(bucket).find(':') == std::string_view::npos && is_addressable_bucket_name(name_of(bucket));
}

std::string to_xml(const Service& service, std::string_view owner, const BucketQuery& query,
                   const std::vector<metadata::Bucket>& page, bool truncated) {
  XmlWriter xml("ListAllMyBucketsResult", XmlWriter::Namespace::s3, 512 + page.size() * 128);
  write_owner(xml, owner);
  xml.open("Buckets");
  for (const metadata::Bucket& bucket : page) {
    if (!is_addressable(bucket)) continue;
    xml.open("Bucket");
    xml.text("Name", name_of(bucket));
    xml.date("CreationDate", bucket.created_us());
    xml.text("BucketRegion", service.options.region);
    xml.text("BucketArn", bucket_arn(name_of(bucket)));
    xml.close("Bucket");
  }
  xml.close("Buckets");
  if (truncated) xml.text("ContinuationToken", encode_token(page.back().name()));
  if (!query.prefix.empty()) xml.text("Prefix", query.prefix);
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> list_buckets(const Service& service, Request& request) {
  CO_TRY(const BucketQuery query, read_buckets_query(request));
  const std::string& tenant = request.identity->tenant;
  objects::BucketQuery asked;
  asked.prefix = query.prefix;
  asked.after = query.after;
  asked.limit = query.limit + 1;  // one more, to know whether there are more
  const objects::Buckets& buckets = service.buckets;
  auto listing = buckets.lists_only_usable(request) ? buckets.list_usable(request, asked) : buckets.list(request, asked);
  CO_TRY(std::vector<metadata::Bucket> page, co_await std::move(listing));
  if (!query.region.empty() && query.region != service.options.region) page.clear();
  const bool truncated = page.size() > query.limit;
  if (truncated) page.resize(query.limit);
  identify_cluster(service, request);
  co_return co_await respond_xml(request, to_xml(service, tenant, query, page, truncated));
}

}  // namespace gabion::gateway::s3
