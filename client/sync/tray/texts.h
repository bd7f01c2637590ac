// The tray's texts are written in English and Simplified Chinese where they are used. For the main thread.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace gabion::sync::tray {

// By LANGUAGE and the locale.
bool prefers_chinese();

template <class... Values>
std::string tr(std::string_view english, std::string_view chinese, const Values&... values) {
  return fmt::format(fmt::runtime(prefers_chinese() ? chinese : english), values...);
}

// A name on one line, without control characters and without those that change the direction of text.
std::string one_line(const std::string& text);
// With "~" for the home folder.
std::string short_path(const std::string& path);

}  // namespace gabion::sync::tray
