// Overview is how any node learns the state of replication, and gives orders to the node that sends. It reads the records of
// group 0. Thread-safe. What it is given outlives it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "maintenance/remotes/place.h"
#include "maintenance/replication/rules.h"
#include "metadata/record_follower.h"

namespace gabion::replication {

// One bucket and destination, as its rules want it.
struct Standing {
  Standing() = default;
  Route route;
  Progress progress;     // before it has begun, only the names
  bool begun = false;    // with today's rules
  bool ordered = false;  // an order has not been taken yet
};

class Overview {
 public:
  Overview(metadata::Metadata& metadata, Clock& clock);

  // By bucket name, and then in the order of the rules.
  task<Result<std::vector<Standing>>> standings(Context ctx);
  // Whether every change that was acknowledged before the call is sent or has failed.
  task<Result<bool>> is_drained(Context ctx, Progress progress);
  // Of all destinations that may hold replicas, also those whose rules or buckets are gone.
  task<Result<std::vector<Progress>>> destinations(Context ctx);
  // One for each rule, enabled or not.
  task<Result<std::vector<remotes::Place>>> places(Context ctx);
  task<Result<void>> order(Context ctx, Progress of, Order order);

  // Absent if no rule selects the version. It may be a moment out of date. References must outlive the task.
  task<Result<std::optional<Status>>> status(Context ctx, const metadata::Bucket& bucket, const std::string& key,
                                             const metadata::Version& version);

 private:
  struct Known {
    std::uint64_t revision = 0;
    TimePoint read;
    std::vector<Route> routes;
    std::vector<Progress> progress;  // of each route; empty messages for those that have none
  };

  task<Result<std::shared_ptr<const Known>>> read(Context ctx, const metadata::Bucket& bucket, std::shared_ptr<const Known> old);

  metadata::Metadata& metadata_;
  Clock& clock_;
  metadata::RecordFollower& records_;
  std::mutex mutex_;
  std::map<metadata::BucketId, std::shared_ptr<const Known>> known_;  // guarded by mutex_
};

// The names of a Progress.
void name_progress(const metadata::Bucket& bucket, const Route& route, Progress& out);

}  // namespace gabion::replication
