// The periods whose changes restores have left out on purpose. A replica may still have those changes, and an import from it must
// not bring them back. Backups carry the records on, so that a later recovery knows them too.
#pragma once

#include <string_view>

namespace gabion::backup::restore {

inline constexpr std::string_view kUndoneRecords = "restore/undone/";  // each an UndonePeriod of snapshot.proto

}  // namespace gabion::backup::restore
