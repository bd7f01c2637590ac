// The tray's texts are written in English and Simplified Chinese where they are used. For the main thread.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace gabion::sync::tray {

// By the desktop's language.
bool prefers_chinese();

template <class... Values>
std::string tr(std::string_view english, std::string_view chinese, const Values&... values) {
  return fmt::format(fmt::runtime(prefers_chinese() ? chinese : english), values...);
}

// A name on one line, without control characters and without those that change the direction of text.
std::string one_line(const std::string& text);
// As the desktop writes it: on Linux, with "~" for the home folder.
std::string short_path(const std::string& path);
// Of a path in a synced folder.
std::string path_on_drive(const std::string& path);
std::string size_text(std::uint64_t bytes);
std::string local_time_text(const std::string& iso);

}  // namespace gabion::sync::tray
