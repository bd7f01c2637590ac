#include "gateway/s3/object/append_object.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/stored_body.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_check.h"

namespace gabion::gateway::s3 {
namespace {

constexpr int kAppendAttempts = 8;  // while what the object is otherwise changes, and its size does not
constexpr ErrorCode kInvalidWriteOffset{"InvalidWriteOffset", 400,
                                        "The write offset value that you specified does not match the current object size."};
constexpr ErrorCode kTooManyParts{
    "TooManyParts", 400,
    "You have attempted to add more parts than the maximum of 10000 that are allowed for this object."};
constexpr ErrorCode kOtherEncryption{
    "EncryptionTypeMismatch", 400,
    "The existing object was created with a different encryption type. Subsequent write requests must include the appropriate "
    "encryption parameters in the request or while creating the session."};

// What an object has been given, and an append could not change.
constexpr std::string_view kOfWholeObjects[] = {"x-amz-acl",           "x-amz-grant-",  "x-amz-meta-", "x-amz-object-lock-",
                                                "x-amz-storage-class", "x-amz-tagging", "x-amz-website-redirect-location"};

S3Result<> check_append(const Request& request) {
  if (keeps_versions(request.bucket.record)) {
    return S3Error(kInvalidRequest, "Objects of a bucket that keeps versions cannot be appended to.");
  }
  const auto is_of_whole = [](const http::Header& header) {
    return std::any_of(std::begin(kOfWholeObjects), std::end(kOfWholeObjects),
                       [&](std::string_view name) { return header.name.starts_with(name); });
  };
  for (const auto* headers : {&request.head.headers, &request.hoisted}) {
    const auto found = std::find_if(headers->begin(), headers->end(), is_of_whole);
    if (found != headers->end()) return S3Error(kInvalidRequest, "An append cannot set " + found->name + ".");
  }
  return {};
}

// nullopt: there is no object.
task<S3Result<std::optional<metadata::Version>>> find_appended(const Service& service, const Request& request,
                                                               std::uint64_t offset) {
  auto found = co_await service.metadata.object(request.context, request.bucket.record.id(), request.target.key,
                                                metadata::Metadata::With::version);
  if (!found && found.error().code != Errc::not_found) co_return failure(request, found.error());
  const bool exists = found && !found->version.delete_marker();
  if ((exists ? found->version.size() : 0) != offset) co_return S3Error(kInvalidWriteOffset);
  co_return exists ? std::optional(std::move(found->version)) : std::nullopt;
}

// As the object is encrypted already.
task<S3Result<Encryption>> encryption_of_appended(const Service& service, const Request& request,
                                                  const metadata::Version& version) {
  const std::string& owner = request.bucket.record.owner();
  Encryption out = encryption_of(service, owner, version);
  if (!out.stored.nonce().empty()) {
    co_return S3Error(kInvalidRequest, "Objects that are encrypted with a customer-provided key cannot be appended to.");
  }
  CO_TRY(const Encryption asked, co_await choose_encryption(service, request));
  const bool says = asked.customer || request.has_header("x-amz-server-side-encryption");
  if (says && !are_alike(asked, owner, out, owner)) co_return S3Error(kOtherEncryption);
  co_return out;
}

// Of both together, where that can be told without reading them.
metadata::Checksum joined_checksum(const metadata::Version& version, const StoredBody& body) {
  if (version.checksum().composite()) return {};
  std::vector<metadata::Part> parts(2);
  parts[0].set_size(version.size());
  *parts[0].mutable_checksum() = version.checksum();
  parts[1].set_size(body.size);
  *parts[1].mutable_checksum() = body.checksum;
  return combine_checksums(body.checksum.algorithm(), false, parts);
}

metadata::Command append_command(const Request& request, const metadata::Version& version, const StoredBody& body) {
  metadata::Command command;
  set_origin(request, metadata::CAUSE_PLAIN, command);
  auto& put = *command.mutable_put_object();
  put.set_bucket(request.bucket.record.id());
  put.set_key(request.target.key);
  put.set_versioning(request.bucket.record.versioning());
  put.set_append_at(version.size());
  // As of an upload in parts: it is no MD5 of the bytes, and does not look like one.
  put.mutable_version()->set_etag(md5(as_bytes(version.etag() + body.md5)));
  put.mutable_version()->set_etag_parts(std::max(version.etag_parts(), 1u) + 1);
  *put.mutable_version()->mutable_checksum() = joined_checksum(version, body);
  *put.mutable_manifest() = body.written.manifest;
  *put.mutable_manifest()->add_parts()->mutable_checksum() = body.checksum;
  if (auto conditions = write_conditions(request)) *put.mutable_conditions() = *std::move(conditions);
  put.mutable_conditions()->set_if_sequence(version.sequence());
  for (const auto& intent : body.written.intents) *put.add_intents() = intent;
  return command;
}

S3Error refused_append(const Request& request, const metadata::CommandResult& result) {
  if (result.outcome() != metadata::CANNOT_APPEND) return refusal(request, result);
  if (result.detail() == "OFFSET") return S3Error(kInvalidWriteOffset);
  if (result.detail() == "PARTS") return S3Error(kTooManyParts);
  return S3Error(kInvalidRequest, "Objects of a bucket that keeps versions cannot be appended to.");
}

// Goes on for as long as others change the object and leave its size.
task<S3Result<metadata::Version>> commit_append(const Service& service, const Request& request, metadata::Version version,
                                                const StoredBody& body) {
  for (int attempt = 0; attempt < kAppendAttempts; ++attempt) {
    const auto result = co_await service.metadata.commit(request.context, append_command(request, version, body));
    release_if_committed(body.writer.get(), result);
    if (!result) co_return failure(request, result.error());
    if (result->outcome() == metadata::APPLIED) co_return result->version();
    if (result->outcome() != metadata::STALE) co_return refused_append(request, *result);
    CO_TRY(auto now, co_await find_appended(service, request, version.size()));
    if (!now) co_return S3Error(kInvalidWriteOffset);
    // The bytes are stored already, as the object was that has been replaced.
    if (now->encryption() != version.encryption() || now->storage_class() != version.storage_class()) break;
    version = *std::move(now);
  }
  co_return S3Error(kServiceUnavailable);
}

}  // namespace

task<S3Result<bool>> append_if_there(const Service& service, Request& request) {
  const auto offset = parse_u64(request.header(kWriteOffset));
  if (!offset) co_return invalid_argument("The write offset is not a number", kWriteOffset, request.header(kWriteOffset));
  CO_TRY(const auto found, co_await find_appended(service, request, *offset));
  if (!found) co_return false;
  CO_CHECK(check_append(request));
  CO_TRY(const Encryption encryption, co_await encryption_of_appended(service, request, *found));
  const ChecksumKind* kind = checksum_kind(found->checksum().algorithm());
  CO_TRY(auto payload, open_upload(service, request, kind && can_be_full_object(*kind) ? kind->algorithm : metadata::CRC64NVME));
  CO_CHECK(co_await check_write_early(service, request, request.bucket.record.id()));
  request.storage_class = found->storage_class();
  request.appends = true;
  CO_TRY(const StoredBody body, co_await store_body(service, request, std::move(payload), encryption));
  metadata::Version version = *found;
  if (body.size != 0) {
    CO_TRY(version, co_await commit_append(service, request, *found, body));
  }
  request.exchange.set_header("ETag", quoted_etag(etag_text(version)));
  request.exchange.set_header("x-amz-object-size", std::to_string(version.size()));
  set_checksum_headers(request, body.checksum, 0);
  set_encryption_headers(request, encryption);
  co_await request.exchange.respond(200, {});
  co_return true;
}

}  // namespace gabion::gateway::s3
