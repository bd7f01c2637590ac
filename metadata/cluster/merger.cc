#include "metadata/cluster/merger.h"

#include <algorithm>
#include <utility>

#include "common/log.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/range_policy.h"

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kMergeStepTimeout = std::chrono::seconds(4);
constexpr Duration kMergeRetryMax = std::chrono::hours(6);

}  // namespace

task<Result<bool>> Merger::advance(Metadata::VersionedClusterState current, PlacementFacts facts) {
  if (current.state.recovered_us() != reconciled_) {
    CO_TRY(const bool corrected, co_await reconcile(current, facts));
    if (corrected) co_return true;
  }
  if (current.state.has_merge()) {
    CO_CHECK(co_await carry_out(current.state.merge()));
    co_return true;
  }
  if (current.state.recovered_us() != reconciled_) co_return false;
  if (policy_in_force(current.state).automatic() && date_ranges(current.state, clock_.wall())) {
    CO_CHECK(co_await store(std::move(current)));
    co_return true;
  }
  const std::vector<PendingMerge> candidates = merge_candidates(current.state, facts, clock_.believed());
  const auto is_due = [this](const PendingMerge& merge) { return retries_[merge.source()].at <= clock_.now(); };
  const auto due = std::ranges::find_if(candidates, is_due);
  if (due == candidates.end()) co_return false;
  Retry& retry = retries_[due->source()];
  retry.at = clock_.now() + retry.pause;
  retry.pause = std::min(2 * retry.pause, kMergeRetryMax);
  CO_CHECK(co_await begin(std::move(current), *due));
  co_return true;
}

// In the order of the keys, so that a group which has ended leaves the table before it would be asked.
task<Result<bool>> Merger::reconcile(Metadata::VersionedClusterState current, PlacementFacts facts) {
  for (int place = 0; place < current.state.ranges_size(); ++place) {
    const GroupId group = current.state.ranges(place).group();
    if (!facts.groups.contains(group)) co_return false;
    Command check;
    check.set_group(group);
    check.mutable_merge_range()->set_step(MergeRange::CHECK);
    CO_TRY(const CommandResult checked, co_await commit(std::move(check)));
    if (!correct_merges(current.state, place, checked.rows().range(), current.version)) continue;
    LOG(info, "cluster", "catching up with a merge of key ranges after a recovery", field("group", group));
    CO_CHECK(co_await store(std::move(current)));
    co_return true;
  }
  if (!current.state.has_merge()) reconciled_ = current.state.recovered_us();
  co_return false;
}

// The check spares all nodes a change of the cluster's state for each range that is still in use.
task<Result<void>> Merger::begin(Metadata::VersionedClusterState current, PendingMerge merge) {
  CO_TRY(const CommandResult checked, co_await commit(step(merge, MergeRange::CHECK)));
  if (checked.outcome() != APPLIED) {
    log_declined(merge, checked.detail());
    co_return Result<void>();
  }
  merge.set_id(current.version);
  *current.state.mutable_merge() = merge;
  CO_CHECK(co_await store(std::move(current)));
  co_return Result<void>();
}

task<Result<void>> Merger::carry_out(PendingMerge merge) {
  CO_TRY(CommandResult frozen, co_await commit(step(merge, MergeRange::FREEZE)));
  // Only the target's verdict counts, also when the source has declined.
  CO_TRY(const CommandResult verdict, co_await hand_over(merge, std::move(*frozen.mutable_rows())));
  const bool absorbed = verdict.outcome() == APPLIED;
  if (!absorbed) CO_CHECK(co_await commit(step(merge, MergeRange::THAW)));
  const auto finish = [id = merge.id(), absorbed](ClusterState& state) -> Result<void> {
    finish_merge(state, id, absorbed);
    return {};
  };
  CO_CHECK(co_await edit_state(metadata_, soon(), finish));
  if (absorbed) {
    retries_.erase(merge.source());
    LOG(info, "cluster", "a key range was merged", field("group", merge.source()), field("into", merge.target()));
  } else {
    log_declined(merge, frozen.outcome() == APPLIED ? verdict.detail() : frozen.detail());
  }
  co_return Result<void>();
}

// A target that cannot take the rows, as on full drives, is asked to decline, so that the source does not stay frozen.
task<Result<CommandResult>> Merger::hand_over(PendingMerge merge, RangeRows rows) {
  if (rows.has_range()) {
    Command absorb = step(merge, MergeRange::ABSORB);
    *absorb.mutable_merge_range()->mutable_rows() = std::move(rows);
    auto verdict = co_await commit(std::move(absorb));
    if (verdict) co_return verdict;
  }
  co_return co_await commit(step(merge, MergeRange::ABSORB));
}

Command Merger::step(const PendingMerge& merge, MergeRange::Step kind) const {
  const WallMicros now = clock_.believed();
  Command command;
  command.set_group(kind == MergeRange::ABSORB ? merge.target() : merge.source());
  command.mutable_merge_range()->set_step(kind);
  command.mutable_merge_range()->set_id(merge.id());
  command.mutable_merge_range()->set_idle_since_us(now - std::min(now, kMergeAgeUs));
  return command;
}

task<Result<CommandResult>> Merger::commit(Command command) {
  CO_TRY(CommandResult result, co_await metadata_.commit(soon(), std::move(command)));
  if (result.outcome() == APPLIED || result.outcome() == STALE) co_return result;
  co_return Error(Errc::conflict, "another node has ended the merge");
}

task<Result<CommandResult>> Merger::store(Metadata::VersionedClusterState changed) {
  Command command;
  *command.mutable_set_cluster_state()->mutable_state() = std::move(changed.state);
  command.mutable_set_cluster_state()->set_expected_version(changed.version);
  return commit(std::move(command));
}

void Merger::log_declined(const PendingMerge& merge, const std::string& reason) {
  if (std::exchange(retries_[merge.source()].reason, reason) == reason) return;
  LOG(info, "cluster", "a small key range cannot be merged yet", field("group", merge.source()), field("into", merge.target()),
      field("reason", reason));
}

Context Merger::soon() const {
  Context ctx;
  ctx.deadline = clock_.now() + kMergeStepTimeout;
  return ctx;
}

}  // namespace gabion::metadata::cluster
