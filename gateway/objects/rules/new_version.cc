#include "gateway/objects/rules/new_version.h"

#include <algorithm>

#include "common/log.h"
#include "common/storage_classes.h"
#include "common/text.h"
#include "common/time_judge.h"
#include "gateway/objects/creator.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

Outcome<> set_lock(const Backend& backend, const Call& call, std::string_view key, const WriteOptions& options,
                   metadata::Version& version) {
  if (!options.retention && !options.legal_hold) return {};
  TRY_OK(check_lockable(call.bucket.record));
  if (options.retention) {
    if (options.retention->until_us() <= time_to_store(backend.clock)) {
      return s3::invalid_argument("The retain until date must be in the future!", "x-amz-object-lock-retain-until-date",
                                  iso_date(options.retention->until_us()));
    }
    TRY_OK(authorize(backend, call, call.bucket, "s3:PutObjectRetention", key));
    version.mutable_lock()->set_mode(options.retention->mode());
    version.mutable_lock()->set_until_us(options.retention->until_us());
  }
  if (options.legal_hold) {
    TRY_OK(authorize(backend, call, call.bucket, "s3:PutObjectLegalHold", key));
    version.mutable_lock()->set_legal_hold(*options.legal_hold);
    version.mutable_lock()->set_hold_off(!*options.legal_hold);
  }
  return {};
}

// What an anonymous caller or a service writes belongs to the bucket's owner.
const std::string& owner_of_new_object(const Call& call, const WriteOptions& options) {
  const KnownBucket& bucket = call.bucket;
  const bool is_given =
      bucket.ownership == Ownership::bucket_owner_preferred && options.canned_acl == "bucket-owner-full-control";
  if (!call.identity || is_given || bucket.ownership == Ownership::bucket_owner_enforced) return bucket.record.owner();
  return call.identity->tenant;
}

// A caller that the bucket's ACL lets write owns what it writes, and so may set its ACL. An anonymous one cannot be the owner,
// and may set the ACL with the upload only.
Outcome<> authorize_acl(const Backend& backend, const Call& call, std::string_view key, metadata::Version version) {
  const KnownBucket& bucket = call.bucket;
  const bool is_let_in =
      !call.identity && bucket.acl &&
      bucket.acl->answer(Permission::write, policy::Caller(), bucket.block.ignore_public_acls) == policy::Answer::allow;
  if (is_let_in) version.set_acl(Acl({{Permission::write_acp, std::string(kAllUsers)}}).encode());
  return authorize_object(backend, call, bucket, {"s3:PutObjectAcl"}, key, version);
}

Outcome<> set_owner_and_acl(const Backend& backend, const Call& call, std::string_view key, const WriteOptions& options,
                            metadata::Version& version) {
  const KnownBucket& bucket = call.bucket;
  const std::string& owner = owner_of_new_object(call, options);
  version.set_owner(owner);
  if (call.service && bucket.ownership != Ownership::bucket_owner_enforced) version.set_acl(call.service->grants);
  if (!options.canned_acl && !options.acl) return {};
  const auto acl =
      options.canned_acl ? Acl::canned(*options.canned_acl, AclOf::object, owner, bucket.record.owner()) : options.acl;
  if (!acl) return s3::invalid_argument("There is no such canned ACL", "x-amz-acl", *options.canned_acl);
  TRY_OK(check_acl(bucket, bucket.record.owner(), *acl));
  if (acl->is_private_to(owner)) return {};
  TRY_OK(authorize_acl(backend, call, key, version));
  version.set_acl(acl->encode());
  return {};
}

// If the setting cannot be read, nothing is stored: it would not be locked.
task<Outcome<DefaultRetention>> default_retention(const Backend& backend, const Call& call) {
  const metadata::Bucket& bucket = call.bucket.record;
  if (document_revision(bucket, metadata::DOCUMENT_OBJECT_LOCK) == 0) co_return DefaultRetention();
  const ClusterWait wait(backend, call);
  auto document = co_await backend.metadata.document(call.context, bucket.id(), metadata::DOCUMENT_OBJECT_LOCK);
  if (!document && document.error().code == Errc::not_found) co_return DefaultRetention();
  if (!document) co_return failure(call, document.error());
  auto retention = parse_lock_configuration(std::move(*document->mutable_content()));
  if (retention) co_return *retention;
  LOG(error, "s3", "the object lock configuration of a bucket cannot be read", field("bucket", bucket.id()));
  co_return Failure(s3::kInternalError);
}

template <class Tags>
bool names_etag(const Tags& tags, const std::string& etag) {
  return std::ranges::find(tags, etag) != tags.end();
}

}  // namespace

task<Outcome<>> require_write(const Backend& backend, const Call& call, const std::string& key) {
  if (!is_granted(call, "s3:PutObject", key) || are_rights_old(backend, call)) {
    const VersionId current;
    CO_CHECK(co_await require(backend, call, {"s3:PutObject"}, key, current));
  }
  if (backend.options.drops_leading_slash && has_leading_slash(key)) {
    co_return Failure(s3::kInvalidURI, "With s3.leading_slash = drop, a name cannot begin with a slash.");
  }
  co_return check_new_key(key);
}

task<Outcome<>> confirm_write(const Backend& backend, const Call& call, const std::string& key) {
  CO_CHECK(co_await renew_rights(backend, call));
  if (have_rights_changed(call)) CO_CHECK(co_await require_write(backend, call, key));
  co_return Outcome<>();
}

Outcome<> check_new_key(std::string_view key) {
  TRY_OK(check_key(key));
  if (!key.empty() && !climbs_out(key)) return {};
  return Failure(s3::kInvalidURI, "The name is empty, or leads out of the bucket with '..'.");
}

Outcome<std::string> choose_storage_class(const Backend& backend, const Call& call, const std::optional<std::string>& named) {
  const Container* const container = call.bucket.container.get();
  const bool of_container = container != nullptr && container->has_storage_class();
  const std::string usual = named          ? *named
                            : of_container ? container->storage_class()
                                           : backend.credentials.default_class(call.bucket.record.owner());
  std::string wanted(named ? std::string_view(usual) : class_text(usual));
  const bool exists = wanted == kStandardClass || backend.data.has_class(wanted);
  if (named && !exists && backend.data.tier_of(wanted) != 0) {
    return Failure(s3::kInvalidStorageClass, "This storage class is on another server. Objects reach it by a lifecycle rule.")
        .with("StorageClassRequested", wanted);
  }
  if (named && !exists) return Failure(s3::kInvalidStorageClass).with("StorageClassRequested", wanted);
  // A default class may have been removed.
  if (!exists || wanted == kStandardClass) wanted.clear();
  return wanted;
}

Outcome<> fill_new_version(const Backend& backend, const Call& call, std::string_view key, const metadata::Version& attributes,
                           const WriteOptions& options, metadata::Version& out) {
  TRY_OK(check_open(call.bucket));  // before the body is read
  if (metadata::is_disk(call.bucket.record.id())) TRY_OK(fill_disk_entry(key, attributes, options, out));
  if (!attributes.content_type().empty()) out.set_content_type(attributes.content_type());
  *out.mutable_headers() = attributes.headers();
  *out.mutable_user_metadata() = attributes.user_metadata();
  out.set_delete_at_us(attributes.delete_at_us());
  if (attributes.has_link()) *out.mutable_link() = attributes.link();
  if (std::string writer = options.keeps_writer ? attributes.writer() : writer_of(call); !writer.empty()) {
    out.set_writer(std::move(writer));
  }
  if (options.keeps_writer && attributes.has_arrived_in()) out.set_arrived_in(attributes.arrived_in());
  if (call.visited_folder) out.set_arrived_in(*call.visited_folder);
  if (options.keeps_time) {
    out.set_modified_us(attributes.modified_us());
    *out.mutable_source() = attributes.source();
  }
  if (!options.keeps_writer) set_link_creator(call, out.has_link(), *out.mutable_headers());
  TRY_OK(set_lock(backend, call, key, options, out));
  TRY_OK(set_owner_and_acl(backend, call, key, options, out));
  // An expiry time deletes the object.
  if (attributes.delete_at_us() != 0)
    TRY_OK(authorize_tagged(backend, call, call.bucket, "s3:DeleteObject", key, attributes.tags()));
  *out.mutable_tags() = attributes.tags();
  return {};
}

void set_link_creator(const Call& call, bool has_link, TagSet& headers) {
  const auto is_record = [](const metadata::Pair& header) { return header.name() == kLinkCreatorHeader; };
  headers.erase(std::remove_if(headers.begin(), headers.end(), is_record), headers.end());
  if (!has_link) return;
  metadata::Pair& record = *headers.Add();
  record.set_name(std::string(kLinkCreatorHeader));
  record.set_value(creator_record(call, call.bucket.record.owner()));
}

Outcome<> authorize_tags(const Backend& backend, const Call& call, std::string_view key, const TagSet& tags) {
  return tags.empty() ? Outcome<>() : authorize_carried_tags(backend, call, call.bucket, "s3:PutObjectTagging", key);
}

task<Outcome<>> retain_by_default(const Backend& backend, const Call& call, metadata::Version& version) {
  if (version.lock().mode() == metadata::LOCK_NONE) {
    CO_TRY(const DefaultRetention retention, co_await default_retention(backend, call));
    if (retention.mode != metadata::LOCK_NONE) {
      const auto start = start_of_retention(backend.clock);
      if (!start) co_return Failure(s3::kServiceUnavailable, "The server's clock has jumped back, so no retention can begin.");
      version.mutable_lock()->set_mode(retention.mode);
      version.mutable_lock()->set_until_us(retention.until(*start));
    }
  }
  if (version.has_link() && is_locked(version.lock(), backend.clock.wall())) co_return cannot_lock_link();
  co_return Outcome<>();
}

task<Outcome<>> check_conditions_early(const Backend& backend, const Call& call, const std::string& key,
                                       const metadata::Preconditions& conditions) {
  CO_TRY(const auto current, co_await current_version(backend, call, key));
  const bool is_stale = conditions.has_if_sequence() && conditions.if_sequence() != (current ? current->sequence() : 0);
  if (is_stale && metadata::is_disk(call.bucket.record.id())) co_return Failure(kStaleRevision);
  const bool must_match = conditions.if_match_any() || !conditions.if_match().empty();
  if (must_match && !current) co_return no_such_key(key);
  if (!current) co_return Outcome<>();
  const std::string etag = etag_text(*current);
  if (must_match && !conditions.if_match_any() && !names_etag(conditions.if_match(), etag)) {
    co_return Failure(s3::kPreconditionFailed).with("Condition", "If-Match");
  }
  if (conditions.if_none_match_any() || names_etag(conditions.if_none_match(), etag)) {
    co_return Failure(s3::kPreconditionFailed).with("Condition", "If-None-Match");
  }
  co_return Outcome<>();
}

std::string writer_of(const Call& call) {
  const iam::Identity* const who = call.identity.get();
  if (who && who->kind == iam::Identity::Kind::federated && who->asker != who->account) return who->asker;
  const bool is_user = who && (who->kind == iam::Identity::Kind::user || who->kind == iam::Identity::Kind::service);
  return is_user ? who->id : std::string();
}

bool bypasses_governance(const Backend& backend, const Call& call, bool asked, std::string_view key) {
  return asked && authorize(backend, call, call.bucket, "s3:BypassGovernanceRetention", key).has_value();
}

task<Outcome<>> check_second_factor(const Backend& backend, const Call& call, std::string_view proof) {
  const iam::IdentityPtr& who = call.identity;
  const bool is_root = is_own(call, call.bucket.record) && who->kind == iam::Identity::Kind::root && who->session.empty();
  const auto space = proof.rfind(' ');
  const SecondFactor& verify = backend.companions.second_factor;
  if (!is_root || !verify || space == std::string_view::npos) {
    co_return Failure(s3::kAccessDenied, "Mfa Authentication must be used for this request");
  }
  std::string serial(proof.substr(0, space)), code(proof.substr(space + 1));
  CO_TRY(const bool right, answered(call, co_await verify(call.context, who, std::move(serial), std::move(code))));
  if (!right) co_return Failure(s3::kAccessDenied, "The MFA code is incorrect or was already used.");
  co_return Outcome<>();
}

}  // namespace gabion::gateway::objects
