#include "gateway/objects/uploads.h"

#include <fmt/format.h>

#include "common/text.h"
#include "common/time_judge.h"
#include "gateway/aws/checksum.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/disks/old_versions.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/replicas.h"
#include "gateway/objects/rules/sharing.h"
#include "gateway/objects/rules/stored_body.h"
#include "gateway/objects/rules/upload_lookup.h"

namespace gabion::gateway::objects {
namespace {

// Policies demand these facts of s3:PutObject, but clients send them only when they create an upload. They are kept among the
// upload's headers, where no response shows them.
constexpr std::string_view kDemandedFacts[] = {"x-amz-acl",
                                               "x-amz-grant-full-control",
                                               "x-amz-storage-class",
                                               "x-amz-server-side-encryption",
                                               "x-amz-server-side-encryption-aws-kms-key-id",
                                               "x-amz-server-side-encryption-customer-algorithm"};

void keep_demanded_facts(const Backend& backend, const Call& call, metadata::Version& attributes) {
  const CallFacts facts(call, backend.clock.wall(), call.bucket.record.owner(), backend.options.region);
  for (const std::string_view name : kDemandedFacts) {
    const policy::Values values = facts.find(std::string("s3:").append(name));
    if (values.empty()) continue;
    metadata::Pair& kept = *attributes.add_headers();
    kept.set_name(std::string(name));
    kept.set_value(values.front());
  }
}

// The version is read first, so a write that comes between these steps defeats the upload.
task<Outcome<>> bind_upload(const Backend& backend, const Call& call, const std::string& key,
                            const metadata::Preconditions& conditions, metadata::Upload& upload) {
  CO_TRY(const auto current, co_await current_version(backend, call, key));
  upload.set_if_sequence(current ? current->sequence() : 0);
  CO_TRY(const auto stored, co_await stored_conditions(backend, call, key, conditions));
  co_return co_await check_conditions_early(backend, call, key, stored);
}

// The bytes may never come, so nothing is reserved or erased for them. In doubt the upload begins, as its parts are checked too.
task<Outcome<>> check_announced_size(const Backend& backend, const Call& call, std::uint64_t bytes) {
  limits::Permit* const permit = call.state.permit;
  if (bytes == 0 || permit == nullptr || !permit->has_quota()) co_return Outcome<>();
  const metadata::Bucket& bucket = call.bucket.record;
  CO_CHECK(check_may_store(backend, call, bucket.owner()));
  if (is_disk(bucket)) {
    CO_TRY(const auto quotas, answered(call, co_await permit->byte_quotas(bucket.id())));
    limits::Shortage shortage;
    for (const limits::ByteQuota& quota : quotas) {
      if (quota.used + bytes > quota.limit)
        shortage.missing.bytes = std::max(shortage.missing.bytes, quota.used + bytes - quota.limit);
    }
    if (shortage.missing.bytes == 0) co_return Outcome<>();
    const bool may_fit = co_await could_erase_old_versions(backend, call, std::move(shortage));
    if (may_fit) co_return Outcome<>();
  }
  limits::Growth growth;
  growth.amount.bytes = bytes;
  growth.bucket = bucket.id();
  const Result<void> grown = co_await permit->grow(call.context, std::move(growth));
  permit->release();
  if (grown) co_return Outcome<>();
  if (grown.error().code != Errc::too_large) co_return failure(call, grown.error());
  // The message names the quota, which is not for somebody who only has a share.
  if (call.bucket.share) co_return Failure(kQuotaExceeded);
  co_return Failure(kQuotaExceeded, grown.error().message);
}

std::string lower_name(metadata::ChecksumAlgorithm algorithm) {
  const s3::ChecksumKind* const kind = s3::checksum_kind(algorithm);
  return kind ? to_lower(kind->name) : "null";
}

Outcome<Destination> destination_of(const Backend& backend, const Call& call, const metadata::Upload& upload,
                                    const PartOptions& options) {
  Destination out;
  out.key = upload.key();
  out.is_object = false;
  out.storage_class = upload.attributes().storage_class();
  TRY(out.encryption, encryption_of_part(backend, call, upload, options));
  return out;
}

metadata::PutPart& begin_part_command(const Call& call, const metadata::Upload& upload, const Destination& to,
                                      metadata::Part& part, metadata::Command& command) {
  part.set_number(to.encryption.part);
  part.set_salt(to.encryption.salt);
  metadata::PutPart& put = *command.mutable_put_part();
  put.set_bucket(call.bucket.record.id());
  put.set_key(upload.key());
  put.set_upload_id(upload.id());
  *put.mutable_part() = part;
  return put;
}

// The finished object lists the slices of all its parts in one record, and copies of copies would multiply them without bound.
// Those of a multipart object are always shared. Of smaller ones, appended or deduplicated, later parts share ever fewer.
bool has_few_slices(const metadata::Manifest& source, const ByteRange& range, std::uint32_t part) {
  constexpr std::uint64_t kLargeSlice = 5 * MiB, kSmallSlicesOfFirstPart = 20'000;
  std::uint64_t slices = 0, begin = 0;
  for (const metadata::Slice& slice : source.slices()) {
    if (begin < range.offset + range.length && begin + slice.length() > range.offset) ++slices;
    begin += slice.length();
  }
  return slices <= 2 + range.length / kLargeSlice + kSmallSlicesOfFirstPart / part;
}

// The bytes are read unless the source's digests are those of exactly these bytes: the finished object's ETag is made from them.
task<Outcome<metadata::Part>> describe_part(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                            metadata::ChecksumAlgorithm algorithm) {
  const metadata::Version& version = source.version();
  metadata::Part part;
  part.set_size(range.length);
  const bool is_whole = range.length == version.size() && version.etag_parts() == 0;
  if (is_whole && version.checksum().algorithm() == algorithm && !version.checksum().composite()) {
    part.set_md5(version.etag());
    *part.mutable_checksum() = version.checksum();
    co_return part;
  }
  CO_TRY(Digests digests, co_await digest_source(backend, call, source, range, algorithm, true));
  part.set_md5(digests.md5);
  *part.mutable_checksum() = std::move(digests.checksum);
  co_return part;
}

// One attempt. Absent: the source was replaced meanwhile.
task<Outcome<std::optional<metadata::Part>>> copy_part_once(const Backend& backend, const Call& call,
                                                            const metadata::Upload& upload, const Source& source,
                                                            const Uploads::SelectRange& select, const Destination& to) {
  KnownBucket from;
  CO_TRY(const OpenObject object, co_await open_source(backend, call, source, &from));
  CO_TRY(const ByteRange range, select(object));
  CO_CHECK(check_copied_size(call, range.length));
  CO_CHECK(co_await make_room(backend, call, to.key, range.length, 0));
  CO_TRY(metadata::Part part, co_await describe_part(backend, call, object, range, part_checksum(upload)));
  if (to.encryption.customer) part.set_md5(opaque_digest(backend.rng));
  metadata::Command command;
  metadata::PutPart& put = begin_part_command(call, upload, to, part, command);
  StoredBody rewritten;
  if (can_share(call, object, to) && has_few_slices(object.stored.manifest, range, part.number()) &&
      co_await is_source_safe(backend, call, object, range)) {
    if (range.length > 0) {
      // The metadata cuts the range out of whatever the source's manifest consists of.
      metadata::Slice& share = *put.add_shares();
      share.set_manifest(object.version().manifest());
      share.set_group(object.stored.group);
      share.set_offset(range.offset);
      share.set_length(range.length);
    }
    CO_TRY(*put.mutable_wrapped(), co_await keys_for_copy(backend, call, object, range));
  } else {
    CO_TRY(rewritten, co_await store_copy(backend, call, object, range, to));
    rewritten.move_into(put);
  }
  CO_CHECK(co_await confirm_copy(backend, call, source, upload.key()));
  CO_TRY(const auto result, co_await try_commit(backend, call, std::move(command), rewritten.writer.get()));
  if (result.outcome() == metadata::SOURCE_GONE) co_return std::optional<metadata::Part>();
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result, {upload.key(), upload.id()});
  note_copy(call, std::move(from), source, range.length);
  co_return std::optional(std::move(part));
}

}  // namespace

metadata::ChecksumAlgorithm part_checksum(const metadata::Upload& upload) {
  const auto algorithm = upload.checksum_algorithm();
  return algorithm == metadata::CHECKSUM_NONE ? metadata::CRC64NVME : algorithm;
}

Outcome<> check_part_checksum(const metadata::Upload& upload, metadata::ChecksumAlgorithm algorithm) {
  const auto expected = upload.checksum_algorithm();
  if (expected == metadata::CHECKSUM_NONE || expected == algorithm) return {};
  return Failure(s3::kInvalidRequest,
                 fmt::format("Checksum Type mismatch occurred, expected checksum Type: {}, actual checksum Type: {}",
                             lower_name(expected), lower_name(algorithm)));
}

bool is_begun_by(const metadata::Upload& upload, const Call& call) { return upload.attributes().writer() == writer_of(call); }

task<Outcome<BegunUpload>> Uploads::begin(const Call& call, const std::string& key, const WriteOptions& options,
                                          metadata::ChecksumAlgorithm checksum, bool composite,
                                          std::uint64_t expected_bytes) const {
  const WritingFacts facts(call, &options);
  const StatedFact creates(call, "s3:objectcreationoperation", "false");
  CO_CHECK(co_await require_write(backend_, call, key));
  CO_CHECK(co_await check_announced_size(backend_, call, expected_bytes));
  CO_CHECK(co_await make_room(backend_, call, key, 0, 1));  // the bytes count part by part
  Destination to;
  to.key = key;
  CO_TRY(to.storage_class, choose_storage_class(backend_, call, options.storage_class));
  metadata::Command command;
  command.mutable_create_upload()->set_bucket(call.bucket.record.id());
  metadata::Upload& upload = *command.mutable_create_upload()->mutable_upload();
  metadata::Version& attributes = *upload.mutable_attributes();
  CO_CHECK(fill_new_version(backend_, call, key, options.attributes, options, attributes));
  if (options.replica) CO_CHECK(mark_replica(backend_, call, key, *options.replica, attributes));
  CO_CHECK(authorize_tags(backend_, call, key, attributes.tags()));
  CO_TRY(to.encryption, co_await choose_encryption(backend_, call, key, options));
  CO_CHECK(co_await check_named_key(backend_, call, to));
  attributes.set_storage_class(to.storage_class);
  keep_encryption(to.encryption, attributes);
  keep_demanded_facts(backend_, call, attributes);
  if (options.binds_upload) CO_CHECK(co_await bind_upload(backend_, call, key, *options.conditions, upload));
  BegunUpload out;
  out.id = new_upload_id(backend_.clock, backend_.rng);
  out.encryption = std::move(to.encryption);
  upload.set_id(out.id);
  upload.set_key(key);
  upload.set_initiated_us(time_to_store(backend_.clock));
  upload.set_checksum_algorithm(checksum);
  upload.set_checksum_composite(composite);
  CO_CHECK(co_await commit(backend_, call, std::move(command), {key}));
  co_return out;
}

task<Outcome<metadata::Upload>> Uploads::find(const Call& call, const UploadRef& upload) const {
  CO_CHECK(co_await require_write(backend_, call, upload.key));
  co_return co_await find_upload(backend_, call, upload);
}

task<Outcome<StoredPart>> Uploads::put_part(const Call& call, const metadata::Upload& upload, Body& body,
                                            const PartOptions& options) const {
  CO_CHECK(co_await require_write(backend_, call, upload.key()));
  CO_TRY(Destination to, destination_of(backend_, call, upload, options));
  CO_TRY(StoredBody stored, co_await store_body(backend_, call, body, to));
  CO_CHECK(co_await confirm_write(backend_, call, upload.key()));
  CO_CHECK(check_part_checksum(upload, stored.checksum.algorithm()));
  call.state.object_size = stored.size;
  StoredPart out;
  out.part.set_size(stored.size);
  out.part.set_md5(stored.md5);
  *out.part.mutable_checksum() = stored.checksum;
  metadata::Command command;
  stored.move_into(begin_part_command(call, upload, to, out.part, command));
  CO_CHECK(co_await commit(backend_, call, std::move(command), {upload.key(), upload.id()}, stored.writer.get()));
  out.encryption = std::move(to.encryption);
  co_return out;
}

task<Outcome<StoredPart>> Uploads::copy_part(const Call& call, const metadata::Upload& upload, const Source& source,
                                             const SelectRange& select, const PartOptions& options) const {
  CO_CHECK(co_await require_write(backend_, call, upload.key()));
  for (int attempt = 0; attempt < kCopyAttempts; ++attempt) {
    CO_TRY(Destination to, destination_of(backend_, call, upload, options));  // no two texts have one salt
    to.may_share = attempt + 1 < kCopyAttempts;
    CO_TRY(auto part, co_await copy_part_once(backend_, call, upload, source, select, to));
    if (!part) continue;
    StoredPart out;
    out.part = *std::move(part);
    out.encryption = std::move(to.encryption);
    co_return out;
  }
  co_return Failure(s3::kServiceUnavailable);
}

task<Outcome<>> Uploads::abort(const Call& call, const UploadRef& upload) const {
  const VersionId current;
  CO_CHECK(co_await require(backend_, call, {"s3:AbortMultipartUpload"}, upload.key, current));
  if (!is_upload_id(upload.id)) co_return no_such_upload(upload.id);
  metadata::Command command;
  metadata::AbortUpload& abort = *command.mutable_abort_upload();
  abort.set_bucket(call.bucket.record.id());
  abort.set_key(upload.key);
  abort.set_upload_id(upload.id);
  CO_CHECK(co_await commit(backend_, call, std::move(command), {upload.key, upload.id}));
  co_return Outcome<>();
}

task<Outcome<metadata::PartPage>> Uploads::list_parts(const Call& call, const UploadRef& upload, std::uint32_t after,
                                                      std::size_t limit) const {
  const VersionId current;
  CO_CHECK(co_await require(backend_, call, {"s3:ListMultipartUploadParts"}, upload.key, current));
  // An empty page still has to know that the upload exists.
  const auto read = [&] { return find_part_page(backend_, call, upload, after, std::max<std::size_t>(limit, 1)); };
  CO_TRY(auto page, co_await read_counted(call, limit, read));
  if (limit == 0) {
    page.parts.clear();
    page.truncated = false;
  }
  co_return page;
}

task<Outcome<std::unique_ptr<Reader>>> Uploads::read_part(const Call& call, const UploadRef& upload, std::uint32_t number) const {
  CO_CHECK(co_await require_write(backend_, call, upload.key));
  CO_CHECK(authorize(backend_, call, call.bucket, "s3:GetObject", upload.key));
  CO_TRY(const auto page, co_await find_part_page(backend_, call, upload, number - 1, 1));
  if (page.parts.empty() || page.parts.front().number() != number) co_return Failure(s3::kInvalidPart);
  const metadata::Version& attributes = page.upload.attributes();
  CO_CHECK(authorize_tagged(backend_, call, call.bucket, "s3:GetObject", upload.key, attributes.tags()));
  CO_TRY(const Encryption encryption, encryption_to_read(backend_, call.bucket.record.owner(), attributes, std::nullopt));
  const metadata::Part& part = page.parts.front();
  std::vector<metadata::BucketId> buckets(1, call.bucket.record.id());
  CO_TRY(const auto groups, answered(call, co_await backend_.metadata.groups_of(call.context, std::move(buckets))));
  // These are all groups that have ever owned the bucket.
  for (const metadata::GroupId group : groups) {
    auto manifest = co_await backend_.metadata.manifest(call.context, group, part.manifest());
    if (!manifest && manifest.error().code == Errc::not_found) continue;
    metadata::Object stored;
    stored.group = group;
    stored.version.set_manifest(part.manifest());
    CO_TRY(stored.manifest, answered(call, std::move(manifest)));
    const ByteRange whole(0, part.size());
    co_return co_await open_reader(backend_, call, encryption, stored, whole);
  }
  co_return Failure(s3::kInvalidPart);
}

task<Outcome<metadata::UploadPage>> Uploads::list(const Call& call, metadata::ListUploadsRequest request) const {
  CO_CHECK(require_of_bucket(backend_, call, "s3:ListBucketMultipartUploads"));
  if (request.limit == 0) co_return metadata::UploadPage();
  request.bucket = call.bucket.record.id();
  const auto read = [&]() -> task<Outcome<metadata::UploadPage>> {
    if (call.bucket.share) co_return answered(call, co_await list_in_share(backend_, call, request));
    co_return answered(call, co_await backend_.metadata.list_uploads(call.context, request));
  };
  co_return co_await read_counted(call, request.limit, read);
}

}  // namespace gabion::gateway::objects
