// Objects::copy(). The copy shares the source's manifest. The bytes are read when the caller asks for a digest that the source
// does not have, and written again when they get another key or storage class, or are only a part of the source.
#include "gateway/limits/limiter.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/sharing.h"
#include "gateway/objects/rules/stored_body.h"
#include "gateway/objects/rules/swift_quotas.h"
#include "metadata/same_bytes.h"

namespace gabion::gateway::objects {
namespace {

// The call was authorized with the tags that it sent, before it was known that the copy gets the source's instead.
task<Outcome<>> authorize_inherited_tags(const Backend& backend, const Call& call, const KnownBucket& from, const Source& source,
                                         const std::string& key, const TagSet& tags) {
  if (!tags.empty()) {
    CO_CHECK(authorize_tagged(backend, call, from, "s3:GetObjectTagging", source.object.key, tags, &authorize_carried_tags));
  }
  if (tags.empty() && call.find_fact("s3:requestobjecttagkeys").empty()) co_return Outcome<>();
  call.state.sent_tags = tags;
  const VersionId current;
  const auto admitted = co_await admit_to_key(backend, call, call.bucket, {"s3:PutObject"}, key, current);
  auto allowed = admitted ? authorize_tags(backend, call, key, tags) : Outcome<>(admitted.error());
  call.state.sent_tags.reset();
  co_return allowed;
}

// The size, ETag and checksum of the copy.
task<Outcome<>> set_digests(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                            metadata::ChecksumAlgorithm wanted, metadata::Version& version) {
  const metadata::Version& original = source.version();
  const bool is_same = !source.joined && range.length == original.size();
  version.set_size(range.length);
  if (is_same) {
    version.set_etag(original.etag());
    version.set_etag_parts(original.etag_parts());
    *version.mutable_checksum() = original.checksum();
    const bool has_wanted = original.checksum().algorithm() == wanted && !original.checksum().composite();
    if (wanted == metadata::CHECKSUM_NONE || has_wanted) co_return Outcome<>();
  }
  const auto algorithm = wanted == metadata::CHECKSUM_NONE ? metadata::CRC64NVME : wanted;
  CO_TRY(Digests digests, co_await digest_source(backend, call, source, range, algorithm, !is_same));
  if (!is_same) version.set_etag(digests.md5);
  *version.mutable_checksum() = std::move(digests.checksum);
  co_return Outcome<>();
}

// Puts the content into the command. Returns what was written, if anything.
task<Outcome<StoredBody>> add_content(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                      Destination& to, metadata::PutObject& put) {
  const metadata::Object& stored = source.stored;
  const bool is_whole = range.length == stored.version.size();
  if (is_whole && can_share(call, source, to) && co_await is_source_safe(backend, call, source, range)) {
    if (stored.version.manifest() == 0) co_return StoredBody();
    put.mutable_share()->set_manifest(stored.version.manifest());
    put.mutable_share()->set_length(range.length);
    put.mutable_share()->set_group(stored.group);
    CO_TRY(*put.mutable_wrapped(), co_await keys_for_copy(backend, call, source, range));
    co_return StoredBody();
  }
  if (is_whole) to.spans = spans_of(stored.manifest);
  CO_TRY(StoredBody rewritten, co_await store_copy(backend, call, source, range, to));
  rewritten.move_into(put);
  if (rewritten.writer && is_whole) *put.mutable_manifest()->mutable_parts() = stored.manifest.parts();
  co_return rewritten;
}

// While it lives, policies see the call as a write with the options and the source of the copy.
class CopyFacts {
 public:
  CopyFacts(const Call& call, const Source& source, const CopyOptions& options) : writing_(call, &options.write) {
    if (!call.supplies_all_facts()) named_.emplace(call, "s3:x-amz-copy-source", source.bucket.name + "/" + source.object.key);
  }

 private:
  WritingFacts writing_;
  std::optional<StatedFact> named_;
};

// One attempt. Absent: the source was replaced meanwhile.
task<Outcome<std::optional<metadata::Version>>> copy_once(const Backend& backend, const Call& call, const Source& source,
                                                          const std::string& key, const CopyOptions& options, Destination& to) {
  const metadata::Bucket& bucket = call.bucket.record;
  KnownBucket from;
  const auto opened = co_await open_source(backend, call, source, &from);
  // A source with a named or customer-provided key changes to the bucket's default encryption.
  const bool must_change = options.must_change && (!opened || opened->version().encryption().empty());
  const bool is_in_place = from.record.id() == bucket.id() && from.full_key(source.object.key) == call.bucket.full_key(key);
  // To copy an older version is how it becomes the current one again.
  if (must_change && is_in_place && !source.object.version) {
    co_return Failure(s3::kInvalidRequest,
                      "This copy request is illegal because it is trying to copy an object to itself without changing the "
                      "object's metadata, storage class, website redirect location or encryption attributes.");
  }
  if (!opened) co_return opened.error();
  const OpenObject& object = *opened;
  CO_TRY(const metadata::Version attributes, options.describe(object));
  std::optional<ByteRange> selected;
  if (options.select) {
    CO_TRY(selected, options.select(object));
  }
  const ByteRange range = selected.value_or(ByteRange(0, object.version().size()));
  CO_CHECK(check_copied_size(call, range.length));
  if (has_swift_quota(call)) CO_CHECK(co_await check_swift_quotas(backend, call, key, range.length));
  // The copy of a file onto itself changes only its attributes.
  const bool absorbs = (is_in_place || options.write.absorbs) && is_disk(bucket);
  bool takes_no_room = false;
  if (absorbs && from.record.id() == bucket.id() && range.length == object.version().size() && call.state.permit != nullptr &&
      call.state.permit->has_quota()) {
    CO_TRY(const auto current, co_await current_version(backend, call, key));
    metadata::Version planned = object.version();
    planned.set_storage_class(to.storage_class);
    planned.clear_encryption();
    keep_encryption(to.encryption, planned);
    takes_no_room = current && metadata::has_same_bytes(*current, planned);
  }
  CO_CHECK(co_await make_room(backend, call, key, range.length, 1, takes_no_room));

  metadata::Version version;
  CO_CHECK(fill_new_version(backend, call, key, attributes, options.write, version));
  if (bucket.object_lock()) CO_CHECK(co_await retain_by_default(backend, call, version));
  if (version.has_link()) CO_CHECK(co_await authorize_link(backend, call, version.link()));
  if (options.inherits_tags) {
    // Those of the key that was named: the right to read a link's target does not include its tags.
    *version.mutable_tags() = object.symlink ? object.symlink->tags() : object.version().tags();
    CO_CHECK(co_await authorize_inherited_tags(backend, call, from, source, key, version.tags()));
  } else {
    CO_CHECK(authorize_tags(backend, call, key, version.tags()));
  }
  version.set_storage_class(to.storage_class);
  keep_encryption(to.encryption, version);
  CO_CHECK(co_await set_digests(backend, call, object, range, options.checksum, version));
  if (to.encryption.customer) version.set_etag(opaque_digest(backend.rng));

  metadata::Command command;
  metadata::PutObject& put = *command.mutable_put_object();
  put.set_bucket(bucket.id());
  put.set_key(key);
  put.set_versioning(bucket.versioning());
  put.set_absorbs(absorbs);
  if (options.write.keeps_time) put.mutable_imported();
  *put.mutable_version() = version;
  if (options.write.conditions) {
    CO_TRY(*put.mutable_conditions(), co_await stored_conditions(backend, call, key, *options.write.conditions));
  }
  CO_TRY(const StoredBody written, co_await add_content(backend, call, object, range, to, put));
  {
    const CopyFacts facts(call, source, options);
    CO_CHECK(co_await confirm_copy(backend, call, source, key));
  }
  set_origin(call, metadata::CAUSE_COPY, command);
  if (is_in_place && source.object.version && is_disk(bucket)) command.mutable_origin()->set_undoes(true);
  CO_TRY(const auto result, co_await try_commit(backend, call, std::move(command), written.writer.get()));
  if (result.outcome() == metadata::SOURCE_GONE) co_return std::optional<metadata::Version>();
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result, {key});
  version.set_modified_us(result.version().modified_us());
  version.set_version_id(result.version().version_id());
  version.set_sequence(result.version().sequence());
  if (result.version().has_entry()) *version.mutable_entry() = result.version().entry();
  note_copy(call, std::move(from), source, range.length);
  co_return std::optional(std::move(version));
}

}  // namespace

task<Outcome<Stored>> Objects::copy(const Call& call, const Source& source, const std::string& key,
                                    const CopyOptions& options) const {
  {
    const CopyFacts facts(call, source, options);
    CO_CHECK(co_await require_write(backend_, call, key));
  }
  for (int attempt = 0; attempt < kCopyAttempts; ++attempt) {
    // The encryption is chosen each time, as the source may be another one by then: no two texts are encrypted with one nonce.
    Destination to;
    to.key = key;
    to.may_share = attempt + 1 < kCopyAttempts;
    CO_TRY(to.storage_class, choose_storage_class(backend_, call, options.write.storage_class));
    CO_TRY(to.encryption, co_await choose_encryption(backend_, call, key, options.write));
    CO_TRY(auto version, co_await copy_once(backend_, call, source, key, options, to));
    if (!version) continue;
    Stored out;
    out.version = *std::move(version);
    out.encryption = std::move(to.encryption);
    co_return out;
  }
  co_return Failure(s3::kServiceUnavailable);
}

}  // namespace gabion::gateway::objects
