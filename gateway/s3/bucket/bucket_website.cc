// Put, Get and DeleteBucketWebsite: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html
#include "gateway/aws/xml.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/web/website.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kWebsiteBytesMax = 128 * KiB;
constexpr ErrorCode kNoWebsite{"NoSuchWebsiteConfiguration", 404, "The specified bucket does not have a website configuration"};

}  // namespace

task<S3Result<>> get_bucket_website(const Service& service, Request& request) {
  co_return co_await respond_document(service, request, metadata::DOCUMENT_WEBSITE, kNoWebsite);
}

task<S3Result<>> put_bucket_website(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kWebsiteBytesMax));
  CO_TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "WebsiteConfiguration"));
  CO_CHECK(parse_website(document));
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_WEBSITE, document.canonical()));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_website(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_WEBSITE);
}

}  // namespace gabion::gateway::s3
