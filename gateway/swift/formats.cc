#include "gateway/swift/formats.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift {
namespace {

struct MediaRange {
  std::string_view type, subtype;
  int quality = 1000;  // in thousandths

  std::tuple<int, bool, bool> preference() const { return {quality, type != "*", subtype != "*"}; }
  bool matches(std::string_view offered) const {
    const std::size_t slash = offered.find('/');
    return (type == "*" || equals_ignoring_case(type, offered.substr(0, slash))) &&
           (subtype == "*" || equals_ignoring_case(subtype, offered.substr(slash + 1)));
  }
};

// "0.5", "1", and Java's ".2".
std::optional<int> parse_quality(std::string_view text) {
  const std::string_view whole = text.substr(0, text.find('.'));
  if (text.empty() || (!whole.empty() && whole != "0" && whole != "1")) return std::nullopt;
  int quality = whole == "1" ? 1000 : 0;
  int weight = 100;
  for (const char digit : text.substr(std::min(whole.size() + 1, text.size()))) {
    if (digit < '0' || digit > '9') return std::nullopt;
    quality += (digit - '0') * weight;
    weight /= 10;
  }
  return quality;
}

std::optional<MediaRange> parse_media_range(std::string_view text) {
  const auto parts = split(text, ';');
  const std::string_view name = trim(parts.front());
  const auto names = split(name == "*" ? "*/*" : name, '/');
  if (names.size() != 2 || names[0].empty() || names[1].empty()) return std::nullopt;
  MediaRange range{names[0], names[1]};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const std::string_view parameter = trim(parts[i]);
    if (!parameter.starts_with("q=")) continue;
    const auto quality = parse_quality(parameter.substr(2));
    if (!quality) return std::nullopt;
    range.quality = *quality;
  }
  return range;
}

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

Outcome<std::string_view> negotiate(std::string_view accept, std::span<const std::string_view> offered) {
  std::vector<MediaRange> ranges;
  for (const std::string_view item : split(accept, ',')) {
    if (trim(item).empty()) continue;
    const auto range = parse_media_range(item);
    if (!range) return bad_request("Invalid Accept header");
    ranges.push_back(*range);
  }
  if (ranges.empty()) return offered.front();
  const MediaRange* best = nullptr;
  std::string_view chosen;
  for (const MediaRange& range : ranges) {
    const auto type = std::ranges::find_if(offered, [&](std::string_view each) { return range.matches(each); });
    if (range.quality == 0 || type == offered.end() || (best && best->preference() >= range.preference())) continue;
    best = &range;
    chosen = *type;
  }
  if (best) return chosen;
  return Failure(kNotAcceptable, fmt::format("The available formats are {}", fmt::join(offered, ", ")));
}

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
