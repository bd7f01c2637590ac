// Many programs save a file by renaming it aside and giving its name to a new one.
#pragma once

#include <string_view>

namespace gabion {

// Whether such a program would rename `name` to `aside`, in the same folder.
bool is_aside_name(std::string_view name, std::string_view aside);

}  // namespace gabion
