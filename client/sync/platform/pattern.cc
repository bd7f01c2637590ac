#include "client/sync/platform/pattern.h"

#include <algorithm>
#include <array>
#include <utility>

namespace gabion::sync {
namespace {

using ByteSet = std::bitset<256>;

// Each as pairs of a first and a last byte.
constexpr std::array<std::pair<std::string_view, std::string_view>, 12> kNamedClasses{{
    {"alnum", "09AZaz"},
    {"alpha", "AZaz"},
    {"blank", "\t\t  "},
    {"cntrl", "\x01\x1f\x7f\x7f"},
    {"digit", "09"},
    {"graph", "!~"},
    {"lower", "az"},
    {"print", " ~"},
    {"punct", "!/:@[`{~"},
    {"space", "\t\n\r\r  "},
    {"upper", "AZ"},
    {"xdigit", "09AFaf"},
}};

void add_bytes(ByteSet& set, char first, char last) {
  for (unsigned byte = static_cast<unsigned char>(first); byte <= static_cast<unsigned char>(last); ++byte) set.set(byte);
}

char take_byte(std::string_view& text) {
  const char byte = text.front();
  text.remove_prefix(1);
  return byte;
}

// One byte, which a backslash may precede.
std::optional<char> take_literal(std::string_view& text) {
  if (text.starts_with('\\')) text.remove_prefix(1);
  if (text.empty()) return std::nullopt;
  return take_byte(text);
}

// The name in a leading "[:name:]".
std::optional<std::string_view> leading_class_name(std::string_view text) {
  if (!text.starts_with("[:")) return std::nullopt;
  const std::size_t end = text.find(']');
  if (end == std::string_view::npos || end < 3 || text[end - 1] != ':') return std::nullopt;
  return text.substr(2, end - 3);
}

// `text` starts after the '[', and is left after the ']'.
std::optional<ByteSet> take_set(std::string_view& text) {
  const bool is_negated = text.starts_with('!') || text.starts_with('^');
  if (is_negated) text.remove_prefix(1);
  ByteSet set;
  std::optional<char> previous;  // may start a range
  do {
    if (const std::optional<std::string_view> name = leading_class_name(text)) {
      const auto* named = std::ranges::find_if(kNamedClasses, [&](const auto& entry) { return entry.first == *name; });
      if (named == kNamedClasses.end()) return std::nullopt;
      for (std::size_t at = 0; at < named->second.size(); at += 2) add_bytes(set, named->second[at], named->second[at + 1]);
      text.remove_prefix(name->size() + 4);
      previous.reset();
      continue;
    }
    const bool is_range = previous && text.size() > 1 && text[0] == '-' && text[1] != ']';
    if (is_range) text.remove_prefix(1);
    const std::optional<char> byte = take_literal(text);
    if (!byte) return std::nullopt;
    add_bytes(set, is_range ? *previous : *byte, *byte);
    previous = is_range ? std::nullopt : byte;
  } while (!text.starts_with(']'));
  text.remove_prefix(1);
  return is_negated ? ~set : set;
}

}  // namespace

std::optional<Pattern> Pattern::parse(std::string_view text) {
  Pattern pattern;
  pattern.folders_only_ = text.ends_with('/');
  if (pattern.folders_only_) text.remove_suffix(1);
  pattern.anchored_ = text.find('/') != std::string_view::npos;
  if (text.starts_with('/')) text.remove_prefix(1);

  pattern.segments_.emplace_back();
  while (!text.empty()) {
    Segment& segment = pattern.segments_.back();
    if (text.starts_with('*')) {
      const std::size_t stars = std::min(text.find_first_not_of('*'), text.size());
      text.remove_prefix(stars);
      segment.any_folders = pattern.anchored_ && stars > 1 && segment.tokens.empty() && (text.empty() || text.starts_with('/'));
      segment.tokens.push_back(kStar);
    } else if (text.starts_with('?') || text.starts_with('[')) {
      const std::optional<ByteSet> set = take_byte(text) == '?' ? ~ByteSet() : take_set(text);
      if (!set) return std::nullopt;
      segment.tokens.push_back(kFirstSet + static_cast<Token>(pattern.sets_.size()));
      pattern.sets_.push_back(*set);
    } else if (const std::optional<char> byte = take_literal(text); !byte) {
      return std::nullopt;
    } else if (*byte == '/') {
      pattern.segments_.emplace_back();
    } else {
      segment.tokens.push_back(static_cast<unsigned char>(*byte));
    }
  }
  if (std::ranges::any_of(pattern.segments_, [](const Segment& segment) { return segment.tokens.empty(); })) return std::nullopt;
  // "a/**" matches what is inside a, but not a itself.
  if (pattern.segments_.back().any_folders) pattern.segments_.push_back({{kStar}, false});
  return pattern;
}

bool Pattern::accepts(Token token, unsigned char byte) const {
  return token < kStar ? token == byte : sets_[token - kFirstSet][byte];
}

bool Pattern::may_end_with(unsigned char byte) const {
  const Token last = segments_.back().tokens.back();
  return last == kStar || accepts(last, byte);
}

// On a mismatch only the latest star takes one byte more: an earlier one cannot lead to a match that this one cannot.
bool Pattern::matches_name(const Segment& segment, std::string_view name) const {
  const std::vector<Token>& tokens = segment.tokens;
  // What follows the last star is compared first, as most patterns are "*.extension".
  std::size_t end = tokens.size();
  for (; end > 0 && tokens[end - 1] != kStar; --end, name.remove_suffix(1)) {
    if (name.empty() || !accepts(tokens[end - 1], static_cast<unsigned char>(name.back()))) return false;
  }
  if (end == 0) return name.empty();
  std::size_t token = 0;
  std::size_t at = 0;
  std::size_t after_star = 0;
  std::size_t star_end = 0;
  while (token < end) {
    if (tokens[token] == kStar) {
      after_star = ++token;
      star_end = at;
    } else if (at < name.size() && accepts(tokens[token], static_cast<unsigned char>(name[at]))) {
      ++token;
      ++at;
    } else if (after_star > 0 && star_end < name.size()) {
      token = after_star;
      at = ++star_end;
    } else {
      return false;
    }
  }
  return true;
}

// The same method, with "**" for the star and names for bytes.
bool Pattern::matches_path(std::string_view path) const {
  const auto name_at = [&](std::size_t at) { return path.substr(at, path.find('/', at) - at); };
  std::size_t segment = 0;
  std::size_t at = 0;
  std::size_t after_star = 0;
  std::size_t star_end = 0;
  while (at < path.size()) {
    const std::string_view name = name_at(at);
    if (segment < segments_.size() && segments_[segment].any_folders) {
      after_star = ++segment;
      star_end = at;
    } else if (segment < segments_.size() && matches_name(segments_[segment], name)) {
      ++segment;
      at += name.size() + 1;
    } else if (after_star > 0) {
      segment = after_star;
      at = star_end += name_at(star_end).size() + 1;
    } else {
      return false;
    }
  }
  return segment == segments_.size();
}

bool Pattern::matches(std::string_view path, std::string_view name, bool is_folder) const {
  if (folders_only_ && !is_folder) return false;
  return matches_name(segments_.back(), name) && (!anchored_ || matches_path(path));
}

}  // namespace gabion::sync
