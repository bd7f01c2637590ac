// Statement is one element of a policy in the form that it is evaluated in. Immutable once its policy is made.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/policy/condition.h"
#include "gateway/policy/pattern.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::policy {

// Whom a Principal names.
struct Principal {
  enum class Type : std::uint8_t {
    everybody,
    account,         // by name, by the ARN of its root, or by canonical id
    canonical_user,
    identity,        // a user, a role or a session of one, by ARN
    federated,
    service,
  };
  Type type = Type::everybody;
  std::string name;
  // none, delegated or allow.
  Answer match(const Caller& caller) const;
};

// Patterns, or with `inverted` all that they do not match (NotAction, NotResource). `written` is the same as text.
struct PatternList {
  std::vector<Pattern> patterns;
  std::vector<std::string> written;
  bool inverted = false;
  // `denies`: see Condition::holds().
  bool match(std::string_view text, const Facts& facts, bool denies, Extent extent = Extent::exactly) const;
};

struct Statement {
  bool denies = false;
  PatternList actions;    // in lower case
  PatternList resources;  // empty in trust policies: what they are about is the role itself
  std::vector<Principal> principals;  // empty in identity policies
  bool principals_inverted = false;   // NotPrincipal
  std::vector<Condition> conditions;  // all must hold

  // `action` in lower case. Actions have no variables.
  bool is_about(std::string_view action) const;
  // What it says to a question whose action it is about.
  Answer evaluate(const Question& question) const;
  bool may_allow(std::string_view action, const Caller& caller) const;
  bool is_public() const;
  // Whether it says the same to every caller that sends the same request.
  bool treats_callers_alike() const;
  // Of an identity's policy: whether it says the same to all its holders who have signed in the same way.
  bool ignores_person() const;

 private:
  Answer match_principals(const Caller& caller) const;
};

}  // namespace gabion::gateway::policy
