#include "server/cluster/fence_watch.h"

#include <algorithm>
#include <chrono>

#include "common/backoff.h"

namespace gabion::serve {

task<Result<rpc::Reply>> probe_node(ClusterPort& port, NodeId node, TimePoint deadline) {
  rpc::Channel* const channel = port.find(node);
  if (channel == nullptr) co_return Error(Errc::unavailable, "the node is unknown");
  Context ctx;
  ctx.deadline = deadline;
  co_return co_await channel->call(ctx, rpc::Method::metadata_read, {}, {});
}

// The first rounds come before two fenced nodes can have elected a leader. Later ones ask only a few members, in turn.
task<void> FenceWatch::run() {
  constexpr Duration kStep = std::chrono::milliseconds(100);
  constexpr Duration kProbeTime = std::chrono::milliseconds(500);
  constexpr Duration kLongestPause = std::chrono::seconds(5);
  constexpr std::size_t kProbesPerRound = 4;
  std::size_t next = 0;
  for (Backoff backoff(kStep, kLongestPause); !stopping_;) {
    const std::vector<NodeId> members = options_.members();
    const std::size_t probes = backoff.is_at_limit() ? std::min(members.size(), kProbesPerRound) : members.size();
    for (std::size_t i = 0; i < probes && !stopping_; ++i) {
      const NodeId node = members[next++ % members.size()];
      const auto reply = co_await probe_node(options_.port, node, options_.clock.now() + kProbeTime);
      if (!reply && reply.error().is(kFenced)) options_.fenced(node);
    }
    co_await stopping_.sleep(options_.clock, backoff.next(options_.clock.now()));
  }
}

}  // namespace gabion::serve
