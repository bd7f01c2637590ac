// Names and times as listings and headers show them. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "common/clock.h"

namespace gabion::gateway::swift {

inline constexpr std::string_view kPlainType = "text/plain";
inline constexpr std::string_view kJsonType = "application/json";
inline constexpr std::string_view kXmlType = "application/xml";

// With quotes. Text that is not UTF-8 is read as ISO 8859-1, here and in XML.
void append_json_string(std::string& out, std::string_view text);
// For element content and attribute values. Characters that XML 1.0 cannot hold become U+FFFD.
void append_xml_string(std::string& out, std::string_view text);

// Swift's times have a resolution of 10 microseconds.
inline constexpr WallMicros kTimestampStep = 10;
inline constexpr WallMicros kMicrosPerSecond = 1'000'000;

std::string timestamp_text(WallMicros at);                  // "1700000000.12345"
void append_listing_time(std::string& out, WallMicros at);  // "2023-11-14T22:13:20.123450"
// The time that Last-Modified shows: Swift rounds up to a second.
WallMicros whole_second(WallMicros at);

}  // namespace gabion::gateway::swift
