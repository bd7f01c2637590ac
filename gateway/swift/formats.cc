#include "gateway/swift/formats.h"

#include <fmt/format.h>

#include <optional>

#include "common/characters.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift {
namespace {

// Appends `text`, with `escape` writing each character for which `is_special` holds.
template <class IsSpecial, class Escape>
void append_escaped(std::string& out, std::string_view text, IsSpecial is_special, Escape escape) {
  std::optional<bool> is_utf8;
  std::size_t written = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte >= 0x80 && !is_utf8) is_utf8 = is_valid_utf8(text);
    if (byte >= 0x80 ? *is_utf8 : !is_special(byte)) continue;
    out.append(text.substr(written, i - written));
    escape(byte);
    written = i + 1;
  }
  out.append(text.substr(written));
}

}  // namespace

void append_json_string(std::string& out, std::string_view text) {
  out.push_back('"');
  append_escaped(
      out, text, [](unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; },
      [&](unsigned char c) {
        if (c == '"' || c == '\\') {
          out.push_back('\\');
          out.push_back(static_cast<char>(c));
        } else {
          fmt::format_to(std::back_inserter(out), "\\u{:04x}", c);
        }
      });
  out.push_back('"');
}

void append_xml_string(std::string& out, std::string_view text) {
  // U+FFFE and U+FFFF are UTF-8 and no XML.
  const std::string replaced = text.find("\xef\xbf") == std::string_view::npos ? std::string() : xml_characters(text);
  if (!replaced.empty()) text = replaced;
  append_escaped(
      out, text, [](unsigned char c) { return c < 0x20 || c == '"' || c == '&' || c == '<' || c == '>'; },
      [&](unsigned char c) {
        switch (c) {
          case '"': out.append("&quot;"); break;
          case '&': out.append("&amp;"); break;
          case '<': out.append("&lt;"); break;
          case '>': out.append("&gt;"); break;
          default:
            const bool is_allowed = c >= 0x80 || c == '\t' || c == '\n' || c == '\r';
            fmt::format_to(std::back_inserter(out), "&#{};", is_allowed ? c : 0xfffd);
        }
      });
}

std::string timestamp_text(WallMicros at) {
  return fmt::format("{:010}.{:05}", at / kMicrosPerSecond, at % kMicrosPerSecond / kTimestampStep);
}

void append_listing_time(std::string& out, WallMicros at) {
  append_iso_date(out, at - at % kMicrosPerSecond);
  out.pop_back();  // leaves ".000" of ".000Z"
  out.append("000");
  const fmt::format_int digits(at % kMicrosPerSecond / kTimestampStep * kTimestampStep);
  out.replace(out.size() - digits.size(), digits.size(), digits.data(), digits.size());
}

WallMicros whole_second(WallMicros at) { return (at + kMicrosPerSecond - kTimestampStep) / kMicrosPerSecond * kMicrosPerSecond; }

}  // namespace gabion::gateway::swift
