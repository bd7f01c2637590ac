// Values as people type them. Pure functions; the messages of errors are sentences for the user.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::sync::app {

inline constexpr std::uint64_t kRateMin = 16'384;  // several requests share it, and the server drops very slow ones
inline constexpr std::uint64_t kExpiryDaysMax = 36'500;

// "1.5MB", "500 KiB/s" or "20 Mbit", in bytes a second. "off", "none" and "0" give 0, which is no limit.
Result<std::uint64_t> parse_rate(std::string_view text);

// "20GB" or "500 MiB", of an on-demand folder. Fails where the system has no such folders.
Result<std::uint64_t> parse_cache_size(std::string_view text);

// "12h", "30d", "2 weeks" or a number of days, in seconds.
Result<std::uint64_t> parse_expiry(std::string_view text);

// Replaces a leading "~" or "~/", which a shell leaves alone in quotes and a window never expands.
std::string expand_home(std::string_view path, std::string_view home);

// The rest of `path` if it is `folder` or lies below it. Both are normalized, and both absolute or both relative.
std::optional<std::string> path_below(std::string_view folder, std::string_view path);

// "./Photos//2026/" gives "Photos/2026". The result is neither empty nor outside its folder.
Result<std::string> parse_relative_path(std::string_view text);

}  // namespace gabion::sync::app
