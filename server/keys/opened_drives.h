// A node's drives as a command sees them that runs beside the node, or while it is stopped. Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/crypto/node_key.h"
#include "server/keys/key_slots.h"

namespace gabion::serve {

inline constexpr std::string_view kNeedsMasterKey = "needs_master_key";  // the reason of an error

class OpenedDrives {
 public:
  // Also opens the drives that were added to these. `known` are master keys or node keys, for drives that do not open by
  // themselves. denied: nothing opens them.
  static Result<OpenedDrives> at(const std::vector<std::string>& paths, const std::vector<SecretKey>& known = {});

  const std::vector<Disk*>& disks() const { return disks_; }
  const NodeKey& key() const { return key_; }  // not set before the drives are converted

 private:
  void add(const std::string& path);

  std::vector<std::unique_ptr<PosixDisk>> owned_;
  std::vector<Disk*> disks_;
  std::optional<Error> failure_;  // of a drive that may not be read
  NodeKey key_;
};

}  // namespace gabion::serve
