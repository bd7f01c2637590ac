// What a job reads: its repository, and the buckets and configuration in it at the job's time.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "maintenance/backup/repository/repository.h"
#include "maintenance/backup/restore/destroyed.h"
#include "maintenance/backup/restore/job.pb.h"
#include "maintenance/backup/restore/services.h"

namespace gabion::backup::restore {

// Opens a repository by its passphrase, and fills in `out` so that open_repository() needs none.
task<Result<repository::Repository>> unlock_repository(const Services& services, repository::Location location,
                                                       std::string passphrase, Location& out);
// `job` outlives the task, as in open_source(). Requests to a remote end once `stopping` says so.
task<Result<repository::Repository>> open_repository(const Services& services, const Job& job, std::function<bool()> stopping);
// By the current master key. False: it is already.
Result<bool> reseal_location(const Services& services, Location& location);
std::string location_text(const Location& location);

struct SourceBucket {
  SourceBucket() = default;
  metadata::Bucket saved;       // with the contents of its documents
  std::string id;               // in the repository; empty: its objects cannot be restored
  std::string problem;          // why not
  bool is_damaged = false;      // as opposed to not backed up yet
  bool may_be_partial = false;  // it was backed up during an unfinished restore
  bool is_behind = false;       // it had changes before the job's time that are not in the repository
  WallMicros last_point = 0;
};

struct Source {
  explicit Source(repository::Repository opened) : repository(std::move(opened)) {}
  repository::Repository repository;
  Snapshot then, newest;
  bool is_own = false;  // this cluster has made the backup
  Destroyed destroyed;
  std::vector<SourceBucket> buckets;  // by name, without those that were destroyed
  std::optional<SourceBucket> usage;  // the usage history, if the job restores it
  std::vector<std::string> damage, notes;
  std::vector<std::string> revoked;  // the access that `then` has lost, as it was revoked later
  std::vector<SavedOrder> lifted;    // orders of this cluster that the job overrides
};

// Of a drill: all buckets of the newest snapshot.
task<Result<Source>> open_source(const Services& services, const Job& job, std::function<bool()> stopping);

}  // namespace gabion::backup::restore
