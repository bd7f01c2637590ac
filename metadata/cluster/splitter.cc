#include "metadata/cluster/splitter.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "metadata/cluster/deletions.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/merges.h"

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kSplitPatience = std::chrono::seconds(5);  // for one group: others are waiting
constexpr Duration kTrimPause = std::chrono::milliseconds(10);

std::string why(const CommandResult& refusal) {
  return refusal.detail().empty() ? Outcome_Name(refusal.outcome()) : refusal.detail();
}

}  // namespace

task<void> Splitter::stop() {
  stopping_.set();
  co_await gate_.close();
}

task<void> Splitter::run() {
  while (!stopping_.is_set()) {
    bool removing = false;
    if (options_.leads()) {
      const auto looked = co_await look();
      if (!looked) log_once("look", looked.error());
      else logged_.erase("look");
      removing = looked && *looked;
    } else {
      deletions_looked_at_.reset();
    }
    if (!removing) co_await stopping_.sleep(*options_.clock, options_.round);
  }
}

task<Result<bool>> Splitter::look() {
  Context ctx;
  ctx.deadline = options_.clock->now() + kSplitPatience;
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(lagging(ctx)));
  for (const PendingSplit& split : current.state.splits()) {
    ctx.deadline = options_.clock->now() + kSplitPatience;
    const std::string what = fmt::format("group {} for group {}", split.parent(), split.child());
    const auto done = co_await carry_out(ctx, split);
    if (!done) log_once(what, done.error());
    else logged_.erase(what);
  }
  co_await finish_deletions(current.state);
  // What those splits left over is seen in the next round, by the table that they are in.
  bool more = false;
  for (const KeyRange& range : untrimmed(current.state)) {
    if (stopping_.is_set() || !options_.leads()) break;
    const TimePoint began = options_.clock->now();
    ctx.deadline = began + kSplitPatience;
    const auto nothing_left = co_await trim(ctx, range);
    if (!nothing_left) log_once(fmt::format("the moved rows of group {}", range.group), nothing_left.error());
    more |= nothing_left && !*nothing_left;
    const Duration rest = kTrimPause + options_.trim_rest * (options_.clock->now() - began);
    co_await options_.clock->sleep(std::min(rest, options_.round));
  }
  co_return more;
}

task<Result<void>> Splitter::carry_out(Context ctx, PendingSplit split) {
  Command command;
  command.set_group(split.parent());
  command.mutable_split_range()->set_at(split.at());
  command.mutable_split_range()->set_child(split.child());
  CO_TRY(const CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() != APPLIED) {
    co_return Error(Errc::internal, fmt::format("group {} rejected the split: {}", split.parent(), why(result)));
  }
  // It answers when most of its members have its state: whoever is sent there from now on is served.
  std::vector<ManifestId> any = {manifest_id(split.child(), 1)};
  CO_CHECK(co_await options_.metadata->live_manifests(ctx, split.child(), std::move(any)));
  const auto finish = [child = split.child(), now = options_.clock->wall()](ClusterState& state) -> Result<void> {
    finish_split(state, child);
    date_ranges(state, now);
    return {};
  };
  CO_CHECK(co_await edit_state(*options_.metadata, ctx, finish));
  LOG(info, "cluster", "a key range was split", field("group", split.parent()), field("new_group", split.child()));
  co_return Result<void>();
}

// Where there is one group it alone has all that there is of a bucket.
task<void> Splitter::finish_deletions(const ClusterState& state) {
  const TimePoint now = options_.clock->now();
  if (state.ranges_size() == 0 || (deletions_looked_at_ && now - *deletions_looked_at_ < options_.deletions)) co_return;
  deletions_looked_at_ = now;
  Context ctx;
  ctx.deadline = now + kSplitPatience;
  auto buckets = co_await unfinished_deletions(*options_.metadata, ctx);
  if (!buckets) {
    LOG(info, "cluster", "deleted buckets may have uploads left, will remove them later",
        field("error", buckets.error().message));
    co_return;
  }
  std::rotate(buckets->begin(), std::upper_bound(buckets->begin(), buckets->end(), deletion_tried_), buckets->end());
  for (const BucketId bucket : *buckets) {
    // Splits are waiting. Those that are left come first the next time.
    if (stopping_.is_set() || !options_.leads() || options_.clock->now() - now >= kSplitPatience) break;
    deletion_tried_ = bucket;
    ctx.deadline = options_.clock->now() + kSplitPatience;
    const auto done = co_await finish_deletion(*options_.metadata, ctx, bucket);
    if (done) continue;
    LOG(info, "cluster", "a deleted bucket may have uploads left, will remove them later", field("bucket", bucket),
        field("error", done.error().message));
  }
}

task<Result<bool>> Splitter::trim(Context ctx, KeyRange range) {
  Command command;
  command.set_group(range.group);
  command.mutable_trim_range()->set_limit(options_.trim_rows);
  CO_TRY(const CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() != APPLIED) co_return Error(Errc::internal, fmt::format("it is refused: {}", why(result)));
  if (result.more()) co_return false;
  const std::lock_guard lock(mutex_);
  trimmed_[range.group] = std::move(range);
  co_return true;
}

std::vector<KeyRange> Splitter::untrimmed(const ClusterState& state) const {
  std::vector<KeyRange> out;
  if (state.ranges_size() == 0) return out;  // nothing was ever split
  const std::lock_guard lock(mutex_);
  for (KeyRange& range : key_ranges(state)) {
    // What it is splitting off may still be needed, until most members of the new group have its state.
    if (is_splitting(state, range.group)) continue;
    const auto trimmed = trimmed_.find(range.group);
    if (trimmed == trimmed_.end() || trimmed->second != range) out.push_back(std::move(range));
  }
  return out;
}

std::vector<GroupId> Splitter::trimming(const ClusterState& state) const {
  std::vector<GroupId> out;
  for (const KeyRange& range : untrimmed(state)) out.push_back(range.group);
  return out;
}

void Splitter::log_once(const std::string& what, const Error& error) {
  if (!logged_.insert(what).second) return;
  LOG(warn, "cluster", "cannot split a key range, will retry", field("what", what), field("error", error.message));
}

}  // namespace gabion::metadata::cluster
