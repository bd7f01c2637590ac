#include "metadata/state/name_matcher.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>

#include "common/text.h"

namespace gabion::metadata {
namespace {

void fold_name(std::string_view text, std::string& out) {
  out.assign(text);
  unsigned char all = 0;
  for (char& c : out) {
    all |= static_cast<unsigned char>(c);
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  if (all < 0x80) return;
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags
  const auto options = static_cast<utf8proc_option_t>(UTF8PROC_COMPAT | UTF8PROC_COMPOSE | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE |
                                                      UTF8PROC_STRIPMARK);
  utf8proc_uint8_t* folded = nullptr;
  const utf8proc_ssize_t length = utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                               static_cast<utf8proc_ssize_t>(text.size()), &folded, options);
  out.clear();
  if (length > 0) out.assign(reinterpret_cast<const char*>(folded), static_cast<std::size_t>(length));
  std::free(folded);
}

bool continues_character(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

// Removes the end of `name` if `piece` matches it.
bool strip_piece(std::string_view& name, std::string_view piece) {
  std::size_t end = name.size();
  for (auto wanted = piece.rbegin(); wanted != piece.rend(); ++wanted) {
    if (end == 0 || (*wanted != '?' && *wanted != name[end - 1])) return false;
    --end;
    while (*wanted == '?' && end > 0 && continues_character(name[end])) --end;
  }
  name = name.substr(0, end);
  return true;
}

// Removes the last occurrence of `piece`, and all that follows it.
bool strip_from_piece(std::string_view& name, std::string_view piece) {
  while (!strip_piece(name, piece)) {
    if (!strip_piece(name, "?")) return false;
  }
  return true;
}

}  // namespace

NameMatcher::Pattern::Pattern(std::string_view text) : only_folders(text.ends_with('/')) {
  if (only_folders) text.remove_suffix(1);
  const std::size_t star = text.rfind('*');
  if (star != std::string_view::npos && text.substr(star + 1).starts_with('.') && !text.ends_with('.')) {
    extension = text.substr(star + 1);
    text = text.substr(0, star);
  }
  for (const std::string_view piece : split(text, '*')) {
    if (!piece.empty()) pieces.emplace_back(piece);
  }
}

bool NameMatcher::Pattern::matches(std::string_view name, bool is_folder) const {
  if ((only_folders && !is_folder) || !strip_piece(name, extension)) return false;
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    if (!strip_from_piece(name, *piece)) return false;
  }
  return true;
}

NameMatcher::NameMatcher(std::string_view query) {
  fold_name(query, query_);
  if (query_.find_first_of(" |*?/") == std::string::npos) return;  // one plain word needs only the faster literal search
  for (const std::string_view word : split(query_, ' ')) {
    std::vector<Pattern> patterns;
    for (const std::string_view text : split(word, '|')) {
      if (!text.empty()) patterns.emplace_back(text);
    }
    if (!patterns.empty()) words_.push_back(std::move(patterns));
  }
}

bool NameMatcher::matches(std::string_view name) {
  const bool is_folder = name.ends_with('/');
  if (is_folder) name.remove_suffix(1);
  fold_name(name, name_);
  if (!query_.empty() && name_.find(query_) != std::string::npos) return true;
  const auto fits = [&](const Pattern& pattern) { return pattern.matches(name_, is_folder); };
  missing_.clear();
  for (std::size_t word = 0; word < words_.size(); ++word) {
    if (std::ranges::none_of(words_[word], fits)) missing_.push_back(word);
  }
  return !words_.empty() && missing_.empty();
}

bool NameMatcher::matches_rest(std::string_view folder_path) {
  fold_name(folder_path, name_);
  const auto fits = [&](const Pattern& pattern) { return pattern.extension.empty() && pattern.matches(name_, false); };
  return std::ranges::all_of(missing_, [&](std::size_t word) { return std::ranges::any_of(words_[word], fits); });
}

}  // namespace gabion::metadata
