#include "gateway/s3/configuration.h"

#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {

task<S3Result<std::string>> read_configuration(Request& request, std::size_t bytes_max) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  co_return co_await payload->read_all(bytes_max);
}

task<S3Result<>> respond_removed(const Service& service, Request& request, metadata::DocumentKind kind) {
  CO_CHECK(co_await service.buckets.set_document(request, kind, {}));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> respond_document(const Service& service, Request& request, metadata::DocumentKind kind,
                                  const ErrorCode& absent) {
  CO_TRY(auto document, co_await service.buckets.document(request, kind));
  if (!document) co_return S3Error(absent).with("BucketName", request.target.bucket);
  co_return co_await respond_xml(request, std::move(*document->mutable_content()));
}

}  // namespace gabion::gateway::s3
