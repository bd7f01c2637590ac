#include "metadata/cluster/absences.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::metadata::cluster {
namespace {

template <class List, class Ended>
bool drop_entries(List& list, Ended ended) {
  const int before = list.size();
  list.erase(std::remove_if(list.begin(), list.end(), ended), list.end());
  return list.size() != before;
}

}  // namespace

const MaintenanceWindow* find_window(const ClusterState& state, NodeId node) {
  const auto found = std::ranges::find(state.windows(), static_cast<std::uint32_t>(node), &MaintenanceWindow::node);
  return found == state.windows().end() ? nullptr : &*found;
}

Result<void> begin_window(ClusterState& state, std::uint64_t version, NodeId node, std::uint64_t seconds, WallMicros now_us) {
  const NodeInfo* const info = find_node(state, node);
  if (info == nullptr) return Error(Errc::not_found, fmt::format("there is no node {}", to_string(node)));
  if (info->out()) return Error(Errc::denied, fmt::format("{} is already marked out", to_string(node)));
  end_window(state, node);
  MaintenanceWindow& window = *state.add_windows();
  window.set_node(info->id());
  window.set_until_us(now_us + seconds * 1'000'000);
  window.set_seconds(seconds);
  window.set_version(version);
  window.set_reserved(true);
  return {};
}

void end_window(ClusterState& state, NodeId node) {
  drop_entries(*state.mutable_windows(), [node](const MaintenanceWindow& window) { return NodeId{window.node()} == node; });
}

void await_node(ClusterState& state, NodeId node) {
  const auto number = static_cast<std::uint32_t>(node);
  if (std::ranges::count(state.narrowing().drain_nodes(), number) != 0) return;
  state.add_awaited_nodes(number);
}

void await_drive(ClusterState& state, const DriveId& drive) {
  if (std::ranges::count(state.narrowing().drain_drives(), drive.raw()) != 0) return;
  state.add_awaited_drives(std::string(drive.raw()));
}

bool is_awaited(const ClusterState& state, NodeId node) {
  const NodeInfo* const info = find_node(state, node);
  if (info == nullptr || !info->out() || info->draining() || info->fenced()) return false;
  return std::ranges::count(state.awaited_nodes(), info->id()) != 0;
}

bool is_awaited(const ClusterState& state, const DriveId& drive) {
  const DriveInfo* const info = find_drive(state, drive);
  if (info == nullptr || !info->out() || info->draining() || info->replaced()) return false;
  return std::ranges::count(state.awaited_drives(), info->id()) != 0;
}

void stop_awaiting(ClusterState& state, NodeId node) {
  drop_entries(*state.mutable_awaited_nodes(), [node](std::uint32_t number) { return NodeId{number} == node; });
}

bool drop_ended_absences(ClusterState& state) {
  auto nodes = state.awaited_nodes();
  auto drives = state.awaited_drives();
  bool changed = drop_entries(nodes, [&](std::uint32_t node) { return !is_awaited(state, NodeId{node}); });
  changed |=
      drop_entries(drives, [&](const std::string& id) { return !is_awaited(state, DriveId::from_raw(id).value_or(DriveId())); });
  changed |= drop_entries(*state.mutable_windows(), [&](const MaintenanceWindow& window) {
    const NodeInfo* const node = find_node(state, NodeId{window.node()});
    return node == nullptr || node->out();
  });
  *state.mutable_awaited_nodes() = std::move(nodes);
  *state.mutable_awaited_drives() = std::move(drives);
  return changed;
}

}  // namespace gabion::metadata::cluster
