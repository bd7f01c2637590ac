#include "server/admin/json_texts.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace gabion::serve {

std::string text_or_none(const boost::json::object& from, std::string_view name) {
  const auto* value = from.if_contains(name);
  return value == nullptr || !value->is_string() ? std::string() : std::string(value->get_string());
}

Result<std::string> text_in(const boost::json::object& from, std::string_view name) {
  const auto* value = from.if_contains(name);
  if (value == nullptr) return std::string();
  if (!value->is_string()) return Error(Errc::invalid, fmt::format("\"{}\" must be a string", name));
  return std::string(value->get_string());
}

Result<bool> flag_in(const boost::json::object& from, std::string_view name) {
  const auto* value = from.if_contains(name);
  if (value == nullptr) return false;
  if (!value->is_bool()) return Error(Errc::invalid, fmt::format("\"{}\" must be true or false", name));
  return value->get_bool();
}

Result<std::uint64_t> unsigned_in(const boost::json::object& from, std::string_view name, std::uint64_t otherwise) {
  const auto* value = from.if_contains(name);
  if (value == nullptr) return otherwise;
  boost::system::error_code code;
  const auto number = value->to_number<std::uint64_t>(code);
  if (code) return Error(Errc::invalid, fmt::format("\"{}\" must be a whole number", name));
  return number;
}

Result<void> check_member_names(const boost::json::object& body, const std::vector<std::string>& names) {
  for (const auto& member : body) {
    const std::string_view name = member.key();
    if (std::ranges::count(names, name) != 0) continue;
    const std::string known = names.empty() ? "none" : fmt::format("{}", fmt::join(names, " "));
    return Error(Errc::invalid, fmt::format("unknown member \"{}\"; this request takes: {}", name, known));
  }
  return {};
}

}  // namespace gabion::serve
