// Get, Put and DeletePublicAccessBlock: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutPublicAccessBlock.html
#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kAccessBlockBytesMax = 64 * KiB;
constexpr ErrorCode kNoBlock{"NoSuchPublicAccessBlockConfiguration", 404, "The public access block configuration was not found"};

struct Switch {
  std::string_view name;
  bool PublicAccessBlock::* member;
};
constexpr Switch kSwitchNames[] = {
    {"BlockPublicAcls", &PublicAccessBlock::block_public_acls},
    {"IgnorePublicAcls", &PublicAccessBlock::ignore_public_acls},
    {"BlockPublicPolicy", &PublicAccessBlock::block_public_policy},
    {"RestrictPublicBuckets", &PublicAccessBlock::restrict_public_buckets},
};

S3Result<PublicAccessBlock> parse_block(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "PublicAccessBlockConfiguration"));
  PublicAccessBlock out;
  for (const XmlElement& child : document.root().children()) {
    const auto is_named = [&](const Switch& each) { return each.name == child.name(); };
    const auto found = std::find_if(std::begin(kSwitchNames), std::end(kSwitchNames), is_named);
    const std::string value = to_lower(child.text());
    if (found == std::end(kSwitchNames) || (value != "true" && value != "false")) return S3Error(kMalformedXML);
    out.*found->member = value == "true";
  }
  return out;
}

}  // namespace

// What the bucket itself has: KnownBucket.block has that of its tenant, too.
task<S3Result<>> get_public_access_block(const Service& service, Request& request) {
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_PUBLIC_ACCESS));
  if (!document) co_return S3Error(kNoBlock).with("BucketName", request.target.bucket);
  const auto block = objects::decode_public_access_block(document->content());
  XmlWriter xml("PublicAccessBlockConfiguration");
  for (const Switch& each : kSwitchNames) xml.boolean(each.name, (*block).*each.member);
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_public_access_block(const Service& service, Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kAccessBlockBytesMax));
  CO_TRY(const PublicAccessBlock block, parse_block(std::move(body)));
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_PUBLIC_ACCESS, block.encode()));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_public_access_block(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_PUBLIC_ACCESS);
}

}  // namespace gabion::gateway::s3
