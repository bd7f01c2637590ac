// AWS's policy language: a document is parsed once into a Policy, which then answers for any number of requests. Pure: it knows
// neither S3 nor the directory of identities; what is asked about is in a Question. A Policy is immutable, so it may be shared
// between threads.
// Sources: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements.html, reference_policies_grammar.html
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/policy/question.h"

namespace gabion::gateway::policy {

// What a policy is attached to, which decides about its elements and its size.
enum class Kind {
  identity,  // a user, group, role or session: no Principal
  resource,  // a bucket: Principal is required
  trust,     // a role, about who may assume it: Principal, and no Resource
};

// What one policy says. The strongest statement counts, in this order.
enum class Answer {
  none,       // no statement is about this
  delegated,  // a Principal names the caller's account: that one may let the caller do it
  allow,      // and a Principal, where there is one, names the caller or everybody
  deny,
};

// Without white space, as AWS counts them.
inline constexpr std::size_t kIdentityPolicyBytesMax = 10 * 1024;
inline constexpr std::size_t kResourcePolicyBytesMax = 20 * 1024;
inline constexpr std::size_t kTrustPolicyBytesMax = 8 * 1024;

struct Principal;
struct Statement;

class Policy {
 public:
  explicit Policy(std::vector<Statement> statements);
  ~Policy();
  Policy(const Policy&) = delete;
  Policy& operator=(const Policy&) = delete;

  Answer evaluate(const Question& question) const;
  // Whether it allows the caller the action for any resource under any conditions, as far as one can tell without knowing them.
  bool may_allow(std::string_view action, const Caller& caller) const;

  // Whether everybody, without credentials too, is allowed anything by a statement that no condition narrows to known
  // addresses, accounts or principals: what AWS calls public.
  bool is_public() const;
  bool has_deny() const;
  // Whether a Deny covers the resource `one` but not `other`, whatever its actions, principals and conditions.
  bool denies_only(std::string_view one, std::string_view other, const Facts& facts, Extent extent) const;
  // As written, of all statements: for services that take only their own actions and resources.
  std::vector<std::string> actions() const;
  std::vector<std::string> resources() const;
  std::vector<Principal> principals() const;
  std::vector<std::string> condition_keys() const;  // in lower case
  // For a policy that is about to be stored. invalid if a misspelled key disables a Deny, or lets an Allow pass unconditionally.
  Result<void> check_condition_keys() const;

  // The policy for rights that a caller passes on to others, whose requests are not known: an Allow with a condition is left out,
  // and a Deny holds without its conditions. A resource's Deny that binds the others just as well is left out too.
  // So is that of an identity's policy that is `shared` with them.
  std::shared_ptr<const Policy> for_delegation(bool shared = false) const;
  std::shared_ptr<const Policy> denials() const;

  // What any of them allows, unless one denies it.
  static std::shared_ptr<const Policy> unite(std::span<const std::shared_ptr<const Policy>> policies);

 private:
  const std::vector<Statement> statements_;  // those that deny come first
  std::vector<const Statement*> of_reading_;  // those about s3:GetObject, which is asked for most
};

// Errc::invalid with a text that names the place: "Statement[2].Condition.IpAddress.aws:SourceIp: '10.0.0.0/33' is not a range of
// addresses". Errc::too_large past the size of the kind.
Result<std::shared_ptr<const Policy>> parse(std::string_view json, Kind kind);
// An identity's policy of up to 64 KiB, which holds the translation of the largest that MinIO stores.
Result<std::shared_ptr<const Policy>> parse_large(std::string_view json);

// The policy in AWS's grammar, if it departs from that only as MinIO allows: names of elements in another case, an empty list
// beside its opposite, any Sid. Otherwise `json` itself, so that parse() accepts or explains it.
std::string standard_form(std::string_view json, Kind kind);

}  // namespace gabion::gateway::policy
