#include "client/sync/tray/texts.h"

#include <glib.h>

namespace gabion::sync::tray {

bool prefers_chinese() {
  for (const char* const* name = g_get_language_names(); *name != nullptr; ++name) {
    const std::string_view language = *name;
    if (language == "zh_CN" || language == "zh_SG") return true;
    if (language == "en") return false;
  }
  return false;
}

std::string one_line(const std::string& text) {
  g_autofree char* valid = g_utf8_make_valid(text.c_str(), -1);
  std::string line;
  for (const char* at = valid; *at != '\0'; at = g_utf8_next_char(at)) {
    const gunichar c = g_utf8_get_char(at);
    const bool is_hidden = g_unichar_iscntrl(c) || (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
    line += is_hidden ? std::string_view("\uFFFD") : std::string_view(at, g_utf8_next_char(at));
  }
  return line;
}

std::string short_path(const std::string& path) {
  const std::string home = std::string(g_get_home_dir()) + "/";
  return one_line(path.starts_with(home) ? "~/" + path.substr(home.size()) : path);
}

std::string size_text(std::uint64_t bytes) {
  g_autofree char* text = g_format_size_full(bytes, G_FORMAT_SIZE_IEC_UNITS);
  return text;
}

std::string local_time_text(const std::string& iso) {
  g_autoptr(GDateTime) time = g_date_time_new_from_iso8601(iso.c_str(), nullptr);
  g_autoptr(GDateTime) local = time != nullptr ? g_date_time_to_local(time) : nullptr;
  g_autofree char* text = local != nullptr ? g_date_time_format(local, "%Y-%m-%d %H:%M") : nullptr;
  return text != nullptr ? text : "";
}

std::string path_on_drive(const std::string& path) { return path; }

}  // namespace gabion::sync::tray
