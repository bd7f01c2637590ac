// Which step the metadata's group takes next as nodes come and go.
#include <catch2/catch_test_macros.hpp>

#include "metadata/cluster/members.h"

namespace gabion::serve {
namespace {

using metadata::cluster::MemberCandidate;
using metadata::cluster::MemberStep;
using Kind = MemberStep::Kind;
using metadata::raft::Member;
using metadata::raft::MemberRole;

MemberCandidate up(std::uint32_t node) { return {NodeId{node}, true, false}; }
MemberCandidate down(std::uint32_t node) { return {NodeId{node}, false, false}; }
MemberCandidate leaving(std::uint32_t node) { return {NodeId{node}, true, true}; }
MemberCandidate lost(std::uint32_t node) { return {NodeId{node}, false, true}; }
MemberCandidate damaged(MemberCandidate node) { return {node.node, node.up, node.leaving, true}; }
constexpr Member voter(std::uint32_t node) { return {NodeId{node}, MemberRole::voter}; }
constexpr Member standby(std::uint32_t node) { return {NodeId{node}, MemberRole::standby}; }

MemberStep step(const std::vector<Member>& members, const std::vector<MemberCandidate>& candidates) {
  return metadata::cluster::next_member_step(NodeId{1}, members, candidates);
}

TEST_CASE("a former member that is back in service becomes a standby") {
  const auto former = [](MemberCandidate node) {
    node.has_replica = true;
    return node;
  };
  const std::vector<Member> three{voter(1), voter(2), voter(3)};
  CHECK(step(three, {up(1), up(2), up(3), up(4), former(up(5))}) == MemberStep{Kind::add, NodeId{5}});
  CHECK(step(three, {up(1), up(2), up(3), former(leaving(4)), former(down(5))}) == MemberStep{});
  CHECK(step({voter(1), voter(2), voter(3), standby(4)}, {up(1), up(2), up(3), former(up(4))}) == MemberStep{});
}

TEST_CASE("one voter stays alone until there can be three, as either of two would stop the other") {
  CHECK(step({voter(1)}, {up(1)}) == MemberStep{});
  CHECK(step({voter(1)}, {up(1), up(2)}) == MemberStep{Kind::add, NodeId{2}});
  CHECK(step({voter(1), standby(2)}, {up(1), up(2)}) == MemberStep{});
  CHECK(step({voter(1), standby(2), standby(3)}, {up(1), down(2), up(3)}) == MemberStep{});
  CHECK(step({voter(1)}, {up(1), up(2), up(3)}) == MemberStep{Kind::add, NodeId{2}});
}

TEST_CASE("a node is added without a vote, gets one, and then the next is added, up to three") {
  const std::vector<MemberCandidate> nodes{up(1), up(2), up(3), up(4)};
  CHECK(step({voter(1), standby(2)}, nodes) == MemberStep{Kind::promote, NodeId{2}});
  CHECK(step({voter(1), voter(2)}, nodes) == MemberStep{Kind::add, NodeId{3}});
  CHECK(step({voter(1), voter(2), standby(3)}, nodes) == MemberStep{Kind::promote, NodeId{3}});
  CHECK(step({voter(1), voter(2), voter(3)}, nodes) == MemberStep{});
}

TEST_CASE("a node that is down is not added, and a voter that is down is not given up for it") {
  CHECK(step({voter(1)}, {up(1), down(2)}) == MemberStep{});
  CHECK(step({voter(1)}, {up(1), down(2), up(3), up(4)}) == MemberStep{Kind::add, NodeId{3}});
  CHECK(step({voter(1), voter(2), voter(3)}, {up(1), down(2), up(3), up(4)}) == MemberStep{});
}

TEST_CASE("whoever leaves is replaced first, and then removed") {
  const std::vector<Member> three{voter(1), voter(2), voter(3)};
  CHECK(step(three, {up(1), leaving(2), up(3), up(4)}) == MemberStep{Kind::add, NodeId{4}});
  CHECK(step({voter(1), voter(2), voter(3), voter(4)}, {up(1), lost(2), up(3), up(4)}) == MemberStep{Kind::remove, NodeId{2}});
  CHECK(step({voter(1), voter(2), voter(3), voter(4)}, {up(1), up(3), up(4)}) == MemberStep{Kind::remove, NodeId{2}});
}

TEST_CASE("the vote of a node that the cluster marked out moves only to another node") {
  const std::vector<Member> three{voter(1), voter(2), voter(3)};
  const MemberCandidate absent{.node = NodeId{3}, .leaving = true, .awaited = true};
  CHECK(step(three, {up(1), up(2), absent}) == MemberStep{});
  CHECK(step(three, {up(1), up(2), absent, up(4)}) == MemberStep{Kind::add, NodeId{4}});
  CHECK(step({voter(1), voter(2), voter(3), voter(4)}, {up(1), up(2), absent, up(4)}) == MemberStep{Kind::demote, NodeId{3}});
  CHECK(step({voter(1), voter(2), standby(3), voter(4)}, {up(1), up(2), absent, up(4)}) == MemberStep{});
  CHECK(step(three, {up(1), leaving(2), absent}) == MemberStep{Kind::demote, NodeId{3}});  // or the drain would never end
}

TEST_CASE("voters that share a zone move apart through a fourth voter, while all are sound") {
  std::vector<MemberCandidate> nodes{up(1), up(2), up(3), up(4), up(5)};
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].domain = {std::to_string(i / 2)};
  CHECK(step({voter(1), voter(2), voter(3)}, nodes) == MemberStep{Kind::add, NodeId{5}});
  CHECK(step({voter(1), voter(2), voter(3), standby(5)}, nodes) == MemberStep{Kind::promote, NodeId{5}});
  CHECK(step({voter(1), voter(2), voter(3), voter(5)}, nodes) == MemberStep{Kind::demote, NodeId{2}});
  CHECK(step({voter(1), standby(2), voter(3), voter(5)}, nodes) == MemberStep{});
  nodes[2].up = false;
  CHECK(step({voter(1), voter(2), voter(3)}, nodes) == MemberStep{});
}

TEST_CASE("nobody is removed whom the rest could not do without") {
  CHECK(step({voter(1), voter(2), voter(3)}, {up(1), lost(2), down(3)}) == MemberStep{});
}

TEST_CASE("a damaged node gets no role, and replaces no sound one") {
  const std::vector<Member> three{voter(1), voter(2), voter(3)}, four{voter(1), voter(2), voter(3), voter(4)};
  CHECK(step({voter(1), standby(2)}, {leaving(1), damaged(up(2))}) == MemberStep{});
  CHECK(step({voter(1), standby(2)}, {damaged(up(1)), leaving(2)}) == MemberStep{});
  CHECK(step({voter(1), standby(2)}, {leaving(1), damaged(up(2)), up(3)}) == MemberStep{Kind::add, NodeId{3}});
  CHECK(step(three, {up(1), damaged(up(2)), leaving(3)}) == MemberStep{});
  CHECK(step(three, {up(1), up(2), leaving(3), damaged(up(4)), up(5)}) == MemberStep{Kind::add, NodeId{5}});
  CHECK(step(four, {leaving(1), damaged(up(2)), up(3), up(4)}) == MemberStep{Kind::transfer, NodeId{3}});
}

TEST_CASE("a damaged node can leave, also beside another one") {
  CHECK(step({voter(1), standby(2)}, {damaged(leaving(1)), up(2)}) == MemberStep{Kind::promote, NodeId{2}});
  const std::vector<Member> three{voter(1), voter(2), voter(3)};
  CHECK(step(three, {up(1), damaged(leaving(2)), damaged(up(3))}) == MemberStep{Kind::remove, NodeId{2}});
}

TEST_CASE("a leader that leaves hands over to a voter that stays and works") {
  const std::vector<Member> four{voter(1), voter(2), voter(3), voter(4)};
  CHECK(step(four, {leaving(1), down(2), up(3), up(4)}) == MemberStep{Kind::transfer, NodeId{3}});
}

}  // namespace
}  // namespace gabion::serve
