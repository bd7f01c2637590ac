// OnDemand is a folder whose files are fetched when they are read: all that the application needs of mount/. It outlives the
// folder's engines, so that a pause or a new setting does not unmount it. For one thread at a time.
//
// This header is portable, but only Linux defines its functions.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/sync/engine/status.h"
#include "client/sync/jobs.h"
#include "client/sync/platform/local_files.h"
#include "client/sync/remote/server.h"
#include "client/sync/remote/traffic.h"
#include "common/rng.h"

namespace gabion::sync::mount {

// What the folder has on this computer, in bytes.
struct Usage {
  std::uint64_t cached = 0;
  std::uint64_t pinned = 0;
  std::uint64_t unsynced = 0;
  bool has_trash = false;
  std::vector<std::pair<std::string, std::uint64_t>> programs;  // the few that have fetched most since the start
  bool has_left_out = false;
};

enum class Keep { pin, unpin, free };

class OnDemand {
 public:
  struct Options {
    std::string directory;    // for its state
    std::string mount_point;  // empty: it is not mounted
    std::string disk;
    std::uint64_t cache_bytes = 0;
  };
  // The ports of one engine, which must be destroyed before the OnDemand.
  struct Ports {
    std::unique_ptr<Store> store;
    std::unique_ptr<LocalFiles> files;
    std::function<std::unique_ptr<Jobs>(Jobs& real, std::function<void()> wake)> make_jobs;
  };

  virtual ~OnDemand() = default;

  // Unless it `syncs`, pinned files are fetched only as far as programs read them.
  virtual void configure(const Result<remote::Server>& server, const std::string& subfolder, std::uint64_t cache_bytes,
                         bool syncs) = 0;
  // Mounts the folder unless it is mounted. `store` must outlive the result.
  virtual Result<Ports> attach(Store& store) = 0;
  // Nothing is evicted unless an engine is following the disk, as the server may have lost it.
  virtual void set_engine_phase(Phase phase) = 0;
  // Whether programs are refused changes. The attached store remembers it.
  virtual void set_read_only(bool is_read_only) = 0;
  // After a failure, destroy it and open it again.
  virtual Result<> check() = 0;

  // Of the path and all below it. Keep::free asks the server, needs the attached store, and returns what must stay.
  virtual Result<QueueSize> keep(const std::string& path, Keep how) = 0;
  // Also finds the pinned files that have vanished from the state directory.
  virtual void retry_pins() = 0;
  virtual bool has(const std::string& path) = 0;
  // A sentence about what of the path is on this computer; may be empty.
  virtual std::string describe(const std::string& path) = 0;

  // These add what the engine does not know: pinned files that are missing, and lost or recovered ones.
  virtual Phase amend(Phase phase) = 0;
  virtual void amend(Status& status) = 0;
  virtual Usage usage() = 0;
  // Differs whenever they may.
  virtual std::uint64_t generation() = 0;
};

// The references must outlive the result.
Result<std::unique_ptr<OnDemand>> open_on_demand(OnDemand::Options options, remote::Traffic& traffic, const Clock& clock,
                                                 Rng& rng);

// Creates the folder. Fails unless it is empty and libfuse3 is installed.
Result<> prepare_mount_point(const std::string& path);

// Fails if this user cannot open the FUSE device.
Result<> check_fuse_device();

struct Exported {
  std::uint64_t kept = 0;
  std::uint64_t unsent = 0;   // of those
  std::uint64_t missing = 0;  // files that are not here, and that the server may lack
  std::string missing_list;   // the path of a file with their names
  Result<> confirmation;      // that the server has what is synced
};

// For a folder that is being removed and is not open: puts its pinned files, and those that the server may lack, into the mount
// point as plain files.
Result<Exported> export_local_files(const OnDemand::Options& options, const Result<remote::Server>& server);

}  // namespace gabion::sync::mount
