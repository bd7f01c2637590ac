// Rules for the names of synced files. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/labelled_name.h"

namespace gabion::sync {

inline constexpr std::size_t kNameBytesMax = 255;
inline constexpr std::size_t kPathBytesMax = 1024;

// Whether the name is a single path segment that both the server and a local folder can hold.
bool is_valid_name(std::string_view name);

std::string join_path(std::string_view folder, std::string_view name);

// "conflict 2026-11-21 143005 laptop", in UTC.
std::string conflict_label(WallMicros at, std::string_view device);
bool is_conflict_name(std::string_view name);

}  // namespace gabion::sync
