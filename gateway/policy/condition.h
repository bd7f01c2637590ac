// Condition is one test of a statement's Condition element: an operator, a key and the values that it is compared with, parsed to
// what the operator works on. Immutable.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/address_range.h"
#include "common/result.h"
#include "gateway/policy/pattern.h"
#include "gateway/policy/question.h"

namespace gabion::gateway::policy {

class Condition {
 public:
  // `name` as in a policy: "ForAnyValue:StringLikeIfExists". Errc::invalid for an unknown operator, a combination that does not
  // exist, or a value that is not of the operator's type. `variables`: whether the policy's version has them.
  static Result<Condition> compile(std::string_view name, std::string_view key, const std::vector<std::string>& values,
                                   bool variables);

  // `denies`: whether the statement does. A variable without a value matches nothing; that alone never permits anything.
  // `names`: Caller::names, in a policy whose users and roles are numbered (see iam/namesakes.h).
  bool holds(const Facts& facts, bool denies, std::span<const std::string> names = {}) const;
  // Whether it lets only known callers or networks pass, so that a permission for everybody is not public.
  bool narrows() const;
  // Whether it can come out differently for two callers that send the same request.
  bool depends_on_caller() const;
  const std::string& key() const { return key_; }  // in lower case

 private:
  enum class Type : std::uint8_t { text, arn, number, date, boolean, address, presence };
  enum class Order : std::uint8_t { equal, less, less_or_equal, greater, greater_or_equal };
  enum class Quantifier : std::uint8_t { none, all, any };
  struct Operator;
  static const Operator kOperators[];

  Condition() = default;
  Result<void> add(std::string_view value, bool variables);
  // Whether one value of the request matches any of those here.
  Match matches(const std::string& value, const Facts& facts, bool skips_literals = false) const;
  // The same for the caller's name or ARN. A match that grants needs the person; for one that `limits`, the name is enough.
  Match matches_person(const std::string& value, const Facts& facts, std::span<const std::string> names, bool limits) const;
  bool matches_number(double value) const;

  const Operator* operator_ = nullptr;
  Quantifier quantifier_ = Quantifier::none;
  bool if_exists_ = false;
  std::string key_;  // lower case
  // By the operator's type, one of these.
  std::vector<Pattern> patterns_;
  std::vector<double> numbers_;  // also dates, in microseconds, and booleans
  std::vector<AddressRange> ranges_;
};

}  // namespace gabion::gateway::policy
