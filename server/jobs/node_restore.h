// NodeRestore is a node's restore service with its thread and its part of the admin API. Called from one thread. Everything that
// it is given must outlive it.
#pragma once

#include <memory>
#include <vector>

#include "common/task.h"
#include "server/process/services.h"

namespace gabion {
class Clock;
class Rng;
}  // namespace gabion
namespace gabion::backup {
class Backups;
}
namespace gabion::remotes {
class Remotes;
}

namespace gabion::serve {

struct Config;
class Storage;

class NodeRestore {
 public:
  struct Needs {
    const Config& config;
    Storage& storage;
    backup::Backups& backups;
    remotes::Remotes& remotes;
    Clock& clock;
    Rng& rng;
    Executor blocking;
    std::vector<Executor> io;  // a restore writes on the threads that clients' writes use
  };
  explicit NodeRestore(const Needs& needs);
  ~NodeRestore();

  void add_to(Services& services);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
