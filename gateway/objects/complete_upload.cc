// Uploads::complete(). The metadata remembers what a finished upload became, so a repeated call gets the same result.
#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/digest_parts.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/checksums.h"
#include "gateway/objects/disks.h"
#include "gateway/objects/rules/bound_conditions.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/replicas.h"
#include "gateway/objects/rules/swift_quotas.h"
#include "gateway/objects/rules/upload_lookup.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kPartsPerRead = 1000;
constexpr std::size_t kMd5Bytes = 16;

Failure invalid_part(const UploadRef& upload, const PartToComplete& part) {
  return Failure(s3::kInvalidPart)
      .with("UploadId", upload.id)
      .with("PartNumber", std::to_string(part.number))
      .with("ETag", part.etag);
}

// The upload with all its parts.
task<Outcome<metadata::PartPage>> find_parts(const Backend& backend, const Call& call, const UploadRef& upload) {
  metadata::PartPage out;
  while (true) {
    const std::uint32_t after = out.parts.empty() ? 0 : out.parts.back().number();
    CO_TRY(auto page, co_await find_part_page(backend, call, upload, after, kPartsPerRead));
    out.upload = std::move(page.upload);
    for (auto& part : page.parts) out.parts.push_back(std::move(part));
    if (!page.truncated || page.parts.empty()) co_return out;
  }
}

Outcome<> check_named_part(const UploadRef& ref, const metadata::Upload& upload, const PartToComplete& wanted,
                           const metadata::Part& part, bool is_last) {
  if (part.number() != wanted.number || etag_text(part.md5(), 0) != wanted.etag) return invalid_part(ref, wanted);
  if (wanted.checksum.algorithm() != metadata::CHECKSUM_NONE) {
    const bool is_same =
        wanted.checksum.algorithm() == part.checksum().algorithm() && wanted.checksum.value() == part.checksum().value();
    if (!is_same) return invalid_part(ref, wanted);
  } else if (upload.checksum_composite()) {
    return Failure(
        s3::kInvalidRequest,
        fmt::format("The upload was created using a {} checksum. The complete request must include the checksum for each "
                    "part. It was missing for part {} in the request.",
                    to_lower(s3::checksum_kind(upload.checksum_algorithm())->name), wanted.number));
  }
  if (is_last || part.size() >= kPartBytesMin) return {};
  return Failure(s3::kEntityTooSmall)
      .with("PartNumber", std::to_string(wanted.number))
      .with("ETag", wanted.etag)
      .with("ProposedSize", std::to_string(part.size()))
      .with("MinSizeAllowed", std::to_string(kPartBytesMin));
}

// The uploaded parts that the caller names, each checked. Both lists ascend.
Outcome<std::vector<metadata::Part>> choose_parts(const UploadRef& ref, const metadata::PartPage& uploaded,
                                                  const std::vector<PartToComplete>& wanted) {
  std::vector<metadata::Part> out;
  auto part = uploaded.parts.begin();
  for (const PartToComplete& want : wanted) {
    while (part != uploaded.parts.end() && part->number() < want.number) ++part;
    if (part == uploaded.parts.end()) return invalid_part(ref, want);
    TRY_OK(check_named_part(ref, uploaded.upload, want, *part, &want == &wanted.back()));
    out.push_back(*part);
  }
  return out;
}

Outcome<> set_size_and_checksum(const metadata::Upload& upload, const std::vector<metadata::Part>& parts,
                                metadata::Version& version) {
  std::uint64_t size = 0;
  for (const metadata::Part& part : parts) size += part.size();
  if (size > kObjectBytesMax) {
    return Failure(s3::kEntityTooLarge)
        .with("ProposedSize", std::to_string(size))
        .with("MaxSizeAllowed", std::to_string(kObjectBytesMax));
  }
  version.set_size(size);
  // If the upload names no algorithm, the object still has the one that all its parts share.
  auto algorithm = upload.checksum_algorithm();
  if (algorithm == metadata::CHECKSUM_NONE) algorithm = parts.front().checksum().algorithm();
  *version.mutable_checksum() = combine_checksums(algorithm, upload.checksum_composite(), parts);
  return {};
}

// Whether the checksum would pass for the digest of a disk's file, having as many parts, although these have other sizes.
bool resembles_digest(const std::vector<metadata::Part>& parts, const metadata::Version& version) {
  if (version.checksum().algorithm() != metadata::SHA256 || parts.size() != digest_part_count(version.size())) return false;
  const auto is_regular = [&](const metadata::Part& part) { return part.size() == digest_part_bytes(version.size()); };
  return !std::all_of(parts.begin(), parts.end() - 1, is_regular);
}

// The MD5 of the parts' MD5s, from the ETags that the caller names: known even when the upload is finished and gone.
Outcome<std::string> object_md5(const UploadRef& ref, const std::vector<PartToComplete>& wanted) {
  std::string all;
  for (const PartToComplete& part : wanted) {
    const auto raw = hex_decode(part.etag);
    if (!raw || raw->size() != kMd5Bytes) return invalid_part(ref, part);
    all.append(*raw);
  }
  return md5(as_bytes(all));
}

// If the upload is gone, the metadata may remember what it became; the ETag is enough to ask. Otherwise `command` gets the
// conditions of the request and of the upload.
task<Outcome<metadata::Version>> plan_object(const Backend& backend, const Call& call, const UploadRef& ref,
                                             const CompleteOptions& options, metadata::CompleteUpload& command) {
  const auto uploaded = co_await find_parts(backend, call, ref);
  if (!uploaded && uploaded.error().code != &s3::kNoSuchUpload) co_return uploaded.error();
  const auto etag = object_md5(ref, options.parts);
  metadata::Version version;
  version.set_etag_parts(static_cast<std::uint32_t>(options.parts.size()));
  if (!uploaded) {
    if (!etag || !is_upload_id(ref.id)) co_return uploaded.error();
    version.set_etag(*etag);
    co_return version;
  }
  if (options.check_upload) CO_CHECK(options.check_upload(uploaded->upload));
  if (options.customer_key) {
    PartOptions part;
    part.customer_key = options.customer_key;
    CO_CHECK(encryption_of_part(backend, call, uploaded->upload, part));
  }
  CO_TRY(const auto parts, choose_parts(ref, *uploaded, options.parts));
  if (!etag) co_return etag.error();
  version.MergeFrom(uploaded->upload.attributes());
  version.set_etag(*etag);
  CO_CHECK(set_size_and_checksum(uploaded->upload, parts, version));
  if (options.check_object) CO_CHECK(options.check_object(version));
  if (is_disk(call.bucket.record) && resembles_digest(parts, version)) version.clear_checksum();
  if (has_swift_quota(call)) CO_CHECK(co_await check_swift_quotas(backend, call, ref.key, version.size()));
  if (options.conditions) {
    CO_TRY(*command.mutable_conditions(), co_await stored_conditions(backend, call, ref.key, *options.conditions));
  }
  if (const metadata::Upload& upload = uploaded->upload; upload.has_if_sequence()) {
    CO_CHECK(bind_to_sequence(call, upload.if_sequence(), *command.mutable_conditions()));
  }
  co_return version;
}

}  // namespace

task<Outcome<Stored>> Uploads::complete(const Call& call, const UploadRef& upload, const CompleteOptions& options) const {
  CO_CHECK(co_await require_write(backend_, call, upload.key));
  if (!options.target.empty()) {
    CO_CHECK(check_path(options.target));
    CO_CHECK(co_await require_write(backend_, call, options.target));
  }
  // To complete at another path moves the parts, which may be another user's.
  if (!options.target.empty() && options.target != upload.key) {
    CO_CHECK(authorize(backend_, call, call.bucket, "s3:GetObject", upload.key));
  }
  CO_CHECK(co_await make_room(backend_, call, upload.key, 0, 1));
  const std::vector<PartToComplete>& wanted = options.parts;
  if (wanted.empty()) co_return Failure(s3::kInvalidRequest, "An upload needs at least one part.");
  for (std::size_t i = 1; i < wanted.size(); ++i) {
    if (wanted[i].number <= wanted[i - 1].number) co_return Failure(s3::kInvalidPartOrder).with("UploadId", upload.id);
  }
  const metadata::Bucket& bucket = call.bucket.record;
  metadata::Command command;
  metadata::CompleteUpload& complete = *command.mutable_complete_upload();
  CO_TRY(*complete.mutable_version(), co_await plan_object(backend_, call, upload, options, complete));
  if (bucket.object_lock()) CO_CHECK(co_await retain_by_default(backend_, call, *complete.mutable_version()));
  complete.set_bucket(bucket.id());
  complete.set_key(upload.key);
  complete.set_target(options.target);
  complete.set_versioning(bucket.versioning());
  complete.set_upload_id(upload.id);
  for (const PartToComplete& part : wanted) {
    metadata::CompletedPart& named = *complete.add_parts();
    named.set_number(part.number);
    named.set_md5(*hex_decode(part.etag));
    if (part.checksum.algorithm() != metadata::CHECKSUM_NONE) *named.mutable_checksum() = part.checksum;
  }
  set_origin(call, metadata::CAUSE_COMPLETE, command);
  if (complete.version().has_source()) complete.mutable_imported();
  const auto commit_version = complete.version().source().replica() ? &commit_replica : &commit;
  CO_TRY(auto result, co_await commit_version(backend_, call, std::move(command), {upload.key, upload.id}, nullptr));
  Stored out;
  out.version = std::move(*result.mutable_version());
  out.encryption = describe_encryption(backend_, bucket.owner(), out.version);
  call.state.object_size = out.version.size();
  co_return out;
}

}  // namespace gabion::gateway::objects
