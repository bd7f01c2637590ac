#include "client/sync/app/terminal.h"

#include <fmt/format.h>

#include <array>
#include <boost/json/serialize.hpp>
#include <ctime>

#include "client/sync/platform/system.h"
#include "common/encoding.h"

namespace gabion::sync::app {
namespace {

constexpr std::size_t kAnswerBytesMax = 4096;

struct Character {
  std::size_t size = 1;
  char32_t code = 0;
  bool is_valid = true;
};

Character first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) return {.code = lead};
  const std::size_t size = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (text.size() < size || !is_valid_utf8(text.substr(0, size))) return {.code = lead, .is_valid = false};
  char32_t code = lead & (0x7fU >> size);
  for (const char byte : text.substr(1, size - 1)) code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  return {.size = size, .code = code};
}

bool is_control(char32_t code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x61c || code == 0x200e || code == 0x200f ||
         (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

std::string escaped(std::string_view text, bool as_json) {
  std::string out;
  while (!text.empty()) {
    const Character next = first_character(text);
    const auto code = static_cast<std::uint32_t>(next.code);
    if (next.is_valid && !is_control(next.code)) {
      out += text.substr(0, next.size);
    } else if (!as_json && next.size == 1) {
      out += fmt::format("\\x{:02x}", code);
    } else {
      out += fmt::format("\\u{:04x}", next.is_valid ? code : 0xfffd);
    }
    text.remove_prefix(next.size);
  }
  return out;
}

}  // namespace

std::string printable(std::string_view text) { return escaped(text, false); }

std::string json_text(const boost::json::value& value) { return escaped(boost::json::serialize(value), true); }

void print_line(std::string_view line, std::FILE* stream) { write_text(printable(line) + '\n', stream); }

void print_error(std::string_view message) { print_line(fmt::format("gabion-sync: {}", message), stderr); }

void print_json(const boost::json::value& value) { write_text(json_text(value) + '\n', stdout); }

std::string counted(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", fmt::group_digits(count), noun, count == 1 ? "" : "s");
}

std::string local_time(WallMicros at) {
  const auto seconds = static_cast<std::time_t>(at / 1'000'000);
  const std::tm parts = local_calendar(seconds);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S", &parts)};
}

Result<std::string> read_answer(std::string_view prompt, Echo echo) {
  std::string line = read_line(prompt, echo, kAnswerBytesMax);
  if (line.size() > kAnswerBytesMax) return Error(Errc::invalid, "A line of the input is longer than 4,096 bytes.");
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

}  // namespace gabion::sync::app
