#include "server/cluster/leader_spread.h"

#include <algorithm>
#include <limits>

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr Duration kUnfitInterval = std::chrono::seconds(1);
constexpr Duration kHandoverTime = std::chrono::seconds(10);

using metadata::raft::GroupStatus;
using metadata::raft::MemberRole;

}  // namespace

std::optional<Handover> next_handover(NodeId self, const std::vector<GroupStatus>& groups,
                                      const std::map<NodeId, unsigned>& leading, const std::set<NodeId>& leaving, bool unfit) {
  const auto led = std::count_if(groups.begin(), groups.end(), [](const auto& g) { return g.leads; });
  const unsigned own = unfit ? std::numeric_limits<unsigned>::max() : static_cast<unsigned>(led);
  std::optional<Handover> out;
  unsigned fewest = own;
  // Group 0 last: whoever leads that has to hear of everybody anew.
  for (auto next = groups.rbegin(); next != groups.rend(); ++next) {
    const GroupStatus& group = *next;
    if (!group.leads) continue;
    for (const auto& member : group.members) {
      const auto known = leading.find(member.node);
      if (member.role != MemberRole::voter || member.node == self || leaving.contains(member.node) || known == leading.end()) {
        continue;
      }
      if (known->second + 2 > own || known->second >= fewest) continue;
      fewest = known->second;
      out = Handover{group.group, member.node};
    }
  }
  return out;
}

void LeaderSpread::follow(const metadata::ClusterState& state) {
  const std::lock_guard lock(mutex_);
  leaving_.clear();
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (node.draining() || node.out() || !node.metadata()) leaving_.insert(NodeId{node.id()});
  }
}

void LeaderSpread::hear(std::map<NodeId, unsigned> leading) {
  const std::lock_guard lock(mutex_);
  leading_ = std::move(leading);
}

task<void> LeaderSpread::run() {
  while (!stopping_) {
    co_await look();
    co_await stopping_.sleep(*options_.clock, unfit_ ? kUnfitInterval : options_.interval);
  }
}

task<void> LeaderSpread::look() {
  const bool unfit = unfit_;
  std::optional<Handover> next;
  {
    const std::lock_guard lock(mutex_);
    std::set<NodeId> excluded = leaving_;
    excluded.insert(failed_.begin(), failed_.end());
    next = next_handover(options_.self, options_.groups(), leading_, excluded, unfit);
  }
  if (!next) {
    failed_.clear();
    since_.reset();
    co_return;
  }
  if (!since_) since_ = options_.clock->now();
  if (!unfit && options_.clock->now() - *since_ < options_.patience) co_return;
  since_.reset();
  Context ctx;
  ctx.deadline = options_.clock->now() + kHandoverTime;
  const auto done = co_await options_.hand_over(ctx, *next);
  if (done) {
    LOG(info, "cluster", "transferred group leadership", field("group", next->group), field("node", to_string(next->to)),
        field("reason", unfit ? "this node has a bad link, or damaged or full metadata" : "that node leads fewer groups"));
  } else {
    failed_.insert(next->to);
    LOG(debug, "cluster", "cannot transfer group leadership", field("group", next->group), field("error", done.error().message));
  }
}

}  // namespace gabion::serve
