#include "client/sync/tray/texts.h"
#include "client/sync/platform/system.h"
#include "client/sync/platform/windows/win32.h"
#include "common/text.h"

namespace gabion::sync::tray {

bool prefers_chinese() {
  const LANGID language = GetUserDefaultUILanguage();
  return language == MAKELANGID(LANG_CHINESE, SUBLANG_CHINESE_SIMPLIFIED) ||
         language == MAKELANGID(LANG_CHINESE, SUBLANG_CHINESE_SINGAPORE);
}

std::string one_line(const std::string& text) {
  std::wstring line = wide(text);
  for (wchar_t& c : line) {
    if (c < 0x20 || (c >= 0x7F && c < 0xA0) || (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069)) c = L'\uFFFD';
  }
  return narrow(line);
}

std::string short_path(const std::string& path) { return one_line(narrow(with_backslashes(path))); }

std::string path_on_drive(const std::string& path) { return local_spelling(path); }

std::string size_text(std::uint64_t bytes) { return format_size(bytes); }

std::string local_time_text(const std::string& iso) {
  const std::tm at = local_calendar(static_cast<std::time_t>(parse_iso_date(iso).value_or(0) / 1'000'000));
  return fmt::format("{}-{:02}-{:02} {:02}:{:02}", at.tm_year + 1900, at.tm_mon + 1, at.tm_mday, at.tm_hour, at.tm_min);
}

}  // namespace gabion::sync::tray
