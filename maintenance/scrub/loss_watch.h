// LossWatch keeps the list of lost objects up to date between scrubs. On every node it finds the objects whose blocks repair
// could not rebuild. On the leader it removes the entries of objects that are readable again, replaced or deleted. Thread-safe.
// The references outlive it; call stop() before destruction.
#pragma once

#include "maintenance/repair/repair.h"
#include "maintenance/scrub/object_scrub.h"

namespace gabion::gateway::data {

class LossWatch final : public Periodic {
 public:
  // `leads`: whether this node leads group 0.
  LossWatch(Core& core, ObjectScrubber& objects, Repairer& repairer, std::function<bool()> leads);

  // Lost blocks may be back, as they are after a remote was repaired.
  void review_soon() { review_wanted_ = true; }
  void add_to(MetricsRegistry& registry) const;

 private:
  using Entry = metadata::Stored<LostObject>;
  // Which entries are verified again. Others are only looked up.
  enum class Reread { unavailable, also_in_tiers, also_corrupt, all };

  task<Result<void>> step(Context ctx) override;
  task<bool> is_running();
  task<Result<void>> list_unrepairable(Context ctx);
  task<Result<void>> review(Context ctx);
  task<Result<void>> review_entry(Context ctx, Entry entry, Reread reread);
  task<Result<void>> clear_overflow(Context ctx);

  Core& core_;
  ObjectScrubber& objects_;
  Repairer& repairer_;
  const std::function<bool()> leads_;
  std::atomic<std::uint64_t> lost_{0};
  std::atomic<bool> review_wanted_{false};
  // Used by step() alone.
  std::set<metadata::ManifestId> unrepairable_;
  std::shared_ptr<const Placement::View> reviewed_by_;
  TimePoint next_search_ = TimePoint::min(), next_review_ = TimePoint::min(), next_full_review_;
  // Blocks return to a remote unannounced. Providers bill each look, so the pause doubles from the last new loss on.
  TimePoint next_tier_review_ = TimePoint::min();
  Duration tier_pause_{};
};

}  // namespace gabion::gateway::data
