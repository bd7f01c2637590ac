#include "gateway/audit/record.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include "common/encoding.h"
#include "common/link_token_filter.h"
#include "common/text.h"

namespace gabion::gateway::audit {
namespace {

constexpr std::string_view kDigits = "0123456789abcdef";
constexpr std::size_t kKeyMax = 1024;
constexpr std::size_t kTextMax = 256;
constexpr std::size_t kSecondSize = std::string_view("2009-10-12T17:50:30").size();
constexpr std::size_t kTimeSize = kSecondSize + std::string_view(".000000Z").size();
constexpr std::uint64_t kMicros = 1'000'000;

// Bytes that stand for themselves.
constexpr auto kPlain = [] {
  std::array<bool, 256> plain{};
  for (unsigned c = 0x20; c < 0x7f; ++c) plain[c] = c != '"' && c != '\\';
  return plain;
}();

// Where a line is put together, as this happens on the thread of each request: room for the longest, and no checks.
class Line {
 public:
  std::string_view text() const { return {start_, static_cast<std::size_t>(at_ - start_)}; }

  template <std::size_t N>
  void put(const char (&literal)[N]) {
    std::memcpy(at_, literal, N - 1);
    at_ += N - 1;
  }
  void put(std::string_view text) {
    std::memcpy(at_, text.data(), text.size());
    at_ += text.size();
  }
  void put_number(std::uint64_t number) { at_ = std::to_chars(at_, at_ + 20, number).ptr; }
  void put_hex(unsigned char byte) {
    *at_++ = kDigits[byte >> 4];
    *at_++ = kDigits[byte & 15];
  }
  // A member with at most `most` bytes of the text, and nothing for an empty one.
  template <std::size_t N>
  void member(const char (&name)[N], std::string_view text, std::size_t most) {
    if (text.empty()) return;
    put(name);
    put_escaped(text.substr(0, most));
    put("\"");
  }
  template <std::size_t N>
  void member(const char (&name)[N], std::uint64_t number) {
    if (number == 0) return;
    put(name);
    put_number(number);
  }

 private:
  void put_escaped(std::string_view text);
  void put_special(std::string_view character);

  static thread_local std::array<char, kLineMax> t_room;
  char* const start_ = t_room.data();
  char* at_ = start_;
};

thread_local std::array<char, kLineMax> Line::t_room;

// How many bytes the character at the front takes; 0 when they are no UTF-8.
std::size_t character_size(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  const std::size_t size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  return size <= text.size() && is_valid_utf8(text.substr(0, size)) ? size : 0;
}

void Line::put_special(std::string_view character) {
  const auto first = static_cast<unsigned char>(character.front());
  if (first == '"') {
    put("\\\"");
  } else if (first == '\\') {
    put("\\\\\\\\");
  } else if (first < 0x20 || first == 0x7f) {
    put("\\u00");
    put_hex(first);
  } else if (first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0) {  // the other control characters
    put("\\u00");
    put_hex(static_cast<unsigned char>(character[1]));
  } else {
    put(character);
  }
}

void Line::put_escaped(std::string_view text) {
  while (!text.empty()) {
    const auto special = std::find_if(text.begin(), text.end(), [](char c) { return !kPlain[static_cast<unsigned char>(c)]; });
    const auto plain = static_cast<std::size_t>(special - text.begin());
    put(text.substr(0, plain));
    text.remove_prefix(plain);
    if (text.empty()) return;
    const std::size_t size = character_size(text);
    if (size == 0) {
      put("\\\\x");
      put_hex(static_cast<unsigned char>(text.front()));
    } else {
      put_special(text.substr(0, size));
    }
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
}

void put_time(Line& line, WallMicros time) {
  // Many records are of the same second.
  thread_local WallMicros t_second = 1;
  thread_local std::string t_text;
  if (time - time % kMicros != t_second) {
    t_second = time - time % kMicros;
    t_text = iso_date(time).substr(0, kSecondSize);
  }
  std::array<char, 8> fraction{'.', '0', '0', '0', '0', '0', '0', 'Z'};
  std::uint64_t rest = time % kMicros;
  for (std::size_t at = 6; rest != 0; --at, rest /= 10) fraction[at] = static_cast<char>('0' + rest % 10);
  line.put(t_text);
  line.put(std::string_view(fraction.data(), fraction.size()));
}

// Takes a text off the front of another.
bool skip(std::string_view& text, std::string_view expected) {
  if (!text.starts_with(expected)) return false;
  text.remove_prefix(expected.size());
  return true;
}

std::optional<std::uint64_t> take_number(std::string_view& text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const auto digits = static_cast<std::size_t>(end - text.data());
  if (error != std::errc() || (digits > 1 && text.front() == '0')) return std::nullopt;
  text.remove_prefix(digits);
  return number;
}

std::optional<WallMicros> take_time(std::string_view& text) {
  if (text.size() < kTimeSize || text[kSecondSize] != '.') return std::nullopt;
  const auto second = parse_iso_date(text.substr(0, kTimeSize));
  const auto fraction = text.substr(kSecondSize + 1, kTimeSize - kSecondSize - 2);
  const auto micros = parse_u64(fraction);
  if (!second || !micros) return std::nullopt;
  text.remove_prefix(kTimeSize);
  return *second + *micros;
}

bool is_hash(std::string_view text) {
  return text.size() == kHashDigits && text.find_first_not_of(kDigits) == std::string_view::npos;
}

// Behind ,"name": where a member begins. A quote inside a text is escaped, so this is found nowhere else.
std::optional<std::string_view> find_value(std::string_view line, std::string_view name) {
  for (auto at = line.find(",\""); at != std::string_view::npos; at = line.find(",\"", at + 1)) {
    std::string_view rest = line.substr(at + 2);
    if (skip(rest, name) && skip(rest, "\":")) return rest;
  }
  return std::nullopt;
}

}  // namespace

void append_place(std::string& out, const Place& place) {
  Line line;
  line.put("{\"node\":\"n");
  line.put_number(static_cast<std::uint32_t>(place.node));
  line.put("\",\"seq\":");
  line.put_number(place.sequence);
  line.put(",\"prev\":\"");
  line.put(place.previous);
  line.put("\",\"time\":\"");
  put_time(line, place.time);
  line.put("\",");
  out += line.text();
}

void append_event(std::string& out, const Event& event) {
  Line line;
  LinkTokenFilter filter;
  if (event.status >= 400) filter.expect_token_at_start_of(event.bucket.empty() ? event.path : event.bucket);
  line.put("\"type\":\"");
  line.put(event.type);
  line.put("\"");
  line.member(",\"request\":\"", event.request_id, kTextMax);
  line.member(",\"source\":\"", event.source, kTextMax);
  line.member(",\"tenant\":\"", event.tenant, kTextMax);
  line.member(",\"principal\":\"", event.principal, kKeyMax);
  line.member(",\"accessKey\":\"", event.access_key, kTextMax);
  line.member(",\"operation\":\"", event.operation, kTextMax);
  line.member(",\"bucket\":\"", filter(event.bucket), kTextMax);
  line.member(",\"owner\":\"", event.owner, kTextMax);
  line.member(",\"key\":\"", filter(event.key), kKeyMax);
  line.member(",\"version\":\"", filter(event.version), kTextMax);
  line.member(",\"path\":\"", filter(event.path), kKeyMax);
  line.member(",\"detail\":\"", filter(event.detail), kKeyMax);
  line.member(",\"status\":", static_cast<std::uint64_t>(event.status));
  line.member(",\"error\":\"", event.error, kTextMax);
  line.member(",\"count\":", event.count);
  line.member(",\"bytesIn\":", event.bytes_in);
  line.member(",\"bytesOut\":", event.bytes_out);
  line.member(",\"userAgent\":\"", LinkTokenFilter()(event.user_agent), kTextMax);
  line.put("}");
  out += line.text();
}

std::optional<Record> parse_record(std::string_view line) {
  Record record;
  if (line.size() > kLineMax || !line.ends_with('}') || !skip(line, "{\"node\":\"n")) return std::nullopt;
  const auto node = take_number(line);
  if (!node || *node == 0 || *node > UINT32_MAX || !skip(line, "\",\"seq\":")) return std::nullopt;
  const auto sequence = take_number(line);
  if (!sequence || *sequence == 0 || !skip(line, ",\"prev\":\"")) return std::nullopt;
  record.place.node = NodeId{static_cast<std::uint32_t>(*node)};
  record.place.sequence = *sequence;
  record.place.previous = line.substr(0, kHashDigits);
  if (!is_hash(record.place.previous)) return std::nullopt;
  line.remove_prefix(kHashDigits);
  if (!skip(line, "\",\"time\":\"")) return std::nullopt;
  const auto time = take_time(line);
  if (!time || !skip(line, "\",\"type\":\"")) return std::nullopt;
  record.place.time = *time;
  record.type = line.substr(0, line.find('"'));
  return record;
}

std::optional<std::string_view> find_text(std::string_view line, std::string_view name) {
  auto value = find_value(line, name);
  if (!value || !skip(*value, "\"")) return std::nullopt;
  for (std::size_t i = 0; i < value->size(); ++i) {
    if ((*value)[i] == '"') return value->substr(0, i);
    if ((*value)[i] == '\\') ++i;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> find_number(std::string_view line, std::string_view name) {
  auto value = find_value(line, name);
  return value ? take_number(*value) : std::nullopt;
}

std::optional<std::string> original_bytes(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto escape = text.find('\\');
    out += text.substr(0, escape);
    if (escape == std::string_view::npos) break;
    text.remove_prefix(escape + 1);
    if (skip(text, "\\")) {
      out += '\\';
      continue;
    }
    const auto byte = skip(text, "x") ? hex_decode(text.substr(0, 2)) : std::nullopt;
    if (!byte || byte->size() != 1) return std::nullopt;
    out += *byte;
    text.remove_prefix(2);
  }
  return out;
}

}  // namespace gabion::gateway::audit
