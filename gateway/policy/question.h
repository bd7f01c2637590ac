// Question is what policies are asked: may this caller do this to that. Views only: what they point to must outlive the
// evaluation.
#pragma once

#include <boost/container/small_vector.hpp>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gabion::gateway::policy {

// The values of a condition key. Most have one.
using Values = boost::container::small_vector<std::string, 1>;

// What is known of a request, by the names of condition keys. Asked only for keys that a policy uses, so nothing is computed in
// advance.
class Facts {
 public:
  virtual ~Facts() = default;
  // `key` is in lower case: "aws:sourceip". No values: the request does not have it.
  virtual Values find(std::string_view key) const = 0;
};

// Facts written down: for tests, and for questions that people ask.
class ListedFacts final : public Facts {
 public:
  ListedFacts() = default;
  ListedFacts(std::initializer_list<std::pair<std::string, std::string>> facts);
  void add(std::string_view key, std::string value);  // again: one more value
  Values find(std::string_view key) const override;

 private:
  std::vector<std::pair<std::string, std::string>> facts_;  // keys in lower case
};

// Who asks, as a Principal may name him. All empty: somebody without credentials, whom only "*" names.
struct Caller {
  std::string_view account;             // "tenant" of arn:aws:iam::tenant:...
  std::span<const std::string> names;   // his ARNs: of the user; of the role and of its session
  std::string_view canonical_id;        // of the account
  std::string_view federated;           // the identity provider that vouches for him, in questions about trust
  std::string_view service;             // "s3.amazonaws.com", when a service asks on its own behalf
};

// What a question is about, of the resources that begin with its text.
enum class Extent {
  exactly,  // that one
  all,      // an Allow counts if it covers all of them, a Deny if it could match any
  any,      // the other way round
};

struct Question {
  std::string_view action;    // "s3:GetObject", in any case
  std::string_view resource;  // ARN. Not looked at by trust policies
  const Caller& caller;       // not looked at by identity policies
  const Facts& facts;
  Extent extent = Extent::exactly;
};

}  // namespace gabion::gateway::policy
