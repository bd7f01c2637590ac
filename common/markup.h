// Escaping for HTML and XML. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gabion {

// Safe as element content and inside a quoted attribute. Control characters become U+FFFD.
inline std::string escape_markup(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += static_cast<unsigned char>(c) < ' ' ? std::string_view("\xef\xbf\xbd") : std::string_view(&c, 1);
    }
  }
  return out;
}

}  // namespace gabion
