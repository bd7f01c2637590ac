#include "server/local/mark_keeper.h"

#include <algorithm>
#include <cstdlib>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/cluster_setup.h"

namespace gabion::serve {
namespace {

constexpr Duration kMarkInterval = std::chrono::seconds(10);
constexpr Duration kMarkTime = std::chrono::seconds(1);

}  // namespace

MarkKeeper::MarkKeeper(NodeBase& node)
    : Periodic(node.clock, {"run-marks", "", std::chrono::seconds(1)}), node_(node), due_(node.clock.now() + kMarkInterval) {}

task<void> MarkKeeper::stop() {
  co_await Periodic::stop();
  note_outcome(co_await advance_mark());
}

task<Result<void>> MarkKeeper::step(Context) {
  const auto needs_mark = [this](const auto& each) {
    return each->missed_mark && each->is_well() && !node_.lacks_log(each->id());
  };
  if (std::ranges::any_of(node_.drives.all(), needs_mark)) note_outcome(co_await advance_mark());
  if (node_.clock.now() < due_ && !node_.marks->is_overtaken()) co_return skipped();
  due_ = node_.clock.now() + kMarkInterval;
  const bool is_active = co_await has_stored_anything();
  // One more mark tells the other nodes that the drives have the last one.
  if (!std::exchange(was_active_, is_active) && !is_active) co_return Result<void>();
  co_return co_await advance_mark();
}

task<bool> MarkKeeper::has_stored_anything() {
  std::uint64_t now = 0;
  for (const auto& drive : node_.drives.all()) now += drive->check.next + (drive->store ? drive->store->position() : 0);
  for (const metadata::raft::RaftGroup* const group : node_.metadata->groups()) {
    if (const auto status = group->status(); status.group != metadata::kRootGroup) now += status.applied;
  }
  bool is_active = std::exchange(progress_, now) != now || node_.marks->is_overtaken();
  if (const metadata::LocalMetadata* const member = node_.member()) {
    const metadata::MetadataStatus status = member->status();
    Context ctx;
    ctx.deadline = node_.clock.now() + kMarkTime;
    if (const auto marks = co_await node_.marks->count_all(ctx)) {
      const std::int64_t changes = static_cast<std::int64_t>(status.commands) - static_cast<std::int64_t>(*marks);
      is_active = is_active || status.has_left_a_group || changes > std::ranges::max(earlier_);
      earlier_ = {earlier_[1], changes};
    }
  }
  co_return is_active;
}

task<Result<void>> MarkKeeper::advance_mark() {
  Context ctx;
  ctx.deadline = node_.clock.now() + kMarkTime;
  if (const metadata::LocalMetadata* const member = node_.member()) {
    const auto group = member->status().group;
    node_.marks->set_leads_alone(
        group.leads && std::ranges::count(group.members, metadata::raft::MemberRole::voter, &metadata::raft::Member::role) == 1);
  }
  const bool was_overtaken = node_.marks->is_overtaken();
  auto advanced = co_await node_.marks->advance(ctx, node_.state().recovered_us());
  // After the mark, which makes the other process check its drives.
  const metadata::NodeInfo* const known = metadata::cluster::find_node(node_.state(), node_.self);
  const std::string own = node_.config.cluster_listen.empty() ? std::string() : describe_node(node_.config).address();
  if (advanced && was_overtaken && known != nullptr && !own.empty() && known->address() != own) {
    advanced = Error(Errc::denied, fmt::format("a copy of this node runs at {}; only one of the two may run", known->address()));
  }
  if (advanced || advanced.error().code != Errc::denied) co_return advanced;
  LOG(error, "serve", "stopping: " + advanced.error().message);
  std::_Exit(kExitConfig);
}

}  // namespace gabion::serve
