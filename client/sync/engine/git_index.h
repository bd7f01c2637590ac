// Reads the index of a git repository, in versions 2 to 4. Pure.
#pragma once

#include <functional>
#include <string_view>

namespace gabion::sync {

// Calls `visit` with each path that git expects in the work tree. Returns false, without a call, if the index is malformed.
bool read_git_index(std::string_view bytes, const std::function<void(std::string_view path)>& visit);

}  // namespace gabion::sync
