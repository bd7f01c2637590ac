// What the records of a backup say about its condition, for status, health and metrics. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "maintenance/backup/backups.h"

namespace gabion::backup {

// starting, scanning, current, waiting or removing.
std::string_view state_of(const Backup& backup);
// The time of the oldest change that may be missing from the repository; during the first pass, when the backup was added.
WallMicros lag_begin(const Backup& backup);
std::uint64_t lag_seconds(const Backup& backup, WallMicros now);
// Since the last good drill, or since the backup was added.
std::uint64_t drill_age_seconds(const Backup& backup, WallMicros now);
// The backup itself, or its last verification, prune or drill.
bool is_failing(const Backup& backup);

std::uint64_t seconds_since(WallMicros time, WallMicros now);  // 0 for a time to come

// Keeps the first ones, as the status is one record of bounded size.
void add_finding(Outcome& outcome, std::string_view text);

}  // namespace gabion::backup
