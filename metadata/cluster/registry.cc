#include "metadata/cluster/registry.h"

#include <algorithm>

#include "metadata/cluster/clocks.h"
#include "metadata/cluster/copy_checks.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {
namespace {

// Heartbeats arrive one by one, so a part of the reports may suggest another fault than all of them.
constexpr Duration kFaultConfirmation = std::chrono::seconds(2);
constexpr int kRelaysMin = 3;
// If a node or the leader is short of processor time, the node's calls to the leader time out one after the other, and each
// timeout fires late. So the node may be silent for this many times as long.
constexpr int kStarvedSilenceFactor = 3;
// A node that has been silent for this long may lose its reads of deleted objects. A zone can be off for days.
constexpr Duration kSilentReadersWait = std::chrono::seconds(30);

const GroupReport* root_group_in(const Heartbeat& heartbeat) {
  const auto found = std::ranges::find(heartbeat.groups(), kRootGroup, &GroupReport::group);
  return found == heartbeat.groups().end() ? nullptr : &*found;
}

Duration reported_span(std::uint64_t millis) { return std::chrono::milliseconds(std::min<std::uint64_t>(millis, UINT32_MAX)); }

bool owes_check(const Heartbeat& heartbeat, std::uint64_t id) {
  return id != 0 && heartbeat.has_copy_check() && (heartbeat.copy_check().job() != id || !heartbeat.copy_check().finished());
}

}  // namespace

bool lacks_sound_copy(const Heartbeat& heartbeat) {
  return heartbeat.metadata_copies() == 0 && (heartbeat.metadata_failed() || !heartbeat.failed_copies().empty());
}

bool is_unfit_to_lead(const Heartbeat& heartbeat) {
  if (lacks_sound_copy(heartbeat)) return true;
  const auto& full = heartbeat.full_metadata_drives();
  return std::any_of(full.begin(), full.end(), [](const FullDriveReport& drive) { return !drive.suspended(); });
}

void Registry::clear() {
  const std::lock_guard lock(mutex_);
  since_ = clock_.now();
  leadership_ = rng_.next();
  heard_.clear();
  drive_failed_.clear();
  faults_.clear();
  doubted_.clear();
  known_.clear();
  drives_.clear();
  version_ = 0;
  hints_ = HintBoard();
}

void Registry::set_state(const ClusterState& state, std::uint64_t version) {
  const std::lock_guard lock(mutex_);
  version_ = version;
  drives_.clear();
  std::map<NodeId, Known> known;
  const std::uint64_t awaited_check = drain_needs_check(state) ? wanted_copy_check(state) : 0;
  for (const NodeInfo& node : state.nodes()) {
    const auto before = known_.find(NodeId{node.id()});
    const bool waited_for = before != known_.end() && !before->second.out;
    const TimePoint since = waited_for ? before->second.since : clock_.now();
    known[NodeId{node.id()}] = {node.gateway() || node.chunkserver(), node.out(), since};
    if (!node.draining()) known[NodeId{node.id()}].awaited_check = awaited_check;
  }
  known_ = std::move(known);
  for (const DriveInfo& drive : state.drives()) {
    const auto id = DriveId::from_raw(drive.id());
    if (!id || drive.out()) continue;
    drives_[*id] = NodeId{drive.node()};
    if (const auto node = known_.find(NodeId{drive.node()}); node != known_.end()) node->second.drives.push_back(*id);
  }
  std::erase_if(heard_, [this](const auto& heard) { return !known_.contains(heard.first); });
  std::erase_if(drive_failed_, [this](const auto& failed) { return !drives_.contains(failed.first); });
  for (const auto& [node, heard] : heard_) note_drives(node);
  groups_ = static_cast<std::size_t>(std::max(state.ranges_size(), 1)) + static_cast<std::size_t>(state.splits_size());
}

void Registry::set_revisions(const Revisions& revisions, TimePoint asked) {
  const std::lock_guard lock(mutex_);
  hints_.set_revisions(revisions, groups_, asked);
}

std::uint64_t Registry::version() const {
  const std::lock_guard lock(mutex_);
  return version_;
}

void Registry::set_known_ring(std::uint64_t epoch) {
  const std::lock_guard lock(mutex_);
  known_ring_ = epoch;
}

std::uint64_t Registry::known_ring() const {
  const std::lock_guard lock(mutex_);
  return known_ring_;
}

Duration Registry::silence(NodeId node) const {
  const auto heard = heard_.find(node);
  const auto known = known_.find(node);
  const TimePoint since = known == known_.end() ? since_ : known->second.since;
  return clock_.now() - (heard == heard_.end() ? since : std::max(since, heard->second.at));
}

bool Registry::up(NodeId node) const {
  const auto heard = heard_.find(node);
  return heard != heard_.end() && clock_.now() - heard->second.at < down_after_;
}

const Registry::Fault* Registry::confirmed_fault(NodeId node) const {
  const auto found = faults_.find(node);
  return found != faults_.end() && clock_.now() - found->second.since >= kFaultConfirmation ? &found->second : nullptr;
}

bool Registry::is_blamed(NodeId node) const {
  const Fault* const confirmed = confirmed_fault(node);
  return confirmed != nullptr && confirmed->fault.is_blamed;
}

// Unlimited for a node that is silent: only its peers know of it.
Duration Registry::running_time(NodeId node) const {
  if (!up(node)) return Duration::max();
  return reported_span(heard_.at(node).last.links().running_ms());
}

// A probe says nothing about the link while one of its ends does not run.
std::vector<FailedProbe> Registry::failed_probes() const {
  std::vector<FailedProbe> out;
  for (const auto& [from, heard] : heard_) {
    if (!up(from)) continue;
    for (const LinkReport::Failure& failure : heard.last.links().failures()) {
      const NodeId to{failure.node()};
      if (to == from || !known_.contains(to) || (!up(to) && !failure.loses_large_packets())) continue;
      const Duration duration = std::min({reported_span(failure.duration_ms()), running_time(from), running_time(to)});
      out.push_back({from, to, duration, failure.loses_large_packets()});
    }
  }
  return out;
}

void Registry::note_link_faults(NodeId node, HeartbeatReply& reply) {
  const std::vector<FailedProbe> probes = failed_probes();
  const auto running = static_cast<std::size_t>(std::ranges::count_if(heard_, [this](auto& each) { return up(each.first); }));
  std::map<NodeId, Fault> faults;
  for (auto& [faulty, fault] : find_link_faults(probes, running)) {
    const auto before = faults_.find(faulty);
    const bool lasts = before != faults_.end() && before->second.fault.is_blamed == fault.is_blamed;
    faults[faulty] = {std::move(fault), lasts ? before->second.since : clock_.now()};
  }
  faults_ = std::move(faults);
  doubted_.clear();
  for (const auto& [faulty, fault] : find_link_faults(probes, running, Duration::zero())) {
    if (fault.is_blamed) doubted_.insert(faulty);
  }
  std::set<NodeId> suspects;
  for (const FailedProbe& probe : probes) suspects.insert(probe.to);
  for (const NodeId suspect : suspects) reply.add_suspects(static_cast<std::uint32_t>(suspect));
  if (const Fault* const own = confirmed_fault(node)) {
    reply.set_has_link_fault(true);
    reply.set_is_isolated(own->fault.is_isolated);
  }
}

// The leader has a working link to most voters of group 0, or it would not lead.
void Registry::add_relays(HeartbeatReply& reply) const {
  std::set<std::uint32_t> relays;
  for (const auto& [node, heard] : heard_) {
    const GroupReport* const root = up(node) ? root_group_in(heard.last) : nullptr;
    if (root == nullptr) continue;
    for (const GroupReport::Member& member : root->members()) relays.insert(member.node());
  }
  for (const std::uint32_t node : reply.up()) {
    if (std::ssize(relays) < kRelaysMin) relays.insert(node);
  }
  reply.mutable_relays()->Add(relays.begin(), relays.end());
}

template <class Oldest>
std::uint64_t Registry::settled_ring(Oldest oldest) const {
  std::uint64_t ring = known_ring_;
  for (const auto& [node, known] : known_) {
    if (is_blamed(node)) continue;  // it counts as down, and may report through a relay without ever getting a newer ring
    if (up(node)) ring = std::min(ring, oldest(heard_.at(node).last));
    else if (!known.out && silence(node) < down_after_) return 0;
  }
  return ring;
}

HeartbeatReply Registry::receive(NodeId node, Heartbeat heartbeat) {
  const std::lock_guard lock(mutex_);
  HeartbeatReply reply;
  reply.set_leads(true);
  reply.set_state_version(version_);
  reply.set_beat(beat_);
  reply.set_leadership(leadership_);
  if (version_ == 0 || !known_.contains(node)) return reply;
  const TimePoint now = clock_.now();
  const auto clock = static_cast<std::int64_t>(heartbeat.wall_us()) - now.time_since_epoch() / std::chrono::microseconds(1);
  hints_.hear(heartbeat, now);
  hints_.add_to(reply, heartbeat.leadership() == leadership_ ? heartbeat.hints_seen() : 0, now);
  const TimePoint up_since = up(node) ? heard_.at(node).up_since : now;
  heard_[node] = {now, std::move(heartbeat), clock, up_since};
  note_drives(node);
  note_link_faults(node, reply);
  if (const auto ahead = clock_ahead(node)) reply.set_clock_ahead_us(*ahead);
  for (const auto& [other, known] : known_) {
    if (known.out || !up(other) || is_blamed(other)) continue;
    reply.add_up(static_cast<std::uint32_t>(other));
    const Heartbeat& last = heard_.at(other).last;
    if (last.has_root_replica()) reply.add_root_replicas(static_cast<std::uint32_t>(other));
    const bool is_unsound = lacks_sound_copy(last) || owes_check(last, known.awaited_check);
    if (is_unsound) reply.add_unsound(static_cast<std::uint32_t>(other));
    if (is_unsound || is_unfit_to_lead(last) || faults_.contains(other)) continue;
    auto& leading = *reply.add_leading();
    leading.set_node(static_cast<std::uint32_t>(other));
    leading.set_groups(static_cast<std::uint32_t>(last.groups_size()));
  }
  add_relays(reply);
  reply.set_movers_ring(settled_ring([](const Heartbeat& last) {
    return last.oldest_move_ring() == 0 ? last.ring_epoch() : std::min(last.ring_epoch(), last.oldest_move_ring());
  }));
  reply.set_writers_ring(settled_writers());
  return reply;
}

std::uint64_t Registry::settled_writers() const {
  return settled_ring([](const Heartbeat& last) {
    return last.oldest_write_ring() == 0 ? last.ring_epoch() : std::min(last.ring_epoch(), last.oldest_write_ring());
  });
}

std::uint64_t Registry::writers_ring() const {
  const std::lock_guard lock(mutex_);
  return version_ == 0 ? 0 : settled_writers();
}

// What the own clocks of most of all nodes say, so that a cluster follows when they are put right one by one. Else what most
// nodes go by, without those that are down. Where there is no majority, as between two nodes, each goes on as it does.
std::optional<std::int64_t> Registry::clock_ahead(NodeId node) const {
  std::vector<std::int64_t> told, own;
  std::size_t nodes = 0, waited_for = 0;
  for (const auto& [other, known] : known_) {
    if (known.out) continue;
    ++nodes;
    if (!up(other)) {
      waited_for += silence(other) < down_after_ ? 1 : 0;
    } else if (const Heard& from = heard_.at(other); from.last.wall_us() != 0) {
      told.push_back(from.clock);
      own.push_back(from.clock + from.last.clock_ahead_us());
    }
  }
  const Heard& heard = heard_.at(node);
  const NodeTime time{heard.clock, heard.last.clock_ahead_us()};
  if (const auto agreed = agreed_time(std::move(own), nodes)) return ahead_of(*agreed, time);
  const std::size_t all = told.size() + waited_for;
  if (const auto agreed = agreed_time(std::move(told), all)) return ahead_of(*agreed, time);
  return waited_for == 0 ? std::optional(time.own_ahead) : std::nullopt;
}

// Drives that their node says to have failed, or does not speak of. The time does not run while an index is rebuilt.
void Registry::note_drives(NodeId node) {
  std::set<DriveId> well, rebuilding;
  for (const DriveReport& drive : heard_.at(node).last.drives()) {
    const auto id = DriveId::from_raw(drive.id());
    if (id && !drive.failed()) well.insert(*id);
    if (id && drive.rebuilding_index()) rebuilding.insert(*id);
  }
  for (const DriveId& drive : known_.at(node).drives) {
    if (well.contains(drive)) {
      drive_failed_.erase(drive);
    } else if (up(node)) {
      TimePoint& since = drive_failed_.try_emplace(drive, TimePoint::max()).first->second;
      since = rebuilding.contains(drive) ? TimePoint::max() : std::min(since, clock_.now());
    }
  }
}

std::vector<NodeId> Registry::returned() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeId> out;
  for (const auto& [node, known] : known_) {
    if (known.out && up(node) && !doubted_.contains(node)) out.push_back(node);
  }
  return out;
}

bool Registry::is_fit(NodeId node) const {
  const std::lock_guard lock(mutex_);
  if (!up(node) || doubted_.contains(node)) return false;
  const Heard& heard = heard_.at(node);
  const bool has_drive = known_.at(node).drives.empty() || !std::ranges::all_of(heard.last.drives(), &DriveReport::failed);
  return heard.at - heard.up_since >= down_after_ && has_drive && !heard.last.metadata_failed();
}

std::set<DriveId> Registry::read_only_drives() const {
  const std::lock_guard lock(mutex_);
  std::set<DriveId> out;
  for (const auto& [node, heard] : heard_) {
    for (const DriveReport& drive : heard.last.drives()) {
      if (const auto id = DriveId::from_raw(drive.id()); id && drive.read_only() && up(node)) out.insert(*id);
    }
  }
  return out;
}

std::vector<DriveId> Registry::returned_drives() const {
  const std::lock_guard lock(mutex_);
  std::vector<DriveId> out;
  for (const auto& [node, heard] : heard_) {
    for (const DriveReport& drive : heard.last.drives()) {
      const auto id = DriveId::from_raw(drive.id());
      if (id && !drive.failed() && !drives_.contains(*id) && up(node) && !doubted_.contains(node)) out.push_back(*id);
    }
  }
  return out;
}

NodeStatus Registry::status_of(NodeId node) const {
  NodeStatus status;
  status.node = node;
  status.silent_for = silence(node);
  const auto delays_heartbeats = [node](const auto& each) {
    return each.second.last.lag_ms() != 0 && (each.first == node || root_group_in(each.second.last) != nullptr);
  };
  const bool is_slow = !up(node) && std::ranges::any_of(heard_, delays_heartbeats);
  const Duration silence_max = is_slow ? kStarvedSilenceFactor * down_after_ : down_after_;
  if (!up(node) && (!is_slow || status.silent_for >= silence_max)) status.down_for = status.silent_for;
  if (const auto heard = heard_.find(node); heard != heard_.end()) {
    status.last = heard->second.last;
    status.up = clock_.now() - heard->second.at < silence_max && !is_blamed(node);
  }
  status.drives.insert(known_.at(node).drives.begin(), known_.at(node).drives.end());
  status.is_doubted = doubted_.contains(node);
  const Fault* const confirmed = confirmed_fault(node);
  status.is_fault_pending = confirmed == nullptr && faults_.contains(node);
  if (confirmed == nullptr) return status;
  status.link_fault = confirmed->fault;
  // A leader that cannot hand over must not mark itself out.
  if (confirmed->fault.is_blamed && root_group_in(status.last) == nullptr) {
    status.down_for = std::max(status.down_for, clock_.now() - confirmed->since + kBlameAfter);
  }
  return status;
}

std::vector<NodeStatus> Registry::nodes_with_blamed() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeStatus> out;
  for (const auto& [node, known] : known_) {
    if (!known.out || is_blamed(node)) out.push_back(status_of(node));
  }
  return out;
}

std::vector<NodeStatus> Registry::nodes() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeStatus> out;
  for (const auto& [node, known] : known_) {
    if (!known.out) out.push_back(status_of(node));
  }
  return out;
}

std::map<DriveId, Duration> Registry::failed_drives() const {
  const std::lock_guard lock(mutex_);
  std::map<DriveId, Duration> out;
  for (const auto& [drive, at] : drive_failed_) {
    if (up(drives_.at(drive))) out[drive] = at == TimePoint::max() ? Duration::zero() : clock_.now() - at;
  }
  return out;
}

std::uint64_t Registry::stored_bytes() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t sum = 0;
  for (const auto& [node, heard] : heard_) {
    for (const DriveReport& drive : heard.last.drives()) sum += drive.shard_bytes();
  }
  return sum;
}

std::uint64_t Registry::next_beat() {
  const std::lock_guard lock(mutex_);
  return ++beat_;
}

std::optional<std::vector<std::uint64_t>> Registry::pinned_since(std::uint64_t beat) const {
  const std::lock_guard lock(mutex_);
  if (version_ == 0) return std::nullopt;
  std::vector<std::uint64_t> out;
  for (const auto& [node, known] : known_) {
    if (!known.reads || (!up(node) && (known.out || silence(node) >= kSilentReadersWait))) continue;
    const auto heard = heard_.find(node);
    if (heard == heard_.end()) return std::nullopt;
    const Heartbeat& last = heard->second.last;
    if (last.leadership() != leadership_ || last.beat() < beat || last.more_pinned()) return std::nullopt;
    out.insert(out.end(), last.pinned().begin(), last.pinned().end());
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace gabion::metadata::cluster
