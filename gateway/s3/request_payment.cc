// Get and PutBucketRequestPayment: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketRequestPayment.html
#include "gateway/s3/request_payment.h"

#include "gateway/aws/xml.h"
#include "gateway/s3/access.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kPaymentBytesMax = 4 * KiB;
constexpr std::string_view kRoot = "RequestPaymentConfiguration";

}  // namespace

void set_payer_header(Request& request) {
  if (requester_pays(request, request.bucket.record)) request.exchange.set_header("x-amz-request-charged", "requester");
}

void set_payer_header_of_source(Request& request) {
  const auto& source = request.state.copied_from;
  if (source && requester_pays(request, source->bucket) && !requester_pays(request, request.bucket.record)) {
    request.exchange.set_header("x-amz-request-charged", "requester");
  }
}

task<S3Result<>> get_bucket_request_payment(const Service&, Request& request) {
  XmlWriter xml(kRoot);
  const bool is_set = document_revision(request.bucket.record, metadata::DOCUMENT_REQUEST_PAYMENT) != 0;
  xml.text("Payer", is_set ? "Requester" : "BucketOwner");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_bucket_request_payment(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kPaymentBytesMax));
  CO_TRY(const XmlDocument document, XmlDocument::parse(std::move(body), kRoot));
  const std::string payer = document.root().child("Payer").exists() ? document.root().child("Payer").text() : std::string();
  if (payer != "Requester" && payer != "BucketOwner") co_return S3Error(kMalformedXML);
  std::string text = payer == "Requester" ? document.canonical() : std::string();
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_REQUEST_PAYMENT, std::move(text)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
