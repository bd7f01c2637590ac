#include "metadata/cluster/layout.h"

#include <fmt/format.h>
#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>

#include "common/disk/devices.h"
#include "common/typed.h"
#include "metadata/cluster/automatic_code.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/weights.h"
#include "metadata/level.h"

namespace gabion::metadata::cluster {
namespace {

NodeId id_of(const NodeInfo& node) { return NodeId{node.id()}; }

NodeInfo* editable_node(ClusterState& state, NodeId node) {
  return const_cast<NodeInfo*>(cluster::find_node(std::as_const(state), node));
}
DriveInfo* editable_drive(ClusterState& state, const DriveId& drive) {
  return const_cast<DriveInfo*>(cluster::find_drive(std::as_const(state), drive));
}

Result<NodeInfo*> need_node(ClusterState& state, NodeId node) {
  NodeInfo* const found = editable_node(state, node);
  if (found == nullptr) return Error(Errc::not_found, fmt::format("there is no node {}", to_string(node)));
  return found;
}
Result<DriveInfo*> need_drive(ClusterState& state, const DriveId& drive) {
  DriveInfo* const found = editable_drive(state, drive);
  if (found == nullptr) return Error(Errc::not_found, fmt::format("there is no drive {}", drive.to_hex()));
  return found;
}

// A name that is not UTF-8 stays as it is.
std::string caseless_domain(const std::string& name) {
  utf8proc_uint8_t* const folded = utf8proc_NFKC_Casefold(reinterpret_cast<const utf8proc_uint8_t*>(name.c_str()));
  std::string out = folded == nullptr ? name : reinterpret_cast<const char*>(folded);
  std::free(folded);
  return out;
}

// A new domain that differs from a sibling only in case is a typing error. Those that the cluster already has stay valid.
Result<void> check_domain_case(const ClusterState& state, const NodeInfo& node) {
  for (int level = 0; level < node.domain_size(); ++level) {
    const std::string& name = node.domain(level);
    bool exists = false;
    const NodeInfo* similar = nullptr;
    for (const NodeInfo& other : state.nodes()) {
      if (other.domain_size() <= level) continue;
      if (!std::equal(node.domain().begin(), node.domain().begin() + level, other.domain().begin())) continue;
      exists |= other.domain(level) == name;
      if (other.id() != node.id() && caseless_domain(other.domain(level)) == caseless_domain(name)) similar = &other;
    }
    if (exists || similar == nullptr) continue;
    return Error(Errc::invalid, fmt::format("the failure domain '{0}' differs only in case from '{1}' of {2}: set cluster.domain "
                                            "(--domain-path) to use '{1}', or another name",
                                            printable(name), printable(similar->domain(level)), to_string(id_of(*similar))));
  }
  return {};
}

// A cluster gets more levels as its nodes restart with them, one at a time. They count once the last node has them.
Result<void> check_domain(const ClusterState& state, const NodeInfo& node) {
  TRY_OK(check_domain_case(state, node));
  const NodeInfo* const known = find_node(state, id_of(node));
  const bool deepens = known != nullptr && node.domain_size() > known->domain_size();
  const auto is_other = [&](const NodeInfo& other) { return other.id() != node.id(); };
  const auto is_alike = [&](const NodeInfo& other) { return other.domain_size() == node.domain_size(); };
  const auto other = std::ranges::find_if(state.nodes(), is_other);
  if (deepens || other == state.nodes().end() || std::ranges::any_of(state.nodes(), is_alike)) return {};
  return Error(Errc::invalid, fmt::format("all nodes need the same levels of failure domain: {} has {}, this node {}",
                                          to_string(id_of(*other)), other->domain_size(), node.domain_size()));
}

// Memory, FUSE and network file systems have only a number, which changes with each mount.
std::string device_to_store(const ClusterState& state, const std::string& device) {
  return state.level() >= kNewestLevel && is_block_storage(device) ? device : "";
}

Result<void> append_drives(ClusterState& state, NodeId node, std::vector<DriveInfo> drives) {
  for (DriveInfo& drive : drives) {
    const auto id = DriveId::from_raw(drive.id());
    if (!id || !(drive.weight() > 0)) return Error(Errc::invalid, "a drive has an id and a weight");
    if (editable_drive(state, *id) != nullptr) {
      return Error(Errc::already_exists, fmt::format("drive {} is part of the cluster already", id->to_hex()));
    }
    if (drive.metadata_only()) drive.set_weight(0);
    drive.set_node(static_cast<std::uint32_t>(node));
    drive.set_draining(false);
    drive.set_out(false);
    drive.set_device(device_to_store(state, drive.device()));
    *state.add_drives() = std::move(drive);
  }
  return {};
}

std::string plural(std::size_t n, std::string_view what) { return fmt::format("{} {}{}", n, what, n == 1 ? "" : "s"); }

std::size_t drives_of(const ClusterState& state, NodeId node) {
  return static_cast<std::size_t>(std::count_if(state.drives().begin(), state.drives().end(), [&](const DriveInfo& d) {
    return NodeId{d.node()} == node && !d.out();
  }));
}

std::size_t count_staying(const ClusterState& state, NodeId node, bool metadata_only) {
  return static_cast<std::size_t>(std::ranges::count_if(state.drives(), [&](const DriveInfo& drive) {
    return NodeId{drive.node()} == node && !drive.out() && !drive.draining() && drive.metadata_only() == metadata_only;
  }));
}

Result<void> keep_a_metadata_member(const ClusterState& state, const NodeInfo& leaving) {
  if (!leaving.metadata()) return {};
  const bool other = std::any_of(state.nodes().begin(), state.nodes().end(), [&](const NodeInfo& node) {
    return node.id() != leaving.id() && node.metadata() && !node.draining() && !node.out();
  });
  if (other) return {};
  return Error(Errc::denied, fmt::format("{} is the last node that holds the metadata: add another metadata node first",
                                         to_string(id_of(leaving))));
}

// What a node has on its drives follows from these roles, and others count on it.
Result<void> check_roles(const ClusterState& state, const NodeInfo& known, const NodeInfo& now) {
  const std::string name = to_string(id_of(known));
  if (known.metadata() != now.metadata()) {
    return Error(Errc::denied, fmt::format("{} joined {} the role metadata, which cannot be changed: drain and remove it, empty "
                                           "its drives and join it again", name, known.metadata() ? "with" : "without"));
  }
  if (known.chunkserver() == now.chunkserver()) return {};
  if (now.chunkserver()) {
    return Error(Errc::denied, fmt::format("{} joined without the role chunkserver, or dropped it: drain and remove it, empty "
                                           "its drives and join it again", name));
  }
  const bool has_drives = std::any_of(state.drives().begin(), state.drives().end(),
                                      [&](const DriveInfo& drive) { return drive.node() == known.id(); });
  if (!has_drives) return {};
  return Error(Errc::denied, fmt::format("{} has data, so it cannot drop the role chunkserver: drain and remove its drives first",
                                         name));
}

// A drain that was cancelled has left the ring as it is to be, and data where it was.
Rebuild rebuild_for_drain(const ClusterState& state) {
  const auto last = std::ranges::find(state.jobs().rbegin(), state.jobs().rend(), JOB_REBALANCE, &Job::kind);
  const bool has_stopped = last != state.jobs().rend() && (last->state() == JOB_CANCELLED || last->failed_blocks() != 0);
  return has_stopped && !state.previous_rings().empty() ? Rebuild::always : Rebuild::on_change;
}

template <class Message, class Gone>
void erase_if(google::protobuf::RepeatedPtrField<Message>& list, Gone gone) {
  for (int i = list.size(); i-- > 0;) {
    if (gone(list.Get(i))) list.DeleteSubrange(i, 1);
  }
}

std::string nodes_named(const NodeList& nodes) { return (nodes.size() == 1 ? "node " : "nodes ") + names_of(nodes); }

std::string short_id(const DriveInfo& drive) { return DriveId::from_raw(drive.id()).value_or(DriveId{}).to_hex().substr(0, 8); }

// For a plan. A replacement takes the name of the old drive, and nested paths can end alike.
std::string drive_title(const ClusterState& state, const DriveId& id) {
  const DriveInfo& drive = *find_drive(state, id);
  const std::string name = drive_name(drive);
  if (drive.replaced()) return fmt::format("the replaced drive {} (formerly {})", short_id(drive), name);
  const bool is_unique = std::ranges::count_if(state.drives(), [&](const DriveInfo& d) { return drive_name(d) == name; }) == 1;
  if (is_unique) return "drive " + name;
  return fmt::format("{} {} (ID {})", drive.out() ? "the old drive" : "drive", name, short_id(drive));
}

Result<void> erase_node(ClusterState& state, NodeId id) {
  TRY(const NodeInfo* const node, need_node(state, id));
  if (!node->draining() && !node->out()) {
    return Error(Errc::denied, fmt::format("node {} is in use: drain it first, or give it up if it is lost", to_string(id)));
  }
  for (const DriveInfo& drive : state.drives()) {
    const auto drive_id = DriveId::from_raw(drive.id());
    if (NodeId{drive.node()} != id || !drive_id) continue;
    TRY(const bool empty, drained(state, *drive_id));
    if (empty) continue;
    return Error(Errc::denied, fmt::format("not all data has been moved off {} yet: wait for the rebalance, or start one "
                                           "with: gabion admin ring rebalance",
                                           drive_name(drive)));
  }
  if (node->metadata()) {
    return Error(Errc::denied, fmt::format("node {} still holds a copy of the metadata", to_string(id)));
  }
  erase_if(*state.mutable_drives(), [&](const DriveInfo& drive) { return NodeId{drive.node()} == id; });
  erase_if(*state.mutable_nodes(), [&](const NodeInfo& info) { return id_of(info) == id; });
  return {};
}

}  // namespace

// --- Views ---

std::string names_of(const NodeList& nodes) {
  std::string out;
  for (const NodeId node : nodes) out += (out.empty() ? "" : ", ") + to_string(node);
  return out;
}

const NodeInfo* namesake_of(const ClusterState& state, NodeId node) {
  const NodeInfo *const own = find_node(state, node), *newest = nullptr;
  if (own == nullptr || own->address().empty()) return nullptr;
  for (const NodeInfo& info : state.nodes()) {
    if (&info != own && info.address() == own->address() && (newest == nullptr || info.id() > newest->id())) newest = &info;
  }
  return newest;
}

const NodeInfo* find_node(const ClusterState& state, NodeId node) {
  for (const NodeInfo& info : state.nodes()) {
    if (id_of(info) == node) return &info;
  }
  return nullptr;
}

const DriveInfo* find_drive(const ClusterState& state, const DriveId& drive) {
  for (const DriveInfo& info : state.drives()) {
    if (info.id() == drive.raw()) return &info;
  }
  return nullptr;
}

std::string drive_name(const DriveInfo& drive) { return drive_name(NodeId{drive.node()}, drive.path()); }

std::string drive_name(NodeId node, std::string_view path) {
  while (path.ends_with('/')) path.remove_suffix(1);
  return fmt::format("{}/{}", to_string(node), path.substr(path.rfind('/') + 1));
}

bool has_dedicated_drives(const ClusterState& state, NodeId node) { return count_staying(state, node, true) >= 2; }

std::size_t metadata_copies_for(const ClusterState& state, NodeId node) {
  if (has_dedicated_drives(state, node)) return count_staying(state, node, true);
  const std::size_t drives = count_staying(state, node, false);
  return drives == 0 ? 1 : std::min<std::size_t>(erasure::default_profile(drives).parity, state.parity_shards()) + 1;
}

// A copy is rewritten now and then, so it needs twice its size.
std::uint64_t room_for_metadata_copy(std::uint64_t largest) { return std::max<std::uint64_t>(64 * MiB, 2 * largest); }

std::set<DriveId> drives_except(const ClusterState& state, const std::vector<DriveId>& working) {
  std::set<DriveId> out;
  for (const DriveInfo& drive : state.drives()) {
    if (const auto id = DriveId::from_raw(drive.id())) out.insert(*id);
  }
  for (const DriveId& id : working) out.erase(id);
  return out;
}

bool in_use(const ClusterState& state, const DriveInfo& drive) {
  const NodeInfo* const node = find_node(state, NodeId{drive.node()});
  return node != nullptr && !node->draining() && !node->out() && !drive.draining() && !drive.out() && drive.weight() > 0;
}

Result<bool> drained(const ClusterState& state, const DriveId& drive) {
  const auto has_places = [&](const ring::Ring& ring) {
    return std::any_of(ring.drives().begin(), ring.drives().end(),
                       [&](const ring::Drive& d) { return d.id == drive && d.weight > 0; });
  };
  TRY(const ring::Ring current, current_ring(state));
  if (has_places(current)) return false;
  for (const std::string& encoded : state.previous_rings()) {
    TRY(const ring::Ring ring, ring::Ring::decode(encoded));
    if (has_places(ring)) return false;
  }
  return true;
}

// --- Nodes ---

Result<Change> found(ClusterState state, NodeInfo node, std::vector<DriveInfo> drives, const Facts& facts) {
  if (state.nodes_size() != 0) return Error(Errc::already_exists, "the cluster exists");
  state.set_orphans_us(facts.now_us);
  state.set_scrubbed_us(facts.now_us);
  return add_node(std::move(state), std::move(node), std::move(drives), facts);
}

Result<Change> add_node(ClusterState state, NodeInfo node, std::vector<DriveInfo> drives, const Facts& facts) {
  const ClusterState before = state;
  if (node.id() == 0) node.set_id(state.last_node() + 1);
  if (node.id() <= state.last_node()) {
    return Error(Errc::already_exists, fmt::format("node number {} was already used", node.id()));
  }
  TRY_OK(check_domain(state, node));
  const NodeId id = id_of(node);
  std::string summary = fmt::format("add node {} with {}", to_string(id), plural(drives.size(), "drive"));
  state.set_last_node(node.id());
  node.set_draining(false);
  node.set_out(false);
  *state.add_nodes() = std::move(node);
  TRY_OK(append_drives(state, id, std::move(drives)));
  if (before.nodes().empty() && state.automatic_class()) set_profile(state, best_code(state));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> add_drives(ClusterState state, NodeId node, std::vector<DriveInfo> drives, const Facts& facts) {
  const ClusterState before = state;
  TRY_OK(need_node(state, node));
  std::string summary = fmt::format("add {} to node {}", drives.size() == 1 ? "drive " + drives.front().path()
                                                                            : plural(drives.size(), "drive"), to_string(node));
  TRY_OK(append_drives(state, node, std::move(drives)));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> drain_node(ClusterState state, const NodeList& nodes, const Facts& facts) {
  const ClusterState before = state;
  std::size_t drives = 0;
  for (const NodeId id : nodes) {
    TRY(NodeInfo* const node, need_node(state, id));
    if (node->out()) return Error(Errc::denied, fmt::format("node {} is out and cannot be drained", to_string(id)));
    TRY_OK(keep_a_metadata_member(state, *node));
    node->set_draining(true);
    drives += drives_of(state, id);
  }
  std::string summary = fmt::format("drain {}: {}", nodes_named(nodes), plural(drives, "drive"));
  return with_ring(before, std::move(state), std::move(summary), facts, FollowClass::both_ways, rebuild_for_drain(before));
}

Result<Change> undrain_node(ClusterState state, const NodeList& nodes, const Facts& facts) {
  const ClusterState before = state;
  for (const NodeId id : nodes) {
    TRY(NodeInfo* const node, need_node(state, id));
    if (node->fenced()) return Error(Errc::denied, fmt::format("node {} is fenced off and cannot rejoin", to_string(id)));
    node->set_draining(false);
    node->set_out(false);
    forget_drain(state, id, facts);
  }
  std::string summary = fmt::format("place data on {} again", nodes_named(nodes));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> mark_node_out(ClusterState state, const NodeList& nodes, const Facts& facts) {
  const ClusterState before = state;
  // A node that drains has no places to give away, but what it still holds must be rebuilt.
  bool is_half_drained = false;
  for (const NodeId id : nodes) {
    TRY(NodeInfo* const node, need_node(state, id));
    is_half_drained |= node->draining() && !node->out() && !state.previous_rings().empty();
    node->set_out(true);
  }
  return with_ring(before, std::move(state), "rebuild the data of the lost " + nodes_named(nodes), facts,
                   FollowClass::wider_only, is_half_drained ? Rebuild::always : Rebuild::on_change);
}

Result<Change> remove_node(ClusterState state, const NodeList& nodes, const Facts& facts) {
  const ClusterState before = state;
  for (const NodeId id : nodes) TRY_OK(erase_node(state, id));
  return with_ring(before, std::move(state), "remove " + nodes_named(nodes), facts);
}

Result<Change> describe_anew(ClusterState state, NodeInfo now, const Facts& facts) {
  const ClusterState before = state;
  TRY(NodeInfo* const node, need_node(state, id_of(now)));
  TRY_OK(check_roles(state, *node, now));
  const bool moved = !std::equal(node->domain().begin(), node->domain().end(), now.domain().begin(), now.domain().end());
  if (moved) TRY_OK(check_domain(state, now));
  std::string summary = fmt::format("node {} is elsewhere", to_string(id_of(now)));
  now.set_draining(node->draining());
  now.set_out(node->out());
  *node = std::move(now);
  if (moved) return with_ring(before, std::move(state), std::move(summary), facts);
  Change change;
  change.state = std::move(state);
  return change;
}

// --- Drives ---

Result<Change> drain_drive(ClusterState state, const DriveId& id, const Facts& facts) {
  const ClusterState before = state;
  TRY(DriveInfo* const drive, need_drive(state, id));
  if (drive->out()) return Error(Errc::denied, fmt::format("drive {} is out and cannot be drained", drive_name(*drive)));
  drive->set_draining(true);
  std::string summary = fmt::format("drain {}", drive_title(before, id));
  return with_ring(before, std::move(state), std::move(summary), facts, FollowClass::both_ways, rebuild_for_drain(before));
}

Result<Change> undrain_drive(ClusterState state, const DriveId& id, const Facts& facts) {
  const ClusterState before = state;
  TRY(DriveInfo* const drive, need_drive(state, id));
  drive->set_draining(false);
  drive->set_out(false);
  drive->set_replaced(false);
  forget_drain(state, id, facts);
  std::string summary = fmt::format("place data on {} again", drive_title(before, id));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> mark_drive_out(ClusterState state, const DriveId& id, const Facts& facts) {
  const ClusterState before = state;
  TRY(DriveInfo* const drive, need_drive(state, id));
  drive->set_out(true);
  std::string summary = fmt::format("rebuild the data of {}", drive_title(before, id));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> remove_drive(ClusterState state, const DriveId& id, const Facts& facts) {
  const ClusterState before = state;
  TRY(const DriveInfo* const drive, need_drive(state, id));
  std::string name = drive_name(*drive);
  if (in_use(state, *drive) || (drive->metadata_only() && !drive->draining() && !drive->out())) {
    const auto old = std::ranges::find_if(state.drives(), [&](const DriveInfo& d) { return d.out() && drive_name(d) == name; });
    if (old == state.drives().end()) return Error(Errc::denied, fmt::format("drive {} is in use: drain it first", name));
    return Error(Errc::denied, fmt::format("{} is the new drive, which is in use; to remove the old one: gabion admin drive "
                                           "remove {}", name, short_id(*old)));
  }
  TRY(const bool empty, drained(state, id));
  if (!empty) {
    return Error(Errc::denied,
                 fmt::format("not all data has been moved off {} yet: wait for the rebalance, or start one "
                                           "with: gabion admin ring rebalance", name));
  }
  erase_if(*state.mutable_drives(), [&](const DriveInfo& info) { return info.id() == id.raw(); });
  return with_ring(before, std::move(state), "remove " + drive_title(before, id), facts);
}

Result<Change> replace_drive(ClusterState state, const DriveId& id, DriveInfo fresh, const Facts& facts) {
  const ClusterState before = state;
  TRY(DriveInfo* const drive, need_drive(state, id));
  const NodeId node{drive->node()};
  fresh.set_node(drive->node());
  fresh.set_metadata_only(drive->metadata_only());
  std::string summary = fmt::format("replace {} with the new drive at {}", drive_title(before, id), fresh.path());
  drive->set_out(true);
  drive->set_replaced(true);
  std::vector<DriveInfo> drives;
  drives.push_back(std::move(fresh));
  TRY_OK(append_drives(state, node, std::move(drives)));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

Result<Change> exchange_drive(ClusterState state, const DriveId& id, DriveInfo fresh, const Facts& facts) {
  const ClusterState before = state;
  TRY(DriveInfo* const drive, need_drive(state, id));
  const NodeId node{drive->node()};
  std::string summary = fmt::format("drain {} and replace it with the new drive at {}", drive_title(before, id), fresh.path());
  drive->set_draining(true);
  TRY_OK(append_drives(state, node, {std::move(fresh)}));
  return with_ring(before, std::move(state), std::move(summary), facts);
}

bool update_drive_paths(ClusterState& state, NodeId node, const std::map<DriveId, std::string>& paths) {
  bool changed = false;
  for (DriveInfo& drive : *state.mutable_drives()) {
    const auto id = DriveId::from_raw(drive.id());
    if (!id || NodeId{drive.node()} != node) continue;
    const auto has_its_path = [&](const auto& present) { return present.second == drive.path(); };
    std::string path = drive.path();
    if (const auto present = paths.find(*id); present != paths.end()) path = present->second;
    else if (!drive.out() && std::any_of(paths.begin(), paths.end(), has_its_path)) path = "missing-" + id->to_hex().substr(0, 8);
    changed = changed || path != drive.path();
    drive.set_path(std::move(path));
  }
  return changed;
}

bool update_drive_devices(ClusterState& state, const std::map<DriveId, std::string>& devices) {
  bool changed = false;
  for (const auto& [id, device] : devices) {
    DriveInfo* const drive = editable_drive(state, id);
    if (drive == nullptr || device.empty()) continue;
    changed |= drive->device() != device_to_store(state, device);
    drive->set_device(device_to_store(state, device));
  }
  return changed;
}

Result<Change> rebalance(ClusterState state, const Facts& facts) {
  if (facts.partitions != 0) TRY_OK(check_partitions(state, facts.partitions));
  const ClusterState before = state;
  update_drive_devices(state, facts.devices);
  const std::string resized = follow_sizes(state, facts, Resize::both_ways);
  return with_ring(before, std::move(state), resized.empty() ? "rebalance" : "rebalance: " + resized, facts,
                   FollowClass::wider_only, Rebuild::always);
}

}  // namespace gabion::metadata::cluster
