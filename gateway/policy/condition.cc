#include "gateway/policy/condition.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::policy {
namespace {

// Below these a range holds so many addresses that AWS calls it public.
constexpr unsigned kNarrowBitsV4 = 8;
constexpr unsigned kNarrowBitsV6 = 32;
// What a permission for everybody may be tied to without being public.
constexpr std::string_view kNarrowingKeys[] = {"aws:principalaccount", "aws:principalarn", "aws:sourceaccount", "aws:sourcearn",
                                               "aws:sourceowner",      "aws:userid",       "aws:username"};

std::optional<double> parse_number(std::string_view text) {
  double out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(out)) return std::nullopt;
  return out;
}

// Seconds since 1970, or a day or time as in ISO 8601.
std::optional<double> parse_date(std::string_view text) {
  if (const auto seconds = parse_u64(text)) return static_cast<double>(*seconds) * 1e6;
  const auto at = parse_iso_day_or_date(text);
  if (!at) return std::nullopt;
  return static_cast<double>(*at);
}

std::optional<double> parse_boolean(std::string_view text) {
  if (equals_ignoring_case(text, "true")) return 1;
  if (equals_ignoring_case(text, "false")) return 0;
  return std::nullopt;
}

// The value of a key that names a tenant, with that tenant's number. Values that a client chooses stay as they are.
std::string numbered(std::string_view key, const std::string& value) {
  constexpr std::string_view kAccounts[] = {"aws:principalaccount", "aws:resourceaccount", "s3:resourceaccount",
                                            "aws:sourceaccount", "aws:userid"};
  constexpr std::string_view kArns[] = {"aws:principalarn", "aws:federatedprovider", "iam:policyarn", "iam:permissionsboundary"};
  if (std::ranges::find(kAccounts, key) != std::end(kAccounts)) return account_number(value);
  return std::ranges::find(kArns, key) != std::end(kArns) ? with_account_number(value) : value;
}

bool is_user_or_role(std::string_view arn) {
  return arn.find(":user/") != std::string_view::npos || arn.find(":role/") != std::string_view::npos;
}

Error not_a(std::string_view value, std::string_view what) {
  return Error(Errc::invalid, "'" + std::string(value) + "' is not " + std::string(what));
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace

struct Condition::Operator {
  std::string_view name;
  Type type;
  bool negated = false;
  Order order = Order::equal;
  Pattern::Syntax syntax = {.wildcards = false};
};

constexpr Condition::Operator Condition::kOperators[] = {
    {"StringEquals", Type::text},
    {"StringNotEquals", Type::text, true},
    {"StringEqualsIgnoreCase", Type::text, false, Order::equal, {.wildcards = false, .ignores_case = true}},
    {"StringNotEqualsIgnoreCase", Type::text, true, Order::equal, {.wildcards = false, .ignores_case = true}},
    {"StringLike", Type::text, false, Order::equal, {.wildcards = true}},
    {"StringNotLike", Type::text, true, Order::equal, {.wildcards = true}},
    {"BinaryEquals", Type::text, false, Order::equal, {.wildcards = false, .variables = false}},
    {"ArnEquals", Type::arn, false, Order::equal, {.wildcards = true}},
    {"ArnLike", Type::arn, false, Order::equal, {.wildcards = true}},
    {"ArnNotEquals", Type::arn, true, Order::equal, {.wildcards = true}},
    {"ArnNotLike", Type::arn, true, Order::equal, {.wildcards = true}},
    {"NumericEquals", Type::number},
    {"NumericNotEquals", Type::number, true},
    {"NumericLessThan", Type::number, false, Order::less},
    {"NumericLessThanEquals", Type::number, false, Order::less_or_equal},
    {"NumericGreaterThan", Type::number, false, Order::greater},
    {"NumericGreaterThanEquals", Type::number, false, Order::greater_or_equal},
    {"DateEquals", Type::date},
    {"DateNotEquals", Type::date, true},
    {"DateLessThan", Type::date, false, Order::less},
    {"DateLessThanEquals", Type::date, false, Order::less_or_equal},
    {"DateGreaterThan", Type::date, false, Order::greater},
    {"DateGreaterThanEquals", Type::date, false, Order::greater_or_equal},
    {"Bool", Type::boolean},
    {"IpAddress", Type::address},
    {"NotIpAddress", Type::address, true},
    {"Null", Type::presence},
};

Result<Condition> Condition::compile(std::string_view name, std::string_view key, const std::vector<std::string>& values,
                                     bool variables) {
  constexpr std::string_view kIfExists = "IfExists";
  Condition out;
  out.key_ = to_lower(key);
  if (key.find(':') == std::string_view::npos) return not_a(key, "a condition key");
  std::string_view rest = name;
  if (take_prefix(rest, "ForAllValues:")) out.quantifier_ = Quantifier::all;
  else if (take_prefix(rest, "ForAnyValue:")) out.quantifier_ = Quantifier::any;
  if (rest.ends_with(kIfExists)) {
    out.if_exists_ = true;
    rest.remove_suffix(kIfExists.size());
  }
  const auto is_named = [&](const Operator& candidate) { return candidate.name == rest; };
  const auto found = std::find_if(std::begin(kOperators), std::end(kOperators), is_named);
  const bool exists = found != std::end(kOperators) &&
                      (found->type != Type::presence || (!out.if_exists_ && out.quantifier_ == Quantifier::none));
  if (!exists) return not_a(name, "a condition operator");
  out.operator_ = found;
  if (values.empty()) return Error(Errc::invalid, "there is no value to compare with");
  for (const std::string& value : values) TRY_OK(out.add(value, variables));
  return out;
}

Result<void> Condition::add(std::string_view value, bool variables) {
  std::optional<double> number;
  switch (operator_->type) {
    case Type::text:
    case Type::arn: {
      Pattern::Syntax syntax = operator_->syntax;
      syntax.variables = syntax.variables && variables;
      if (operator_->name == "BinaryEquals" && !base64_decode(value)) return not_a(value, "base64");
      // A request's value is BUCKET/KEY, with or without a leading slash in its header.
      if (key_ == "s3:x-amz-copy-source") take_prefix(value, "/");
      TRY(auto pattern, Pattern::compile(value, syntax));
      patterns_.push_back(std::move(pattern));
      return {};
    }
    case Type::address: {
      const auto range = parse_address_range(value);
      if (!range) return not_a(value, "an address or a range of addresses");
      ranges_.push_back(*range);
      return {};
    }
    case Type::number:
      if (!(number = parse_number(value))) return not_a(value, "a number");
      break;
    case Type::date:
      if (!(number = parse_date(value))) return not_a(value, "a date");
      break;
    case Type::boolean:
    case Type::presence:
      if (!(number = parse_boolean(value))) return not_a(value, "true or false");
      break;
  }
  numbers_.push_back(*number);
  return {};
}

bool Condition::matches_number(double value) const {
  return std::any_of(numbers_.begin(), numbers_.end(), [&](double bound) {
    switch (operator_->order) {
      case Order::equal: return value == bound;
      case Order::less: return value < bound;
      case Order::less_or_equal: return value <= bound;
      case Order::greater: return value > bound;
      case Order::greater_or_equal: break;
    }
    return value >= bound;
  });
}

Match Condition::matches(const std::string& value, const Facts& facts, bool skips_literals) const {
  const auto answer = [](bool yes) { return yes ? Match::yes : Match::no; };
  const auto compare = [&](std::optional<double> number) { return answer(number && matches_number(*number)); };
  switch (operator_->type) {
    case Type::number: return compare(parse_number(value));
    case Type::date: return compare(parse_date(value));
    case Type::boolean: return compare(parse_boolean(value));
    case Type::address: {
      const auto address = parse_address_range(value);
      return answer(address && std::any_of(ranges_.begin(), ranges_.end(),
                                           [&](const AddressRange& range) { return range.contains(*address); }));
    }
    case Type::text:
    case Type::arn:
    case Type::presence: break;
  }
  const std::string text = operator_->syntax.ignores_case ? to_lower(value) : value;
  Match out = Match::no;
  for (const Pattern& pattern : patterns_) {
    if (skips_literals && pattern.literal() != nullptr) continue;
    const auto match = [&](std::string_view spelling) {
      return operator_->type == Type::arn ? pattern.match_arn(spelling, facts) : pattern.match(spelling, facts);
    };
    Match one = match(text);
    if (one == Match::no && pattern.has_account_number()) one = match(numbered(key_, text));
    if (one == Match::yes) return one;
    if (one == Match::unknown) out = one;
  }
  return out;
}

Match Condition::matches_person(const std::string& value, const Facts& facts, std::span<const std::string> names,
                                bool limits) const {
  const auto is_same = [this](std::string_view written, const std::string& own) {
    const std::string text = operator_->syntax.ignores_case ? to_lower(own) : own;
    return written == text || (mentions_account_number(written) && written == numbered(key_, text));
  };
  for (const Pattern& pattern : patterns_) {
    if (pattern.literal() == nullptr) continue;
    const std::string_view written = *pattern.literal();
    if (limits && is_same(written.substr(0, written.rfind('#')), value)) return Match::yes;
    for (const std::string& arn : names) {
      const std::string own = key_ == "aws:username" ? arn.substr(arn.rfind('/') + 1) : arn;
      if (is_user_or_role(arn) && is_same(written, own)) return Match::yes;
    }
  }
  return matches(value, facts, !limits);
}

bool Condition::holds(const Facts& facts, bool denies, std::span<const std::string> names) const {
  const Values values = facts.find(key_);
  if (operator_->type == Type::presence) return matches_number(values.empty() ? 1 : 0);
  if (values.empty()) {
    if (if_exists_ || quantifier_ == Quantifier::all) return true;
    return quantifier_ == Quantifier::none && operator_->negated;
  }
  // Nobody gets around a denial, or into a permission, by a value that is too long to be looked at.
  const auto is_too_long = [](const std::string& value) { return value.size() > kComparedBytesMax; };
  if (std::any_of(values.begin(), values.end(), is_too_long)) return denies;
  const auto passes = [&](const std::string& value) {
    const bool is_person = !names.empty() && (key_ == "aws:username" ? names.front().find(":user/") != std::string::npos
                                                                     : key_ == "aws:principalarn" && is_user_or_role(value));
    const Match match = is_person ? matches_person(value, facts, names, denies != operator_->negated) : matches(value, facts);
    if (match == Match::unknown) return operator_->negated && denies;
    return (match == Match::yes) != operator_->negated;
  };
  // Without a quantifier several values count as one set: one in common is a match, and its opposite is none in common.
  const bool all = quantifier_ == Quantifier::all || (quantifier_ == Quantifier::none && operator_->negated);
  return all ? std::all_of(values.begin(), values.end(), passes) : std::any_of(values.begin(), values.end(), passes);
}

bool Condition::depends_on_caller() const {
  constexpr std::string_view kRequestKeys[] = {"aws:currenttime",     "aws:epochtime", "aws:referer",
                                               "aws:securetransport", "aws:sourceip",  "aws:useragent"};
  const bool is_about_request = key_.starts_with("s3:") || std::ranges::count(kRequestKeys, key_) != 0;
  return !is_about_request || std::ranges::any_of(patterns_, &Pattern::has_variables);
}

bool Condition::narrows() const {
  if (operator_->negated || if_exists_ || quantifier_ == Quantifier::all) return false;
  if (operator_->type == Type::address) {
    return key_ == "aws:sourceip" && std::all_of(ranges_.begin(), ranges_.end(), [](const AddressRange& range) {
             const AddressRange mapped = *parse_address_range("0.0.0.0/0");
             return range.bits >= (mapped.contains(range) ? AddressRange::kMappedBits + kNarrowBitsV4 : kNarrowBitsV6);
           });
  }
  return std::find(std::begin(kNarrowingKeys), std::end(kNarrowingKeys), key_) != std::end(kNarrowingKeys) &&
         !patterns_.empty() &&
         std::all_of(patterns_.begin(), patterns_.end(), [](const Pattern& pattern) { return pattern.literal() != nullptr; });
}

}  // namespace gabion::gateway::policy
