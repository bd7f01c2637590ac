#include "common/link_token_filter.h"

#include <algorithm>
#include <utility>

namespace gabion {
namespace {

// A token has letters and digits. The rest of a part that is shorter than kHiddenWordMin cannot be guessed.
constexpr std::size_t kLinkTokenLength = 22, kHiddenWordMin = 12;

int escape_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const int lower = c | 0x20;
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

// Reads the character at `at`, which may be percent-encoded any number of times.
char read_unescaped(std::string_view text, std::size_t& at) {
  char c = text[at++];
  while (c == '%' && at + 2 <= text.size() && escape_digit(text[at]) >= 0 && escape_digit(text[at + 1]) >= 0) {
    c = static_cast<char>(escape_digit(text[at]) * 16 + escape_digit(text[at + 1]));
    at += 2;
  }
  return c;
}

bool is_token_character(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

// A run of letters, digits and underscores.
struct LoggedWord {
  std::size_t end = 0;   // in the text
  std::size_t next = 0;  // after the character that ends it
  std::string decoded;
};

LoggedWord read_logged_word(std::string_view text, std::size_t at) {
  LoggedWord out;
  for (out.end = out.next = at; out.next < text.size(); out.end = out.next) {
    const char c = read_unescaped(text, out.next);
    if (c != '_' && !is_token_character(c)) break;
    out.decoded.push_back(c);
  }
  return out;
}

bool may_have_link_marker(std::string_view text) {
  return text.find('%') != std::string_view::npos || text.find("_s") != std::string_view::npos ||
         text.find("_S") != std::string_view::npos;
}

}  // namespace

void LinkTokenFilter::expect_token_at_start_of(std::string_view text) {
  const std::string word = read_logged_word(text, std::min(text.find_first_not_of('/'), text.size())).decoded;
  // The names of S3 buckets have no capitals, and tokens none of these characters.
  is_armed_ |= word.size() == kLinkTokenLength && word.find_first_of("_0OIl") == std::string::npos &&
               std::ranges::any_of(word, [](char c) { return c >= 'A' && c <= 'Z'; });
}

std::string_view LinkTokenFilter::operator()(std::string_view text) {
  if (!is_armed_ && !may_have_link_marker(text)) return text;
  std::string out;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size();) {
    const LoggedWord word = read_logged_word(text, at);
    const std::string& seen = word.decoded;
    const bool lacks_slash = seen.size() == 2 + kLinkTokenLength && seen.rfind('_') == 0;
    is_armed_ |= (seen.starts_with("_s") || seen.starts_with("_S")) && (seen.size() == 2 || lacks_slash);
    // Ids are hexadecimal, which tokens are not.
    if (is_armed_ && seen.size() >= kHiddenWordMin && seen.find_first_not_of("0123456789abcdef") != std::string::npos) {
      out.append(text.substr(copied, at - copied)).append(kHidden);
      copied = word.end;
    }
    at = word.next;
  }
  if (copied == 0) return text;
  out.append(text.substr(copied));
  return filtered_.emplace_front(std::move(out));
}

}  // namespace gabion
