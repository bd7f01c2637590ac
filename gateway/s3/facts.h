// The condition keys of an S3 request, for the policies that ask for them. A view: what it is made of must outlive it.
// Sources: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/amazon-s3-policy-keys.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/policy/question.h"
#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// While it lives, a condition key has this value or none, whatever the query says: for questions about something else than the
// request's target.
struct StatedFact {
  StatedFact(const Request& r, std::string_view name, std::optional<std::string> text)
      : request(r), key(name), value(std::move(text)), outer(std::exchange(r.stated, this)) {}
  StatedFact(const StatedFact&) = delete;
  ~StatedFact() { request.stated = outer; }

  const Request& request;
  const std::string_view key;  // lower case
  const std::optional<std::string> value;
  const StatedFact* const outer;
};

struct RequestFacts final : policy::Facts {
  RequestFacts(const Request& r, WallMicros at, std::string_view tenant, std::string_view here)
      : request(r), now(at), owner(tenant), region(here) {}
  policy::Values find(std::string_view key) const override;

  const Request& request;
  const WallMicros now;
  const std::string_view owner;  // the tenant of what the request is about
  const std::string_view region;
};

}  // namespace gabion::gateway::s3
