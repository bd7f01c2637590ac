// Between UTF-8 and std::filesystem::path. On Windows, the implicit conversion garbles all but ASCII. Pure functions.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace gabion::sync {

inline std::filesystem::path file_path(std::string_view text) { return std::u8string(text.begin(), text.end()); }

// With '/' between the names.
inline std::string path_text(const std::filesystem::path& path) {
  const std::u8string text = path.generic_u8string();
  return {text.begin(), text.end()};
}

}  // namespace gabion::sync
