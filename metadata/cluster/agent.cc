#include "metadata/cluster/agent.h"

#include <algorithm>
#include <cstdlib>

#include "common/log.h"
#include "metadata/cluster/clocks.h"
#include "metadata/cluster/controller.h"
#include "metadata/cluster/copy_checks.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/hints.h"

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kPatience = std::chrono::seconds(1);
constexpr Duration kFetchPatience = std::chrono::seconds(3);
constexpr Duration kRelayedFetchTimeout = std::chrono::seconds(2);  // the next heartbeat must still be in time
constexpr Duration kBeatGap = std::chrono::milliseconds(20);  // at least, however often it is woken

template <class List>
std::optional<unsigned> index_of(const List& list, NodeId node) {
  const auto at = std::find(list.begin(), list.end(), static_cast<std::uint32_t>(node));
  if (at == list.end()) return std::nullopt;
  return static_cast<unsigned>(at - list.begin());
}

std::optional<Orders::Work>* of_kind(Orders& orders, JobKind kind) {
  switch (kind) {
    case JOB_REBALANCE: return &orders.rebalance;
    case JOB_SCRUB: return &orders.scrub;
    case JOB_ORPHANS: return &orders.orphans;
    case JOB_REENCODE: return &orders.reencode;
    default: return nullptr;  // of a newer version
  }
}

std::vector<DriveId> drives_to_scrub(NodeId node, const ClusterState& state, const Job& job) {
  std::vector<DriveId> out;
  const bool first = index_of(job.workers(), node) == 0u;
  for (const DriveInfo& drive : state.drives()) {
    const NodeId owner{drive.node()};
    const auto id = DriveId::from_raw(drive.id());
    if (id && (owner == node || (first && !index_of(job.workers(), owner)))) out.push_back(*id);
  }
  return out;
}

bool is_rebalancing(const ClusterState& state) {
  return std::any_of(state.jobs().begin(), state.jobs().end(),
                     [](const Job& job) { return job.kind() == JOB_REBALANCE && active(job); });
}

}  // namespace

Orders orders_for(NodeId node, const ClusterState& state, const HeartbeatReply& reply) {
  Orders orders;
  orders.paused = state.background().paused();
  orders.copy_check = wanted_copy_check(state);
  orders.reply_version = reply.state_version();
  for (const Job& job : state.jobs()) {
    if (job.state() != JOB_RUNNING && job.state() != JOB_PAUSED) continue;
    const auto index = index_of(job.workers(), node);
    if (!index || index_of(job.finished_workers(), node)) continue;
    Orders::Work work;
    work.job = job.id();
    work.epoch = job.epoch();
    work.index = *index;
    work.count = static_cast<unsigned>(job.workers_size());
    work.paused = orders.paused || job.state() == JOB_PAUSED;
    work.movers_settled = reply.movers_ring() >= job.epoch();
    work.writers_settled = reply.writers_ring() >= job.epoch();
    work.by_partition = job.by_partition();
    work.fence_stands = (job.kind() == JOB_ORPHANS || job.kind() == JOB_REENCODE) && fence_stands(state, job);
    work.protects = job.kind() == JOB_REENCODE && job.id() != state.narrowing().job();
    if (work.protects && is_rebalancing(state)) work.paused = true;
    work.deep = job.deep();
    if (job.kind() == JOB_SCRUB) work.drives = drives_to_scrub(node, state, job);
    if (auto* const kind = of_kind(orders, job.kind())) *kind = work;
  }
  for (const std::uint32_t up : reply.up()) orders.up.push_back(NodeId{up});
  for (const std::uint32_t holder : reply.root_replicas()) orders.root_replicas.push_back(NodeId{holder});
  for (const std::uint32_t unsound : reply.unsound()) orders.unsound.push_back(NodeId{unsound});
  for (const std::uint32_t suspect : reply.suspects()) orders.suspects.push_back(NodeId{suspect});
  orders.has_link_fault = reply.has_link_fault();
  for (const auto& leading : reply.leading()) orders.leading[NodeId{leading.node()}] = leading.groups();
  std::vector<std::uint32_t> repairers;
  for (const NodeInfo& info : state.nodes()) {
    if (info.chunkserver() && !info.out() && std::ranges::binary_search(orders.up, NodeId{info.id()})) {
      repairers.push_back(info.id());
    }
  }
  if (const auto index = index_of(repairers, node)) {
    orders.repair_index = *index;
    orders.repair_count = static_cast<unsigned>(repairers.size());
  }
  return orders;
}

void Agent::start(const Executor& executor) { spawn(executor, gate_, "cluster agent", run()); }

task<void> Agent::stop() {
  stopping_.set();
  co_await gate_.close();
}

task<void> Agent::run() {
  while (!stopping_.is_set()) {
    co_await beat();
    const TimePoint earliest = options_.clock->now() + kBeatGap;
    co_await stopping_.sleep(*options_.clock, options_.interval);
    if (const Duration left = earliest - options_.clock->now(); left > Duration::zero()) co_await options_.clock->sleep(left);
  }
}

task<void> Agent::beat() {
  if (state_.version == 0) co_await fetch(kFetchPatience);
  if (state_.state.nodes_size() == 1) knows_time_.store(true);
  Heartbeat heartbeat = co_await options_.report();
  heartbeat.set_beat(beat_);
  heartbeat.set_leadership(leadership_);
  heartbeat.set_state_version(state_.version);
  heartbeat.set_first_state_version(first_version_);
  heartbeat.set_clock_ahead_us(ahead_);
  if (options_.hints != nullptr) heartbeat.set_hints_seen(options_.hints->seen());
  const TimePoint told = options_.clock->now();
  heartbeat.set_wall_us(options_.clock->wall());
  auto reply = co_await tell(heartbeat);
  const bool is_relayed = !reply;
  if (is_relayed) reply = co_await tell_through_relays(std::move(heartbeat));
  if (!reply) co_return set_reaches_leader(co_await fetch(kFetchPatience));  // which finds the leader
  if (options_.clock->now() - told < kPatience) heed_time(*reply);  // else the time was old when it was compared
  if (options_.hints != nullptr) options_.hints->hear(*reply, told);
  beat_ = reply->beat();
  leadership_ = reply->leadership();
  if (!reply->relays().empty()) {  // a new leader knows nothing at first
    relays_.assign(reply->relays().begin(), reply->relays().end());
    is_isolated_ = reply->is_isolated();
  }
  if (is_relayed) {
    const bool reaches_leader = co_await fetch(kRelayedFetchTimeout);
    if (!reaches_leader) reply->add_suspects(reply->leader());
    set_reaches_leader(reaches_leader);
  } else {
    set_reaches_leader(true);
    if (reply->state_version() > state_.version) co_await fetch(kFetchPatience);
  }
  if (state_.version != 0 && options_.orders) options_.orders(orders_for(options_.self, state_.state, *reply));
}

void Agent::set_reaches_leader(bool reaches) const {
  if (options_.cut_off) options_.cut_off(!reaches || is_isolated_);
}

// A leader that stood still finds heartbeats which waited for it, and everybody late, but only for a moment: so it has to say the
// same again before it counts.
void Agent::heed_time(const HeartbeatReply& reply) {
  if (!knows_time_.load()) wake();  // somebody waits for it
  if (!reply.has_clock_ahead_us()) return;
  const std::int64_t ahead = reply.clock_ahead_us();
  const auto before = std::exchange(new_ahead_, ahead);
  if (ahead != ahead_) {
    if (!before || std::abs(ahead - *before) > kUsualDrift) return;
    LOG(warn, "cluster", ahead == 0 ? "the system clock is correct again"
                                    : "the system clock is wrong: using cluster time instead",
        field("seconds_ahead", ahead / 1'000'000));
    ahead_ = ahead;
    if (options_.clock_ahead) options_.clock_ahead(ahead);
  }
  knows_time_.store(true);
}

task<std::optional<HeartbeatReply>> Agent::tell(Heartbeat heartbeat) {
  const NodeId leader = options_.leader();
  if (leader == options_.self && options_.controller != nullptr) {
    HeartbeatReply reply = options_.controller->receive(options_.self, std::move(heartbeat));
    co_return reply.leads() ? std::optional(std::move(reply)) : std::nullopt;
  }
  co_return co_await send(leader, rpc::Method::heartbeat, heartbeat.SerializeAsString());
}

task<std::optional<HeartbeatReply>> Agent::tell_through_relays(Heartbeat heartbeat) {
  heartbeat.set_sender(static_cast<std::uint32_t>(options_.self));
  std::vector<task<std::optional<HeartbeatReply>>> calls;
  for (const std::uint32_t relay : relays_) {
    if (NodeId{relay} == options_.self || NodeId{relay} == options_.leader()) continue;
    calls.push_back(send(NodeId{relay}, rpc::Method::relayed_heartbeat, heartbeat.SerializeAsString()));
  }
  if (calls.empty()) co_return std::nullopt;
  auto replies = co_await gather(std::move(calls));
  const auto reply = std::ranges::find_if(replies, [](const auto& each) { return each.has_value(); });
  co_return reply == replies.end() ? std::nullopt : std::move(*reply);
}

// nullopt unless the reply is from a leader.
task<std::optional<HeartbeatReply>> Agent::send(NodeId node, rpc::Method method, std::string heartbeat) {
  rpc::Channel* const channel = options_.peers == nullptr ? nullptr : options_.peers->find(node);
  if (node == NodeId{} || channel == nullptr) co_return std::nullopt;
  Context ctx;
  ctx.deadline = options_.clock->now() + kPatience;
  const auto answer = co_await channel->call(ctx, method, std::move(heartbeat), {});
  HeartbeatReply reply;
  if (!answer || !reply.ParseFromString(answer->header) || !reply.leads()) co_return std::nullopt;
  co_return reply;
}

task<bool> Agent::fetch(Duration timeout) {
  Context ctx;
  ctx.deadline = options_.clock->now() + timeout;
  auto current = co_await options_.metadata->cluster_state(ctx);
  if (!current) {
    LOG(debug, "cluster", "the cluster's state cannot be read now", field("error", current.error().message));
    co_return false;
  }
  if (current->version <= state_.version) co_return true;
  state_ = *current;
  if (first_version_ == 0) first_version_ = state_.version;
  co_await options_.state_changed(*std::move(current));
  co_return true;
}

}  // namespace gabion::metadata::cluster
