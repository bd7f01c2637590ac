#include "gateway/s3/object/append_object.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {
namespace {

// What an object has been given, and an append could not change.
constexpr std::string_view kOfWholeObjects[] = {"x-amz-acl",           "x-amz-grant-",  "x-amz-meta-", "x-amz-object-lock-",
                                                "x-amz-storage-class", "x-amz-tagging", "x-amz-website-redirect-location"};

S3Result<> check_append(const Request& request) {
  const auto is_of_whole = [](const http::Header& header) {
    return std::any_of(std::begin(kOfWholeObjects), std::end(kOfWholeObjects),
                       [&](std::string_view name) { return header.name.starts_with(name); });
  };
  const auto found = std::ranges::find_if(request.head.headers, is_of_whole);
  if (found != request.head.headers.end()) return S3Error(kInvalidRequest, "An append cannot set " + found->name + ".");
  return {};
}

}  // namespace

task<S3Result<bool>> append_if_there(const Service& service, Request& request) {
  const auto offset = parse_u64(request.header(kWriteOffset));
  if (!offset) co_return invalid_argument("The write offset is not a number", kWriteOffset, request.header(kWriteOffset));
  CO_TRY(const auto found, co_await service.objects.find_appendable(request, request.target.key, *offset));
  if (!found) co_return false;
  CO_CHECK(check_append(request));
  objects::WriteOptions options;
  CO_CHECK(read_write_options(service, request, options));
  const ChecksumKind* kind = checksum_kind(found->checksum().algorithm());
  const auto algorithm = kind && can_be_full_object(*kind) ? kind->algorithm : metadata::CRC64NVME;
  CO_TRY(const auto body, open_upload(service, request, algorithm));
  CO_TRY(const objects::Stored stored, co_await service.objects.append(request, request.target.key, *found, *body, options));

  request.exchange.set_header("ETag", quoted_etag(etag_text(stored.version)));
  request.exchange.set_header("x-amz-object-size", std::to_string(stored.version.size()));
  set_checksum_headers(request, body->checksum(), 0);
  set_encryption_headers(request, stored.encryption);
  co_await request.exchange.respond(200, {});
  co_return true;
}

}  // namespace gabion::gateway::s3
