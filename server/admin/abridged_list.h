// Lists in messages, which must stay short in a large cluster.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

namespace gabion::serve {

// "n1, n2 and 5 more"
inline std::string abridged_list(std::span<const std::string> items, std::size_t most, std::string_view separator = ", ") {
  const std::size_t named = std::min(items.size(), most);
  return fmt::format("{}{}", fmt::join(items.first(named), separator),
                     named == items.size() ? "" : fmt::format(" and {} more", items.size() - named));
}

}  // namespace gabion::serve
