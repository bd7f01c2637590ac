// The one place where calls are authorized. References must outlive the tasks.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html,
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

using VersionId = std::optional<std::string>;  // as the metadata has it; absent: the current version

// The action that a call needs when it names a version.
std::string_view of_version(std::string_view action);
// What only identities of the bucket's tenant may do, whatever its policy grants to others: they could take the bucket over. The
// root of the tenant always may, whatever the policy says.
bool is_about_policy(std::string_view action);
// See Call::scope. An empty `bucket` is the tenant as a whole.
bool is_in_scope(const Call& call, std::string_view tenant, std::string_view bucket);

// Whether the caller is the root user of its tenant, without a session policy or another limit.
bool is_unlimited(const Call& call);
// Whether a Deny statement matches, as opposed to the lack of an Allow.
bool is_explicitly_denied(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                          std::string_view key);
// Whether nothing could refuse the caller anything in the bucket, so that nothing has to be evaluated. Most requests are such.
bool is_unrestricted(const Call& call, const KnownBucket& bucket);

// Whether the caller may do `action` ("s3:GetObject") to a key of the bucket, or to the bucket where `key` is empty.
Outcome<> authorize(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                    std::string_view key);
using Authorize = Outcome<> (*)(const Backend&, const Call&, const KnownBucket&, std::string_view action, std::string_view key);
// The same for an object that has these tags.
Outcome<> authorize_tagged(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                           std::string_view key, const TagSet& tags, Authorize check = &authorize);
// The same for every key that begins with `prefix`.
Outcome<> authorize_below(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                          std::string_view prefix);
// Whether the caller could be allowed the action on some key of Call::bucket that begins with `prefix`.
bool may_be_allowed_below(const Backend& backend, const Call& call, std::string_view action, std::string_view prefix);
// Whether the caller may give others these actions on all of the disk in Call::bucket: no policy withholds them from the caller.
Outcome<> authorize_granting(const Backend& backend, const Call& call, std::span<const std::string_view> actions);
// For what is about no bucket that exists: the list of all, or a new one. `bucket` is its name, or empty.
Outcome<> authorize_in_tenant(const Backend& backend, const Call& call, std::string_view tenant, std::string_view action,
                              std::string_view bucket);

// For every bucket and key that the tenant could have. The policies of the buckets are not considered.
Outcome<> authorize_in_all_buckets(const Backend& backend, const Call& call, std::string_view tenant, std::string_view action);

// Lets the caller do `actions` to a key of the bucket, or refuses; reads the object's tags if a policy asks for them. Where
// objects have owners and ACLs of their own, these decide about some actions. Those are returned, and must be passed to
// authorize_object() before anything is revealed about the object. look_up() in catalog.h does so.
task<Outcome<KeyActions>> admit_to_key(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                                       std::string_view key, const VersionId& version);
Outcome<> authorize_object(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                           std::string_view key, const metadata::Version& object);
// Whether the caller may learn that a key does not exist: it could list the key.
Outcome<> authorize_absence(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view key);

// After admit_to_key(), which returned `so_far`, for a bucket that is not the caller's or was not found (then an empty one).
// What was left undecided is decided now: otherwise any other error would reveal that the bucket exists, and the caller would use
// up its owner's limits. The object is read for denied callers too, so that latency does not reveal the bucket.
task<Outcome<KeyActions>> screen_stranger(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                                          std::string_view key, const VersionId& version, Outcome<KeyActions> so_far);

// Whether Buckets::open() has authorized this already.
inline bool is_granted(const Call& call, std::string_view action, std::string_view key) {
  return call.state.granted_action == action && call.state.granted_key == key;
}
// Notes an authorization, if it cannot come out differently when an operation adds its own facts.
inline void grant(const Call& call, std::string_view action, std::string_view key, KeyActions undecided) {
  if (!call.supplies_all_facts()) return;
  call.state.granted_action = action;
  call.state.granted_key = key;
  call.state.undecided = undecided;
}
// admit_to_key() for Call::bucket, unless that has been done with the present rights.
task<Outcome<KeyActions>> require(const Backend& backend, const Call& call, KeyActions actions, std::string_view key,
                                  const VersionId& version);
// The same for an action on the bucket itself.
Outcome<> require_of_bucket(const Backend& backend, const Call& call, std::string_view action);

// Whether a policy or ACL of another tenant's bucket could grant the caller the action on some key.
bool may_hope(const Backend& backend, const Call& call, std::string_view action);
// Whether the caller could still change the policy of Call::bucket if it were this one.
bool could_change_policy(const Backend& backend, const Call& call, iam::PolicyPtr policy);

// Whether a role or a policy may allow the signed-in caller the action on some key of the disk Call::bucket.
bool may_be_granted(const Call& call, std::string_view action);

// For the tags that an upload or a copy brings along. They need no Allow of their own under MinIO's rules, or
// where the bucket's ACL lets everybody write.
Outcome<> authorize_carried_tags(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                                 std::string_view key);
// See Buckets::lists_only_usable().
bool lists_only_usable_buckets(const Backend& backend, const Call& call);
bool is_usable_bucket(const Backend& backend, const Call& call, std::string_view name);

}  // namespace gabion::gateway::objects
