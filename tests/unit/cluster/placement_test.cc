// Where replicas go, when ranges split by themselves, and at which key.
#include "metadata/cluster/placement.h"

#include <algorithm>
#include <catch2/catch_test_macros.hpp>

#include "metadata/cluster/members.h"
#include "metadata/cluster/splits.h"
#include "metadata/local/split_point.h"

namespace gabion::metadata::cluster::test {
namespace {

using Numbers = std::vector<std::uint32_t>;

// Groups 0 to `groups` - 1 on the first three nodes. Group G begins with bucket 10 * G.
struct Placing {
  Placing(std::uint32_t nodes, GroupId groups) {
    state.mutable_range_policy()->set_automatic(true);
    for (std::uint32_t id = 1; id <= nodes; ++id) {
      NodeInfo& node = *state.add_nodes();
      node.set_id(id);
      node.set_metadata(true);
      facts.up.insert(NodeId{id});
    }
    for (GroupId group = 0; group < groups; ++group) {
      RangeInfo& range = *state.add_ranges();
      range.set_group(group);
      if (group != 0) range.set_start(boundary_at(BucketId{10} * group, ""));
      report(group, {1, 2, 3});
    }
    state.set_last_group(groups - 1);
  }

  void report(GroupId group, const Numbers& voters) {
    GroupReport& made = facts.groups[group];
    made.set_group(group);
    made.set_term(1);
    made.set_members_index(++index);
    made.set_bytes(std::max<std::uint64_t>(made.bytes(), 1));
    made.clear_members();
    for (const std::uint32_t node : voters) made.add_members()->set_node(node);
  }
  Numbers members(GroupId group) const {
    const auto& wanted = find_range(state, group)->members();
    return {wanted.begin(), wanted.end()};
  }
  // Plans, and lets the groups follow, until nothing changes. Returns how many moves that took.
  int settle() {
    int moves = 0;
    while (!plan_ranges(state, facts).empty()) {
      for (const RangeInfo& range : state.ranges()) {
        if (!is_moving(range)) continue;
        report(range.group(), members(range.group()));
        REQUIRE(++moves < 1000);
      }
    }
    return moves;
  }

  ClusterState state;
  PlacementFacts facts;
  std::uint64_t index = 2;
};

std::vector<std::string> sampled(std::initializer_list<std::tuple<BucketId, const char*, int>> runs) {
  std::vector<std::string> out;
  for (const auto& [bucket, prefix, count] : runs) {
    for (int i = 0; i < count; ++i) out.push_back(boundary_at(bucket, prefix + std::to_string(100 + i)));
  }
  return out;
}

}  // namespace

TEST_CASE("groups spread evenly over further metadata nodes, one move at a time, and group 0 stays") {
  Placing placing(6, 12);
  REQUIRE(!plan_ranges(placing.state, placing.facts).empty());
  CHECK(std::ranges::count_if(placing.state.ranges(), is_moving) == 1);
  CHECK(plan_ranges(placing.state, placing.facts).empty());
  placing.report(1, placing.members(1));
  CHECK(placing.settle() == 17);
  CHECK(placing.members(0).empty());
  // Group 0 counts for every node there.
  for (std::uint32_t node = 1; node <= 6; ++node) CHECK(replicas_on(placing.state, NodeId{node}) == (node <= 3 ? 6 : 7));
}

TEST_CASE("nothing is placed with three metadata nodes, and nothing moves while that is turned off") {
  Placing three(3, 4), off(6, 4);
  off.state.mutable_range_policy()->set_automatic(false);
  CHECK(plan_ranges(three.state, three.facts).empty());
  CHECK(off.settle() == 0);
  CHECK(off.members(1) == Numbers{1, 2, 3});
  off.state.mutable_nodes(1)->set_draining(true);
  CHECK(off.settle() == 3);
  for (std::uint32_t node = 4; node <= 6; ++node) CHECK(replicas_on(off.state, NodeId{node}) == 2);
}

TEST_CASE("replicas end up in different zones, even where that leaves the load uneven") {
  Placing placing(6, 5);
  const char* const zones[] = {"a", "a", "a", "a", "b", "c"};
  for (int i = 0; i < 6; ++i) placing.state.mutable_nodes(i)->add_domain(zones[i]);
  placing.settle();
  for (GroupId group = 1; group < 5; ++group)
    CHECK(Numbers{placing.members(group)[1], placing.members(group)[2]} == Numbers{5, 6});
}

TEST_CASE("a move to a node that goes down is given up, and an old report does not settle a group") {
  Placing placing(4, 2);
  placing.state.mutable_range_policy()->set_automatic(false);
  placing.settle();
  CHECK(begin_move(placing.state, placing.facts, {0, NodeId{1}, NodeId{4}}).error().code == Errc::denied);
  CHECK(begin_move(placing.state, placing.facts, {1, NodeId{1}, NodeId{2}}).error().code == Errc::denied);
  REQUIRE(begin_move(placing.state, placing.facts, {1, NodeId{1}, NodeId{4}}).has_value());
  CHECK(begin_move(placing.state, placing.facts, {1, NodeId{2}, NodeId{1}}).error().code == Errc::conflict);
  CHECK(plan_ranges(placing.state, placing.facts).empty());
  placing.facts.up.erase(NodeId{4});
  placing.facts.down.insert(NodeId{4});
  plan_ranges(placing.state, placing.facts);
  CHECK(placing.members(1) == Numbers{1, 2, 3});
}

TEST_CASE("a large range splits, and a busy one only if another node can take a half") {
  Placing large(3, 2), busy(3, 2), roomy(4, 2);
  large.facts.groups[0].set_size_split(boundary_at(10, "outside"));
  CHECK(plan_ranges(large.state, large.facts).empty());
  large.facts.groups[0].set_size_split(boundary_at(5, ""));
  for (Placing* const placing : {&large, &busy, &roomy}) {
    placing->facts.groups[1].set_writes_per_second(9000);
    placing->facts.groups[1].set_load_split(boundary_at(12, "m"));
    plan_ranges(placing->state, placing->facts);
  }
  CHECK(large.state.splits(0).parent() == 0);
  CHECK(busy.state.splits().empty());
  CHECK(roomy.state.splits(0).at() == boundary_at(12, "m"));
}

TEST_CASE("a cluster grows to 1,024 groups, and no node to more than 64") {
  Placing placing(60, 1);
  placing.state.mutable_range_policy()->set_automatic(false);
  for (BucketId bucket = 1; bucket < kGroupsMax; ++bucket) {
    const GroupId child = begin_split(placing.state, boundary_at(bucket, "")).value().child();
    finish_split(placing.state, child);
    RangeInfo& range = *placing.state.mutable_ranges(static_cast<int>(child));
    range.clear_members();
    for (std::uint32_t i = 1; i <= 3; ++i) range.add_members(child % 20 * 3 + i);
  }
  CHECK(begin_split(placing.state, boundary_at(5, "m")).error().message.find("1024 groups") != std::string::npos);
  Placing full(4, kReplicasMax);
  full.state.mutable_range_policy()->set_automatic(false);
  full.settle();
  CHECK(begin_split(full.state, boundary_at(15, "")).error().message.find("64 groups") != std::string::npos);
}

TEST_CASE("a voter that is no longer wanted goes only when the three wanted ones vote and are up") {
  using Kind = MemberStep::Kind;
  std::vector<raft::Member> members{{NodeId{1}}, {NodeId{2}}, {NodeId{3}}};
  std::vector<MemberCandidate> nodes{{NodeId{1}, true}, {NodeId{2}, true}, {NodeId{3}, true}, {NodeId{4}, false}};
  const auto step = [&](std::uint32_t self) {
    return next_member_step(NodeId{self}, members, nodes, {NodeId{2}, NodeId{3}, NodeId{4}});
  };
  CHECK(step(2) == MemberStep{});
  nodes[3].up = true;
  CHECK(step(2) == MemberStep{Kind::add, NodeId{4}});
  members.push_back({NodeId{4}, raft::MemberRole::spare});
  CHECK(step(2) == MemberStep{Kind::add, NodeId{4}});
  members[3].role = raft::MemberRole::standby;
  CHECK(step(2) == MemberStep{Kind::promote, NodeId{4}});
  members[3].role = raft::MemberRole::voter;
  CHECK(step(2) == MemberStep{Kind::remove, NodeId{1}});
  CHECK(step(1) == MemberStep{Kind::transfer, NodeId{2}});
  nodes[2].up = false;
  CHECK(step(2) == MemberStep{});
}

TEST_CASE("a range is split at a bucket where that is even enough, else at a short key, and never inside a disk") {
  CHECK(split_point(sampled({{1, "a", 30}, {2, "a", 70}})) == boundary_at(2, ""));
  CHECK(split_point(sampled({{1, "a", 5}, {2, "ab/", 45}, {2, "aé/", 50}})) == boundary_at(2, "aé"));
  CHECK(split_point(sampled({{1, "a", 15}, {2 | kDiskBit, "a", 85}})) == boundary_at(2 | kDiskBit, ""));
  CHECK(split_point(sampled({{1, "a", 5}, {2 | kDiskBit, "a", 95}})).empty());
  CHECK(split_point(std::vector<std::string>(100, boundary_at(1, "one key"))).empty());
  CHECK(split_point({}).empty());
}

}  // namespace gabion::metadata::cluster::test
