// What the owner's side says to a request: the policy of the bucket, its ACL or the object's, and what is kept from the public,
// put together as AWS documents it. What the sender's side says, and how both make a decision, is in policy/decide.h. Pure.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/how-s3-evaluates-access-control.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
#pragma once

#include "gateway/policy/decide.h"
#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

struct OwnersAnswer {
  policy::Answer answer = policy::Answer::none;
  policy::Answer by_policy = policy::Answer::none;  // without any ACL
  policy::Side side = policy::Side::other_account;  // of the sender
};

// `object`: the version that is asked for, where its owner and ACL decide; nullptr when the bucket's do.
OwnersAnswer ask_owner(const KnownBucket& bucket, const metadata::Version* object, const policy::Question& question);

// The tenant that owns the object, or the bucket if `object` is nullptr.
const std::string& owner_of(const KnownBucket& bucket, const metadata::Version* object);

// Whether the object itself decides about the action, for its ACL or an owner of its own.
bool is_decided_by_object(const KnownBucket& bucket, std::string_view action);

}  // namespace gabion::gateway::objects
