// From level 3 on, a deleted folder gets another deletion id when its erasure begins. It then cannot be restored as if it were
// whole, and the trash lists what is left of it. The prefix is part of the format.
#pragma once

#include <string>
#include <string_view>

namespace gabion::metadata {

inline constexpr std::string_view kErasedDeletionPrefix = "(erased)";

// The empty id of a deletion through S3 or Swift stays empty.
inline std::string erased_deletion(std::string deletion) {
  if (!deletion.empty()) deletion.replace(0, kErasedDeletionPrefix.size(), kErasedDeletionPrefix);
  return deletion;
}

}  // namespace gabion::metadata
