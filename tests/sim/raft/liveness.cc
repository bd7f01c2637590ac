#include "tests/sim/raft/liveness.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/raft/node.h"

namespace gabion::metadata::raft::test {
namespace {

constexpr unsigned kProbesNeeded = 3;
// In election timeouts, which are seconds in the product.
constexpr int kSlowestSync = 5, kLongestPause = 2, kSlowLimit = 600;
constexpr Duration kUsualLimit = std::chrono::seconds(30);

NodeId node_at(std::size_t index) { return NodeId(static_cast<std::uint32_t>(index + 1)); }

// A replica that waits for its first state only guesses the members.
bool knows_members(const GroupStatus& status) { return status.last_index >= (status.group == 0 ? 1 : kBaseIndex); }

}  // namespace

void LivenessPhase::observe() {
  for (std::size_t i = 0; i < subject_.nodes; ++i) {
    for (GroupStatus& status : subject_.replicas(node_at(i))) {
      if (!knows_members(status) || status.members_index == 0) continue;
      GroupStatus& newest = newest_[status.group];
      if (status.members_index <= newest.members_index) continue;
      if (newest.members_index != 0) ++member_changes_;
      newest = std::move(status);
    }
  }
}

// During a change of the voters, a group may need a quorum of the old ones or of the new ones.
bool LivenessPhase::heal_quorums() {
  observe();
  const std::set<NodeId> before = healed_;
  for (const auto& [group, status] : newest_) {
    if (!subject_.is_merged(group)) heal_quorum_of(status);
  }
  for (const NodeId node : before) {
    for (const GroupStatus& status : subject_.replicas(node)) {
      const auto newest = newest_.find(status.group);
      const bool is_outdated = newest != newest_.end() && status.last_index < newest->second.members_index;
      if (knows_members(status) && !is_outdated && !subject_.is_merged(status.group)) heal_quorum_of(status);
    }
  }
  return healed_ != before;
}

void LivenessPhase::heal_quorum_of(const GroupStatus& status) {
  for (;;) {
    std::size_t voters = 0, working = 0;
    std::vector<NodeId> faulty;
    for (const Member& member : status.members) {
      if (member.role != MemberRole::voter) continue;
      ++voters;
      if (!healed_.contains(member.node))
        faulty.push_back(member.node);
      else if (!has_left(member.node, status.group))
        ++working;
    }
    if (faulty.empty() || working > voters / 2) return;
    heal(faulty[choices_.below(faulty.size())]);
  }
}

// The simulations let a leader remove itself, and wipe a node before its removal is committed. The product does neither.
bool LivenessPhase::has_left(NodeId node, GroupId group) const {
  return std::ranges::any_of(subject_.replicas(node), [node, group](const GroupStatus& status) {
    return status.group == group && std::ranges::count(status.members, node, &Member::node) == 0;
  });
}

void LivenessPhase::heal(NodeId node) {
  healed_.insert(node);
  network_.heal_among(healed_);
  subject_.repair(node);
  if (slowness_ == Slowness::none || choices_.below(4) == 0) return;
  const Duration slowest = kSlowestSync * subject_.election;
  if (slowness_ == Slowness::syncs) subject_.set_sync_time(node, choices_.below(2) == 0 ? slowest : up_to(slowest));
  if (slowness_ == Slowness::processors) next_pause_[node] = world_.clock().now();
}

// A starved node runs for a tenth of the time.
bool LivenessPhase::advance() {
  const TimePoint now = world_.clock().now();
  for (const NodeId node : healed_) subject_.supervise(node);
  for (auto& [node, next] : next_pause_) {
    if (now < next) continue;
    const Duration pause = up_to(kLongestPause * subject_.election);
    subject_.processor(node).pause_for(pause);
    next = now + pause + pause / 9;
  }
  return subject_.run_for(subject_.election / 10);
}

void LivenessPhase::start_probes() {
  for (std::size_t i = 0; i < subject_.nodes; ++i) {
    for (const GroupStatus& status : subject_.replicas(node_at(i))) {
      if (!status.leads || served_[status.group] >= kProbesNeeded || !probing_.emplace(node_at(i), status.group).second) continue;
      spawn(world_.executor(), gate_, "liveness probe", probe(node_at(i), status.group));
    }
  }
}

task<void> LivenessPhase::probe(NodeId node, GroupId group) {
  if (co_await subject_.commit_and_read(node, group, limit() / kProbesNeeded)) ++served_[group];
  probing_.erase({node, group});
}

std::optional<GroupId> LivenessPhase::unserved_group() const {
  for (const auto& [group, status] : newest_) {
    const auto served = served_.find(group);
    if (!subject_.is_merged(group) && (served == served_.end() || served->second < kProbesNeeded)) return group;
  }
  return std::nullopt;
}

Duration LivenessPhase::limit() const { return slowness_ == Slowness::none ? kUsualLimit : kSlowLimit * subject_.election; }

std::string LivenessPhase::run(const std::function<std::string()>& check_more) {
  constexpr Slowness kKinds[] = {Slowness::none, Slowness::none, Slowness::syncs, Slowness::processors};
  constexpr const char* kNames[] = {"", " with slow syncs", " with starved processors"};
  slowness_ = kKinds[choices_.below(std::size(kKinds))];
  observe();
  member_changes_ = 0;
  healed_.clear();
  served_.clear();
  // The healed nodes begin to catch up, perhaps from a node that then crashes.
  bool is_sound = true;
  for (const TimePoint until = world_.clock().now() + up_to(2 * subject_.election); is_sound && world_.clock().now() <= until;) {
    heal_quorums();
    is_sound = advance();
  }
  for (std::size_t i = 0; i < subject_.nodes; ++i) {
    if (!healed_.contains(node_at(i)) && choices_.below(2) == 0) subject_.crash(node_at(i));
  }
  for (TimePoint end = world_.clock().now() + limit(); is_sound && unserved_group() && world_.clock().now() < end;) {
    if (heal_quorums()) end = world_.clock().now() + limit();
    start_probes();
    is_sound = advance();
  }
  GABION_CHECK(!newest_.empty() || !is_sound, "the liveness phase knows a group");
  std::string violation;
  if (const auto group = unserved_group(); is_sound && group)
    violation = fmt::format("group {} does not serve", *group);
  else if (is_sound && check_more)
    violation = check_more();
  next_pause_.clear();
  std::string names;
  for (const NodeId node : healed_) {
    subject_.set_sync_time(node, Duration::zero());
    names += " " + to_string(node);
  }
  network_.heal_among({});
  if (violation.empty()) return {};
  return fmt::format("{} with the healed quorum{}{}", violation, names, kNames[static_cast<int>(slowness_)]);
}

}  // namespace gabion::metadata::raft::test
