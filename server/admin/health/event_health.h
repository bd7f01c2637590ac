// Reports the targets of event notifications that fail or have lost events, and dropped access logs, as the delivering nodes have
// recorded it. It has no routes. Thread-safe; `metadata` outlives it.
#pragma once

#include "metadata/record_follower.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class EventHealth final : public AdminPart {
 public:
  EventHealth(metadata::Metadata& metadata, std::vector<std::string> targets)
      : metadata_(metadata), records_(metadata.follower()), targets_(std::move(targets)) {}

  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<bool>> acknowledge(Context ctx, std::string code) override;

 private:
  // A bucket for each target that is subscribed to and not configured.
  struct Unconfigured {
    metadata::ChangePosition directory;
    std::map<std::string, std::string> buckets;
  };
  task<Result<Unconfigured>> find_unconfigured(Context ctx);

  metadata::Metadata& metadata_;
  metadata::RecordFollower& records_;
  const std::vector<std::string> targets_;
  std::mutex mutex_;
  Unconfigured unconfigured_;  // guarded by mutex_
};

}  // namespace gabion::serve
