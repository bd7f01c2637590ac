// NodeTiering is a node's access to remote classes, and their background work, which has a thread of its own. Everything handed
// in outlives it.
#pragma once

#include <memory>

#include "server/process/services.h"

namespace gabion::remotes {
class Remotes;
}

namespace gabion::serve {

class Storage;

class NodeTiering {
 public:
  // Before the storage starts. Adds its part to the admin API.
  NodeTiering(Storage& storage, remotes::Remotes& remotes);
  ~NodeTiering();

  void add_to(Services& services);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
