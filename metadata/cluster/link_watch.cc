#include "metadata/cluster/link_watch.h"

#include <algorithm>
#include <iterator>
#include <numeric>

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kProbeInterval = std::chrono::seconds(1);
constexpr Duration kQuietProbeInterval = std::chrono::seconds(4);  // while no node is suspected
constexpr Duration kProbeRoundMax = std::chrono::seconds(4);       // if a round takes longer, the process has stood still

}  // namespace

LinkWatch::LinkWatch(Options options)
    : options_(std::move(options)), awake_since_(options_.clock.now()), last_round_(awake_since_) {}

void LinkWatch::start(const Executor& executor) { spawn(executor, gate_, "link watch", run()); }

task<void> LinkWatch::stop() {
  stopping_.set();
  co_await gate_.close();
}

void LinkWatch::follow(const ClusterState& state) {
  std::map<NodeId, Peer> peers;
  for (const NodeInfo& info : state.nodes()) {
    const NodeId node{info.id()};
    if (node != options_.self && !info.fenced()) peers[node] = peers_[node];
  }
  peers_ = std::move(peers);
}

void LinkWatch::set_suspects(std::vector<NodeId> suspects) {
  for (const NodeId node : suspects) {
    const auto peer = peers_.find(node);
    if (peer != peers_.end() && std::ranges::count(suspects_, node) == 0) peer->second.is_due = true;
  }
  suspects_ = std::move(suspects);
}

LinkReport LinkWatch::report() const {
  const TimePoint now = options_.clock.now();
  const auto millis_since = [now](TimePoint then) {
    return static_cast<std::uint64_t>((now - then) / std::chrono::milliseconds(1));
  };
  LinkReport report;
  report.set_running_ms(now - last_round_ > kProbeRoundMax ? 0 : millis_since(awake_since_));
  for (const auto& [node, peer] : peers_) {
    if (!peer.failing_since) continue;
    LinkReport::Failure& failure = *report.add_failures();
    failure.set_node(static_cast<std::uint32_t>(node));
    failure.set_duration_ms(millis_since(*peer.failing_since));
    failure.set_loses_large_packets(peer.loses_large_packets);
  }
  return report;
}

task<void> LinkWatch::run() {
  const Executor executor = co_await asio::this_coro::executor;
  while (!stopping_) {
    const TimePoint now = options_.clock.now();
    if (now - std::exchange(last_round_, now) > kProbeRoundMax) awake_since_ = now;
    choose_next_peer();
    for (auto& [node, peer] : peers_) {
      if (peer.is_probing || (!peer.is_due && !peer.failing_since)) continue;
      peer.is_due = false;
      peer.is_probing = true;
      spawn(executor, gate_, "link probe", probe(node));
    }
    co_await stopping_.sleep(options_.clock, kProbeInterval);
  }
}

// All nodes take the same distance from the clock, so each node is probed once in a turn. The distance changes in large steps,
// because nodes with adjacent numbers often share a zone.
void LinkWatch::choose_next_peer() {
  const Duration interval = suspects_.empty() ? kQuietProbeInterval : kProbeInterval;
  const std::uint64_t turn = options_.clock.wall() / static_cast<std::uint64_t>(interval / std::chrono::microseconds(1));
  if (peers_.empty() || std::exchange(turn_, turn) == turn) return;
  std::uint64_t step = peers_.size() * 2 / 5;
  while (std::gcd(step, peers_.size()) != 1) ++step;
  const auto own = static_cast<std::uint64_t>(std::distance(peers_.begin(), peers_.upper_bound(options_.self)));
  std::next(peers_.begin(), static_cast<std::ptrdiff_t>((own + turn * step) % peers_.size()))->second.is_due = true;
}

task<void> LinkWatch::probe(NodeId node) {
  const TimePoint began = options_.clock.now();
  const rpc::ProbeResult result = co_await options_.probe(node);
  const auto found = peers_.find(node);
  if (found == peers_.end()) co_return;
  Peer& peer = found->second;
  peer.is_probing = false;
  peer.loses_large_packets = result == rpc::ProbeResult::loses_large_packets;
  peer.failing_since = result == rpc::ProbeResult::works ? std::nullopt : std::optional(peer.failing_since.value_or(began));
}

}  // namespace gabion::metadata::cluster
