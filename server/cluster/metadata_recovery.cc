#include "server/cluster/metadata_recovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include "common/async.h"
#include "common/text.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/level_change.h"
#include "metadata/cluster/members.h"
#include "metadata/cluster/merges.h"
#include "metadata/cluster/ranges.h"
#include "metadata/cluster/splits.h"
#include "metadata/level.h"
#include "metadata/lineage.h"
#include "metadata/raft/last_member.h"
#include "server/cluster/enrolment.h"
#include "server/cluster/fence_watch.h"
#include "server/cluster/known_state.h"
#include "server/cluster/node_metadata.h"
#include "server/config/addresses.h"

namespace gabion::serve {
namespace {

using metadata::ClusterState;
using metadata::raft::LoggedGroup;

constexpr Duration kLayoutSearchTime = std::chrono::seconds(2);

std::string listed_nodes(const std::set<NodeId>& nodes) {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId node : nodes) names.push_back(to_string(node));
  return fmt::format("{}", fmt::join(names, ","));
}

Result<NodeId> find_lost_node(const Membership& membership, const std::vector<LoggedGroup>& groups, std::string_view name) {
  const auto has_voted = [&groups](NodeId node) {
    return std::ranges::any_of(groups, [node](const LoggedGroup& group) {
      return std::ranges::count(group.members, node, &metadata::raft::Member::node) != 0;
    });
  };
  for (const metadata::NodeInfo& node : membership.state().nodes()) {
    const NodeId id{node.id()};
    if (!equals_ignoring_case(name, to_string(id)) && name != std::to_string(node.id())) continue;
    if (id == node_of(membership)) return Error(Errc::invalid, fmt::format("{} is this node, and cannot be lost", name));
    // Where groups are spread, another survivor may have fenced it.
    if (node.fenced() && !membership.recovering() && !has_voted(id)) {
      return Error(Errc::invalid, fmt::format("the metadata has already been recovered without {}", name));
    }
    return id;
  }
  return Error(Errc::invalid, fmt::format("the cluster has no node '{}'", name));
}

// Groups have members of their own, so that a node may hold only some of them.
bool is_spread(const ClusterState& state) {
  return std::ranges::any_of(state.ranges(), [](const metadata::RangeInfo& range) { return !range.members().empty(); });
}

std::set<NodeId> wanted_of(const ClusterState& state, metadata::GroupId group) {
  const metadata::RangeInfo* const range = metadata::cluster::find_range(state, group);
  if (range == nullptr) return {};
  const std::vector<NodeId> wanted = metadata::cluster::wanted_members(*range);
  return {wanted.begin(), wanted.end()};
}

std::set<NodeId> voters_of_log(const LoggedGroup& group) {
  std::set<NodeId> voters;
  for (const metadata::raft::Member& member : group.members) {
    if (member.role == metadata::raft::MemberRole::voter) voters.insert(member.node);
  }
  return voters;
}

// Where every metadata node has every group, the nodes must be named exactly, so that the operator has thought of each of them.
Result<void> check_lost_voters(const Membership& membership, const std::vector<LoggedGroup>& groups,
                               const std::set<NodeId>& lost) {
  if (groups.empty()) return Error(Errc::invalid, "this node has no copy of the metadata: restore a backup instead");
  std::set<NodeId> others;
  for (const LoggedGroup& group : groups) {
    if (std::ranges::count(group.members, node_of(membership), &metadata::raft::Member::node) == 0) {
      return Error(Errc::invalid, fmt::format("this node is not a member of metadata group {}", group.group));
    }
    others.merge(voters_of_log(group));
  }
  others.erase(node_of(membership));
  // An interrupted recovery has changed the members of some groups already.
  if (membership.recovering() ? std::ranges::includes(lost, others) && !lost.empty() : others == lost && !lost.empty()) return {};
  if (others.empty() && !membership.recovering()) {
    return Error(Errc::invalid, "this node is the only voter of the metadata, so there is nothing to recover");
  }
  return Error(Errc::invalid, fmt::format("the other voters are {0}. If they are all lost for good, give --lost {0}; "
                                          "otherwise start one of them, which restores the quorum without any loss",
                                          listed_nodes(others)));
}

// The groups that have lost their quorum, and of which this node is the only survivor. A node that a group was moving to counts
// as a member, or the group could be recovered twice.
Result<std::vector<LoggedGroup>> groups_without_quorum(const Membership& membership, const std::vector<LoggedGroup>& groups,
                                                       const std::set<NodeId>& lost) {
  const NodeId self = node_of(membership);
  std::vector<LoggedGroup> out;
  for (const LoggedGroup& group : groups) {
    const std::set<NodeId> voters = voters_of_log(group);
    std::set<NodeId> others = wanted_of(membership.state(), group.group);
    const metadata::RangeInfo* const range = metadata::cluster::find_range(membership.state(), group.group);
    const bool has_moved_away = range != nullptr && range->settled_index() != 0 && !others.contains(self);
    if (has_moved_away || !voters.contains(self)) continue;
    const auto left = static_cast<std::size_t>(std::ranges::count_if(voters, [&](NodeId node) { return !lost.contains(node); }));
    const bool was_begun = membership.recovering() && voters.size() == 1;
    if (left > voters.size() / 2 && !was_begun) continue;
    others.insert(voters.begin(), voters.end());
    std::erase_if(others, [&](NodeId node) { return node == self || lost.contains(node); });
    if (!others.empty()) {
      return Error(Errc::invalid, fmt::format("metadata group {0} was moving, and {1} may be a member of it too. Only one member "
                                              "can continue it: stop {1} for good, and add it to --lost",
                                              group.group, listed_nodes(others)));
    }
    out.push_back(group);
  }
  if (!out.empty()) return out;
  return Error(Errc::invalid,
               "every group of this node has a quorum without the nodes named in --lost, so there is nothing to "
               "recover here; see: gabion admin raft status");
}

// Returns what the operator must know of groups that other nodes have to recover.
Result<std::string> check_has_groups(const Membership& membership, const std::vector<LoggedGroup>& groups,
                                     const std::set<NodeId>& lost) {
  const ClusterState& state = membership.state();
  TRY(const auto table, metadata::cluster::RangeTable::of(state));
  std::set<metadata::GroupId> unknown;
  for (const LoggedGroup& group : groups) unknown.insert(group.group);
  std::string elsewhere;
  for (const metadata::GroupId id : table.groups()) {
    const bool is_pending = std::ranges::count(state.splits(), id, &metadata::PendingSplit::child) != 0;
    if (unknown.erase(id) != 0 || is_pending || (id == metadata::kRootGroup && is_spread(state))) continue;
    std::set<NodeId> left = wanted_of(state, id);
    std::erase_if(left, [&](NodeId node) { return node == node_of(membership) || lost.contains(node); });
    if (left.empty()) {
      return Error(Errc::invalid, fmt::format("this node has no copy of metadata group {}: restore a backup instead", id));
    }
    if (left.size() == 1) elsewhere += fmt::format("Group {}: run this command on {} as well.\n", id, listed_nodes(left));
  }
  if (unknown.empty()) return elsewhere;
  return Error(Errc::invalid, fmt::format("this node does not know which keys metadata group {} has: restore a backup instead",
                                          *unknown.begin()));
}

// A replica that has missed a merge lacks old objects too, whose blocks would then count as orphans. A merge in the part of
// `logged` that is not applied yet counts, because recovery commits it.
Result<void> check_has_range(const ClusterState& state, const metadata::LocalGroup* group, const LoggedGroup& logged) {
  const auto view = group == nullptr ? nullptr : group->state().current();
  if (view == nullptr) return Error(Errc::unavailable, fmt::format("metadata group {} cannot be opened", logged.group));
  std::string end = view->range->to;
  for (const auto& [index, encoded] : logged.commands) {
    metadata::Command command;
    if (index <= group->state().applied() || !command.ParseFromString(encoded)) continue;
    if (const auto& source = command.merge_range().rows().range(); source.from() == end) end = source.to();
  }
  if (!metadata::cluster::has_missed_merge(state, logged.group, end)) return {};
  return Error(Errc::invalid, fmt::format("this node's copy of metadata group {} lacks a range that was merged into it. If the "
                                          "drives of another metadata node are left, use those; otherwise restore a backup",
                                          logged.group));
}

std::string describe_losses(const Membership& membership, const std::vector<LoggedGroup>& groups, const std::set<NodeId>& lost) {
  std::string text = fmt::format("Surviving node: {}. Lost nodes: {}.\n", to_string(node_of(membership)), listed_nodes(lost));
  for (const LoggedGroup& group : groups) {
    metadata::Command last;
    const bool is_dated = !group.commands.empty() && last.ParseFromString(group.commands.rbegin()->second) && last.time_us() != 0;
    text += fmt::format("Group {}: the log ends with entry {}. Changes acknowledged after {} may be lost.\n", group.group,
                        group.last_index, is_dated ? iso_date(last.time_us()) : "this node's last checkpoint");
  }
  text +=
      "Objects, accounts and settings that were written later are gone, and those that were deleted later are listed again.\n"
      "Keep all remaining nodes running: only they can tell whether this node has missed a change of the layout.\n"
      "The lost nodes can never rejoin, and the shards on their drives count as lost.\n";
  if (membership.state().level() < metadata::kNewestLevel) {
    text += "Recovery also finishes the upgrade: every remaining node must run this version of Gabion.\n";
  }
  return text;
}

void fence_nodes(ClusterState& state, const std::set<NodeId>& lost) {
  for (metadata::NodeInfo& node : *state.mutable_nodes()) {
    if (!lost.contains(NodeId{node.id()})) continue;
    node.set_fenced(true);
    node.set_metadata(false);
  }
}

class MetadataRecovery {
 public:
  MetadataRecovery(const Config& config, LoadMasterKeys master_keys) : config_(config), master_keys_(std::move(master_keys)) {}
  // Before destruction.
  void stop() { wait(port_.stop(Duration::zero())); }

  // Changes nothing, and describes the losses.
  Result<std::string> check(const std::vector<std::string>& names) {
    TRY_OK(open());
    listen_for_callers();
    wait(learn_layout());
    TRY(auto groups, survey());
    std::erase_if(groups, [this](const auto& one) { return metadata::heir_group(one.group, membership_.state()) != one.group; });
    for (const std::string& name : names) {
      TRY(const NodeId node, find_lost_node(membership_, groups, trim(name)));
      lost_.insert(node);
    }
    std::vector<LoggedGroup> recovered = groups;
    if (is_spread(membership_.state())) {
      TRY(recovered, groups_without_quorum(membership_, groups, lost_));
    } else {
      TRY_OK(check_lost_voters(membership_, groups, lost_));
    }
    for (const LoggedGroup& group : recovered) groups_.push_back(group.group);
    TRY(const std::string elsewhere, check_has_groups(membership_, groups, lost_));
    TRY_OK(wait(check_unreachable()));
    TRY(const std::string layout, check_layout());
    TRY_OK(check_merges(recovered));
    return describe_losses(membership_, recovered, lost_) + layout + elsewhere;
  }

  // The node does not serve until this has ended, so an interrupted recovery is run again.
  Result<void> carry_out() {
    membership_.set_recovering(true);
    fence_nodes(*membership_.mutable_state(), lost_);
    TRY_OK(write_membership(drives_.disks(), key_, membership_));
    port_.set_peers(membership_.state());
    TRY_OK(force_members());
    NodeMetadata metadata({config_, port_, drives_, worker_.executor(), readers_.executor(), clock_, rng_, registry_, key_});
    TRY_OK(metadata.open_member(node_of(membership_), cluster_, NodeMetadata::Start::restart));
    const Result<void> continued = wait(continue_groups(*metadata.member()));
    wait(metadata.stop());
    TRY_OK(continued);
    membership_.set_recovering(false);
    return write_membership(drives_.disks(), key_, membership_);
  }

 private:
  template <class Value>
  Value wait(task<Value> work) {
    return block_on(worker_.executor(), std::move(work));
  }

  Result<void> open() {
    TRY(DriveSet set, reopen_drives(config_, clock_, rng_));
    TRY_OK(open_node_key(key_, config_, set, [](const char* name) { return std::getenv(name); }, master_keys_, rng_));
    TRY(auto known, read_membership(disks_of(set.drives), key_));
    if (!known || !known->metadata()) return Error(Errc::invalid, "these drives are not those of a metadata node");
    if (known->fenced()) return Error(Errc::denied, fmt::format("this node {}", kFencedSuffix));
    if (known->certificate().empty()) return Error(Errc::invalid, "this node is standalone, so there is nothing to recover");
    membership_ = *std::move(known);
    cluster_ = set.cluster;
    drives_.set_node(node_of(membership_));
    drives_.adopt(std::move(set.drives));
    TRY_OK(port_.connect({cluster_, node_of(membership_)}, credentials_of(membership_)));
    port_.set_peers(membership_.state());
    return {};
  }

  // Shards have moved by any ring that this node has missed. Nodes that it knows are asked for theirs. One that has joined since
  // can only be noticed when it calls, in search of a leader.
  task<void> learn_layout() {
    for (const TimePoint until = clock_.now() + kLayoutSearchTime; clock_.now() < until;) {
      std::vector<NodeId> asked;
      std::vector<task<Result<metadata::Metadata::VersionedClusterState>>> calls;
      for (const metadata::NodeInfo& node : membership_.state().nodes()) {
        if (NodeId{node.id()} == node_of(membership_) || answered_.contains(NodeId{node.id()})) continue;
        calls.push_back(ask_known_state(port_, asked.emplace_back(NodeId{node.id()}), until));
      }
      auto known = co_await gather(std::move(calls));
      for (std::size_t i = 0; i < known.size(); ++i) {
        if (!known[i]) continue;
        answered_.insert(asked[i]);
        if (known[i]->version <= membership_.version() || known[i]->state.ring_epoch() <= membership_.state().ring_epoch())
          continue;
        *membership_.mutable_state() = std::move(known[i]->state);
        membership_.set_version(known[i]->version);
        port_.set_peers(membership_.state());
        layout_source_ = asked[i];
      }
      co_await clock_.sleep(std::chrono::milliseconds(200));
    }
  }

  Result<std::string> check_layout() {
    const ClusterState& state = membership_.state();
    std::set<NodeId> newer = port_.gatekeeper().callers(), silent, members;
    std::erase_if(newer, [&](NodeId node) { return node <= NodeId{state.last_node()}; });
    if (!newer.empty()) {
      return Error(Errc::invalid, fmt::format("this node was down when {} joined, and does not know where the data went. Start "
                                              "all remaining nodes and try again. If that does not help, recover from the drives "
                                              "of another metadata node, or restore a backup",
                                              listed_nodes(newer)));
    }
    for (const metadata::NodeInfo& node : state.nodes()) {
      const NodeId id{node.id()};
      if (id == node_of(membership_) || lost_.contains(id) || node.out() || node.fenced()) continue;
      if (!answered_.contains(id)) silent.insert(id);
      if (node.metadata()) members.insert(id);
    }
    const metadata::NodeInfo* const self = metadata::cluster::find_node(state, node_of(membership_));
    if (layout_source_ != NodeId{} && (self == nullptr || self->out()) && !members.empty()) {
      return Error(Errc::invalid, fmt::format("this node was marked out, and its copy of the metadata is old: recover on {}",
                                              listed_nodes(members)));
    }
    std::string text;
    if (layout_source_ != NodeId{}) {
      text = fmt::format(
          "This node has missed a change of the layout, and takes it from {}. Objects that were rewritten with\n"
          "another erasure code meanwhile are lost.\n",
          to_string(layout_source_));
    }
    if (!silent.empty()) text += fmt::format("No response from: {}.\n", listed_nodes(silent));
    return text;
  }

  void listen_for_callers() {
    const metadata::NodeInfo* const self = metadata::cluster::find_node(membership_.state(), node_of(membership_));
    const auto address =
        cluster_listen_address(config_.cluster_listen.empty() && self != nullptr ? self->address() : config_.cluster_listen);
    port_.gatekeeper().close();
    const Result<void> listens = address ? port_.listen(*address) : Result<void>(address.error());
    if (!listens)
      LOG(warn, "serve", "cannot notice nodes that joined while this one was down", field("error", listens.error().message));
  }

  Result<std::unique_ptr<metadata::MirroredLog>> open_log() {
    metadata::LogOptions options;
    options.key = key_;
    for (const auto& drive : drives_.all()) {
      if (drive->open.identity.metadata) options.drives.emplace_back(drive->id(), drive->open.disk.get(), drive->log->executor());
    }
    if (options.drives.empty()) return Error(Errc::unavailable, "none of the metadata drives is present");
    return wait(metadata::MirroredLog::open(std::move(options), rng_));
  }

  Result<std::vector<LoggedGroup>> survey() {
    TRY(const auto log, open_log());
    return wait(metadata::raft::survey_groups(*log, worker_.executor(), clock_));
  }

  // Opens the replicas as a start of the node does, but without a connection to any other node.
  Result<void> check_merges(const std::vector<LoggedGroup>& groups) {
    if (metadata::merged_groups(membership_.state()) == 0) return {};
    MetricsRegistry registry;
    ClusterPort isolated({network_.executor()}, {worker_.executor()}, clock_, registry);
    NodeMetadata metadata({config_, isolated, drives_, worker_.executor(), readers_.executor(), clock_, rng_, registry, key_});
    TRY_OK(metadata.open_member(node_of(membership_), cluster_, NodeMetadata::Start::restart));
    Result<void> checked;
    for (const LoggedGroup& group : groups) {
      if (checked) checked = check_has_range(membership_.state(), metadata.member()->find(group.group), group);
    }
    wait(metadata.stop());
    return checked;
  }

  Result<void> force_members() {
    TRY(const auto log, open_log());
    return wait(metadata::raft::become_only_member(*log, worker_.executor(), clock_, node_of(membership_), groups_));
  }

  task<Result<void>> check_unreachable() {
    const TimePoint until = clock_.now() + std::chrono::seconds(3);
    while (clock_.now() < until) {
      for (const NodeId node : lost_) {
        const auto reply = co_await probe_node(port_, node, clock_.now() + std::chrono::seconds(1));
        if (!reply) continue;
        co_return Error(Errc::denied, fmt::format("{} is running. Start this node, and the two of them restore the quorum "
                                                  "without any loss",
                                                  to_string(node)));
      }
      co_await clock_.sleep(std::chrono::milliseconds(200));
    }
    co_return Result<void>();
  }

  task<Result<void>> commit_in(metadata::LocalGroup& group, metadata::Command command) {
    command.set_time_us(clock_.wall());
    CO_TRY(const auto result, co_await group.commit(Context(), std::move(command)));
    if (result.outcome() == metadata::APPLIED) co_return Result<void>();
    co_return Error(Errc::internal, fmt::format("metadata group {} refused a step of the recovery", group.id()));
  }

  task<Result<void>> continue_groups(metadata::LocalMetadata& member) {
    metadata::Command raise, skip, set;
    raise.mutable_raise_level()->set_level(metadata::kNewestLevel);
    skip.mutable_skip_lost_numbers();
    for (const metadata::GroupId id : groups_) {
      metadata::LocalGroup* const group = member.find(id);
      if (group == nullptr) co_return Error(Errc::unavailable, fmt::format("metadata group {} cannot be opened", id));
      CO_CHECK(co_await commit_in(*group, raise));
      CO_CHECK(co_await commit_in(*group, skip));
      // The group may have declined a merge at the end of its log.
      CO_CHECK(check_has_range(membership_.state(), group, {.group = id, .members = {}, .commands = {}}));
    }
    if (groups_.front() != metadata::kRootGroup) {
      for (const NodeId node : lost_) membership_.add_lost_nodes(static_cast<std::uint32_t>(node));
      membership_.set_recovered_us(clock_.wall());
      co_return Result<void>();
    }
    CO_TRY(auto current, co_await member.root().cluster_state(Context()));
    // The node may have heard of a change from the leader that its own log lacks.
    if (membership_.version() > current.version) current.state = membership_.state();
    fence_nodes(current.state, lost_);
    metadata::cluster::announce_level(current.state, metadata::kNewestLevel);
    current.state.set_recovered_us(std::max(clock_.wall(), current.state.recovered_us() + 1));
    *set.mutable_set_cluster_state()->mutable_state() = std::move(current.state);
    set.mutable_set_cluster_state()->set_expected_version(current.version);
    CO_CHECK(co_await commit_in(member.root(), std::move(set)));
    CO_TRY(auto recovered, co_await member.root().cluster_state(Context()));
    *membership_.mutable_state() = std::move(recovered.state);
    membership_.set_version(recovered.version);
    co_return Result<void>();
  }

  const Config& config_;
  const LoadMasterKeys master_keys_;
  RealClock clock_;
  SystemRng rng_;
  NodeKey key_;
  MetricsRegistry registry_;
  IoThread worker_{"recovery"};
  IoThread readers_{"readers"};
  IoThread network_{"network"};
  LocalDrives drives_{config_, clock_, registry_};
  ClusterPort port_{{network_.executor()}, {worker_.executor()}, clock_, registry_};
  ClusterId cluster_;
  Membership membership_;
  std::set<NodeId> lost_;
  std::set<NodeId> answered_;
  NodeId layout_source_{};                 // that knew a newer ring
  std::vector<metadata::GroupId> groups_;  // that are recovered, ascending
};

}  // namespace

task<Result<void>> announce_recovery(metadata::Metadata& metadata, ClusterState known, Membership membership) {
  std::set<NodeId> lost;
  for (const std::uint32_t node : membership.lost_nodes()) lost.insert(NodeId{node});
  const auto is_unfenced = [&lost](const metadata::NodeInfo& node) { return lost.contains(NodeId{node.id()}) && !node.fenced(); };
  if (std::ranges::none_of(known.nodes(), is_unfenced)) co_return Result<void>();
  const auto fence = [&lost, &membership](ClusterState& state) -> Result<void> {
    fence_nodes(state, lost);
    state.set_recovered_us(std::max(state.recovered_us(), membership.recovered_us()));
    return {};
  };
  CO_CHECK(co_await metadata::cluster::edit_state(metadata, Context(), fence));
  co_return Result<void>();
}

Result<std::string> recover_metadata(const Config& config, const std::vector<std::string>& lost, bool confirmed,
                                     LoadMasterKeys master_keys) {
  MetadataRecovery recovery(config, std::move(master_keys));
  Result<std::string> report = recovery.check(lost);
  const Result<void> done = report && confirmed ? recovery.carry_out() : Result<void>();
  recovery.stop();
  if (!report) return report;
  TRY_OK(done);
  if (!confirmed) return *report + "Nothing was changed. To recover, add --yes.\n";
  return *report +
         "The metadata is recovered. Next:\n"
         "  1. Start this node, and restart every other remaining node.\n"
         "  2. Add nodes with the metadata role until there are three.\n"
         "  3. Give up each lost node: gabion admin node give-up NAME\n"
         "  4. Find objects that cannot be read: gabion admin scrub start --deep\n"
         "A lost node that returns stops once it reaches this one. Until then it may serve clients and send notifications:\n"
         "keep it switched off, and change the credentials of event targets. It cannot use a backup repository that this\n"
         "cluster has opened since, or a replication target where the remote's credentials may read and write .gabion/.\n";
}

}  // namespace gabion::serve
