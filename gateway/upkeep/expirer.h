// Expirer deletes objects whose time (Swift's X-Delete-At) has passed. It follows the expiry index of each group, and asks at
// most 64 groups without a backlog in a round. After an upgrade it also has the groups count the objects that they had before.
// One node works at a time; two for a moment do no harm, as every deletion is conditional on the expiry that was read.
// Thread-safe, but for start() and stop(); everything handed in outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/metrics.h"
#include "common/periodic.h"
#include "common/rate_limit.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

class Expirer final : public Periodic {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(3);
  // Objects are deleted at least this long after their expiry, so that a gateway with a slower clock already hides them.
  static constexpr WallMicros kGraceMicros = 5'000'000;

  // Expired objects are kept for `keep_us`.
  Expirer(metadata::Metadata& metadata, Clock& clock, WallMicros keep_us, std::function<bool()> works_here);

  // Pauses the deletions. The counting goes on, because Swift cannot describe a container before it is counted.
  void set_paused(bool paused) { paused_.store(paused); }
  void add_to(MetricsRegistry& registry) const;

 private:
  using Versionings = std::map<metadata::BucketId, metadata::Versioning>;

  task<Result<void>> step(Context ctx) override;
  task<Result<void>> sweep_all();
  // Adds the next groups in turn to those with a backlog.
  task<Result<void>> add_next_groups(std::vector<metadata::GroupId>& busy);
  // One page. True: the group has more to do.
  task<Result<bool>> sweep(Context ctx, metadata::GroupId group);
  task<Result<void>> remove(Context ctx, const std::vector<metadata::ExpiredObject>& objects);
  // As they are now; a bucket that was deleted is left out.
  task<Result<Versionings>> read_versionings(Context ctx, const std::vector<metadata::ExpiredObject>& objects);
  Context soon() const;

  metadata::Metadata& metadata_;
  Clock& clock_;
  const WallMicros delay_us_;
  Counter deleted_;
  std::atomic<bool> paused_{false};
  // On the executor of start().
  data::RateLimit limit_;
  std::size_t next_group_ = 0;  // a place in the list of groups
  std::map<metadata::GroupId, metadata::ExpiryPosition> positions_;
  std::map<metadata::GroupId, TimePoint> retry_at_;
  TimePoint rescan_at_;  // for objects that a lock has kept, or that a wrong clock has passed
  std::map<metadata::BucketId, std::string> bucket_names_;
};

}  // namespace gabion::gateway::upkeep
