// The operations of Buckets that admit calls, and that create, remove and list buckets.
#include "gateway/objects/buckets.h"
#include "gateway/limits/group_usage.h"

#include "common/encoding.h"
#include "common/storage_classes.h"
#include "gateway/iam/record_names.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/rules/bucket_rules.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/rules/swift_quotas.h"
#include "gateway/objects/rules/upload_lookup.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kBucketNameBytesMax = 256;

task<Outcome<>> authorize_intent(const Backend& backend, Call& call, const BucketRef& ref, const Intent& intent) {
  call.state.granted_action = {};
  const ClusterWait wait(backend, call);
  const auto found = co_await open_own_bucket(backend, call, ref);
  Outcome<KeyActions> allowed;
  if (!found) allowed = found.error();
  const bool own = is_own(call, call.bucket.record);
  if (intent.deferred) {
    CO_CHECK(allowed);
    // To wait for the body would tell a caller that may do nothing of the kind that the bucket exists.
    if (!own && !may_hope(backend, call, intent.actions.front())) co_return Failure(s3::kAccessDenied);
    co_return Outcome<>();
  }
  KeyActions actions = intent.actions;
  VersionId version;
  if (intent.version) {
    actions = {of_version(actions.front()), of_version(actions.back())};
    version = parse_version_text(call.version_ids, *intent.version);
  }
  if (allowed && !is_unrestricted(call, call.bucket))
    allowed = co_await admit_to_key(backend, call, call.bucket, actions, intent.key, version);
  if (!own) allowed = co_await screen_stranger(backend, call, call.bucket, actions, intent.key, version, allowed);
  if (!allowed) co_return allowed.error();
  if (!own && is_about_policy(actions.front())) {
    co_return Failure(s3::kMethodNotAllowed).with("Method", std::string(call.transport().method)).with("ResourceType", "POLICY");
  }
  // The name of an imported version is resolved later, and that version is then authorized.
  if (version || !intent.version) grant(call, actions.front(), intent.key, *allowed);
  co_return Outcome<>();
}

// A part or a completion that was refused is authorized once more, with the facts that its upload was created with.
task<Outcome<>> authorize_as_begun(const Backend& backend, Call& call, const BucketRef& ref, const Intent& intent,
                                   Failure refused) {
  UploadRef named;
  named.key = intent.key;
  named.id = intent.upload_id;
  // Also if there is no such bucket, so that the latency does not reveal it.
  const auto upload = co_await find_upload(backend, call, named);
  if (!upload) co_return upload.error().code->status >= 500 ? upload.error() : refused;
  const auto& kept = upload->attributes().headers();
  if (kept.empty()) co_return refused;
  call.state.begun_with.assign(kept.begin(), kept.end());
  co_return co_await authorize_intent(backend, call, ref, intent);
}

const std::string& tenant_or_own(const Call& call, const std::string& tenant) {
  return tenant.empty() && call.identity ? call.identity->tenant : tenant;  // NOLINT(bugprone-return-const-ref-from-parameter)
}

// For questions about a bucket that is still to be created.
KnownBucket planned_bucket(const Backend& backend, const std::string& tenant, const NewBucket& bucket) {
  KnownBucket out;
  out.record.set_name(bucket_record(backend.credentials, BucketName{tenant, bucket.name}));
  out.record.set_owner(tenant);
  out.shown = bucket.name;
  // In Swift everything belongs to the account, whichever caller wrote it.
  const Ownership usual = bucket.container ? Ownership::bucket_owner_enforced : backend.options.object_ownership;
  out.ownership = bucket.ownership.value_or(usual);
  const std::string block = backend.credentials.traits(tenant).public_access;
  if (!block.empty()) out.block = *decode_public_access_block(block);
  return out;
}

// Each setting of a new bucket needs the permission to set it.
Outcome<> authorize_settings(const Backend& backend, const Call& call, const KnownBucket& planned, const NewBucket& bucket) {
  const std::string& tenant = planned.record.owner();
  if (!bucket.tags.empty()) TRY_OK(authorize(backend, call, planned, "s3:PutBucketTagging", {}));
  if (bucket.object_lock) {
    TRY_OK(authorize(backend, call, planned, "s3:PutBucketObjectLockConfiguration", {}));
    TRY_OK(authorize(backend, call, planned, "s3:PutBucketVersioning", {}));
  }
  if (bucket.acl) {
    TRY_OK(check_bucket_acl(planned.ownership, *bucket.acl, tenant));
    TRY_OK(check_acl(planned, tenant, *bucket.acl));
    if (!bucket.acl->is_private_to(tenant)) TRY_OK(authorize(backend, call, planned, "s3:PutBucketAcl", {}));
  }
  if (bucket.ownership) TRY_OK(authorize(backend, call, planned, "s3:PutBucketOwnershipControls", {}));
  if (bucket.container) TRY_OK(authorize_container(backend, call, planned, Container(), *bucket.container));
  return {};
}

void add_document(metadata::CreateBucket& create, metadata::DocumentKind kind, std::string content) {
  if (content.empty()) return;
  metadata::Document& document = *create.add_documents();
  document.set_kind(kind);
  document.set_content(std::move(content));
}

// The id of the tenant, which a later tenant of the same name does not have.
Outcome<std::string> account_of(const Backend& backend, const Call& call, const std::string& tenant) {
  if (call.identity->tenant == tenant) return call.identity->account;
  TRY(auto account, answered(call, backend.credentials.swift_account(tenant)));
  return std::move(account.tenant_id);
}

task<Outcome<std::vector<metadata::Bucket>>> read_buckets(const Backend& backend, const Call& call,
                                                          const metadata::OwnedBucketsRequest& request) {
  return read_counted(call, request.limit, [&]() -> task<Outcome<std::vector<metadata::Bucket>>> {
    co_return answered(call, co_await backend.metadata.owned_buckets(call.context, request));
  });
}

}  // namespace

task<Outcome<>> Buckets::open(Call& call, const BucketRef& bucket, const Intent& intent) const {
  const WritingFacts facts(call, intent.write);
  // A second time if the rights have changed while the call waited for its slot.
  for (;;) {
    auto allowed = co_await authorize_intent(backend_, call, bucket, intent);
    if (!allowed && !intent.upload_id.empty() && allowed.error().code == &s3::kAccessDenied) {
      allowed = co_await authorize_as_begun(backend_, call, bucket, intent, allowed.error());
    }
    CO_CHECK(allowed);
    const bool was_admitted = call.state.began;
    CO_CHECK(co_await begin_within_limits(backend_, call));
    if (was_admitted || !have_rights_changed(call)) co_return Outcome<>();
  }
}

task<Outcome<>> Buckets::open_tenant(Call& call, const BucketRef& bucket, std::string_view action) const {
  const std::string& tenant = tenant_or_own(call, bucket.tenant);
  CO_CHECK(authorize_in_tenant(backend_, call, tenant, action, bucket.name));
  call.bucket.record.set_owner(tenant);  // whose limits apply
  CO_CHECK(co_await begin_within_limits(backend_, call));
  co_return have_rights_changed(call) ? authorize_in_tenant(backend_, call, call.bucket.record.owner(), action, bucket.name)
                                      : Outcome<>();
}

task<Outcome<>> Buckets::rehearse(Call& call, const BucketRef& bucket, const Intent& intent) const {
  const auto allowed = co_await authorize_intent(backend_, call, bucket, intent);
  const metadata::Version new_object;
  if (!allowed && allowed.error().code == &s3::kNoSuchBucket) {
    NewBucket wanted;
    wanted.name = bucket.name;
    const KnownBucket planned = planned_bucket(backend_, tenant_or_own(call, bucket.tenant), wanted);
    co_return authorize_object(backend_, call, planned, intent.actions, intent.key, new_object);
  }
  if (!allowed || call.state.undecided.front().empty()) co_return allowed;
  CO_TRY(const auto object, co_await current_version(backend_, call, intent.key));
  co_return authorize_object(backend_, call, call.bucket, call.state.undecided, intent.key, object.value_or(new_object));
}

task<Outcome<>> Buckets::admit(Call& call) const { return begin_within_limits(backend_, call); }

task<Outcome<std::optional<KnownBucket>>> Buckets::peek(const Call& call, const BucketRef& bucket) const {
  auto found = co_await backend_.metadata.bucket(call.context,
                                                 bucket_record(backend_.credentials, BucketName{bucket.tenant, bucket.name}));
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  std::optional<KnownBucket> out;
  if (!found) co_return out;
  const iam::TenantTraits owner = backend_.credentials.traits(found->owner());
  if (owner.suspended && !call.inspects) co_return out;
  out.emplace().record = *std::move(found);
  out->shown = bucket.name;
  CO_CHECK(co_await read_settings(backend_, call, *out, owner));
  co_return out;
}

task<Outcome<>> Buckets::create(Call& call, const NewBucket& bucket, metadata::Bucket* existing) const {
  CO_CHECK(co_await renew_rights(backend_, call));
  const std::string& tenant = tenant_or_own(call, bucket.tenant);
  CO_CHECK(authorize_in_tenant(backend_, call, tenant, "s3:CreateBucket", bucket.name));
  const std::string& name = bucket.name;
  if (name.empty() || name.size() > kBucketNameBytesMax || name.find_first_of(std::string_view("/\0", 2)) != std::string::npos ||
      !is_valid_utf8(name)) {
    co_return Failure(s3::kInvalidBucketName);
  }
  const BucketName wanted{tenant, name};
  CO_CHECK(co_await refuse_name_of_share(backend_, call, wanted));
  const KnownBucket planned = planned_bucket(backend_, tenant, bucket);
  const StatedFact region(call, "s3:locationconstraint", backend_.options.region);
  CO_CHECK(authorize_settings(backend_, call, planned, bucket));
  CO_TRY(const std::string account, account_of(backend_, call, tenant));
  // Programs create the bucket that they use whenever they start.
  if (const auto may_store = check_may_store(backend_, call, tenant); !may_store) {
    const auto found = co_await backend_.metadata.bucket(call.context, planned.record.name());
    if (!found) co_return may_store;
  }

  metadata::Command command;
  metadata::CreateBucket& create = *command.mutable_create_bucket();
  create.set_name(planned.record.name());
  create.set_owner(tenant);
  create.set_maker(writer_of(call));
  create.set_account(iam::owner_record(account));
  create.set_object_lock(bucket.object_lock);
  if (planned.ownership != Ownership::bucket_owner_enforced) {
    add_document(create, metadata::DOCUMENT_OWNERSHIP, std::string(name_of(planned.ownership)));
    if (bucket.acl && !bucket.acl->is_private_to(tenant)) add_document(create, metadata::DOCUMENT_ACL, bucket.acl->encode());
  }
  add_document(create, metadata::DOCUMENT_TAGGING, bucket.tags);
  if (bucket.container) add_document(create, metadata::DOCUMENT_SWIFT, bucket.container->SerializeAsString());
  call.state.permit->add_quotas(create);
  CO_TRY(auto result, co_await try_commit(backend_, call, std::move(command)));

  call.bucket.shown = bucket.tenant.empty() ? name : bucket.tenant + ":" + name;
  if (result.outcome() == metadata::TOO_MANY_BUCKETS) {
    call.state.permit->count_refusal();
    co_return Failure(kTooManyBuckets);
  }
  if (result.outcome() == metadata::BUCKET_EXISTS && result.bucket().owner() == tenant) {
    if (existing) *existing = result.bucket();
    co_return Failure(s3::kBucketAlreadyOwnedByYou).with("BucketName", name);
  }
  if (result.outcome() == metadata::STALE) co_return Failure(s3::kAccessDenied);  // the tenant was deleted meanwhile
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result);
  call.bucket.record = std::move(*result.mutable_bucket());
  co_return Outcome<>();
}

task<Outcome<>> Buckets::remove(const Call& call) const {
  CO_CHECK(require_of_bucket(backend_, call, "s3:DeleteBucket"));
  metadata::Command command;
  command.mutable_delete_bucket()->set_name(call.bucket.record.name());
  CO_CHECK(co_await commit(backend_, call, std::move(command)));
  co_return Outcome<>();
}

task<Outcome<std::vector<metadata::Bucket>>> Buckets::list(const Call& call, const BucketQuery& query) const {
  metadata::OwnedBucketsRequest request;
  request.owner = tenant_or_own(call, query.tenant);
  CO_CHECK(authorize_in_tenant(backend_, call, request.owner, "s3:ListAllMyBuckets", {}));
  request.prefix = bucket_record(backend_.credentials, BucketName{request.owner, query.prefix});
  request.after = query.after;
  request.limit = query.limit;
  co_return co_await read_buckets(backend_, call, request);
}

bool Buckets::lists_only_usable(const Call& call) const { return lists_only_usable_buckets(backend_, call); }

task<Outcome<std::vector<metadata::Bucket>>> Buckets::list_usable(const Call& call, const BucketQuery& query) const {
  metadata::OwnedBucketsRequest request;
  request.owner = call.identity->tenant;
  request.prefix = bucket_record(backend_.credentials, BucketName{request.owner, query.prefix});
  request.after = query.after;
  request.limit = BucketQuery().limit;
  std::vector<metadata::Bucket> usable;
  for (bool more = true; more && usable.size() < query.limit;) {
    CO_TRY(const auto page, co_await read_buckets(backend_, call, request));
    more = page.size() == request.limit;
    for (const metadata::Bucket& bucket : page) {
      request.after = bucket.name();
      if (usable.size() == query.limit) break;
      if (is_usable_bucket(backend_, call, name_in_tenant(bucket.name()))) usable.push_back(bucket);
    }
  }
  if (!usable.empty()) co_return usable;
  if (query.prefix.empty() && query.after.empty()) co_return co_await list(call, query);  // which refuses
  BucketQuery any;
  any.limit = 1;
  CO_CHECK(co_await list_usable(call, any));
  co_return usable;
}

task<Outcome<std::vector<BucketSize>>> Buckets::sizes(const Call& call, const std::vector<metadata::Bucket>& buckets) const {
  std::vector<metadata::BucketId> ids(buckets.size());
  std::ranges::transform(buckets, ids.begin(), &metadata::Bucket::id);
  CO_TRY(const auto counts, co_await count_current(backend_, call, std::move(ids)));
  std::vector<BucketSize> out;
  for (const metadata::BucketCount& count : counts) out.push_back({count.objects, count.bytes});
  co_return out;
}

task<Outcome<std::vector<std::uint64_t>>> Buckets::upload_bytes(const Call& call,
                                                                const std::vector<metadata::Bucket>& buckets) const {
  std::vector<metadata::BucketId> ids(buckets.size());
  std::ranges::transform(buckets, ids.begin(), &metadata::Bucket::id);
  std::ranges::sort(ids);
  std::vector<std::uint64_t> out(buckets.size());
  CO_TRY(const auto groups, answered(call, co_await backend_.metadata.groups_of(call.context, ids)));
  for (const metadata::GroupId group : groups) {
    const limits::GroupUsage usage(group);
    CO_TRY(auto rows, answered(call, co_await usage.read_some(call.context, backend_.metadata, ids)));
    for (std::size_t i = 0; i < buckets.size(); ++i) {
      for (const limits::GroupUsage::Written& row : rows[buckets[i].id()]) out[i] += row.amount.upload_bytes;
    }
  }
  co_return out;
}

task<Outcome<std::shared_ptr<const Container>>> Buckets::container_of(const Call& call, const metadata::Bucket& bucket) const {
  co_return answered(call, co_await documents_.find(call.context, bucket, metadata::DOCUMENT_SWIFT, &decode_container));
}

bool Buckets::allows(const Call& call, std::string_view tenant, std::string_view action) const {
  return authorize_in_tenant(backend_, call, tenant, action, {}).has_value();
}

bool Buckets::has_storage_class(std::string_view name) const { return name == kStandardClass || backend_.data.has_class(name); }

bool Buckets::takes_transitions(std::string_view storage_class) const { return backend_.data.takes_transitions(storage_class); }

}  // namespace gabion::gateway::objects
