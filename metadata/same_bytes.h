// When a file of a disk can take the place of another version without loss. See PutObject.absorbs. Pure.
#pragma once

#include "metadata/records.pb.h"

namespace gabion::metadata {

// Both are in the same group.
inline bool has_same_bytes(const Version& a, const Version& b) {
  if (a.size() != b.size() || a.encryption() != b.encryption() || a.storage_class() != b.storage_class()) return false;
  if (a.size() == 0 || (a.manifest() != 0 && a.manifest() == b.manifest())) return true;
  return a.checksum().algorithm() == SHA256 && b.checksum().algorithm() == SHA256 &&
         a.checksum().composite() == b.checksum().composite() && a.checksum().value() == b.checksum().value();
}

}  // namespace gabion::metadata
