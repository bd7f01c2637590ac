// The names that the server gives to a file or folder of a disk that is in the way: "NAME (deleted 0123abcd)" to a deleted folder
// whose name is used again, "NAME (rewound 0123abcd)" during a rewind, and "NAME (restored).EXT" or "NAME (conflict TIME).EXT" to
// a file beside its namesake. Nobody has chosen them, so the policies for NAME still apply. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gabion::gateway::objects {

std::string rewound_name(std::string_view name, std::string_view node);

struct FormerPath {
  std::string path;
  bool is_prefix = false;  // a name is not known in full: the former path was one that begins with `path`
};

// Absent if the path has no such name. A file loses one label at a time, so the result can have a former path too.
std::optional<FormerPath> former_path(std::string_view path);

}  // namespace gabion::gateway::objects
