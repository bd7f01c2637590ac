#include "gateway/s3/copy_source.h"

#include "common/encoding.h"
#include "gateway/s3/bare_plus.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kCopySourceHeader = "x-amz-copy-source";
constexpr std::string_view kVersionSuffix = "?versionId=";
constexpr std::string_view kExpectedSourceOwner = "x-amz-source-expected-bucket-owner";

S3Error invalid_source(std::string_view header, std::string text) {
  return S3Error(kInvalidArgument, std::move(text))
      .with("ArgumentName", std::string(kCopySourceHeader))
      .with("ArgumentValue", is_valid_utf8(header) ? std::string(header) : std::string());
}

S3Result<CopySource> source_in_header(const Request& request, Plus plus) {
  std::string_view header = request.header(kCopySourceHeader);
  // The path of a URL begins with the bucket only if its host is known to name none.
  for (const std::string_view scheme : {"http://", "https://"}) {
    const std::string origin = std::string(scheme).append(request.head.get("host")).append("/");
    if (!request.target.virtual_host && header.starts_with(origin)) header.remove_prefix(origin.size() - 1);
  }
  TRY(CopySource source, parse_copy_source(header, plus));
  source.key = request.stored_key(std::move(source.key));
  return source;
}

}  // namespace

S3Result<CopySource> parse_copy_source(std::string_view header, Plus plus) {
  CopySource out;
  std::string_view path = header;
  if (const auto at = path.rfind(kVersionSuffix); at != std::string_view::npos) {
    out.version = percent_decode(path.substr(at + kVersionSuffix.size()), Plus::literal);
    if (!out.version || out.version->empty()) return invalid_source(header, "Invalid version id specified");
    path = path.substr(0, at);
  }
  auto decoded = percent_decode(path, plus);
  if (!decoded) return invalid_source(header, "Invalid copy source encoding");
  std::string_view rest = *decoded;
  if (rest.starts_with('/')) rest.remove_prefix(1);
  const auto slash = rest.find('/');
  if (slash == std::string_view::npos || slash + 1 == rest.size()) {
    return invalid_source(kCopySourceHeader, "Invalid copy source object key");
  }
  out.bucket = rest.substr(0, slash);
  out.key = rest.substr(slash + 1);
  if (!is_addressable_bucket_name(out.bucket)) return invalid_source(header, "Invalid copy source bucket name");
  if (!check_key(out.key)) return invalid_source(kCopySourceHeader, "Invalid copy source object key");
  return out;
}

S3Result<CopySource> named_copy_source(const Request& request) {
  const Plus found = request.source_has_plus ? Plus::literal : Plus::space;
  return source_in_header(request, evident_plus(request, kCopySourceHeader).value_or(found));
}

task<S3Result<objects::Source>> read_copy_source(const Service& service, Request& request) {
  CO_TRY(CopySource named, named_copy_source(request));
  objects::Source out;
  out.bucket = objects::BucketRef::parse(named.bucket);
  if (const std::string* owner = request.find_header(kExpectedSourceOwner)) out.bucket.expected_owner = *owner;
  out.object.key = std::move(named.key);
  out.object.version = std::move(named.version);
  CO_TRY(out.options.customer_key, read_customer_key(service, request, KeyOf::source));
  if (evident_plus(request, kCopySourceHeader)) co_return out;
  CO_TRY(CopySource literal, source_in_header(request, Plus::literal));
  CO_TRY(const Plus plus, co_await look_up_plus(service, request, out, literal.key));
  if (plus == Plus::space) co_return out;
  // The write was authorized with the other value of s3:x-amz-copy-source.
  request.source_has_plus = true;
  if (!service.objects.allows(request, "s3:PutObject", request.target.key)) co_return S3Error(kAccessDenied);
  out.object.key = std::move(literal.key);
  co_return out;
}

S3Result<> accept_source(const Service& service, const Request& request, const objects::OpenObject& source) {
  if (source.versioned && !source.version().version_id().empty()) {
    request.exchange.set_header("x-amz-copy-source-version-id", version_text(request.version_ids, source.version().version_id()));
  }
  return check_copy_conditions(request, source.version(), service.clock.wall());
}

}  // namespace gabion::gateway::s3
