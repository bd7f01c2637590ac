#include "common/characters.h"

#include <fmt/format.h>

#include <cstdint>

#include "common/encoding.h"

namespace gabion {

bool Character::is_control() const {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

bool Character::is_xml() const {
  return valid && (code >= 0x20 || code == '\t' || code == '\n' || code == '\r') && code != 0xfffe && code != 0xffff;
}

Character first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) return {lead, 1, true};
  const std::size_t bytes = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (!is_valid_utf8(text.substr(0, bytes))) return {};
  char32_t code = lead & (0x7fu >> bytes);
  for (const char c : text.substr(1, bytes - 1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3fu);
  return {code, bytes, true};
}

std::string xml_characters(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character next = first_character(text);
    out += next.is_xml() ? text.substr(0, next.bytes) : kReplacementCharacter;
    text.remove_prefix(next.bytes);
  }
  return out;
}

std::string printable_json(std::string_view json) {
  std::string out;
  while (!json.empty()) {
    const Character next = first_character(json);
    const bool escaped = !next.valid || (next.code >= 0x7f && next.is_control());
    out += escaped ? fmt::format("\\u{:04x}", static_cast<std::uint32_t>(next.code)) : std::string(json.substr(0, next.bytes));
    json.remove_prefix(next.bytes);
  }
  return out;
}

}  // namespace gabion
