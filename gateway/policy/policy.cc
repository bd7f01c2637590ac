#include "gateway/policy/policy.h"

#include <algorithm>
#include <array>

#include "gateway/policy/account_number.h"
#include "gateway/policy/statement.h"

namespace gabion::gateway::policy {
namespace {

// Longer than any action there is.
constexpr std::size_t kActionBytesMax = 128;

// An action in lower case, without an allocation for each question.
class LowerAction {
 public:
  explicit LowerAction(std::string_view action) : size_(std::min(action.size(), kActionBytesMax)) {
    for (std::size_t i = 0; i < size_; ++i) {
      const char c = action[i];
      text_[i] = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
  }
  std::string_view text() const { return {text_.data(), size_}; }

 private:
  std::array<char, kActionBytesMax> text_;
  std::size_t size_;
};

std::vector<Statement> denials_first(std::vector<Statement> statements) {
  std::partition(statements.begin(), statements.end(), [](const Statement& statement) { return statement.denies; });
  return statements;
}

std::vector<std::string> collect(const std::vector<Statement>& statements, PatternList Statement::* list) {
  std::vector<std::string> out;
  for (const Statement& statement : statements) {
    const auto& written = (statement.*list).written;
    out.insert(out.end(), written.begin(), written.end());
  }
  return out;
}

// Whether the ARN in a policy is `own`, which has its tenant's name.
bool is_same_arn(std::string_view written, std::string_view own) {
  return written == own || (is_account_number(account_in(written).value_or("")) && written == with_account_number(own));
}

}  // namespace

Answer Principal::match(const Caller& caller) const {
  const auto when = [](bool matches, Answer answer) { return matches ? answer : Answer::none; };
  switch (type) {
    case Type::everybody: return Answer::allow;
    case Type::account: return when(is_account_of(name, caller.account), Answer::delegated);
    case Type::canonical_user: return when(name == caller.canonical_id, Answer::delegated);
    case Type::identity:
      return when(std::ranges::any_of(caller.names, [&](const std::string& own) { return is_same_arn(name, own); }),
                  Answer::allow);
    case Type::federated: return when(is_same_arn(name, caller.federated), Answer::allow);
    case Type::service: break;
  }
  return when(name == caller.service, Answer::allow);
}

bool PatternList::match(std::string_view text, const Facts& facts, bool denies, Extent extent) const {
  const Extent needed = (extent == Extent::all) == (denies == inverted) ? Extent::all : Extent::any;
  bool unknown = false;
  for (const Pattern& pattern : patterns) {
    Match one = extent == Extent::exactly ? pattern.match(text, facts) : pattern.match_below(text, needed, facts);
    if (one == Match::no && pattern.has_account_number() && account_in(text))
      one = pattern.match(with_account_number(text), facts);
    if (one == Match::yes) return !inverted;
    if (one == Match::unknown) unknown = true;
  }
  return inverted && (denies || !unknown);
}

Answer Statement::match_principals(const Caller& caller) const {
  if (principals.empty()) return Answer::allow;
  Answer best = Answer::none;
  for (const Principal& principal : principals) best = std::max(best, principal.match(caller));
  if (!principals_inverted) return best;
  // Who is named is spared. An account's name spares its root alone, so that naming one user along with his account, as AWS asks
  // for, does not spare the others there.
  const bool is_root = caller.names.size() == 1 && caller.names.front().ends_with(":root");
  const bool spared = best == Answer::allow || (best == Answer::delegated && is_root);
  return spared ? Answer::none : Answer::allow;
}

bool Statement::is_about(std::string_view action) const { return actions.match(action, ListedFacts(), denies); }

Answer Statement::evaluate(const Question& question) const {
  if (!resources.patterns.empty() && !resources.match(question.resource, question.facts, denies, question.extent)) {
    return Answer::none;
  }
  const Answer named = match_principals(question.caller);
  if (named == Answer::none) return named;
  const auto names = principals.empty() ? std::span<const std::string>() : question.caller.names;
  for (const Condition& condition : conditions) {
    if (!condition.holds(question.facts, denies, names)) return Answer::none;
  }
  return denies ? Answer::deny : named;
}

bool Statement::may_allow(std::string_view action, const Caller& caller) const {
  return !denies && is_about(action) && match_principals(caller) != Answer::none;
}

bool Statement::is_public() const {
  const auto is_everybody = [](const Principal& principal) { return principal.type == Principal::Type::everybody; };
  const bool everybody = principals_inverted || std::any_of(principals.begin(), principals.end(), is_everybody);
  return !denies && everybody &&
         std::none_of(conditions.begin(), conditions.end(), [](const Condition& condition) { return condition.narrows(); });
}

bool Statement::treats_callers_alike() const {
  return !principals_inverted && std::ranges::count(principals, Principal::Type::everybody, &Principal::type) != 0 &&
         std::ranges::none_of(resources.patterns, &Pattern::has_variables) &&
         std::ranges::none_of(conditions, &Condition::depends_on_caller);
}

bool Statement::ignores_person() const {
  const auto asks_who = [](const Condition& condition) {
    return condition.depends_on_caller() && !condition.key().starts_with("aws:multifactorauth");
  };
  return std::ranges::none_of(resources.patterns, &Pattern::has_variables) && std::ranges::none_of(conditions, asks_who);
}

Policy::Policy(std::vector<Statement> statements) : statements_(denials_first(std::move(statements))) {
  for (const Statement& statement : statements_) {
    if (statement.is_about("s3:getobject")) of_reading_.push_back(&statement);
  }
}

Policy::~Policy() = default;

std::shared_ptr<const Policy> Policy::unite(std::span<const std::shared_ptr<const Policy>> policies) {
  std::vector<Statement> all;
  for (const auto& policy : policies) all.insert(all.end(), policy->statements_.begin(), policy->statements_.end());
  return std::make_shared<const Policy>(std::move(all));
}

std::shared_ptr<const Policy> Policy::for_delegation(bool shared) const {
  std::vector<Statement> kept;
  for (const Statement& statement : statements_) {
    if (statement.denies && shared && statement.ignores_person()) continue;
    if (statement.denies ? statement.treats_callers_alike() : !statement.conditions.empty()) continue;
    kept.emplace_back(statement).conditions.clear();
  }
  return std::make_shared<const Policy>(std::move(kept));
}

std::shared_ptr<const Policy> Policy::denials() const {
  const auto end = std::ranges::find(statements_, false, &Statement::denies);
  return std::make_shared<const Policy>(std::vector<Statement>(statements_.begin(), end));
}

Answer Policy::evaluate(const Question& question) const {
  if (question.resource.size() > kComparedBytesMax) return Answer::deny;  // there is no such resource
  Answer best = Answer::none;
  // Whether nothing that comes after it can be stronger: denials come first.
  const auto decides = [&](const Statement& statement) {
    best = std::max(best, statement.evaluate(question));
    return best >= Answer::allow;
  };
  if (question.action == "s3:GetObject") {
    for (const Statement* statement : of_reading_) {
      if (decides(*statement)) break;
    }
    return best;
  }
  const LowerAction action(question.action);
  for (const Statement& statement : statements_) {
    if (statement.is_about(action.text()) && decides(statement)) break;
  }
  return best;
}

bool Policy::may_allow(std::string_view action, const Caller& caller) const {
  const LowerAction lower(action);
  return std::any_of(statements_.begin(), statements_.end(),
                     [&](const Statement& statement) { return statement.may_allow(lower.text(), caller); });
}

bool Policy::is_public() const {
  return std::any_of(statements_.begin(), statements_.end(), [](const Statement& statement) { return statement.is_public(); });
}

bool Policy::has_deny() const { return !statements_.empty() && statements_.front().denies; }

bool Policy::denies_only(std::string_view one, std::string_view other, const Facts& facts, Extent extent) const {
  return std::ranges::any_of(statements_, [&](const Statement& statement) {
    return statement.denies && statement.resources.match(one, facts, true, extent) &&
           !statement.resources.match(other, facts, true, extent);
  });
}

std::vector<std::string> Policy::actions() const { return collect(statements_, &Statement::actions); }
std::vector<std::string> Policy::resources() const { return collect(statements_, &Statement::resources); }

std::vector<std::string> Policy::condition_keys() const {
  std::vector<std::string> out;
  for (const Statement& statement : statements_) {
    for (const Condition& condition : statement.conditions) out.push_back(condition.key());
  }
  return out;
}

std::vector<Principal> Policy::principals() const {
  std::vector<Principal> out;
  for (const Statement& statement : statements_) out.insert(out.end(), statement.principals.begin(), statement.principals.end());
  return out;
}

}  // namespace gabion::gateway::policy
