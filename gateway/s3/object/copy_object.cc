// CopyObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/copy_source.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/request_payment.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {
namespace {

enum class Directive { copy, replace };

S3Result<Directive> read_directive(const Request& request, std::string_view name) {
  const std::string_view value = request.header(name);
  if (value.empty() || value == "COPY") return Directive::copy;
  if (value == "REPLACE") return Directive::replace;
  return S3Error(kInvalidArgument, "Unknown metadata directive.")
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", std::string(value));
}

// Whether the request changes anything about its source, as a copy onto itself has to. Applying the bucket's default counts.
bool changes_source(const Request& request, Directive directive) {
  return directive == Directive::replace || request.has_header("x-amz-storage-class") ||
         request.has_header("x-amz-server-side-encryption") ||
         request.has_header("x-amz-server-side-encryption-customer-algorithm") ||
         request.has_header("x-amz-website-redirect-location") ||
         document_revision(request.bucket.record, metadata::DOCUMENT_ENCRYPTION) != 0;
}

S3Result<bool> inherits_tags(const Request& request) {
  constexpr std::string_view kDirective = "x-amz-tagging-directive";
  const std::string_view directive = request.header(kDirective);
  if (directive.empty() || directive == "COPY") return true;
  if (directive == "REPLACE") return false;
  return S3Error(kInvalidArgument, "Unknown tagging directive.")
      .with("ArgumentName", std::string(kDirective))
      .with("ArgumentValue", std::string(directive));
}

S3Result<metadata::Version> copied_attributes(const Request& request, const metadata::Version& source, Directive directive,
                                              bool with_tags) {
  metadata::Version out;
  if (directive == Directive::replace) {
    TRY_OK(read_object_headers(request, out));
  } else {
    out.set_content_type(source.content_type());
    *out.mutable_headers() = source.headers();
    *out.mutable_user_metadata() = source.user_metadata();
    TRY_OK(read_redirect_location(request, out));
  }
  if (with_tags) TRY_OK(read_tags(request, out));
  return out;
}

std::string to_xml(const metadata::Version& version) {
  XmlWriter xml("CopyObjectResult");
  xml.text("ETag", quoted_etag(etag_text(version)));
  xml.date("LastModified", version.modified_us() / 1000000 * 1000000);
  write_checksum(xml, version.checksum(), version.etag_parts());
  write_checksum_type(xml, version.checksum());
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> copy_object(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  if (const std::string* range = request.find_header("x-amz-copy-source-range")) {
    co_return invalid_argument("A range can be copied only into a part of a multipart upload.",
                               "x-amz-copy-source-range", *range);
  }
  CO_TRY(const objects::Source source, co_await read_copy_source(service, request));
  CO_TRY(const Directive directive, read_directive(request, "x-amz-metadata-directive"));
  objects::CopyOptions options;
  CO_CHECK(read_write_options(service, request, options.write));
  CO_TRY(options.inherits_tags, inherits_tags(request));
  options.must_change = !changes_source(request, directive);
  if (const std::string* name = request.find_header("x-amz-checksum-algorithm")) {
    CO_TRY(const ChecksumKind* kind, checksum_of_name(*name));
    options.checksum = kind->algorithm;
  }
  options.describe = [&](const objects::OpenObject& object) -> S3Result<metadata::Version> {
    TRY_OK(accept_source(service, request, object));
    return copied_attributes(request, object.version(), directive, !options.inherits_tags);
  };
  CO_TRY(const objects::Stored copied, co_await service.objects.copy(request, source, request.target.key, options));

  set_version_headers(request, copied.version);
  set_encryption_headers(request, copied.encryption);
  set_payer_header_of_source(request);
  if (has_lifecycle(request)) co_await tell_expiration(service, request, copied.version);
  co_return co_await respond_xml(request, to_xml(copied.version));
}

}  // namespace gabion::gateway::s3
