// Git rewrites its index whenever it finds that the files' times or inodes differ, as they do on every other computer. Pure
// functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gabion::sync {

bool is_git_index(std::string_view path);

// What the next commit would record: the entries without the cached attributes of their files. Only for comparing. Absent if the
// index is malformed.
std::optional<std::string> staged_entries(std::string_view index);

}  // namespace gabion::sync
