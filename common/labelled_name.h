// Names for a file that has to stand beside another one of the same name. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace gabion {

// At most `bytes` of UTF-8 text, without cutting a character.
inline std::string_view cut_utf8(std::string_view text, std::size_t bytes) {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xC0) == 0x80) --bytes;
  return text.substr(0, bytes);
}

// "report.txt" with the label "old" gives "report (old).txt", and "x.tar.gz" gives "x (old).tar.gz". A long name is shortened so
// that the result has at most 255 bytes.
inline std::string labelled_name(std::string_view name, bool is_folder, std::string_view label) {
  constexpr std::size_t kBytesMax = 255, kExtensionBytesMax = 16;
  constexpr std::string_view kTar = ".tar";
  const std::size_t dot = is_folder ? 0 : name.rfind('.');
  const bool has_extension = dot != 0 && dot != std::string_view::npos && name.size() - dot <= kExtensionBytesMax;
  std::string_view stem = has_extension ? name.substr(0, dot) : name;
  if (has_extension && stem.size() > kTar.size() && (stem.ends_with(kTar) || stem.ends_with(".TAR")))
    stem.remove_suffix(kTar.size());
  const std::string tail = std::string(" (").append(label).append(")").append(name.substr(stem.size()));
  return std::string(cut_utf8(stem, kBytesMax - tail.size())) + tail;
}

}  // namespace gabion
