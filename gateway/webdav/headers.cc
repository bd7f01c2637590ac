#include "gateway/webdav/headers.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::webdav {
namespace {

std::string_view without_white_space(std::string_view text) {
  constexpr std::string_view kWhite = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kWhite), text.size()));
  return text.substr(0, text.find_last_not_of(kWhite) + 1);
}

// Removes the word, in any case, and the blanks after it.
bool take_word(std::string_view& text, std::string_view word) {
  if (!equals_ignoring_case(text.substr(0, word.size()), word)) return false;
  text = trim(text.substr(word.size()));
  return true;
}

// Removes everything up to `end` and returns it; empty if there is no such end.
std::string_view take_until(std::string_view& text, char end) {
  const auto at = text.find(end);
  if (at == std::string_view::npos) return {};
  const std::string_view taken = trim(text.substr(0, at));
  text = trim(text.substr(at + 1));
  return taken;
}

// Clients leave the angle brackets out, or add theirs to those of the Lock-Token header. Empty if there is no token.
std::string_view take_token(std::string_view& text) {
  if (take_word(text, "<<")) {
    const std::string_view token = take_until(text, '>');
    return take_word(text, ">") ? token : std::string_view();
  }
  if (take_word(text, "<")) return take_until(text, '>');
  const std::string_view token = text.substr(0, text.find_first_of(" \t()<>[]"));
  text = trim(text.substr(token.size()));
  return token.find(':') == std::string_view::npos ? std::string_view() : token;
}

std::optional<IfCondition> take_condition(std::string_view& text) {
  IfCondition condition;
  condition.negated = take_word(text, "Not");
  condition.is_etag = take_word(text, "[");
  condition.value = condition.is_etag ? take_until(text, ']') : take_token(text);
  if (condition.value.empty()) return std::nullopt;
  return condition;
}

}  // namespace

Outcome<Depth> parse_depth(std::string_view value) {
  if (value == "0") return Depth::zero;
  if (value == "1") return Depth::one;
  if (value.empty() || equals_ignoring_case(value, "infinity")) return Depth::infinity;
  return bad_request("Depth must be 0, 1 or infinity.");
}

Outcome<bool> parse_overwrite(std::string_view value) {
  if (value.empty() || equals_ignoring_case(value, "T")) return true;
  if (equals_ignoring_case(value, "F")) return false;
  return bad_request("Overwrite must be T or F.");
}

std::uint64_t parse_timeout(std::string_view value) {
  std::string_view first = trim(value.substr(0, value.find(',')));
  const auto seconds = take_word(first, "Second-") ? parse_u64(first) : std::nullopt;
  return std::clamp<std::uint64_t>(seconds.value_or(kLockSecondsMax), 1, kLockSecondsMax);
}

std::optional<BasicCredentials> parse_basic(std::string_view authorization) {
  if (!take_word(authorization, "Basic ")) return std::nullopt;
  const std::string decoded = base64_decode(authorization).value_or("");
  const std::string_view pair = decoded;
  const auto colon = pair.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  return BasicCredentials{std::string(without_white_space(pair.substr(0, colon))),
                          std::string(without_white_space(pair.substr(colon + 1)))};
}

bool lists_etag(std::string_view value, std::string_view etag, bool accepts_weak) {
  if (value == "*") return true;
  return !etag.empty() && std::ranges::any_of(split(value, ','), [&](std::string_view item) {
    item = trim(item);
    if (take_word(item, "W/") && !accepts_weak) return false;
    if (item.size() >= 2 && item.starts_with('"') && item.ends_with('"')) item = item.substr(1, item.size() - 2);
    return item == etag;
  });
}

std::string_view parse_lock_token(std::string_view value) {
  constexpr std::string_view kAround = " \t()<>";
  value.remove_prefix(std::min(value.find_first_not_of(kAround), value.size()));
  return value.substr(0, value.find_last_not_of(kAround) + 1);
}

Outcome<std::vector<IfList>> parse_if(std::string_view value) {
  const auto malformed = [] { return bad_request("The If header is malformed."); };
  std::vector<IfList> lists;
  // A token alone stands for a list of it.
  if (const std::string_view token = parse_lock_token(value);
      token.starts_with(kLockTokenScheme) && value.find_first_of(" ()") == std::string_view::npos) {
    lists.emplace_back().conditions.emplace_back().value = token;
    return lists;
  }
  std::string_view url;
  std::size_t etags = 0;
  for (value = trim(value); !value.empty();) {
    if (take_word(value, "<")) {
      url = take_until(value, '>');
      if (url.empty()) return malformed();
    }
    if (!take_word(value, "(")) return malformed();
    IfList& list = lists.emplace_back();
    list.url = url;
    do {
      auto condition = take_condition(value);
      if (!condition) return malformed();
      if (condition->is_etag && ++etags > kIfEtagsMax) {
        return bad_request(fmt::format("The If header can have at most {} entity tags.", kIfEtagsMax));
      }
      list.conditions.push_back(*std::move(condition));
    } while (!take_word(value, ")"));
  }
  return lists;
}

}  // namespace gabion::gateway::webdav
