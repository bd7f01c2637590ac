// What LocalMetadata does when replicas move between nodes. See docs/design/metadata-placement.md.
#include <algorithm>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "metadata/local/local_metadata.h"

namespace gabion::metadata {
namespace {

constexpr Duration kMovePoll = std::chrono::milliseconds(200);

}  // namespace

LocalMetadata::Placed LocalMetadata::placed(GroupId id) const {
  if (id == kRootGroup || !options_.placement_of) return Placed::anywhere;
  const RangeInfo range = options_.placement_of(id);
  if (range.members().empty()) return Placed::anywhere;
  if (std::ranges::count(range.members(), static_cast<std::uint32_t>(options_.self)) != 0) return Placed::here;
  return range.settled_index() != 0 || planted(Bug::drop_while_member) ? Placed::elsewhere : Placed::leaving;
}

// A state that comes from another node is on one drive until the next checkpoint.
task<void> LocalMetadata::copy_first_state(GroupId id) {
  const LocalGroup& group = member(id);
  const raft::RaftGroup& opened = group.raft();
  while (opened.status().committed < raft::kBaseIndex || opened.status().applied < raft::kBaseIndex) {
    co_await options_.clock->sleep(kMovePoll);
    if (stopped_ || !group.is_open() || &group.raft() != &opened) co_return;
  }
  node_->checkpoint_soon();
}

void LocalMetadata::follow_placement() { spawn(options_.commit, gate_, "replicas that have moved away", drop_moved()); }

task<void> LocalMetadata::drop_moved() {
  if (std::exchange(looks_for_moved_, true)) co_return;
  while (!stopped_ && !node_->failure()) {
    std::set<GroupId> due = uncleared_;
    for (const LocalGroup* group : groups()) {
      if (placed(group->id()) == Placed::elsewhere) due.insert(group->id());
    }
    if (due.empty()) break;
    for (const GroupId id : due) {
      // A child that is on one drive only is made again from its parent if that drive fails.
      const bool is_needed = find(id) != nullptr && !may_copy(id);
      if (is_needed || coming_.contains(id) || preparing_.contains(id) || !dropping_.insert(id).second) continue;
      if (!spawn(options_.commit, gate_, "a replica is dropped", drop_replica(id))) dropping_.erase(id);
    }
    co_await options_.clock->sleep(kMovePoll);
  }
  looks_for_moved_ = false;
}

task<void> LocalMetadata::drop_replica(GroupId id) {
  if (LocalGroup* const group = find(id); group != nullptr && placed(id) == Placed::elsewhere) {
    const RangeInfo range = options_.placement_of(id);
    raft::Removal removal{range.settled_term(), range.settled_index()};
    if (planted(Bug::drop_while_member)) removal = {UINT64_MAX, raft::kBaseIndex};
    if (co_await group->drop(*node_, removal)) {
      while (!node_->is_dropped(id)) {
        // The group stays in `dropping_`, so that nothing opens it before the next start.
        if (stopped_ || node_->failure()) co_return;
        co_await options_.clock->sleep(options_.timing.tick);
      }
      LOG(info, "metadata", "dropped the replica of a group that has moved to other nodes or was merged", field("group", id));
      uncleared_.insert(id);
    }
  }
  if (uncleared_.contains(id) && co_await clear_state(id)) uncleared_.erase(id);
  dropping_.erase(id);
}

// A drive that has failed is cleared at the first start at which it works.
task<bool> LocalMetadata::clear_state(GroupId id) {
  StateStorage& storage = states_->of(id);
  bool all = true;
  for (std::size_t i = 0; i < drives_.size(); ++i) {
    if (!log_->healthy(i) && !log_->suspended(i)) continue;
    const auto cleared = co_await root_->state().run_for(i, options_.background, [&storage, i] { return storage.clear(i); });
    if (cleared) continue;
    all = false;
    LOG(warn, "metadata", "cannot remove the state of a dropped replica, will retry", field("group", id),
        field("error", cleared.error().message));
    for (int polls = 0; polls < 50 && !stopped_; ++polls) co_await options_.clock->sleep(kMovePoll);
  }
  co_return all;
}

// A replica that was removed no longer hears of deletions, and a state that is on its way may be older than they are.
Result<void> LocalMetadata::check_nothing_moves() const {
  const auto moves = [this](const LocalGroup* group) {
    const Placed where = placed(group->id());
    return where == Placed::leaving || where == Placed::elsewhere ||
           (group->id() != kRootGroup && group->state().applied() < raft::kBaseIndex);
  };
  if (dropping_.empty() && uncleared_.empty() && std::ranges::none_of(groups(), moves)) return {};
  return Error(Errc::unavailable, "a replica is moving to or from this node");
}

}  // namespace gabion::metadata
