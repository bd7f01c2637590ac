#include "common/aside_name.h"

#include <algorithm>
#include <cctype>
#include <string>

#include "common/text.h"

namespace gabion {

bool is_aside_name(std::string_view name, std::string_view aside) {
  if (aside == name) return false;
  // vim, Emacs, sed, patch and macOS: NAME~, NAME.~1~, NAME.bak, NAME.orig, NAME.sb-1a2b
  if (aside.starts_with(name) && (aside[name.size()] == '.' || aside[name.size()] == '~')) return true;
  // Excel: 1A2B3C4D
  constexpr std::size_t kExcelDigits = 8;
  const auto is_digit = [](unsigned char c) { return std::isxdigit(c) != 0; };
  if (aside.size() == kExcelDigits && std::ranges::all_of(aside, is_digit)) return true;
  // Word, LibreOffice, KeePass and AutoCAD: ~WRL0001.tmp, STEM.bak, Backup of STEM.wbk
  const std::string lower = to_lower(aside);
  return lower.ends_with(".tmp") || lower.ends_with(".bak") || lower.ends_with(".wbk") || lower.ends_with(".xlk");
}

}  // namespace gabion
