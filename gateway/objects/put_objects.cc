// Objects::put() and Objects::append().
#include "common/crypto/digest.h"
#include "gateway/objects/checksums.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/bound_conditions.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/rules/replicas.h"
#include "gateway/objects/rules/stored_body.h"
#include "gateway/objects/rules/swift_quotas.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kAppendAttempts = 8;  // while other callers change the object and leave its size
constexpr s3::ErrorCode kInvalidWriteOffset{"InvalidWriteOffset", 400,
                                            "The write offset value that you specified does not match the current object size."};
constexpr s3::ErrorCode kTooManyParts{
    "TooManyParts", 400, "You have attempted to add more parts than the maximum of 10000 that are allowed for this object."};
constexpr s3::ErrorCode kOtherEncryption{
    "EncryptionTypeMismatch", 400,
    "The existing object was created with a different encryption type. Subsequent write requests must include the appropriate "
    "encryption parameters in the request or while creating the session."};

Failure cannot_append_to_versions() {
  return {s3::kInvalidRequest, "Objects of a bucket that keeps versions cannot be appended to."};
}

task<Outcome<std::optional<metadata::Version>>> find_of_size(const Backend& backend, const Call& call, const std::string& key,
                                                             std::uint64_t size) {
  CO_TRY(auto found, co_await current_version(backend, call, key));
  if ((found ? found->size() : 0) != size) co_return Failure(kInvalidWriteOffset);
  co_return found;
}

task<Outcome<Encryption>> encryption_of_appended(const Backend& backend, const Call& call, const metadata::Version& version,
                                                 const EncryptionChoice& choice) {
  const std::string& owner = call.bucket.record.owner();
  Encryption out = describe_encryption(backend, owner, version);
  if (!out.stored.nonce().empty()) {
    co_return Failure(s3::kInvalidRequest, "Objects that are encrypted with a customer-provided key cannot be appended to.");
  }
  CO_TRY(const Encryption asked, co_await choose_encryption(backend, call, choice));
  const bool is_stated = choice.customer || choice.method != EncryptionChoice::Method::bucket_default;
  if (is_stated && !are_alike(asked, owner, out, owner)) co_return Failure(kOtherEncryption);
  co_return out;
}

// Of both together, where that is possible without reading them.
metadata::Checksum joined_checksum(const metadata::Version& version, const StoredBody& body) {
  if (version.checksum().composite()) return {};
  std::vector<metadata::Part> parts(2);
  parts[0].set_size(version.size());
  *parts[0].mutable_checksum() = version.checksum();
  parts[1].set_size(body.size);
  *parts[1].mutable_checksum() = body.checksum;
  return combine_checksums(body.checksum.algorithm(), false, parts);
}

metadata::Command append_command(const Call& call, const std::string& key, const metadata::Version& version,
                                 const StoredBody& body, const WriteOptions& options) {
  metadata::Command command;
  set_origin(call, metadata::CAUSE_PLAIN, command);
  auto& put = *command.mutable_put_object();
  put.set_bucket(call.bucket.record.id());
  put.set_key(key);
  put.set_versioning(call.bucket.record.versioning());
  put.set_append_at(version.size());
  // Like the ETag of a multipart upload, it is no MD5 of the bytes and does not look like one.
  put.mutable_version()->set_etag(md5(as_bytes(version.etag() + body.md5)));
  put.mutable_version()->set_etag_parts(std::max(version.etag_parts(), 1u) + 1);
  *put.mutable_version()->mutable_checksum() = joined_checksum(version, body);
  *put.mutable_manifest() = body.written.manifest;
  *put.mutable_manifest()->add_parts()->mutable_checksum() = body.checksum;
  if (options.conditions) *put.mutable_conditions() = *options.conditions;
  put.mutable_conditions()->set_if_sequence(version.sequence());
  for (const auto& intent : body.written.intents) *put.add_intents() = intent;
  return command;
}

Failure refused_append(const Call& call, const std::string& key, const metadata::CommandResult& result) {
  if (result.outcome() != metadata::CANNOT_APPEND) return refusal(call, result, {key});
  if (result.detail() == "OFFSET") return {kInvalidWriteOffset};
  if (result.detail() == "PARTS") return {kTooManyParts};
  if (result.detail() == "LINK") return {s3::kInvalidRequest, "Symlinks and large objects of Swift cannot be appended to."};
  return cannot_append_to_versions();
}

task<Outcome<metadata::Version>> commit_append(const Backend& backend, const Call& call, const std::string& key,
                                               metadata::Version version, const StoredBody& body, const WriteOptions& options) {
  for (int attempt = 0; attempt < kAppendAttempts; ++attempt) {
    auto command = append_command(call, key, version, body, options);
    CO_CHECK(decide_write_date(call, &version, *command.mutable_put_object()->mutable_conditions()));
    CO_TRY(const auto result, co_await try_commit(backend, call, std::move(command), body.writer.get()));
    if (result.outcome() == metadata::APPLIED) co_return result.version();
    if (result.outcome() != metadata::STALE) co_return refused_append(call, key, result);
    CO_TRY(auto now, co_await find_of_size(backend, call, key, version.size()));
    if (!now) co_return Failure(kInvalidWriteOffset);
    // The bytes are stored already, in the way of the object that has been replaced.
    if (now->encryption() != version.encryption() || now->storage_class() != version.storage_class()) break;
    version = *std::move(now);
  }
  co_return Failure(s3::kServiceUnavailable);
}

// The tags, ACL and lock need rights of their own.
task<Outcome<>> confirm_put(const Backend& backend, const Call& call, const std::string& key, const WriteOptions& options) {
  CO_CHECK(co_await confirm_write(backend, call, key));
  if (!have_rights_changed(call)) co_return Outcome<>();
  metadata::Version version;
  CO_CHECK(fill_new_version(backend, call, key, options.attributes, options, version));
  if (options.replica) CO_CHECK(mark_replica(backend, call, key, *options.replica, version));
  co_return authorize_tags(backend, call, key, version.tags());
}

}  // namespace

task<Outcome<Stored>> Objects::put(const Call& call, const std::string& key, Body& body, const WriteOptions& options) const {
  const WritingFacts facts(call, &options);
  CO_CHECK(co_await require_write(backend_, call, key));
  const metadata::Bucket& bucket = call.bucket.record;
  Destination to;
  to.key = key;
  to.may_deduplicate = !options.appendable;
  CO_TRY(to.storage_class, choose_storage_class(backend_, call, options.storage_class));
  metadata::Command command;
  metadata::PutObject& put = *command.mutable_put_object();
  metadata::Version& version = *put.mutable_version();
  CO_CHECK(fill_new_version(backend_, call, key, options.attributes, options, version));
  if (is_disk(bucket) && key.ends_with('/')) CO_CHECK(prepare_folder(backend_, call, key, body, put));
  if (options.replica) CO_CHECK(mark_replica(backend_, call, key, *options.replica, version));
  CO_CHECK(authorize_tags(backend_, call, key, version.tags()));
  CO_TRY(to.encryption, co_await choose_encryption(backend_, call, key, options));
  keep_encryption(to.encryption, version);
  if (bucket.object_lock()) CO_CHECK(co_await retain_by_default(backend_, call, version));
  if (version.has_link()) CO_CHECK(co_await authorize_link(backend_, call, version.link()));
  if (options.conditions) {
    CO_TRY(*put.mutable_conditions(), co_await stored_conditions(backend_, call, key, *options.conditions));
    CO_CHECK(co_await check_conditions_early(backend_, call, key, put.conditions()));
  }

  CO_TRY(StoredBody stored, co_await store_body(backend_, call, body, to));
  if (are_rights_old(backend_, call) || have_rights_changed(call)) CO_CHECK(co_await confirm_put(backend_, call, key, options));
  if (!to.storage_class.empty()) version.set_storage_class(to.storage_class);
  version.set_size(stored.size);
  version.set_etag(stored.md5);
  *version.mutable_checksum() = stored.checksum;
  put.set_bucket(bucket.id());
  put.set_key(key);
  put.set_versioning(bucket.versioning());
  put.set_absorbs(options.absorbs && is_disk(bucket));
  if (options.appendable) put.mutable_conditions()->set_if_sequence(0);
  stored.move_into(put);
  set_origin(call, options.cause, command);
  call.state.object_size = stored.size;
  const auto commit_version = options.replica ? &commit_replica : &commit;
  CO_TRY(auto result, co_await commit_version(backend_, call, std::move(command), {key}, stored.writer.get()));
  Stored out;
  out.version = std::move(*result.mutable_version());
  out.encryption = std::move(to.encryption);
  co_return out;
}

task<Outcome<std::optional<metadata::Version>>> Objects::find_appendable(const Call& call, const std::string& key,
                                                                         std::uint64_t offset) const {
  CO_CHECK(co_await require_write(backend_, call, key));
  CO_TRY(auto found, co_await find_of_size(backend_, call, key, offset));
  if (found && keeps_versions(call.bucket.record)) co_return cannot_append_to_versions();
  co_return found;
}

task<Outcome<Stored>> Objects::append(const Call& call, const std::string& key, metadata::Version existing, Body& body,
                                      const WriteOptions& options) const {
  const WritingFacts facts(call, &options);
  CO_CHECK(co_await require_write(backend_, call, key));
  Destination to;
  to.key = key;
  to.is_object = false;
  to.may_deduplicate = false;
  to.storage_class = existing.storage_class();
  CO_TRY(to.encryption, co_await encryption_of_appended(backend_, call, existing, options.encryption));
  if (options.conditions) CO_CHECK(co_await check_conditions_early(backend_, call, key, *options.conditions));
  CO_TRY(const StoredBody stored, co_await store_body(backend_, call, body, to));
  CO_CHECK(co_await confirm_write(backend_, call, key));
  if (has_swift_quota(call)) CO_CHECK(co_await check_swift_quotas(backend_, call, key, existing.size() + stored.size));
  Stored out;
  out.encryption = std::move(to.encryption);
  out.version = std::move(existing);
  if (stored.size != 0) {
    CO_TRY(out.version, co_await commit_append(backend_, call, key, out.version, stored, options));
  }
  co_return out;
}

}  // namespace gabion::gateway::objects
