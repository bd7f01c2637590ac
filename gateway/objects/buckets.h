// Buckets admits calls, and creates, lists and configures buckets. Each operation authorizes itself. Thread-safe. References must
// outlive the tasks.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "gateway/objects/acl.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/call.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/names.h"
#include "gateway/objects/retention.h"

namespace gabion::gateway::objects {

struct Backend;

// What a call is going to do in a bucket.
struct Intent {
  Intent() = default;
  explicit Intent(std::string_view action, std::string_view name = {}) : actions{action}, key(name) {}
  KeyActions actions;    // without a version: "s3:GetObject". The layer picks the variants for versions
  std::string_view key;  // empty: the bucket itself
  std::optional<std::string_view> version;
  const WriteOptions* write = nullptr;  // for policies with conditions on them
  std::string_view upload_id;           // of the upload that the call continues
  // The keys or facts are not known yet, and the operation will authorize them. A caller of another tenant is admitted only if
  // a policy or ACL could grant it the action.
  bool deferred = false;
};

struct NewBucket {
  NewBucket() = default;
  std::string tenant;  // empty: the caller's
  std::string name;    // at most 256 bytes of UTF-8 without '/' or NUL; a dialect may have stricter rules
  bool object_lock = false;
  std::optional<Ownership> ownership;
  std::optional<Acl> acl;
  std::string tags;                    // the content of DOCUMENT_TAGGING
  std::optional<Container> container;  // Swift's settings
};

struct VersioningChange {
  VersioningChange() = default;
  metadata::Versioning versioning = metadata::VERSIONING_ENABLED;
  std::optional<bool> mfa_delete;  // absent: unchanged
  std::string mfa;                 // "SERIAL CODE"
};

struct BucketQuery {
  BucketQuery() = default;
  std::string tenant;  // empty: the caller's
  std::string prefix;
  std::string after;  // the name of a record
  std::size_t limit = 1000;
};

// The size of the current objects of a bucket.
struct BucketSize {
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
};

class Buckets {
 public:
  Buckets(const Backend& backend, BucketDocuments& documents) : backend_(backend), documents_(documents) {}

  // Looks the bucket up into Call::bucket, authorizes the intent, and waits for admission under the rate limits. A caller of
  // another tenant gets AccessDenied whether or not the bucket or key exists. May be called again for another key of the bucket.
  task<Outcome<>> open(Call& call, const BucketRef& bucket, const Intent& intent) const;
  // The same for an action on a tenant as a whole: "s3:ListAllMyBuckets" with an empty name, or "s3:CreateBucket".
  task<Outcome<>> open_tenant(Call& call, const BucketRef& bucket, std::string_view action) const;
  // Authorizes as open() and the operation would, without admitting the call. A missing bucket or object counts as a new one.
  task<Outcome<>> rehearse(Call& call, const BucketRef& bucket, const Intent& intent) const;
  // Admission alone, for a call that is answered from the configuration of Call::bucket, as a website's redirect is.
  task<Outcome<>> admit(Call& call) const;
  // A bucket without any authorization, for the settings that shape responses to anybody: CORS, websites, TempURL keys. Absent if
  // there is none or its tenant is suspended. BucketRef::tenant must be set.
  task<Outcome<std::optional<KnownBucket>>> peek(const Call& call, const BucketRef& bucket) const;
  // Such a setting, parsed once and cached. nullptr if the bucket has none.
  template <class T>
  task<Result<std::shared_ptr<const T>>> setting(const Call& call, const metadata::Bucket& bucket, metadata::DocumentKind kind,
                                                 BucketDocuments::Parse<T> parse) const {
    return documents_.find(call.context, bucket, kind, parse);
  }

  // Sets Call::bucket's record. BucketAlreadyOwnedByYou if the tenant has it; `existing` then receives its record.
  task<Outcome<>> create(Call& call, const NewBucket& bucket, metadata::Bucket* existing = nullptr) const;
  task<Outcome<>> remove(const Call& call) const;
  // Ordered by the names of the records. name_in_tenant() gives the names that callers know.
  task<Outcome<std::vector<metadata::Bucket>>> list(const Call& call, const BucketQuery& query) const;
  // As in MinIO, a caller that is not allowed that list sees the buckets of its tenant that its own policies let it list or
  // locate, unless they deny s3:ListAllMyBuckets for these buckets too. AccessDenied if none is left.
  bool lists_only_usable(const Call& call) const;
  task<Outcome<std::vector<metadata::Bucket>>> list_usable(const Call& call, const BucketQuery& query) const;
  // Exact, in the order of `buckets`, which come from list() or open().
  task<Outcome<std::vector<BucketSize>>> sizes(const Call& call, const std::vector<metadata::Bucket>& buckets) const;
  // The same for the parts of their unfinished uploads. They may be counted twice while a key range is split.
  task<Outcome<std::vector<std::uint64_t>>> upload_bytes(const Call& call, const std::vector<metadata::Bucket>& buckets) const;
  // Swift's settings of such a bucket; nullptr if it has none.
  task<Outcome<std::shared_ptr<const Container>>> container_of(const Call& call, const metadata::Bucket& bucket) const;

  // Whether the caller may do an action to a tenant as a whole, by its own policies or the account ACL. Swift's account settings
  // use the actions "s3:PutAccountPublicAccessBlock" (kAccountAdminAction) and "s3:ListAllMyBuckets".
  bool allows(const Call& call, std::string_view tenant, std::string_view action) const;
  // Whether the caller has all that the account ACL can grant, in every bucket and under every condition. The policies of the
  // buckets are not considered.
  Outcome<> authorize_account_owner(const Call& call, std::string_view tenant) const;
  // The same, and no bucket's policy could deny the caller what it would not deny others: see rules/delegation.h.
  task<Outcome<>> authorize_account_delegation(const Call& call, const std::string& tenant) const;
  // Whether the caller may pass these rights in Call::bucket on to others.
  Outcome<> authorize_delegation(const Call& call, std::span<const std::string_view> actions) const;
  // Whether the caller may do the action to every key of Call::bucket that begins with the prefix.
  bool allows_below(const Call& call, std::string_view action, std::string_view prefix) const;
  // Whether the caller may have every version below a prefix of Call::bucket sent elsewhere.
  Outcome<> authorize_export(const Call& call, std::string_view prefix) const;
  bool has_storage_class(std::string_view name) const;
  bool takes_transitions(std::string_view storage_class) const;

  // --- The configuration of Call::bucket. ---

  // Absent if the bucket has none of the kind.
  task<Outcome<std::optional<metadata::Document>>> document(const Call& call, metadata::DocumentKind kind) const;
  // For the kinds without an operation below. Empty content removes the document. With `revision` (0: there is none),
  // kChangedMeanwhile if the document has another one.
  task<Outcome<>> set_document(const Call& call, metadata::DocumentKind kind, std::string content,
                               std::optional<std::uint64_t> revision = {}) const;
  // MalformedPolicy if the caller would lock itself out, unless that is `confirmed`.
  task<Outcome<>> set_policy(const Call& call, std::string text, iam::PolicyPtr policy, bool confirmed) const;
  task<Outcome<>> set_acl(const Call& call, const Acl& acl) const;
  task<Outcome<>> set_ownership(const Call& call, Ownership ownership) const;
  task<Outcome<>> set_versioning(const Call& call, const VersioningChange& change) const;
  // Enables object lock, if it is not yet.
  task<Outcome<>> set_default_retention(const Call& call, const DefaultRetention& retention) const;
  // Applies `edit` to the newest settings, again if another change came first. Needs s3:PutBucketTagging, and s3:PutBucketAcl for
  // a change of the ACLs, secrets, quotas or archive. Public access blocks apply, and an ACL grants only what the caller has.
  using ContainerEdit = std::function<Outcome<>(Container& container)>;
  task<Outcome<>> change_container(const Call& call, const ContainerEdit& edit) const;
  // The bucket, as the caller names it, into which `sender` is to write keys that begin with `prefix`, if it may.
  task<Outcome<KnownBucket>> find_report_target(const Call& call, ServiceCaller sender, const BucketRef& bucket,
                                                const std::string& prefix) const;

 private:
  const Backend& backend_;
  BucketDocuments& documents_;
};

// What the administrators of a Swift account may do, beyond its writers.
inline constexpr std::string_view kAccountAdminAction = "s3:PutAccountPublicAccessBlock";

}  // namespace gabion::gateway::objects
