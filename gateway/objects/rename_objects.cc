// Objects::rename(). One command gives an object its new name, and no bytes move. Only if another group of the metadata has the
// old name are there two: a copy that shares the bytes, and then a deletion.
#include "common/crypto/digest.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/encrypted_data.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kKnownTokenBytes = 16;  // of a token in the metadata
constexpr int kRenameAttempts = 8;            // while other callers change either name
constexpr s3::ErrorCode kOtherParameters{"IdempotencyParameterMismatch", 400,
                                         "The client token was used before, for a request with other parameters."};

void set_token(const Call& call, const RenameOptions& options, metadata::RenameObject& rename) {
  if (options.token.empty()) return;
  const std::string asked =
      std::to_string(rename.bucket()) + '\n' + (call.identity ? call.identity->arn : "") + '\n' + options.token;
  rename.set_token(sha256(as_bytes(asked)).substr(0, kKnownTokenBytes));
  rename.set_wish(sha256(as_bytes(rename.key() + options.parameters)));
}

// Finds the source, and makes the command conditional on what the dialect has checked.
task<Outcome<metadata::Object>> plan_rename(const Backend& backend, const Call& call, KeyActions undecided,
                                            const RenameOptions& options, metadata::RenameObject& rename) {
  const VersionId current;
  CO_TRY(auto source, co_await look_up(backend, call, call.bucket, undecided, rename.source(), current, With::version));
  // Replication would send the link's content with the rights of its creator, to a name that the caller has chosen.
  if (source.version.has_link() && document_revision(call.bucket.record, metadata::DOCUMENT_REPLICATION) != 0 &&
      !(is_own(call, call.bucket.record) && is_unlimited(call))) {
    co_return Failure(s3::kAccessDenied,
                      "In a bucket with replication rules, only the root user may rename a Swift large object "
                      "or symlink. Copy it instead.");
  }
  if (source.version.has_link()) CO_CHECK(co_await authorize_link(backend, call, source.version.link()));
  // An expiry time deletes the object under its new name.
  if (source.version.delete_at_us() != 0) {
    CO_CHECK(authorize_tagged(backend, call, call.bucket, "s3:DeleteObject", rename.key(), source.version.tags()));
  }
  if (options.check_source) CO_CHECK(options.check_source(source.version));
  rename.clear_conditions();
  if (options.conditions) {
    CO_TRY(*rename.mutable_conditions(), co_await stored_conditions(backend, call, rename.key(), *options.conditions));
  }
  if (options.check_replaced) {
    CO_TRY(const auto replaced, co_await current_version(backend, call, rename.key()));
    CO_CHECK(options.check_replaced(replaced ? &*replaced : nullptr));
    rename.mutable_conditions()->set_if_sequence(replaced ? replaced->sequence() : 0);
  }
  rename.set_source_sequence(source.version.sequence());
  co_return source;
}

// From one group to another. What is written to the old name meanwhile stays: it came after the rename.
task<Outcome<metadata::CommandResult>> move_across(const Backend& backend, const Call& call, const metadata::RenameObject& rename,
                                                   const metadata::Object& source) {
  metadata::Command copy;
  set_origin(call, metadata::CAUSE_COPY, copy);
  metadata::PutObject& put = *copy.mutable_put_object();
  put.set_bucket(rename.bucket());
  put.set_key(rename.key());
  put.set_versioning(rename.versioning());
  if (rename.has_conditions()) *put.mutable_conditions() = rename.conditions();
  *put.mutable_version() = source.version;
  if (source.version.manifest() != 0) {
    put.mutable_share()->set_manifest(source.version.manifest());
    put.mutable_share()->set_length(source.version.size());
    put.mutable_share()->set_group(source.group);
  }
  CO_TRY(auto copied, co_await try_commit(backend, call, std::move(copy)));
  if (copied.outcome() == metadata::SOURCE_GONE) copied.set_outcome(metadata::STALE);
  if (copied.outcome() != metadata::APPLIED) co_return copied;

  metadata::Command removal;
  set_origin(call, metadata::CAUSE_PLAIN, removal);
  metadata::DeleteObject& remove = *removal.mutable_delete_object();
  remove.set_bucket(rename.bucket());
  remove.set_key(rename.source());
  remove.set_versioning(rename.versioning());
  remove.mutable_conditions()->set_if_sequence(source.version.sequence());
  // Swift's POST changes the expiry without a new sequence. The copy has the old one, and must then not be the only copy.
  if (source.version.delete_at_us() != 0) remove.set_if_delete_at_us(source.version.delete_at_us());
  CO_CHECK(co_await try_commit(backend, call, std::move(removal)));
  copied.set_detail(rename.wish());
  co_return copied;
}

// `source` is nullptr when the command only asks whether the rename has happened already.
task<Outcome<metadata::CommandResult>> commit_rename(const Backend& backend, const Call& call,
                                                     const metadata::RenameObject& rename, const metadata::Object* source) {
  if (source != nullptr) CO_CHECK(check_not_known_wrong(backend, source->version));  // the finding would stay with the old name
  metadata::Command command;
  set_origin(call, metadata::CAUSE_COPY, command);
  *command.mutable_rename_object() = rename;
  CO_TRY(auto result, co_await try_commit(backend, call, std::move(command)));
  if (result.outcome() != metadata::SOURCE_ELSEWHERE || source == nullptr) co_return result;
  co_return co_await move_across(backend, call, rename, *source);
}

}  // namespace

task<Outcome<metadata::Version>> Objects::rename(const Call& call, const std::string& from, const std::string& to,
                                                 const RenameOptions& options) const {
  const metadata::Bucket& bucket = call.bucket.record;
  CO_CHECK(co_await require_write(backend_, call, to));
  // The new version would get a lock that the caller was not permitted to set, or miss the bucket's default.
  if (bucket.object_lock()) {
    co_return Failure(s3::kInvalidRequest, "Objects of a bucket with object lock cannot be renamed. Copy them instead.");
  }
  CO_CHECK(check_key(from));
  if (from == to) co_return Failure(s3::kInvalidRequest, "The object has this name already.");
  if (is_disk(bucket)) co_return co_await rename_on_disk(backend_, call, from, to, options);
  const VersionId current;
  CO_TRY(const KeyActions undecided, co_await admit_to_key(backend_, call, call.bucket, {"s3:GetObject"}, from, current));
  CO_CHECK(co_await admit_to_key(backend_, call, call.bucket, {"s3:DeleteObject"}, from, current));
  metadata::RenameObject rename;
  rename.set_bucket(bucket.id());
  rename.set_key(to);
  rename.set_source(from);
  rename.set_versioning(bucket.versioning());
  set_token(call, options, rename);

  metadata::CommandResult result;
  result.set_outcome(metadata::STALE);
  for (int attempt = 0; attempt < kRenameAttempts && result.outcome() == metadata::STALE; ++attempt) {
    const auto source = co_await plan_rename(backend_, call, undecided, options, rename);
    // It may have happened already: then the token is known, and otherwise the old name has no such version.
    if (!source && rename.token().empty()) co_return source.error();
    if (!source) rename.set_source_sequence(0);
    if (source && keeps_versions(bucket) && attempt == 0)
      CO_CHECK(co_await make_room(backend_, call, to, source->version.size(), 1));
    CO_TRY(result, co_await commit_rename(backend_, call, rename, source ? &*source : nullptr));
    if (!source && result.outcome() != metadata::APPLIED) co_return source.error();
  }
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result, {to});
  if (result.detail() != rename.wish()) co_return Failure(kOtherParameters);
  co_return result.version();
}

}  // namespace gabion::gateway::objects
