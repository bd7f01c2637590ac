#include "client/sync/platform/drive_space.h"

#include "client/sync/file_path.h"

namespace gabion::sync {

DriveSpace drive_space(const std::string& path) {
  std::error_code error;
  std::filesystem::path existing = file_path(path);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, error)) existing = existing.parent_path();
  // On Windows, libstdc++ measures the parent of a path that does not end with a separator.
  const std::filesystem::space_info space = std::filesystem::space(existing / "", error);
  if (error || space.capacity == UINTMAX_MAX || space.available == UINTMAX_MAX) return {};
  return {space.capacity, space.available};
}

}  // namespace gabion::sync
