#include "server/admin/health/ok_to_stop.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

// Under load a healthy follower is always some entries behind the commit index.
constexpr std::uint64_t kCaughtUpEntries = 64;

// Why the group could not count on this voter; empty: it can.
std::string why_unavailable(const ClusterView& view, const RaftGroupView& group, const RaftMemberView& voter,
                            const std::vector<NodeId>& stopping) {
  if (std::find(stopping.begin(), stopping.end(), voter.node) != stopping.end()) return "would stop";
  const auto node = std::find_if(view.nodes.begin(), view.nodes.end(), [&](const NodeView& n) { return n.id == voter.node; });
  if (node != view.nodes.end() && node->unreachable) return "is unreachable";
  if (node == view.nodes.end() || !node->up) return "is down";
  if (node->reserved) return "is reserved for maintenance";
  if (node->silent) return "does not respond";
  if (node->lacks_sound_copy) return "has no sound copy of the metadata";
  for (const FullDriveView& drive : node->full_metadata_drives) {
    if (!drive.suspended) return "has a full metadata drive";
  }
  if (voter.node == group.leader) return "";
  if (voter.matched.value_or(0) == 0) return "has not caught up";
  if (*voter.matched + kCaughtUpEntries < group.committed) {
    return fmt::format("is {} entries behind", group.committed - *voter.matched);
  }
  return "";
}

void check_quorum(const ClusterView& view, const RaftGroupView& group, const std::vector<NodeId>& stopping,
                  std::vector<StopObstacle>& out) {
  if (group.leader == NodeId{} || group.members.empty()) {
    out.push_back({"GROUP_UNKNOWN", fmt::format("metadata group {} has no leader that reports on its voters", group.group)});
    return;
  }
  std::size_t voters = 0;
  bool stops_voter = false;
  std::vector<std::string> unavailable;
  for (const RaftMemberView& member : group.members) {
    if (member.role != RaftRole::voter) continue;
    ++voters;
    stops_voter = stops_voter || std::find(stopping.begin(), stopping.end(), member.node) != stopping.end();
    const std::string why = why_unavailable(view, group, member, stopping);
    if (!why.empty()) unavailable.push_back(fmt::format("{} {}", to_string(member.node), why));
  }
  const std::size_t left = voters - unavailable.size(), quorum = voters / 2 + 1;
  if (left >= quorum || !stops_voter) return;
  out.push_back({"QUORUM_LOST", fmt::format("metadata group {} needs {} of its {} voters and would have {}: {}", group.group,
                                            quorum, voters, left, fmt::join(unavailable, ", "))});
}

void check_data(const ClusterView& view, std::vector<NodeId> down, std::vector<StopObstacle>& out) {
  std::vector<std::string> already;
  for (const NodeView& node : view.nodes) {
    const bool is_reserved = node.reserved && node.up && !node.silent && std::ranges::count(down, node.id) == 0;
    if (is_reserved && node.chunkserver) already.push_back(to_string(node.id) + " (reserved for maintenance)");
    if (node.silent || is_reserved) down.push_back(node.id);
    if (!node.out && node.chunkserver && (node.silent || !node.up)) already.push_back(to_string(node.id));
  }
  const Readable readable = readable_without(view, down);
  if (readable == Readable::yes) return;
  const Redundancy now = redundancy_of(view);
  if (readable == Readable::unknown) {
    out.push_back({"DATA_UNKNOWN", "cannot tell whether all data would stay readable: " + now.unknown});
  } else if (already.empty()) {
    out.push_back({"DATA_UNREADABLE", fmt::format("some data would be unreadable until the node is back; the data currently {}. "
                                                  "If an upgrade cannot proceed otherwise, restart the node anyway",
                                                  tolerance_text(now.data, view.stored.levels))});
  } else {
    out.push_back({"DATA_UNREADABLE", fmt::format("some data would be unreadable; already down: {}", fmt::join(already, ", "))});
  }
}

std::vector<StopObstacle> obstacles_in(const ClusterView& view, const std::vector<NodeId>& stopping) {
  std::vector<StopObstacle> out;
  for (const RaftGroupView& group : view.groups) check_quorum(view, group, stopping, out);
  check_data(view, stopping, out);
  return out;
}

// The cluster as a node sees it that has broken links.
ClusterView view_from(ClusterView view, const NodeView& node) {
  const auto is_cut = [&](NodeId peer) { return std::ranges::count(node.cut_from, peer) != 0; };
  for (NodeView& peer : view.nodes) {
    peer.up &= !is_cut(peer.id);
    peer.unreachable |= is_cut(peer.id);
  }
  for (DriveView& drive : view.drives) drive.up &= !is_cut(drive.node);
  return view;
}

}  // namespace

std::vector<StopObstacle> stop_obstacles(const ClusterView& view, const std::vector<NodeId>& stopping) {
  std::vector<StopObstacle> out = obstacles_in(view, stopping);
  for (const NodeView& node : view.nodes) {
    if (!out.empty()) break;
    if (node.cut_from.empty() || std::ranges::count(stopping, node.id) != 0) continue;
    out = obstacles_in(view_from(view, node), stopping);
    for (StopObstacle& obstacle : out) {
      obstacle.message = fmt::format("for {}, which has a broken link, {}", to_string(node.id), obstacle.message);
    }
  }
  return out;
}

}  // namespace gabion::serve
