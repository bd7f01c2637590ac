// The parts of a node that restores use. All are thread-safe, and outlive every restore.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "common/clock.h"
#include "common/context.h"
#include "common/crypto/master_keys.h"
#include "common/task.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {
class DataStore;
class KeyStore;
}  // namespace gabion::gateway::data
namespace gabion::gateway::iam {
class Accounts;
class Directory;
}  // namespace gabion::gateway::iam
namespace gabion::remotes {
class Remotes;
}
namespace gabion::backup {
class Backups;
}

namespace gabion::backup::restore {

struct Services {
  metadata::Metadata& metadata;
  gateway::data::DataStore& data;
  gateway::data::KeyStore& keys;
  gateway::iam::Directory& directory;
  gateway::iam::Accounts& accounts;
  remotes::Remotes& remotes;
  Backups& backups;
  MasterKeys master;
  Clock& clock;
  Rng& rng;
  std::uint32_t self = 0;
  Executor blocking;              // for files and scrypt
  std::vector<Executor> loaders;  // the threads that versions are loaded on
  // The bytes of STANDARD objects that still fit on the drives.
  std::function<task<Result<std::uint64_t>>(Context)> free_space;
  // Told whether any node is passing data through the drives to a remote class, so that garbage must be collected quickly.
  std::function<void(bool)> set_staging;

  // For one step in the metadata.
  Context soon() const {
    Context ctx;
    ctx.deadline = clock.now() + std::chrono::seconds(30);
    return ctx;
  }
};

// Whether the same step may succeed later.
inline bool is_passing(const Error& error) {
  switch (error.code) {
    case Errc::unavailable:
    case Errc::deadline:
    case Errc::exhausted:
    case Errc::would_block:
    case Errc::unknown_outcome:
    case Errc::not_leader:
    case Errc::cancelled:
    case Errc::end_of_stream:
    case Errc::moved: return true;
    default: return false;
  }
}

}  // namespace gabion::backup::restore
