// Capture produces the configuration snapshots of one backup: everything but the objects that a restore needs (snapshot.proto).
// It remembers what it has read, so a snapshot of an unchanged cluster costs a few reads. For one task at a time. Everything that
// it is given must outlive it.
#pragma once

#include <memory>
#include <string>

#include "common/clock.h"
#include "common/context.h"
#include "common/crypto/master_keys.h"
#include "common/task.h"

namespace gabion::metadata {
class Metadata;
}
namespace gabion::gateway::data {
class DataStore;
}
namespace gabion::remotes {
class Remotes;
}

namespace gabion::backup::restore {

class Capture {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    gateway::data::DataStore& data;
    remotes::Remotes& remotes;
    MasterKeys master;
    Clock& clock;
  };
  // Both empty: the cluster. `bucket` is the name of its record in the metadata; its tenant need not be given.
  Capture(Needs needs, std::string tenant, std::string bucket);
  ~Capture();

  // The same configuration gives the same bytes. They contain secrets in clear.
  task<Result<std::string>> snapshot(Context ctx);
  // A snapshot with only the keys and the destruction orders.
  task<Result<std::string>> destructions(Context ctx);

 private:
  class Reader;
  const std::unique_ptr<Reader> reader_;
};

}  // namespace gabion::backup::restore
