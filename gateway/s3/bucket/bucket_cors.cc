// Put, Get and DeleteBucketCors: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html
#include "gateway/aws/xml.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/web/cors.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kCorsBytesMax = 64 * KiB;
constexpr ErrorCode kNoCors{"NoSuchCORSConfiguration", 404, "The CORS configuration does not exist"};

}  // namespace

task<S3Result<>> get_bucket_cors(const Service& service, Request& request) {
  co_return co_await respond_document(service, request, metadata::DOCUMENT_CORS, kNoCors);
}

task<S3Result<>> put_bucket_cors(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kCorsBytesMax));
  CO_TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "CORSConfiguration"));
  CO_CHECK(parse_cors(document));
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_CORS, document.canonical()));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_cors(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_CORS);
}

}  // namespace gabion::gateway::s3
