#include "gateway/policy/pattern.h"

#include <string.h>  // memmem

#include <algorithm>

#include "common/text.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::policy {
namespace {

constexpr char kMany = '\xff';
constexpr char kOne = '\xfe';
constexpr std::string_view kWildcards = "\xff\xfe";
constexpr std::size_t kNone = std::string_view::npos;

bool continues_character(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

// Where `piece`, which has no kMany, ends in `text` when it begins at `at`; kNone when it is not there.
std::size_t match_forward(std::string_view piece, std::string_view text, std::size_t at) {
  for (const char c : piece) {
    if (at == text.size()) return kNone;
    if (c != kOne) {
      if (text[at++] != c) return kNone;
      continue;
    }
    ++at;
    while (at < text.size() && continues_character(text[at])) ++at;
  }
  return at;
}

// The same from the end: where it begins.
std::size_t match_backward(std::string_view piece, std::string_view text) {
  std::size_t at = text.size();
  for (auto c = piece.rbegin(); c != piece.rend(); ++c) {
    if (at == 0) return kNone;
    --at;
    if (*c != kOne) {
      if (text[at] != *c) return kNone;
      continue;
    }
    while (at > 0 && continues_character(text[at])) --at;
  }
  return at;
}

// Where the first occurrence of `piece` from `at` on ends. All places where it could begin are followed at once, with a bit for
// each byte of the piece that is set while the text fits up to there: one pass, however the text repeats itself.
std::size_t find_end_with_one(std::string_view piece, std::string_view text, std::size_t at) {
  constexpr std::size_t kBits = 64;
  if (piece.size() > text.size() - at) return kNone;
  const std::size_t words = (piece.size() + kBits - 1) / kBits;
  std::vector<std::uint64_t> fits(256 * words);  // for each byte the places in the piece that have it
  std::vector<std::uint64_t> ones(words);        // the places of kOne
  for (std::size_t i = 0; i < piece.size(); ++i) {
    auto& places = piece[i] == kOne ? ones[i / kBits] : fits[static_cast<unsigned char>(piece[i]) * words + i / kBits];
    places |= std::uint64_t{1} << i % kBits;
  }
  const std::uint64_t last = std::uint64_t{1} << (piece.size() - 1) % kBits;
  std::vector<std::uint64_t> reached(words);
  for (; at < text.size(); ++at) {
    const bool continues = continues_character(text[at]);
    const std::uint64_t* const fit = fits.data() + static_cast<unsigned char>(text[at]) * words;
    std::uint64_t carry = 1;  // the piece may begin here
    for (std::size_t i = 0; i < words; ++i) {
      const std::uint64_t before = reached[i];
      const std::uint64_t next = before << 1 | carry;
      // kOne takes the first byte of a character and stays for the others.
      reached[i] = (next & fit[i]) | ((continues ? before : next) & ones[i]);
      carry = before >> (kBits - 1);
    }
    if (reached.back() & last) return at + 1;
  }
  return kNone;
}

// The same for any piece. memmem() is linear.
std::size_t find_end(std::string_view piece, std::string_view text, std::size_t at) {
  if (piece.find(kOne) != kNone) return find_end_with_one(piece, text, at);
  const void* found = memmem(text.data() + at, text.size() - at, piece.data(), piece.size());
  return found ? static_cast<std::size_t>(static_cast<const char*>(found) - text.data()) + piece.size() : kNone;
}

// What is before the first kMany begins the text, what is behind the last one ends it, and the pieces between them are found from
// left to right: the leftmost place leaves the most for the rest, so nothing is ever tried twice.
bool match_text(std::string_view pattern, std::string_view text) {
  std::size_t star = pattern.find(kMany);
  std::size_t at = match_forward(pattern.substr(0, star), text, 0);
  if (at == kNone) return false;
  if (star == kNone) return at == text.size();
  const std::size_t last = pattern.rfind(kMany);
  const std::size_t tail = match_backward(pattern.substr(last + 1), text);
  if (tail == kNone || tail < at) return false;
  text = text.substr(0, tail);
  while (star != last) {
    const std::size_t next = pattern.find(kMany, star + 1);
    at = find_end(pattern.substr(star + 1, next - star - 1), text, at);
    if (at == kNone) return false;
    star = next;
  }
  return true;
}

// Cuts the next part of an ARN from `rest`; the sixth is all that is left.
std::string_view next_part(std::string_view& rest, int index) {
  const std::size_t colon = index < 5 ? rest.find(':') : kNone;
  const std::string_view part = rest.substr(0, colon);
  rest = colon == kNone ? std::string_view() : rest.substr(colon + 1);
  return part;
}

bool match_parts(std::string_view pattern, std::string_view text) {
  if (std::count(text.begin(), text.end(), ':') < 5) return false;
  for (int i = 0; i < 6; ++i) {
    const bool is_last = i == 5 || pattern.find(':') == kNone;
    const std::string_view expected = next_part(pattern, i);
    if (is_last && i < 5) return expected.ends_with(kMany) && match_text(expected, text);
    if (!match_text(expected, next_part(text, i))) return false;
  }
  return true;
}

}  // namespace

bool matches_wildcards(std::string_view pattern, std::string_view text) {
  const auto compiled = Pattern::compile(pattern, {.variables = false});
  return compiled && compiled->match(text, ListedFacts()) == Match::yes;
}

Result<Pattern> Pattern::compile(std::string_view text, Syntax syntax) {
  Pattern out;
  out.ignores_case_ = syntax.ignores_case;
  while (!text.empty()) {
    if (syntax.variables && text.starts_with("${")) {
      const std::size_t end = text.find('}');
      if (end == kNone) return Error(Errc::invalid, "a variable that begins with ${ has no }");
      TRY_OK(out.add_variable(text.substr(2, end - 2), syntax));
      text.remove_prefix(end + 1);
      continue;
    }
    const bool wildcard = syntax.wildcards && (text.front() == '*' || text.front() == '?');
    if (wildcard) out.is_literal_ = false;
    out.text_.push_back(!wildcard ? text.front() : text.front() == '*' ? kMany : kOne);
    text.remove_prefix(1);
  }
  if (syntax.ignores_case) out.text_ = to_lower(out.text_);
  const std::string& made = out.text_;
  out.has_account_number_ = mentions_account_number(made);
  out.is_prefix_ = out.variables_.empty() && made.ends_with(kMany) && made.find_first_of(kWildcards) + 1 == made.size();
  return out;
}

Result<void> Pattern::add_variable(std::string_view inside, const Syntax& syntax) {
  if (inside == "*" || inside == "?" || inside == "$") {
    text_.append(inside);
    return {};
  }
  Variable variable;
  variable.at = text_.size();
  const std::size_t comma = inside.find(',');
  variable.key = to_lower(trim(inside.substr(0, comma)));
  if (variable.key.find(':') == kNone) return Error(Errc::invalid, "'" + std::string(inside) + "' is not the name of a variable");
  if (comma != kNone) {
    const std::string_view quoted = trim(inside.substr(comma + 1));
    if (quoted.size() < 2 || quoted.front() != '\'' || quoted.back() != '\'') {
      return Error(Errc::invalid, "the default of the variable " + variable.key + " must be in single quotes");
    }
    const std::string_view value = quoted.substr(1, quoted.size() - 2);
    variable.otherwise = syntax.ignores_case ? to_lower(value) : std::string(value);
  }
  variables_.push_back(std::move(variable));
  is_literal_ = false;
  return {};
}

std::optional<std::string> Pattern::resolve(const Facts& facts) const {
  std::string out;
  std::size_t from = 0;
  for (const Variable& variable : variables_) {
    out.append(text_, from, variable.at - from);
    from = variable.at;
    const Values values = facts.find(variable.key);
    const bool is_list = values.size() > 1 && variable.key != "aws:userid";  // a root has two spellings of it
    if (is_list || (values.empty() && !variable.otherwise)) return std::nullopt;
    const std::string& value = values.empty() ? *variable.otherwise : values.front();
    // Wildcards in a value are text. Bytes that mean one here are not.
    if (value.find_first_of(kWildcards) != kNone) return std::nullopt;
    // Nothing that is compared could match the whole of it.
    if (value.size() > kComparedBytesMax || out.size() > text_.size() + kComparedBytesMax) return std::nullopt;
    out.append(ignores_case_ ? to_lower(value) : value);
  }
  return out.append(text_, from);
}

Match Pattern::match(std::string_view text, const Facts& facts) const {
  if (is_literal_) return text == text_ ? Match::yes : Match::no;
  if (is_prefix_) return text.starts_with(std::string_view(text_).substr(0, text_.size() - 1)) ? Match::yes : Match::no;
  if (variables_.empty()) return match_text(text_, text) ? Match::yes : Match::no;
  const auto resolved = resolve(facts);
  if (!resolved) return Match::unknown;
  return match_text(*resolved, text) ? Match::yes : Match::no;
}

Match Pattern::match_below(std::string_view prefix, Extent extent, const Facts& facts) const {
  const auto pattern = resolve(facts);
  if (!pattern) return Match::unknown;
  if (extent == Extent::all) return pattern->ends_with(kMany) && match_text(*pattern, prefix) ? Match::yes : Match::no;
  std::size_t at = 0;
  for (const char c : *pattern) {
    if (c == kMany || at == prefix.size()) return Match::yes;
    at = match_forward({&c, 1}, prefix, at);
    if (at == kNone) return Match::no;
  }
  return at == prefix.size() ? Match::yes : Match::no;
}

Match Pattern::match_arn(std::string_view text, const Facts& facts) const {
  if (variables_.empty()) return match_parts(text_, text) ? Match::yes : Match::no;
  const auto resolved = resolve(facts);
  if (!resolved) return Match::unknown;
  return match_parts(*resolved, text) ? Match::yes : Match::no;
}

}  // namespace gabion::gateway::policy
