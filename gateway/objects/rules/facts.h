// The condition keys of a call, for the policies that ask for them. A view: what it is made of must outlive it.
// Sources: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/amazon-s3-policy-keys.html
#pragma once

#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

struct CallFacts final : policy::Facts {
  CallFacts(const Call& of, WallMicros at, std::string_view tenant, std::string_view here, const KnownBucket* in = nullptr)
      : call(of), who(of.identity.get()), now(at), owner(tenant), region(here), bucket(in) {}
  policy::Values find(std::string_view key) const override;

  const Call& call;
  const iam::Identity* who;  // the caller, or one of Call::limited_by
  const WallMicros now;
  const std::string_view owner;  // the tenant of the resource
  const std::string_view region;
  const KnownBucket* const bucket;  // of the resource; nullptr: none
};

// While it lives, policies see these options; nullptr changes nothing.
class WritingFacts {
 public:
  WritingFacts(const Call& call, const WriteOptions* options) : call_(call), outer_(call.state.writing) {
    if (options) call.state.writing = options;
  }
  WritingFacts(const WritingFacts&) = delete;
  WritingFacts& operator=(const WritingFacts&) = delete;
  ~WritingFacts() { call_.state.writing = outer_; }

 private:
  const Call& call_;
  const WriteOptions* const outer_;
};

}  // namespace gabion::gateway::objects
