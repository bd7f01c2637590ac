// The condition keys that are known of every request to the query APIs. Views; see policy::Question.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
#pragma once

#include <string_view>

#include "common/clock.h"
#include "gateway/http/exchange.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/policy/question.h"

namespace gabion::gateway::iam::api {

// Of somebody, whatever he sends.
class CallerFacts final : public policy::Facts {
 public:
  CallerFacts(const Identity& caller, WallMicros now) : caller_(caller), now_(now) {}
  policy::Values find(std::string_view key) const override { return find_caller_fact(caller_, {}, key, now_); }

 private:
  const Identity& caller_;
  const WallMicros now_;
};

class RequestFacts final : public policy::Facts {
 public:
  // `caller` may be nullptr: nobody has signed.
  RequestFacts(const http::RequestHead& head, const Identity* caller, std::string_view access_key, WallMicros now)
      : head_(head), caller_(caller), access_key_(access_key), now_(now) {}
  policy::Values find(std::string_view key) const override;

 private:
  const http::RequestHead& head_;
  const Identity* const caller_;
  const std::string_view access_key_;
  const WallMicros now_;
};

// A key that `first` has hides that of `others`.
class LayeredFacts final : public policy::Facts {
 public:
  LayeredFacts(const policy::Facts& first, const policy::Facts& others) : first_(first), others_(others) {}
  policy::Values find(std::string_view key) const override {
    policy::Values values = first_.find(key);
    return values.empty() ? others_.find(key) : values;
  }

 private:
  const policy::Facts &first_, &others_;
};

// Others, with some that only one action knows: "sts:ExternalId".
class MoreFacts final : public policy::Facts {
 public:
  explicit MoreFacts(const policy::Facts& others) : others_(others) {}
  void add(std::string_view key, std::string value) { own_.add(key, std::move(value)); }
  policy::Values find(std::string_view key) const override { return LayeredFacts(own_, others_).find(key); }

 private:
  const policy::Facts& others_;
  policy::ListedFacts own_;
};

}  // namespace gabion::gateway::iam::api
