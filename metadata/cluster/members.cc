#include "metadata/cluster/members.h"

#include <algorithm>
#include <optional>
#include <tuple>

namespace gabion::metadata::cluster {
namespace {

using raft::Member;
using raft::MemberRole;

class MemberPlan {
 public:
  MemberPlan(NodeId self, const std::vector<Member>& members, const std::vector<MemberCandidate>& candidates,
             const std::vector<NodeId>& wanted)
      : self_(self), members_(members), candidates_(candidates), wanted_(wanted) {}

  MemberStep next() const {
    // The planner is about to name another node.
    if (std::ranges::any_of(wanted_, [this](NodeId node) { return is_leaving(node); })) return {};
    MemberStep step = grow();
    if (step.kind == MemberStep::Kind::none) step = shrink();
    if (step.kind == MemberStep::Kind::none && wanted_.empty()) step = move_apart();
    return step.kind == MemberStep::Kind::none ? take_back() : step;
  }

 private:
  const MemberCandidate* find(NodeId node) const {
    const auto found = std::ranges::find(candidates_, node, &MemberCandidate::node);
    return found == candidates_.end() ? nullptr : &*found;
  }
  bool is_leaving(NodeId node) const { return find(node) == nullptr || find(node)->leaving; }
  bool is_awaited(NodeId node) const { return find(node) != nullptr && find(node)->awaited; }
  bool is_up(NodeId node) const { return find(node) != nullptr && find(node)->up; }
  bool is_sound(NodeId node) const { return is_up(node) && !find(node)->unsound; }
  bool is_member(NodeId node) const { return std::ranges::count(members_, node, &Member::node) != 0; }
  bool votes(NodeId node) const { return std::ranges::count(members_, Member{node, MemberRole::voter}) != 0; }
  bool stays(NodeId node) const { return !is_leaving(node) && (wanted_.empty() || std::ranges::count(wanted_, node) != 0); }
  bool is_sound_voter(const Member& member) const {
    return member.role == MemberRole::voter && stays(member.node) && is_sound(member.node);
  }

  std::vector<NodeId> staying_voters() const {
    std::vector<NodeId> out;
    for (const Member& member : members_) {
      if (member.role == MemberRole::voter && stays(member.node)) out.push_back(member.node);
    }
    return out;
  }

  // Of the staying voters, with one more and one less. NodeId{} stands for none.
  int crowding(NodeId with, NodeId without = {}) const {
    std::vector<const std::vector<std::string>*> domains;
    for (const NodeId node : staying_voters()) {
      if (node != without) domains.push_back(&find(node)->domain);
    }
    if (with != NodeId{}) domains.push_back(&find(with)->domain);
    return crowding_of(domains);
  }

  // The node that parts the voters most once it has replaced `leaving`. Among equals, one that has the data already.
  std::optional<std::pair<int, NodeId>> best_newcomer(NodeId leaving = {}) const {
    std::optional<std::tuple<int, bool, NodeId>> best;
    for (const MemberCandidate& node : candidates_) {
      if (!is_sound(node.node) || !stays(node.node) || votes(node.node)) continue;
      const std::tuple rank(crowding(node.node, leaving), !is_member(node.node), node.node);
      if (!best || rank < *best) best = rank;
    }
    return best ? std::optional(std::pair(std::get<int>(*best), std::get<NodeId>(*best))) : std::nullopt;
  }

  // A spare is left by an addition that was interrupted, and gets no entries.
  MemberStep towards_vote(NodeId node) const {
    const bool is_standby = std::ranges::count(members_, Member{node, MemberRole::standby}) != 0;
    return {is_standby ? MemberStep::Kind::promote : MemberStep::Kind::add, node};
  }

  MemberStep grow() const {
    const std::size_t staying = staying_voters().size();
    std::size_t possible = 0;
    for (const MemberCandidate& node : candidates_)
      possible += stays(node.node) && (is_sound(node.node) || votes(node.node)) ? 1 : 0;
    // Two voters are worse than one: either alone stops them. So there are three as soon as there can be, and until then one.
    const bool needs_voter = staying < (possible >= kVotersWanted ? kVotersWanted : 1);
    // The second node keeps a copy without a vote, from which an operator can recover.
    if (!needs_voter && staying != 1) return {};
    const auto newcomer = best_newcomer();
    if (!newcomer) return {};
    const MemberStep step = towards_vote(newcomer->second);
    return needs_voter || step.kind == MemberStep::Kind::add ? step : MemberStep();
  }

  // A fourth node gets a vote first, so that the group never depends on two.
  MemberStep move_apart() const {
    const std::vector<NodeId> voters = staying_voters();
    const auto sound = std::ranges::count_if(voters, [this](NodeId node) { return is_sound(node); });
    if (static_cast<std::size_t>(sound) < kVotersWanted) return {};
    if (voters.size() > kVotersWanted) {
      const auto rank = [this](NodeId node) { return std::tuple(is_sound(node), crowding({}, node), node == self_); };
      const NodeId going = std::ranges::min(voters, {}, rank);
      if (going != self_) return {MemberStep::Kind::demote, going};
      return {MemberStep::Kind::transfer, voters.front() != self_ ? voters.front() : voters.back()};
    }
    std::pair<int, NodeId> best{crowding({}), NodeId{}};
    for (const NodeId voter : voters) best = std::min(best, best_newcomer(voter).value_or(best));
    return best.second == NodeId{} ? MemberStep() : towards_vote(best.second);
  }

  MemberStep take_back() const {
    for (const MemberCandidate& node : candidates_) {
      if (node.has_replica && stays(node.node) && is_sound(node.node) && !is_member(node.node)) {
        return {MemberStep::Kind::add, node.node};
      }
    }
    return {};
  }

  // An operator has decided that the group loses this vote, whether or not another node takes it.
  bool is_dismissed(const Member& member) const {
    return member.role == MemberRole::voter && is_leaving(member.node) && !is_awaited(member.node);
  }

  bool may_go(const Member& going) const {
    // The absent voter goes first, or the dismissed one would be needed for the quorum.
    const bool makes_way = is_awaited(going.node) && std::ranges::any_of(members_, [this](auto& m) { return is_dismissed(m); });
    if (going.role == MemberRole::voter && !is_dismissed(going) && !makes_way) {
      const auto sound = std::ranges::count_if(members_, [this](const Member& member) { return is_sound_voter(member); });
      if (static_cast<std::size_t>(sound) < kVotersWanted) return false;
    }
    std::size_t voters = 0, working = 0;
    for (const Member& member : members_) {
      if (member.role != MemberRole::voter || member.node == going.node) continue;
      ++voters;
      // A member that is down or damaged itself takes nothing with it.
      working += (is_sound(going.node) ? is_sound(member.node) : is_up(member.node)) ? 1 : 0;
    }
    return voters != 0 && working > voters / 2;
  }

  MemberStep shrink() const {
    for (const Member& member : members_) {
      const bool keeps_replica = wanted_.empty() && is_awaited(member.node);
      if (stays(member.node) || !may_go(member) || (keeps_replica && member.role != MemberRole::voter)) continue;
      if (member.node != self_) return {keeps_replica ? MemberStep::Kind::demote : MemberStep::Kind::remove, member.node};
      for (const Member& heir : members_) {
        if (is_sound_voter(heir)) return {MemberStep::Kind::transfer, heir.node};
      }
    }
    return {};
  }

  const NodeId self_;
  const std::vector<Member>& members_;
  const std::vector<MemberCandidate>& candidates_;
  const std::vector<NodeId>& wanted_;
};

GroupReport::Role role_in_report(MemberRole role) {
  switch (role) {
    case MemberRole::standby: return GroupReport::STANDBY;
    case MemberRole::spare: return GroupReport::SPARE;
    default: return GroupReport::VOTER;
  }
}

}  // namespace

int crowding_of(const std::vector<const std::vector<std::string>*>& domains) {
  constexpr int kLevels = 7, kPairsMax = 8;
  int sum = 0;
  for (std::size_t i = 0; i < domains.size(); ++i) {
    for (std::size_t k = 0; k < i; ++k) {
      const auto shared = std::ranges::mismatch(*domains[i], *domains[k]).in1 - domains[i]->begin();
      int weight = 1;
      for (int level = kLevels - 1; level >= 0; --level, weight *= kPairsMax) sum += level < shared ? weight : 0;
    }
  }
  return sum;
}

MemberStep next_member_step(NodeId self, const std::vector<Member>& members, const std::vector<MemberCandidate>& candidates,
                            const std::vector<NodeId>& wanted) {
  return MemberPlan(self, members, candidates, wanted).next();
}

std::vector<NodeId> wanted_members(const RangeInfo& range) {
  std::vector<NodeId> out;
  out.reserve(static_cast<std::size_t>(range.members_size()));
  for (const std::uint32_t node : range.members()) out.push_back(NodeId{node});
  return out;
}

GroupReport report_of(const raft::GroupStatus& status) {
  GroupReport report;
  report.set_group(status.group);
  report.set_term(status.term);
  report.set_last_index(status.last_index);
  report.set_committed(status.committed);
  report.set_applied(status.applied);
  report.set_members_index(status.members_index);
  for (std::size_t i = 0; i < status.members.size(); ++i) {
    auto& member = *report.add_members();
    member.set_node(static_cast<std::uint32_t>(status.members[i].node));
    member.set_role(role_in_report(status.members[i].role));
    if (i < status.matched.size()) member.set_matched(status.matched[i]);
  }
  return report;
}

}  // namespace gabion::metadata::cluster
