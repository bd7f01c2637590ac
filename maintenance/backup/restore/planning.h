// Turns what an operator asks for into a job: finds the bucket and the time in the repository, and refuses what cannot work. It
// changes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "maintenance/backup/repository/target.h"
#include "maintenance/backup/restore/job.pb.h"
#include "maintenance/backup/restore/services.h"

namespace gabion::backup::restore {

struct Wish {
  Wish() = default;
  std::string backup;  // empty: the whole of the repository at `location`
  repository::Location location;
  std::string passphrase;
  std::string tenant, bucket, prefix;  // `bucket` and `to` as clients name them. With `tenant` alone: that tenant
  bool exact = false;                  // `prefix` is the only key
  bool undeletes = false;
  bool rehearsal = false;
  std::string to;                // empty: in place
  std::string reader;            // the name or id of a user who may read the copy of a disk
  std::optional<WallMicros> at;  // nullopt: the latest
  std::string at_text;
  bool dry_run = false;
};

struct Plan {
  Plan() = default;
  Job job;               // with an id: the wish repeats this one
  std::string question;  // what the operator must confirm; empty: nothing
};

// `known`: all jobs, by id. The references outlive the task.
task<Result<Plan>> plan_restore(const Services& services, Wish wish, const std::vector<Job>& known);
// A job that has only the bucket and time of the wish, for open_source(). It is not to be started.
task<Result<Job>> plan_reading(const Services& services, Wish wish);
task<Result<Plan>> plan_drill(const Services& services, std::string backup, const std::vector<Job>& known);

}  // namespace gabion::backup::restore
