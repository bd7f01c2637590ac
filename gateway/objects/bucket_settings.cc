// The operations of Buckets on the configuration of one bucket.
#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/objects/delivery.h"
#include "gateway/objects/disks/policy_changes.h"
#include "gateway/objects/encryption.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/rules/bucket_rules.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kContainerAttempts = 32;  // while other callers change the settings too

constexpr s3::ErrorCode kVersioningLocked{
    "InvalidBucketState", 409,
    "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed."};
constexpr s3::ErrorCode kNeedsVersioning{"InvalidBucketState", 409,
                                         "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration"};

struct DocumentActions {
  metadata::DocumentKind kind;
  std::string_view get;
  std::string_view put;     // empty: the kind has an operation of its own
  std::string_view remove;  // likewise
};

constexpr DocumentActions plain(metadata::DocumentKind kind, std::string_view get, std::string_view put) {
  return {kind, get, put, put};
}

constexpr DocumentActions kDocumentActions[] = {
    {metadata::DOCUMENT_POLICY, "s3:GetBucketPolicy", "", "s3:DeleteBucketPolicy"},
    {metadata::DOCUMENT_OBJECT_LOCK, "s3:GetBucketObjectLockConfiguration", "", ""},
    {metadata::DOCUMENT_WEBSITE, "s3:GetBucketWebsite", "s3:PutBucketWebsite", "s3:DeleteBucketWebsite"},
    plain(metadata::DOCUMENT_LIFECYCLE, "s3:GetLifecycleConfiguration", "s3:PutLifecycleConfiguration"),
    plain(metadata::DOCUMENT_CORS, "s3:GetBucketCORS", "s3:PutBucketCORS"),
    plain(metadata::DOCUMENT_TAGGING, "s3:GetBucketTagging", "s3:PutBucketTagging"),
    plain(metadata::DOCUMENT_PUBLIC_ACCESS, "s3:GetBucketPublicAccessBlock", "s3:PutBucketPublicAccessBlock"),
    plain(metadata::DOCUMENT_LOGGING, "s3:GetBucketLogging", "s3:PutBucketLogging"),
    plain(metadata::DOCUMENT_NOTIFICATION, "s3:GetBucketNotification", "s3:PutBucketNotification"),
    plain(metadata::DOCUMENT_ENCRYPTION, "s3:GetEncryptionConfiguration", "s3:PutEncryptionConfiguration"),
    plain(metadata::DOCUMENT_INVENTORY, "s3:GetInventoryConfiguration", "s3:PutInventoryConfiguration"),
    plain(metadata::DOCUMENT_REPLICATION, "s3:GetReplicationConfiguration", "s3:PutReplicationConfiguration"),
    plain(metadata::DOCUMENT_REQUEST_PAYMENT, "s3:GetBucketRequestPayment", "s3:PutBucketRequestPayment"),
};

const DocumentActions& actions_of(metadata::DocumentKind kind) {
  const auto* const found = std::ranges::find(kDocumentActions, kind, &DocumentActions::kind);
  GABION_CHECK(found != std::end(kDocumentActions), "the kind is one that dialects read as a document");
  return *found;
}

task<Outcome<std::optional<metadata::Document>>> read_document(const Backend& backend, const Call& call,
                                                               metadata::DocumentKind kind) {
  auto found = co_await backend.metadata.document(call.context, call.bucket.record.id(), kind);
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  std::optional<metadata::Document> out;
  if (found) out = *std::move(found);
  co_return out;
}

std::string setting_digest(const std::optional<metadata::Document>& document) {
  return document ? hex_encode(as_bytes(sha256(as_bytes(document->content())))) : "none";
}

task<Outcome<>> write_document(const Backend& backend, const Call& call, metadata::DocumentKind kind, std::string content,
                               std::optional<std::uint64_t> revision = {}) {
  const std::string_view expected = call.expected_setting();
  const bool is_disk_policy = kind == metadata::DOCUMENT_POLICY && is_disk(call.bucket.record);
  std::optional<metadata::Document> old;
  if (!expected.empty() || is_disk_policy) {
    CO_TRY(old, co_await read_document(backend, call, kind));
    if (!expected.empty() && expected != setting_digest(old)) co_return Failure(s3::kPreconditionFailed);
    if (!expected.empty() && !revision) revision = old ? old->revision() : 0;
  }
  const std::string replaced = old ? old->content() : std::string();
  const bool concerns_leavers = is_disk_policy && replaced != content;
  if (concerns_leavers) CO_CHECK(co_await record_policy_change(backend, call, replaced));
  metadata::Command command;
  metadata::SetDocument& document = *command.mutable_set_document();
  document.set_bucket(call.bucket.record.id());
  document.set_kind(kind);
  document.set_content(std::move(content));
  if (revision) document.set_revision(*revision);
  const auto written = co_await commit(backend, call, std::move(command));
  if (!written && !expected.empty() && written.error().code == &kChangedMeanwhile) co_return Failure(s3::kPreconditionFailed);
  if (!written) co_return written.error();
  // Somebody may have left meanwhile.
  if (concerns_leavers) CO_CHECK(co_await record_policy_change(backend, call, replaced));
  co_return Outcome<>();
}

Outcome<> check_replicable(const metadata::Bucket& bucket) {
  if (is_disk(bucket)) return Failure(kNotOnDisks, "A disk cannot be replicated. A backup protects it.");
  if (bucket.versioning() == metadata::VERSIONING_ENABLED) return {};
  return Failure(s3::kInvalidRequest, "Versioning must be 'Enabled' on the bucket to apply a replication configuration");
}

metadata::Command versioning_command(const Call& call, metadata::Versioning versioning, bool mfa_delete) {
  metadata::Command command;
  metadata::SetVersioning& set = *command.mutable_set_versioning();
  set.set_bucket(call.bucket.record.id());
  set.set_versioning(versioning);
  set.set_mfa_delete(mfa_delete);
  return command;
}

}  // namespace

task<Outcome<std::optional<metadata::Document>>> Buckets::document(const Call& call, metadata::DocumentKind kind) const {
  const DocumentActions& actions = actions_of(kind);
  // A change may have to read what it changes.
  if (actions.put.empty() || !is_granted(call, actions.put, {})) CO_CHECK(require_of_bucket(backend_, call, actions.get));
  CO_TRY(auto found, co_await read_document(backend_, call, kind));
  if (found) call.note_setting(setting_digest(found));
  co_return found;
}

task<Outcome<>> Buckets::set_document(const Call& call, metadata::DocumentKind kind, std::string content,
                                      std::optional<std::uint64_t> revision) const {
  const std::string_view action = content.empty() ? actions_of(kind).remove : actions_of(kind).put;
  GABION_CHECK(!action.empty(), "the kind has no operation of its own");
  CO_CHECK(co_await require_of_bucket_now(backend_, call, action));
  // Its rules would remove versions without a second factor.
  if (kind == metadata::DOCUMENT_LIFECYCLE && !content.empty() && call.bucket.record.mfa_delete()) {
    co_return Failure(s3::kInvalidRequest, "Cannot put lifecycle configuration on a bucket that has MFA enabled");
  }
  if (kind == metadata::DOCUMENT_REPLICATION && !content.empty()) CO_CHECK(check_replicable(call.bucket.record));
  if (content.empty() && !revision && document_revision(call.bucket.record, kind) == 0) co_return Outcome<>();
  co_return co_await write_document(backend_, call, kind, std::move(content), revision);
}

task<Outcome<>> Buckets::set_policy(const Call& call, std::string text, iam::PolicyPtr policy, bool confirmed) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketPolicy"));
  if (!confirmed && !could_change_policy(backend_, call, policy)) {
    co_return Failure(kMalformedPolicy,
                      "This policy would keep you from changing it again. To confirm that, send the header "
                      "x-amz-confirm-remove-self-bucket-access: true");
  }
  if (call.bucket.block.block_public_policy && policy->is_public()) {
    co_return Failure(s3::kAccessDenied, "The policy is public, which the public access block of the bucket does not allow.");
  }
  co_return co_await write_document(backend_, call, metadata::DOCUMENT_POLICY, std::move(text));
}

task<Outcome<>> Buckets::set_acl(const Call& call, const Acl& acl) const {
  const std::string& owner = call.bucket.record.owner();
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketAcl"));
  CO_CHECK(check_acl(call.bucket, owner, acl));
  const bool is_private = acl.is_private_to(owner);
  if (is_private && !call.bucket.acl) co_return Outcome<>();
  std::string content = is_private ? std::string() : acl.encode();
  co_return co_await write_document(backend_, call, metadata::DOCUMENT_ACL, std::move(content));
}

task<Outcome<>> Buckets::set_ownership(const Call& call, Ownership ownership) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketOwnershipControls"));
  if (is_disk(call.bucket.record) && ownership != Ownership::bucket_owner_enforced) {
    co_return Failure(kNotOnDisks, "A disk has members instead of ACLs.");
  }
  if (call.bucket.acl) CO_CHECK(check_bucket_acl(ownership, *call.bucket.acl, call.bucket.record.owner()));
  // What holds without a document needs none.
  std::string content(ownership == Ownership::bucket_owner_enforced ? std::string_view() : name_of(ownership));
  co_return co_await write_document(backend_, call, metadata::DOCUMENT_OWNERSHIP, std::move(content));
}

task<Outcome<>> Buckets::set_versioning(const Call& call, const VersioningChange& change) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketVersioning"));
  const metadata::Bucket& bucket = call.bucket.record;
  if (is_disk(bucket) && change.versioning != metadata::VERSIONING_ENABLED) {
    co_return Failure(kNotOnDisks, "A disk always keeps versions.");
  }
  if (change.versioning != metadata::VERSIONING_ENABLED && document_revision(bucket, metadata::DOCUMENT_REPLICATION) != 0) {
    co_return Failure(kVersioningLocked, "The bucket has replication rules, so its versioning state cannot be changed.");
  }
  const bool mfa_delete = change.mfa_delete.value_or(bucket.mfa_delete());
  if (mfa_delete && document_revision(bucket, metadata::DOCUMENT_LIFECYCLE) != 0) {
    co_return Failure(kVersioningLocked, "Mfa Authentication is not supported on a bucket with lifecycle configuration.");
  }
  if (mfa_delete || bucket.mfa_delete()) CO_CHECK(co_await check_second_factor(backend_, call, change.mfa));
  CO_TRY(const auto result, co_await try_commit(backend_, call, versioning_command(call, change.versioning, mfa_delete)));
  if (result.outcome() == metadata::LOCKED) co_return Failure(kVersioningLocked);
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result);
  co_return Outcome<>();
}

task<Outcome<>> Buckets::set_default_retention(const Call& call, const DefaultRetention& retention) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketObjectLockConfiguration"));
  const metadata::Bucket& bucket = call.bucket.record;
  if (is_disk(bucket)) co_return Failure(kNotOnDisks, "A disk cannot have object lock.");
  // Object lock can be added to a bucket that keeps versions already, and is never removed.
  if (!bucket.object_lock()) {
    if (bucket.versioning() != metadata::VERSIONING_ENABLED) co_return Failure(kNeedsVersioning);
    metadata::Command command = versioning_command(call, metadata::VERSIONING_ENABLED, bucket.mfa_delete());
    command.mutable_set_versioning()->set_object_lock(true);
    CO_CHECK(co_await commit(backend_, call, std::move(command)));
  }
  co_return co_await write_document(backend_, call, metadata::DOCUMENT_OBJECT_LOCK, lock_configuration_xml(retention));
}

task<Outcome<>> Buckets::change_container(const Call& call, const ContainerEdit& edit) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketTagging"));
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const auto document, co_await read_document(backend_, call, metadata::DOCUMENT_SWIFT));
    Container before;
    if (document && !before.ParseFromString(document->content())) {
      co_return failure(call, Error(Errc::corrupt, "the Swift settings of a bucket cannot be read"));
    }
    Container after = before;
    CO_CHECK(edit(after));
    if (after.SerializeAsString() == before.SerializeAsString()) co_return Outcome<>();
    CO_CHECK(authorize_container(backend_, call, call.bucket, before, after));
    after.set_changed_us(backend_.clock.wall());
    const std::uint64_t revision = document ? document->revision() : 0;
    auto written = co_await write_document(backend_, call, metadata::DOCUMENT_SWIFT, after.SerializeAsString(), revision);
    if (written || written.error().code != &kChangedMeanwhile || attempt == kContainerAttempts) co_return written;
  }
}

task<Outcome<KnownBucket>> Buckets::find_report_target(const Call& call, ServiceCaller sender, const BucketRef& bucket,
                                                       const std::string& prefix) const {
  KnownBucket target;
  CO_CHECK(co_await find_bucket(backend_, call, bucket, target));
  const std::string key = prefix + "x";
  CO_CHECK(check_new_key(key));
  const WriteOptions options = delivery_options(sender);
  const InnerCall trial(backend_, call.context, std::move(sender), Step("PutObject", "PUT", target.record.name(), key));
  const WritingFacts facts(trial, &options);
  CO_CHECK(authorize(backend_, trial, target, "s3:PutObject", key));
  co_return target;
}

}  // namespace gabion::gateway::objects
