// Sweeper deletes, once a day, the links that expired more than kExpiredDaysKept ago, those of deleted disks, and index pages
// that a crash left without their link. Every gateway runs one: deleting twice does no harm. All that it is given must outlive
// it.
#pragma once

#include "common/periodic.h"
#include "gateway/links/store.h"

namespace gabion::metadata {
class Metadata;
}

namespace gabion::gateway::links {

inline constexpr std::uint64_t kExpiredDaysKept = 30;

class Sweeper final : public Periodic {
 public:
  Sweeper(Store& store, metadata::Metadata& metadata, Clock& clock);

  // One pass over all links. It keeps those that it cannot judge, and returns the last such error.
  task<Result<void>> sweep(Context ctx);

 private:
  task<Result<void>> erase_if_dead(Context ctx, const IndexEntry& entry);
  task<Result<void>> step(Context ctx) override { return sweep(ctx); }

  Store& store_;
  metadata::Metadata& metadata_;
  Clock& clock_;
};

}  // namespace gabion::gateway::links
