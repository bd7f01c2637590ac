// KeyCopies keeps the master key and the root credentials where this node finds them at its next start, and restores the key on a
// drive that has lost it. For the background executor.
#pragma once

#include "server/local/node_base.h"

namespace gabion::serve {

class KeyCopies final : public Periodic {
 public:
  explicit KeyCopies(NodeBase& node)
      : Periodic(node.clock, {.name = "key-copies",
                              .failure = "drives have lost the master key, and cannot get it again",
                              .interval = std::chrono::seconds(2),
                              .level = log::Level::error}),
        node_(node) {}

  // `erases`: no copy of another key may remain.
  task<Result<void>> keep_master_keys(std::vector<SecretKey> keys, bool erases);
  // `gabion admin` on this node finds them on the drives.
  task<void> keep_root(std::string access_key, std::string secret_key);

 private:
  task<Result<void>> step(Context) override;

  NodeBase& node_;
  std::vector<Disk*> lacked_;  // at the last step
};

}  // namespace gabion::serve
