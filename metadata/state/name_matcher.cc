#include "metadata/state/name_matcher.h"

#include <utf8proc.h>

#include <cstdlib>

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

}  // namespace

NameMatcher::NameMatcher(std::string_view text) { fold_name(text, wanted_); }

bool NameMatcher::matches(std::string_view name) {
  fold_name(name, name_);
  return !wanted_.empty() && name_.find(wanted_) != std::string::npos;
}

}  // namespace gabion::metadata
