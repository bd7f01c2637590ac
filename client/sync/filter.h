// Filter says which paths are left out of a sync: ignore rules and selective sync. For the engine's thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

inline constexpr std::string_view kSharedIgnoreFile = ".gabionignore";
inline constexpr std::size_t kIgnoreFileBytesMax = 256 * KiB;
inline constexpr std::size_t kWithheldBytesMax = 256 * MiB;  // of the list of withheld files

inline bool is_ignore_file(std::string_view path) { return path.substr(path.rfind('/') + 1) == kSharedIgnoreFile; }

enum class Verdict {
  included,
  ignored,   // stays as it is on both sides
  clutter,   // likewise, but does not keep a deleted folder alive: lock files, thumbnails
  excluded,  // stays on the server; an unchanged local copy is removed
};

class Filter {
 public:
  virtual ~Filter() = default;
  // Of this path alone. The caller applies a folder's verdict to everything below it.
  virtual Verdict judge(std::string_view path, bool is_folder) const = 0;
  // The paths whose verdict is `excluded`.
  virtual const std::vector<std::string>& exclusions() const = 0;
  // The filter of a subfolder's ignore files, for paths relative to that folder. Later files take precedence.
  virtual Result<std::unique_ptr<Filter>> of_subfolder(const std::vector<std::string>& files) const = 0;
};

}  // namespace gabion::sync
