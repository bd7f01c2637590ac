#include "gateway/swift/web/target.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

// Removes the text up to the separator, and the separator, from `rest`.
std::string_view take_until(std::string_view& rest, char separator) {
  const std::string_view first = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), first.size() + 1));
  return first;
}

std::string decode_parameter(std::string_view encoded) {
  std::string text(encoded);
  std::ranges::replace(text, '+', ' ');
  return decode_leniently(text);
}

}  // namespace

std::string decode_leniently(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = text[at] == '%' && at + 2 < text.size() ? hex_decode(text.substr(at + 1, 2)) : std::nullopt;
    out.push_back(byte ? byte->front() : text[at]);
    if (byte) at += 2;
  }
  return out;
}

std::optional<Path> Path::parse(std::string_view encoded) {
  Path path;
  path.decoded = decode_leniently(encoded);
  std::string_view rest = path.decoded;
  if (!take_until(rest, '/').empty()) return std::nullopt;
  if (const std::string_view version = take_until(rest, '/'); version != "v1" && version != "v1.0") return std::nullopt;
  path.account = take_until(rest, '/');
  if (path.account.empty() || rest.starts_with('/')) return std::nullopt;
  path.container = take_until(rest, '/');
  path.object = rest;
  return path;
}

std::string Path::encode(std::string_view container_name, std::string_view object_name) const {
  std::string out = "/v1/" + percent_encode(account, Slash::encode) + "/" + percent_encode(container_name, Slash::encode);
  if (!object_name.empty()) out.append("/").append(percent_encode(object_name, Slash::keep));
  return out;
}

Query::Query(std::string_view encoded) {
  while (!encoded.empty()) {
    std::string_view value = take_until(encoded, '&');
    const std::string_view name = take_until(value, '=');
    if (!name.empty()) parameters_.emplace_back(decode_parameter(name), decode_parameter(value));
  }
}

std::optional<std::string> Query::find(std::string_view name) const {
  for (const auto& [key, value] : parameters_) {
    if (key == name) return value;
  }
  return std::nullopt;
}

bool is_true(std::string_view value) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"true", "1", "yes", "on", "t", "y"},
                             [&](std::string_view word) { return equals_ignoring_case(value, word); });
}

}  // namespace gabion::gateway::swift::front
