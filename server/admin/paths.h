// Which path of the admin API a request names. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::serve {

inline constexpr std::string_view kAdminPrefix = "/admin/v1/";

// The segments that "{name}" stands for in the pattern, decoded; nullopt when the path is another.
inline std::optional<std::vector<std::string>> match_path(std::string_view pattern, std::string_view path) {
  const auto wanted = gabion::split(pattern, '/'), given = gabion::split(path, '/');
  if (wanted.size() != given.size()) return std::nullopt;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (!wanted[i].starts_with('{')) {
      if (wanted[i] != given[i]) return std::nullopt;
      continue;
    }
    auto name = percent_decode(given[i], Plus::literal);
    if (!name || name->empty()) return std::nullopt;
    names.push_back(*std::move(name));
  }
  return names;
}

}  // namespace gabion::serve
