// Values as people type them in flags, variables and settings. Case and surrounding white space do not matter. Sizes are read by
// parse_size() of common/text.h. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gabion {

// Without spaces, tabs, line ends, no-break spaces, zero-width spaces and byte order marks at both ends.
std::string_view strip(std::string_view text);

// "30" (seconds), "90s", "1h30m", "1.5h", "2w", "7 days", "1y" (365 days). "m" is a minute; months are refused, as are
// "6M", which may mean them, and a result that is not a whole number of seconds.
std::optional<std::uint64_t> parse_seconds(std::string_view text);
// The same in milliseconds, with the unit "ms" too. A plain number is seconds.
std::optional<std::uint64_t> parse_milliseconds(std::string_view text);
// A number of days, or a time with units that is a whole number of days.
std::optional<std::uint64_t> parse_days(std::string_view text);
// Bytes a second: a size, with or without "/s".
std::optional<std::uint64_t> parse_byte_rate(std::string_view text);
// "1000", "10k", "1.5M", "2G", "1e6", "1_000", "1,000,000". The units are powers of 1000.
std::optional<std::uint64_t> parse_count(std::string_view text);
// yes, true, on, 1, y, enable, enabled; no, false, off, 0, n, disable, disabled.
std::optional<bool> parse_switch(std::string_view text);

// The word that `typed` most probably stands for; empty if none is close.
std::string nearest_word(std::string_view typed, const std::vector<std::string>& words);

// Text that is safe on a terminal: each byte of a control character or of invalid UTF-8 becomes \xNN. The ASCII characters in
// `kept` stay as they are.
std::string printable(std::string_view text, std::string_view kept = {});

}  // namespace gabion
