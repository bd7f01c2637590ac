// Get, Put and DeleteBucketOwnershipControls:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketOwnershipControls.html
#include "gateway/aws/xml.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kOwnershipBytesMax = 64 * KiB;
constexpr ErrorCode kNoControls{"OwnershipControlsNotFoundError", 404, "The bucket ownership controls were not found"};

S3Result<Ownership> parse_controls(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "OwnershipControls"));
  const auto rules = document.root().children();
  if (rules.size() != 1 || rules.front().name() != "Rule") return S3Error(kMalformedXML);
  const auto ownership = parse_ownership(rules.front().child("ObjectOwnership").text());
  if (!ownership) return S3Error(kMalformedXML);
  return *ownership;
}

}  // namespace

task<S3Result<>> get_bucket_ownership_controls(const Service&, Request& request) {
  const Ownership ownership = request.bucket.ownership;
  if (ownership == Ownership::removed) co_return S3Error(kNoControls).with("BucketName", request.target.bucket);
  XmlWriter xml("OwnershipControls");
  xml.open("Rule");
  xml.text("ObjectOwnership", name_of(ownership));
  xml.close("Rule");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_bucket_ownership_controls(const Service& service, Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kOwnershipBytesMax));
  CO_TRY(const Ownership ownership, parse_controls(std::move(body)));
  CO_CHECK(co_await service.buckets.set_ownership(request, ownership));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

// Without the setting a bucket is what all were before there was one: everybody owns what he writes, and ACLs count.
task<S3Result<>> delete_bucket_ownership_controls(const Service& service, Request& request) {
  CO_CHECK(co_await service.buckets.set_ownership(request, Ownership::removed));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
