// Call is one request as the object layer sees it, whatever its API: who sends it, how it arrived, which bucket it is about, and
// what the audit log, the meter and the access log record of it. A dialect derives its request class from HttpCall (envelope.h).
// One call belongs to one task.
#pragma once

#include <array>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/context.h"
#include "common/crypto/opaque_ids.h"
#include "common/task.h"
#include "gateway/http/response_memory.h"
#include "gateway/iam/credentials.h"
#include "gateway/iam/identity.h"
#include "gateway/objects/bucket_access.h"
#include "gateway/objects/names.h"
#include "gateway/objects/outcome.h"
#include "gateway/policy/question.h"
#include "gateway/usage/meter.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::limits {
class Permit;
}
namespace gabion::gateway::policy {
class Rehearsal;
}

namespace gabion::gateway::objects {

struct WriteOptions;
class StatedFact;

using TagSet = google::protobuf::RepeatedPtrField<metadata::Pair>;
// Policy actions, such as "s3:GetObject". The second may be empty.
using KeyActions = std::array<std::string_view, 2>;

// Origin.author of what a visitor of an upload link has written.
inline constexpr std::string_view kVisitorAuthor = "(visitor)";

// Where a shared folder or file is in its disk. Its members must learn nothing of `root`. See disks/shares.h.
struct SharePlace {
  SharePlace() = default;
  std::string name;  // under which it is a disk for them
  std::string node;
  std::string title;            // the node's name
  std::string root, root_node;  // the folder that they see as the root
  bool is_file = false;         // then `title` is all that they see in it
  std::uint64_t placement = 0;  // see TreePage
  WallMicros changed = 0;
};

// A bucket that was looked up.
struct KnownBucket : BucketAccess {
  KnownBucket() = default;
  metadata::Bucket record;
  std::string shown;                                // its name as the caller wrote it, for errors
  std::shared_ptr<const iam::Limits> class_quotas;  // see iam::TenantTraits
  mutable std::shared_ptr<const SharePlace> share;  // nullptr: the caller sees all of it. The layer keeps it up to date

  // Within its tenant, to open it again.
  std::string_view name() const { return share ? std::string_view(share->name) : name_in_tenant(record.name()); }
  // The key in the whole bucket of a key that the caller sees.
  std::string full_key(std::string_view key) const { return share ? share->root + std::string(key) : std::string(key); }
};

// A service of the cluster that writes on behalf of a bucket's owner. It has no credentials, and may do what the target bucket's
// policy and ACL grant to it.
struct ServiceCaller {
  ServiceCaller() = default;
  std::string name;            // "logging.s3.amazonaws.com"
  std::string source_bucket;   // whose logs or inventory it writes
  std::string source_account;  // the tenant of that bucket
  std::string grants;          // the encoded ACL of what it writes; empty: private
};

// How a request arrived. Views that are valid while the call lives.
struct Transport {
  Transport() = default;
  std::string_view method;
  std::string_view peer;  // "192.0.2.7:50312"
  std::string_view request_id, host_id, host;
  const std::string* referer = nullptr;
  const std::string* user_agent = nullptr;
  bool encrypted = false;
  std::string_view tls_version, tls_cipher;
};

// What the audit log and the meter record of a call. Views that are valid while the call lives.
struct Summary {
  Summary() = default;
  std::string_view api;        // "s3", "swift"
  std::string_view operation;  // empty: none was recognised. Such a call is audited only if it fails
  usage::RequestKind kind = usage::RequestKind::free;
  std::string_view bucket, key, version;  // as the caller named them
  std::string_view detail;                // such as the source of a copy
  std::string_view path;                  // recorded if there is neither an operation nor a bucket
  std::string claimed_key;                // the access key of a caller whose authentication failed
};

// The fields of an access log line that depend on the API.
struct AccessDetails {
  AccessDetails() = default;
  std::string operation;  // "REST.GET.OBJECT"
  std::string request;    // "GET /photos/a HTTP/1.1", without signatures, tokens or keys
  std::string_view signature, authentication;
};

// The source of a copy, for the access log of its bucket.
struct CopiedFrom {
  CopiedFrom() = default;
  metadata::Bucket bucket;
  std::string key;
  std::string version;  // as the caller named it
  std::uint64_t size = 0;
};

// What the layer remembers between the steps of one call. Dialects do not touch it.
struct CallState {
  CallState() = default;
  limits::Permit* permit = nullptr;  // nullptr: unlimited
  bool began = false;                // it has its admission slot
  http::ResponseHold page_memory;    // see page_memory.h

  // The last authorization in Call::bucket, if the dialect supplies all facts. The object's own ACL decides `undecided`.
  std::string_view granted_action;
  std::string granted_key;
  KeyActions undecided;

  // See rules/renewal.h.
  TimePoint rights_read;
  Duration cluster_wait{};                       // since then
  LogicalTime reads_since;                       // set only for a call that changes nothing
  const iam::Identity* authenticated = nullptr;  // what Call::access_key stood for; nullptr: the caller has no credentials
  std::string session_token;
  std::function<task<Outcome<iam::IdentityPtr>>()> find_caller;  // of a caller without an access key: who it is at present
  std::vector<std::shared_ptr<const void>> superseded;           // identities and settings that an operation may still refer to

  // Facts for policies. An object's tags are read only after a policy has asked for them.
  const StatedFact* stated = nullptr;
  policy::Rehearsal* rehearsal = nullptr;  // nullptr: the call is real
  const WriteOptions* writing = nullptr;
  std::optional<TagSet> sent_tags;  // in place of those of `writing`
  bool asked_existing_tags = false;
  std::optional<TagSet> existing_tags;
  std::vector<metadata::Pair> begun_with;  // the facts with which the call's multipart upload was created

  bool compares_sequence = false;  // a condition was bound to the sequence of a version: see stored_conditions()

  // For the logs.
  struct Item {
    std::string key;
    std::string_view error;  // the name of its code; empty: done
  };
  std::vector<Item> items;  // of a deletion of several keys
  std::optional<std::uint64_t> object_size;
  std::optional<CopiedFrom> copied_from;
  std::forward_list<std::string> logged_keys;  // see logged_key()
  bool needed_acl = false;                     // no policy would have allowed the call
};

class Call {
 public:
  explicit Call(Context ctx) : context(ctx) {}
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  virtual ~Call() = default;

  virtual Transport transport() const = 0;
  virtual Summary summary() const = 0;
  virtual AccessDetails access_details() const = 0;  // called only for buckets with an access log

  // A condition key that only the dialect knows, in lower case: "s3:prefix", "s3:authtype". The layer itself answers those about
  // the caller, the transport, the time, tags and WriteOptions.
  virtual policy::Values find_fact(std::string_view /*key*/) const { return {}; }
  virtual std::optional<WallMicros> signed_at() const { return std::nullopt; }  // for "s3:signatureage"
  // True if find_fact() already describes everything that the call will ask for. Then an operation does not repeat the
  // authorization that Buckets::open() has made.
  virtual bool supplies_all_facts() const { return false; }
  // A policy has read the caller's address or whether the connection is encrypted.
  virtual void note_policy_use(std::string_view /*condition_key*/) const {}
  // The digest of a bucket's setting that the call has read, and the one that a setting must have for the call to replace it.
  virtual void note_setting(std::string_view /*digest*/) const {}
  virtual std::string_view expected_setting() const { return {}; }  // empty: any; "none": the bucket has no such setting
  // See http::edge_client().
  virtual std::string edge_client() const { return {}; }
  // Called again and again during a long operation. Fails when the client is gone.
  virtual task<Result<void>> keep_alive() const { co_return Result<void>(); }
  // Called for each target of a symlink, each segment and each source of a copy, after it was authorized.
  virtual Outcome<> check_source(const metadata::Bucket& /*bucket*/, std::string_view /*key*/,
                                 const metadata::Version& /*version*/) const {
    return {};
  }
  // The tenant whose share of the server the call uses, and a pause for other tenants after it has waited for admission.
  virtual void set_tenant(std::string_view /*tenant*/) {}
  virtual task<void> wait_for_round() { co_return; }

  // For a caller whom CredentialSource::find() knows by this key and token, and is asked for again if the call takes long.
  void set_caller(iam::IdentityPtr who, std::string key, std::string session_token = {}) {
    state.authenticated = who.get();
    state.session_token = std::move(session_token);
    identity = std::move(who);
    access_key = std::move(key);
  }

  // The layer keeps `identity` and the access settings of `bucket` up to date.
  Context context;
  mutable iam::IdentityPtr identity;         // nullptr: anonymous, or a service
  std::string access_key;                    // that the caller authenticated with, for the audit log and policies
  std::vector<iam::IdentityPtr> limited_by;  // each of these must be allowed what `identity` does
  std::optional<ServiceCaller> service;      // absent: a client sent it
  std::optional<BucketRef> scope;            // all else is denied, also behind links. An empty name is the whole tenant
  std::uint64_t upload_bytes_max = 5 * GiB;  // of one upload, copy or part
  bool agrees_to_pay = false;                // for buckets where the requester pays
  OpaqueIds version_ids;                     // how callers see version ids
  TimePoint received;                        // when everything needed for authorization had arrived
  std::string token;                         // on a disk: makes the call's change idempotent. See Disks::find_result()
  std::vector<std::string> lock_tokens;      // of the WebDAV locks that the request has named
  bool relocates = false;                    // what it writes is then erased in another disk: only the disk's quota grows
  bool is_counted = false;                   // what it writes takes the place of an upload's parts in this disk: no quota grows
  bool inspects = false;                     // for an operator, who sees the buckets of a suspended tenant too
  bool undoes = false;                       // its changes put a disk back to an earlier state
  mutable KnownBucket bucket;                // set by Buckets::open(); its owner is charged, and its limits and access log apply
  mutable CallState state;

  std::optional<std::string> visited_folder;  // the node of the upload link through which a visitor writes as `identity`
};

// Whether the bucket belongs to the caller's tenant.
inline bool is_own(const Call& call, const metadata::Bucket& bucket) {
  return call.identity && call.identity->tenant == bucket.owner();
}

// KnownBucket::full_key() in Call::bucket, valid while the call and `key` live.
inline std::string_view logged_key(const Call& call, std::string_view key) {
  return call.bucket.share ? call.state.logged_keys.emplace_front(call.bucket.full_key(key)) : key;
}

// Whether the caller pays for requests to the bucket, instead of its owner.
bool requester_pays(const Call& call, const metadata::Bucket& bucket);

// Translates an error of a lower layer. Logs server faults, because the client's message does not include their cause.
Failure failure(const Call& call, const Error& error);

// "192.0.2.7:50312" and "[2001:db8::1]:50312" without the port.
std::string_view address_of(std::string_view peer);

// While it lives, a condition key has this value, or none, whatever the dialect says.
class StatedFact {
 public:
  StatedFact(const Call& call, std::string_view lower_case_key, std::optional<std::string> text)
      : key(lower_case_key), value(std::move(text)), outer(std::exchange(call.state.stated, this)), call_(call) {}
  StatedFact(const StatedFact&) = delete;
  StatedFact& operator=(const StatedFact&) = delete;
  ~StatedFact() { call_.state.stated = outer; }

  const std::string_view key;
  const std::optional<std::string> value;
  const StatedFact* const outer;

 private:
  const Call& call_;
};

// The value of a condition key. A long one is cut to a length that policies reject as too long to compare.
policy::Values fact_value(std::string_view value);
// The values of "s3:requestobjecttag/NAME" or "s3:requestobjecttagkeys" for a call that sets these tags.
policy::Values sent_tag_fact(const TagSet& tags, std::string_view key);

}  // namespace gabion::gateway::objects
