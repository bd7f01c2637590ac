// Which points a retention policy keeps. Pure.
#pragma once

#include <vector>

#include "maintenance/backup/repository/care.h"

namespace gabion::repository {

// From here on, every moment is kept.
WallMicros window_start(const Keep& keep, WallMicros now);
// The starts of the weeks, months and years that are kept.
std::vector<WallMicros> anniversaries(const Keep& keep, WallMicros now);
// What stays of a bucket's points. A start of a week, month or year that cannot be restored keeps the last point before it.
std::vector<Interval> kept_points(const SavedBucket& bucket, const Keep& keep, WallMicros now);

}  // namespace gabion::repository
