// The part of SplitCluster that merges all ranges back into group 0, so that groups end while machines fail or are away.
#include <algorithm>

#include "metadata/cluster/merges.h"
#include "metadata/level.h"
#include "tests/sim/raft/split_cluster.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {

task<std::optional<CommandResult>> SplitCluster::commit_in(GroupId group, Command command) {
  std::vector<GroupId> one{group};
  const auto result = co_await commit(std::move(one), std::move(command));
  if (!result) co_return std::nullopt;
  if (result->second.outcome() != APPLIED) broken("a step of a merge is refused: " + result->second.detail());
  co_return result->second;
}

task<void> SplitCluster::merge_all() {
  Command trim;
  trim.mutable_trim_journal()->set_before_us(UINT64_MAX);
  trim.mutable_trim_journal()->set_limit(UINT32_MAX);
  for (const GroupId group : all_groups()) {
    co_await commit_in(group, raise_level(kNewestLevel));
    co_await commit_in(group, trim);
  }
  while (state_.ranges_size() > 1) {
    const int place = 1 + static_cast<int>(choices_.below(state_.ranges_size() - 1));
    const GroupId source = state_.ranges(place).group(), target = state_.ranges(place - 1).group();
    Command command;
    MergeRange& step = *command.mutable_merge_range();
    step.set_id(merges_ + 1);
    step.set_idle_since_us(UINT64_MAX);
    step.set_step(MergeRange::FREEZE);
    const auto frozen = co_await commit_in(source, command);
    if (!frozen) co_return;
    step.set_step(MergeRange::ABSORB);
    *step.mutable_rows() = frozen->rows();
    if (!co_await commit_in(target, command)) co_return;
    state_.mutable_merge()->set_id(step.id());
    state_.mutable_merge()->set_source(source);
    cluster::finish_merge(state_, step.id(), true);
    ++merges_;
    co_await world_.clock().sleep(std::chrono::milliseconds(choices_.below(1500)));
  }
  for (const auto& [key, done] : written_) co_await read_back(key);
  checked_ = true;
}

bool SplitCluster::has_only_root() {
  for (auto& machine : machines_) {
    if (!machine->life() || machine->life()->metadata->groups().size() != 1) return false;
    for (GroupId group = 1; group <= last_group_; ++group) {
      for (std::size_t drive = 0; drive < machine->drives(); ++drive) {
        if (machine->image(group, drive).mark) return false;
      }
    }
  }
  return true;
}

}  // namespace gabion::metadata::test
