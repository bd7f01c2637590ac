// All text that gabion-sync writes and reads. A file name can hold any bytes, so nothing is written without being escaped.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

#include "client/sync/platform/system.h"
#include "common/clock.h"
#include "common/result.h"

namespace gabion::sync::app {

// Control characters, characters that reorder text, and bytes that are not UTF-8 become \xNN or \uNNNN.
std::string printable(std::string_view text);
// One line of valid JSON without such characters. Bytes that are not UTF-8 become U+FFFD.
std::string json_text(const boost::json::value& value);

void print_line(std::string_view line, std::FILE* stream = stdout);
void print_error(std::string_view message);
void print_json(const boost::json::value& value);

// "1 file", "12,000 files".
std::string counted(std::uint64_t count, std::string_view noun);
// "2026-11-21 14:30:05" in the user's time zone.
std::string local_time(WallMicros at);

// A line of standard input without its ending; empty at the end of the input. Only a terminal is prompted.
Result<std::string> read_answer(std::string_view prompt, Echo echo);

}  // namespace gabion::sync::app
