#include "gateway/objects/rules/owners_answer.h"

#include <algorithm>

#include "gateway/policy/policy.h"
#include "gateway/objects/acl.h"

namespace gabion::gateway::objects {
namespace {

using policy::Answer;

bool has_acls(const KnownBucket& bucket) { return bucket.ownership != Ownership::bucket_owner_enforced; }

Answer ask_policy(const KnownBucket& bucket, std::string_view owner, const policy::Question& question) {
  if (!bucket.policy) return Answer::none;
  const Answer answer = bucket.policy->evaluate(question);
  if (answer == Answer::deny || answer == Answer::none) return answer;
  // It forbids what it likes, but permits nothing about what others own in the bucket.
  const std::string& bucket_owner = bucket.record.owner();
  if (owner != bucket_owner) return Answer::none;
  const bool is_elsewhere = question.caller.account != bucket_owner && question.caller.service.empty();
  const bool restricted = bucket.block.restrict_public_buckets && is_elsewhere;
  return restricted && bucket.policy->is_public() ? Answer::none : answer;
}

Answer ask_acl(const KnownBucket& bucket, const metadata::Version* object, const policy::Question& question) {
  const bool is_private = object ? object->acl().empty() : !bucket.acl;
  if (!has_acls(bucket) || is_private) return Answer::none;
  const auto needed = needed_for(question.action, object ? AclOf::object : AclOf::bucket);
  if (!needed) return Answer::none;
  const auto acl = object ? decode_acl(object->acl()) : bucket.acl;
  return acl->answer(*needed, question.caller, bucket.block.ignore_public_acls);
}

}  // namespace

const std::string& owner_of(const KnownBucket& bucket, const metadata::Version* object) {
  return has_acls(bucket) && object && !object->owner().empty() ? object->owner() : bucket.record.owner();
}

OwnersAnswer ask_owner(const KnownBucket& bucket, const metadata::Version* object, const policy::Question& question) {
  const std::string& owner = owner_of(bucket, object);
  OwnersAnswer out;
  out.side = question.caller.account == owner ? policy::Side::own_account : policy::Side::other_account;
  out.by_policy = ask_policy(bucket, owner, question);
  out.answer = std::max(out.by_policy, ask_acl(bucket, object, question));
  return out;
}

bool is_decided_by_object(const KnownBucket& bucket, std::string_view action) {
  return has_acls(bucket) && needed_for(action, AclOf::object).has_value();
}

}  // namespace gabion::gateway::objects
