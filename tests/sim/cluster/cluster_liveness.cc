#include "tests/sim/cluster/cluster_liveness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "server/admin/cluster/view_of_state.h"
#include "server/admin/health/job_waits.h"

namespace gabion::test {
namespace {

constexpr Duration kJobLimit = std::chrono::minutes(15);  // a scrub waits ten minutes for a node
constexpr Duration kJobPoll = std::chrono::seconds(5);
constexpr int kRightPollsNeeded = 24;  // they take longer than it takes to mark a node out

}  // namespace

ClusterLiveness::ClusterLiveness(ClusterShared& shared, Nodes& nodes, metadata::BucketId bucket,
                                 std::function<task<void>()> operate)
    : shared_(shared),
      world_(shared.world),
      nodes_(nodes),
      bucket_(bucket),
      operate_(std::move(operate)),
      phase_(world_, shared.network, gate_, rng().next(), subject()) {}

std::string ClusterLiveness::run() {
  world_.run_for(std::chrono::seconds(10));
  for (std::uint64_t strikes = 3 + rng().below(10); strikes > 0; --strikes) {
    phase_.observe();
    strike();
    world_.run_for(std::chrono::milliseconds(rng().below(8000)));
  }
  await_shutdowns();
  const std::string violation = phase_.run([this] { return check_jobs(); });
  std::string faults;
  for (const auto& [id, drives] : off_) faults += fmt::format("; {} is off", to_string(id));
  for (const auto& [from, to] : cuts_) {
    if (is_cut(from, to)) faults += fmt::format("; {}>{} is cut", to_string(from), to_string(to));
  }
  cuts_.clear();
  await_shutdowns();
  shared_.network.set_faults({});
  shared_.network.heal();
  while (!off_.empty()) power_on(off_.begin()->first);
  world_.run(gate_.close());
  return violation.empty() ? "" : violation + faults;
}

// --- Faults ---

void ClusterLiveness::strike() {
  const NodeId victim = random_node();
  switch (rng().below(9)) {
    case 0:
    case 1: return power_off(victim);
    case 2: return power_on(victim);
    case 3:
      for (const auto& other : nodes_) {
        cut(victim, other->self());
        cut(other->self(), victim);
      }
      return;
    case 4: return cut(victim, random_node());
    case 5: return mend(victim);
    case 6: return shared_.network.set_faults({.lost = static_cast<std::uint32_t>(rng().below(15)), .late = 30});
    default: return world_.run(operate_());
  }
}

void ClusterLiveness::cut(NodeId from, NodeId to) {
  if (from == to) return;
  cuts_.emplace(from, to);
  shared_.network.cut(from, to);
}

void ClusterLiveness::mend(NodeId node) {
  std::erase_if(cuts_, [node](const Link& link) { return link.first == node || link.second == node; });
  shared_.network.mend(node);
}

bool ClusterLiveness::is_cut(NodeId a, NodeId b) const {
  return (cuts_.contains({a, b}) || cuts_.contains({b, a})) && !(healed_.contains(a) && healed_.contains(b));
}

void ClusterLiveness::power_off(NodeId id) {
  if (off_.try_emplace(id).second) spawn(world_.executor(), gate_, "power cut", lose_power(id));
}

task<void> ClusterLiveness::lose_power(NodeId id) {
  auto drives = co_await node(id)->lose_power(sim::kCrashes[rng().below(std::size(sim::kCrashes))]);
  off_[id] = std::move(drives);
}

void ClusterLiveness::power_on(NodeId id) {
  const auto off = off_.find(id);
  if (off == off_.end() || !off->second) return;
  node(id) = std::make_unique<ClusterNode>(shared_, id);
  node(id)->take_drives(*std::move(off->second));
  off_.erase(off);
  node(id)->start();
  for (const auto& [from, to] : cuts_) {
    if (is_cut(from, to)) shared_.network.cut(from, to);  // lose_power() has mended the node's links
  }
}

// The simulation ends a crashed node's tasks in order, which takes time that a real restart does not need.
void ClusterLiveness::await_shutdowns() {
  while (std::ranges::any_of(off_, [](const auto& off) { return !off.second; })) world_.run_for(std::chrono::seconds(1));
}

// --- The liveness phase ---

metadata::raft::test::LivenessPhase::Subject ClusterLiveness::subject() {
  metadata::raft::test::LivenessPhase::Subject subject;
  subject.nodes = nodes_.size();
  subject.election = metadata::raft::Timing().election;
  subject.replicas = [this](NodeId id) { return node(id)->replicas(); };
  subject.is_merged = [](metadata::GroupId) { return false; };
  subject.repair = [this](NodeId id) { healed_.insert(id); };
  subject.supervise = [this](NodeId id) { power_on(id); };
  subject.crash = [this](NodeId id) { power_off(id); };
  subject.set_sync_time = [this](NodeId id, Duration time) { shared_.machine(id).drive.thread.set_cost(time); };
  subject.processor = [this](NodeId id) -> sim::SimThread& { return shared_.machine(id).processor; };
  subject.commit_and_read = [this](NodeId leader, metadata::GroupId, Duration allowed) {
    return commit_and_read(leader, allowed);
  };
  subject.run_for = [this](Duration duration) {
    world_.run_for(duration);
    return true;
  };
  return subject;
}

// Through a healed node, which has to find the leader. The leader need not be healed, so some of them may not reach it.
task<bool> ClusterLiveness::commit_and_read(NodeId leader, Duration allowed) {
  std::vector<NodeId> gateways(healed_.begin(), healed_.end());
  std::erase_if(gateways, [&](NodeId id) { return is_cut(id, leader); });
  if (gateways.empty()) co_return false;
  ClusterNode& gateway = *node(gateways[rng().below(gateways.size())]);
  if (!gateway.clients().enter()) co_return false;
  const Context ctx{.deadline = world_.clock().now() + allowed};
  const std::string key = fmt::format("probe {}", rng().next());
  metadata::Command command;
  command.mutable_put_object()->set_bucket(bucket_);
  command.mutable_put_object()->set_key(key);
  command.mutable_put_object()->mutable_version()->set_etag(std::string(16, 'e'));
  const auto committed = co_await gateway.metadata().commit(ctx, std::move(command));
  const auto read = co_await gateway.metadata().object(ctx, bucket_, key, metadata::Metadata::With::version);
  gateway.clients().leave();
  co_return committed&& read;
}

// The reports must be right more often than not. Starved workers also fail for timeouts, and then name no cause until they retry.
std::string ClusterLiveness::check_jobs() {
  world_.run(operate_());
  const TimePoint end = world_.clock().now() + kJobLimit;
  for (int right_polls = 0; right_polls < kRightPollsNeeded;) {
    for (const TimePoint next = world_.clock().now() + kJobPoll; world_.clock().now() < next;) phase_.advance();
    const auto wrong = misreported_job();
    if (wrong && world_.clock().now() > end) return *wrong;
    right_polls = wrong ? std::max(right_polls - 1, 0) : right_polls + 1;
  }
  return {};
}

// Judges what `gabion admin job ls` would show.
std::optional<std::string> ClusterLiveness::misreported_job() {
  const auto leader = std::ranges::find_if(nodes_, [](const auto& each) { return each->leads(); });
  if (leader == nodes_.end()) return "no node leads the cluster";
  const auto state = world_.run(shared_.root().state->cluster_state({})).value();
  const auto reports = serve::reports_of((*leader)->controller().nodes_with_blamed());
  serve::ClusterView view = serve::view_of_state(state, reports, {}, (*leader)->self(), world_.clock().wall()).value();
  serve::explain_waiting_jobs(state.state, reports, view);
  for (const serve::JobView& job : view.jobs) {
    if (job.state != serve::JobState::running || is_true_cause(job.waiting_for)) continue;
    std::vector<std::string> workers;
    for (const serve::WorkerView& worker : job.workers) {
      if (!worker.finished) workers.push_back(to_string(worker.node));
    }
    return fmt::format("job {} ({}) does not end at {}, and claims to wait for \"{}\"", job.id, job.reason,
                       fmt::join(workers, ", "), job.waiting_for);
  }
  return std::nullopt;
}

// It names the rebalance, which is judged too, or only nodes that are off or have a cut link.
bool ClusterLiveness::is_true_cause(const std::string& text) {
  bool names_any = false;
  for (const auto& each : nodes_) {
    const NodeId id = each->self();
    if (text.find(to_string(id)) == std::string::npos) continue;
    const auto is_cut_from = [&](const auto& other) { return !off_.contains(other->self()) && is_cut(id, other->self()); };
    if (!off_.contains(id) && std::ranges::none_of(nodes_, is_cut_from)) return false;
    names_any = true;
  }
  return names_any || text.starts_with("the rebalance J-");
}

}  // namespace gabion::test
