// The characters of text that should be UTF-8 and may be any bytes. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gabion {

inline constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";

struct Character {
  char32_t code = 0xfffd;
  std::size_t bytes = 1;
  bool valid = false;  // false: one byte that begins no character

  // C0, C1, DEL, and the characters that break a line or reverse the direction of text.
  bool is_control() const;
  // Whether XML 1.0 can hold it. A numeric reference to any other character is an error too.
  bool is_xml() const;
};

// `text` must not be empty.
Character first_character(std::string_view text);
// With U+FFFD in place of everything that XML 1.0 cannot hold.
std::string xml_characters(std::string_view text);
// Equivalent JSON, with \uNNNN for the control characters that JSON allows in strings.
std::string printable_json(std::string_view json);

}  // namespace gabion
