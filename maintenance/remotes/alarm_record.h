// Where group 0 stores the settings of alarms, for the alarms themselves and for backups. Part of the format.
#pragma once

#include <string_view>

namespace gabion::remotes {

inline constexpr const char* kAlarmSettingsRecord = "notices/settings";
inline constexpr std::string_view kAlarmSettingsPurpose = "alarm settings";  // with which the master key wraps them

}  // namespace gabion::remotes
