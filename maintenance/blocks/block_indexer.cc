#include "maintenance/blocks/block_indexer.h"

#include <fmt/format.h>

#include "common/disk/drive_full.h"
#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "metadata/block_index.pb.h"

namespace gabion::gateway::data {
namespace {

constexpr Duration kIndexerPoll = std::chrono::seconds(5);
// A replica whose pass stopped at a damaged row may come to lead its group.
constexpr Duration kIndexerRecheck = std::chrono::minutes(10);
constexpr int kIndexerPauseFactor = 3;  // its commands take at most a quarter of the time
constexpr Duration kIndexerPauseMax = std::chrono::seconds(1);

// The workers that only wait for a group are together as fast as the one whose share it is.
task<Result<bool>> rewrite_group_index(Context ctx, const IndexRewrite& rewrite, metadata::GroupId group) {
  const unsigned pauses = rewrite.share.owns_number(group) ? 1 : rewrite.share.count;
  for (;;) {
    const TimePoint began = rewrite.clock.now();
    const auto more = co_await index_next_blocks(rewrite.metadata, ctx, group, 0, 0, rewrite.job);
    if (!more && !is_drive_full(more.error()) && more.error().code != Errc::corrupt) co_return more.error();
    if (!more || !*more) co_return more.has_value();
    const Duration pause = std::min<Duration>(kIndexerPauseFactor * (rewrite.clock.now() - began), kIndexerPauseMax);
    for (unsigned i = 0; i < pauses; ++i) {
      co_await rewrite.clock.sleep(pause);
      const bool wanted = co_await rewrite.may_continue();
      if (!wanted) co_return Error(Errc::cancelled, "the job was interrupted");
    }
  }
}

}  // namespace

task<Result<bool>> index_next_blocks(metadata::Metadata& metadata, Context ctx, metadata::GroupId group, std::uint64_t epoch,
                                     std::uint32_t limit, std::uint64_t job) {
  metadata::Command command;
  command.set_group(group);
  command.mutable_index_blocks()->set_epoch(epoch);
  command.mutable_index_blocks()->set_limit(limit);
  command.mutable_index_blocks()->set_job(job);
  CO_TRY(const metadata::CommandResult result, co_await metadata.commit(ctx, std::move(command)));
  if (result.outcome() != metadata::APPLIED) {
    co_return Error(Errc::conflict, fmt::format("group {} cannot index its blocks now: {}", group, result.detail()));
  }
  if (!result.detail().empty()) {
    co_return Error(Errc::corrupt, fmt::format("group {} cannot read a row for its block index: {}", group, result.detail()));
  }
  co_return result.more();
}

task<Result<std::set<metadata::GroupId>>> rewrite_block_index(Context ctx, IndexRewrite rewrite) {
  std::set<metadata::GroupId> asked, failed;
  for (const bool own_only : {true, false}) {
    for (GroupWalk groups(rewrite.metadata);;) {
      CO_TRY(const auto group, co_await groups.next(ctx));
      if (!group) break;
      if ((own_only && !rewrite.share.owns_number(*group)) || !asked.insert(*group).second) continue;
      CO_TRY(const bool rewritten, co_await rewrite_group_index(ctx, rewrite, *group));
      if (!rewritten) failed.insert(*group);
    }
  }
  co_return failed;
}

BlockIndexer::BlockIndexer(metadata::Metadata& metadata, Clock& clock, std::function<bool()> leads)
    : Periodic(clock, {"block-index", "cannot complete the block index, will retry", kIndexerPoll}),
      metadata_(metadata),
      clock_(clock),
      leads_(std::move(leads)) {}

void BlockIndexer::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_block_index_complete", "1 once every metadata group has its block index. Reported by the leader.", "",
               [this] { return complete_.load() ? 1.0 : 0.0; });
}

task<Result<void>> BlockIndexer::step(Context ctx) {
  if (complete_.load() && clock_.now() < checked_at_ + kIndexerRecheck) co_return skipped();
  checked_at_ = clock_.now();
  const auto complete = co_await index_all(ctx);
  Result<void> reported;
  if (complete ? *complete : complete.error().code == Errc::corrupt) {
    reported = co_await set_alarm(ctx, complete ? std::string() : complete.error().message);
  }
  complete_.store(complete && *complete && reported);
  co_return complete ? reported : complete.error();
}

task<Result<void>> BlockIndexer::set_alarm(Context ctx, std::string message) {
  const std::string key(kIndexAlarmRecord);
  CO_TRY(const auto stored, co_await alarms_.read<IndexAlarm>(ctx, key));
  if (message == (stored.empty() ? std::string() : stored.front().value.message())) co_return Result<void>();
  if (message.empty()) co_return co_await alarms_.erase(ctx, key, stored.front().revision);
  IndexAlarm alarm;
  alarm.set_message(std::move(message));
  co_return co_await alarms_.write(ctx, key, alarm.SerializeAsString());
}

task<Result<bool>> BlockIndexer::may_work(Context ctx) {
  if (stopping() || !leads_()) co_return false;
  CO_TRY(const auto current, co_await metadata_.cluster_state(lagging(ctx)));
  co_return !current.state.background().paused();
}

task<Result<bool>> BlockIndexer::index_all(Context ctx) {
  Result<bool> all = true;
  GroupWalk groups(metadata_);
  for (;;) {
    CO_TRY(const bool may, co_await may_work(ctx));
    if (!may) co_return false;
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return all;
    auto one = co_await index_group(ctx, *group);
    if (!one || !*one) all = std::move(one);  // the other groups do not wait for this one
  }
}

task<Result<bool>> BlockIndexer::index_group(Context ctx, metadata::GroupId group) {
  metadata::BlockRequest probe;
  probe.set_limit(1);
  CO_TRY(const metadata::BlockPage page, co_await metadata_.blocks(ctx, group, std::move(probe)));
  if (page.usable() && page.problem().empty()) co_return true;
  complete_.store(false);
  for (;;) {
    const TimePoint began = clock_.now();
    CO_TRY(const bool more, co_await index_next_blocks(metadata_, ctx, group, 0, 0));
    if (!more) break;
    co_await clock_.sleep(std::min<Duration>(kIndexerPauseFactor * (clock_.now() - began), kIndexerPauseMax));
    CO_TRY(const bool may, co_await may_work(ctx));
    if (!may) co_return false;
  }
  LOG(info, "index", "the block index of a group is complete", field("group", group));
  co_return true;
}

}  // namespace gabion::gateway::data
