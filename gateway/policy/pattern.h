// Pattern is a text of a policy that texts of requests are compared with: wildcards and ${variables} taken apart once. Immutable.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/policy/question.h"

namespace gabion::gateway::policy {

// More than any ARN or sensible value of a condition key has. Longer ones, as a request's headers may be, are compared with no
// pattern, because that takes the more time the longer both are.
inline constexpr std::size_t kComparedBytesMax = 2048;

// Whether a text matches. Unknown when it has a variable that the request has no value for.
enum class Match { no, yes, unknown };

// Whether a text matches a pattern with * and ?, and without variables.
bool matches_wildcards(std::string_view pattern, std::string_view text);

class Pattern {
 public:
  struct Syntax {
    bool wildcards = true;       // * and ?
    bool variables = true;       // ${key}, ${key, 'default'}, and ${*}, ${?}, ${$} for the characters themselves
    bool ignores_case = false;   // then texts must come in lower case
  };
  // Errc::invalid for a variable without an end or a name. `text` is valid UTF-8.
  static Result<Pattern> compile(std::string_view text, Syntax syntax);

  Match match(std::string_view text, const Facts& facts) const;
  // Whether it matches all texts that begin with `prefix`, or at least one.
  Match match_below(std::string_view prefix, Extent extent, const Facts& facts) const;
  // Each of the six parts of an ARN for itself, so that a wildcard does not reach over a colon. A '*' at the end of a shorter
  // pattern stands for all parts that are missing.
  Match match_arn(std::string_view text, const Facts& facts) const;

  // As compiled, when it has neither wildcards nor variables.
  const std::string* literal() const { return is_literal_ ? &text_ : nullptr; }
  // Only such a pattern is compared with an account's number, so that a wildcard meant for names matches no number by chance.
  bool has_account_number() const { return has_account_number_; }
  bool has_variables() const { return !variables_.empty(); }

 private:
  struct Variable {
    std::size_t at = 0;  // where its value goes into text_
    std::string key;     // lower case
    std::optional<std::string> otherwise;
  };
  Pattern() = default;
  Result<void> add_variable(std::string_view inside, const Syntax& syntax);
  // text_ with the values of variables; nullopt when one has none.
  std::optional<std::string> resolve(const Facts& facts) const;

  std::string text_;  // wildcards are bytes that UTF-8 does not have
  std::vector<Variable> variables_;
  bool is_literal_ = true;
  bool is_prefix_ = false;  // text_ has one wildcard, a '*' at its end, as most have: a comparison does instead of a search
  bool ignores_case_ = false;
  bool has_account_number_ = false;
};

}  // namespace gabion::gateway::policy
