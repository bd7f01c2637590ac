// How a name of the disk is spelled on Windows. A character that Windows forbids or gives a meaning becomes U+F000 plus its code,
// as in Cygwin and WSL. Pure functions on UTF-8, which are built and tested on every platform.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gabion::sync {

// nullopt if the name is not valid, or if it is itself the spelling of another name.
std::optional<std::string> to_windows_name(std::string_view name);
// The inverse. Any other name is returned as it is.
std::string from_windows_name(std::string_view local);

}  // namespace gabion::sync
