// The paths in a synced folder and in its private folder, on every platform. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "common/clock.h"

namespace gabion::sync {

// Whether a path names something below the root and outside the private folder. Its names need not be UTF-8.
bool is_user_path(std::string_view path);
std::string_view parent_path(std::string_view path);
std::string last_name(std::string_view path);

inline constexpr std::string_view kStagingPath = ".gabion/downloads";
inline constexpr std::int64_t kDownloadKeptNs = 7 * 86'400 * 1'000'000'000LL;

bool is_staging_name(std::string_view name);
std::string checkpoint_name(const std::string& download);

inline constexpr std::string_view kTrashPath = ".gabion/trash";
inline constexpr int kTrashNamesMax = 1000;
inline constexpr std::uint64_t kTrashShare = 10;  // it may fill this fraction of the drive

std::string trash_of_day(WallMicros now);
bool is_expired_trash_day(const std::string& name, WallMicros now);
// "a.txt", then with the time of day "a (143005).txt", "a (143005 2).txt" and so on.
std::string trash_name(std::string_view name, bool is_folder, WallMicros now, int attempt);
// Whether the file in the trash was at one of these paths, or below it.
bool was_trashed_from(std::string_view trashed, const std::vector<std::string>& paths);

}  // namespace gabion::sync
