#include "server/local/start_checks.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "common/calendar.h"
#include "common/reasons.h"
#include "common/text.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/fence_watch.h"
#include "server/local/metadata_copies.h"

namespace gabion::serve {
namespace {

// Several members that run may be in an election. A single one leads only if it is the only voter.
constexpr Duration kPeersAskedFor = std::chrono::seconds(5), kOnePeerAskedFor = std::chrono::seconds(1);

// The only voter of two nodes would lead whatever the other one knows.
Result<void> check_against_standby(NodeBase& node, NodeId other) {
  const TimePoint end = node.clock.now() + kOnePeerAskedFor;
  while (!node.witnesses->is_confirmed_by(other) && node.witnesses->override_code().empty() && node.clock.now() < end) {
    block_on(node.executor(), node.clock.sleep(std::chrono::milliseconds(10)));
  }
  const std::string code = node.witnesses->override_code();
  if (code.empty() || !node.marks->of_metadata().led_alone()) return {};
  return Error(Errc::denied,
               fmt::format("this node was put back, and only {0} has the newer metadata. To keep that, stop {0} and run "
                           "`gabion recover-metadata --lost {1}` on it. To give it up, read docs/operate/snapshots.md "
                           "and start with --accept-older-metadata {2}",
                           to_string(other), to_string(node.self), code));
}

}  // namespace

Result<void> check_absent_drives(NodeBase& node, const std::vector<OpenDrive>& unwritable) {
  const std::vector<DriveId> staying = staying_drives_of(node.state(), node.self);
  const auto is_writable = [&node](const DriveId& id) { return node.drives.find(id) != nullptr; };
  if (!staying.empty() && std::ranges::all_of(staying, is_writable)) return {};
  // One code for all that follows, so that an operator who has decided is asked once.
  const std::string code = node.marks->override_code();
  if (node.config.accept_older_metadata == code) return {};
  std::vector<FoundDrive> found = found_at_start(node.drives);
  for (const OpenDrive& drive : unwritable) found.push_back({drive.identity.drive, false, drive.identity.metadata});
  const auto is_absent = [&](const DriveId& id) { return std::ranges::count(found, id, &FoundDrive::id) == 0; };
  const std::string remedy = fmt::format(
      "{} of {} drives are absent{}. Bring them back. If they are lost, read docs/operate/snapshots.md and start with "
      "--accept-older-metadata {}",
      std::ranges::count_if(staying, is_absent), staying.size(),
      unwritable.empty() ? "" : fmt::format(", and {} must be made writable", unwritable.size()), code);
  if (node.marks->was_left_behind(unwritable)) {
    return Error(Errc::denied, "the metadata is older than this node's last run: " + remedy);
  }
  const StartVerdict verdict =
      node.membership.record().metadata() ? judge_start(node.state(), node.self, found) : StartVerdict::serve;
  if (verdict == StartVerdict::serve_in_doubt) node.witnesses->doubt(remedy);
  if (verdict != StartVerdict::too_few_drives) return {};
  return Error(Errc::denied, "the metadata may be older than this node's last run: " + remedy);
}

// A leader with another history would overwrite the log.
Result<void> check_against_peers(NodeBase& node) {
  const metadata::ClusterState& state = node.state();
  if (!node.port.connected()) return {};
  const metadata::NodeInfo* const known = metadata::cluster::find_node(state, node.self);
  // This process does not listen yet, so it cannot answer itself.
  if (known != nullptr && block_on(node.executor(), node.port.answers_at(node.self, known->address()))) {
    return Error(Errc::invalid, fmt::format("{} is already running at {}: these drives are a copy of its drives. Stop that node "
                                            "first, or empty these drives and join with them as a new node",
                                            to_string(node.self), known->address()));
  }
  if (!node.membership.record().metadata()) return {};
  std::vector<NodeId> others;
  std::vector<task<bool>> probes;
  for (const metadata::NodeInfo& peer : state.nodes()) {
    if (!peer.metadata() || peer.out() || NodeId{peer.id()} == node.self) continue;
    others.push_back(NodeId{peer.id()});
    probes.push_back(node.port.answers_at(others.back(), peer.address()));
  }
  if (others.empty()) return {};
  const auto running = std::ranges::count(block_on(node.executor(), gather(std::move(probes))), true);
  if (running == 0) return {};
  if (others.size() == 1) TRY_OK(check_against_standby(node, others.front()));
  metadata::ClusterMetadataOptions options;
  options.self = node.self;
  options.peers = &node.port;
  options.clock = &node.clock;
  options.rng = &node.rng;
  metadata::ClusterMetadata remote(std::move(options));
  remote.set_members(std::move(others));
  Context ctx;
  ctx.deadline = node.clock.now() + (running > 1 ? kPeersAskedFor : kOnePeerAskedFor);
  const auto checked = block_on(node.executor(), node.marks->check_metadata(ctx, remote));
  // Without a quorum of the others, the check is made once this node has formed one with them.
  return !checked && checked.error().code == Errc::denied ? checked : Result<void>();
}

std::string why_no_quorum(NodeBase& node, std::string_view of) {
  std::vector<std::string> members;
  std::vector<task<Result<rpc::Reply>>> probes;
  for (const metadata::NodeInfo& peer : node.state().nodes()) {
    if (!peer.metadata() || peer.out() || NodeId{peer.id()} == node.self) continue;
    members.push_back(fmt::format("{} at {}", to_string(NodeId{peer.id()}), peer.address()));
    probes.push_back(probe_node(node.port, NodeId{peer.id()}, node.clock.now() + kOnePeerAskedFor));
  }
  std::string why =
      fmt::format("{} of cluster {} is starting and waits for a quorum of {}", to_string(node.self), node.cluster.to_hex(), of);
  if (probes.empty()) return why;
  const auto replies = block_on(node.executor(), gather(std::move(probes)));
  std::string advice = node.witnesses->advice();
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const bool is_other_release = !replies[i] && replies[i].error().is(kOtherRelease);
    members[i] += replies[i]         ? " answers"
                  : is_other_release ? " runs a release that cannot run beside this one"
                                     : " does not answer";
    if (is_other_release) advice = "Install the same release on every node, and start them; see docs/operate/upgrade.md";
  }
  if (node.clock.wall() + TimeJudge::kDay < node.state().scrubbed_us()) {
    why +=
        fmt::format(" (its clock says {}; if that is wrong, set it, and the node joins by itself)", iso_date(node.clock.wall()));
  }
  if (advice.empty()) {
    advice =
        "Start the nodes that are down. If their addresses have changed, restart the nodes with --join and the new addresses";
  }
  return fmt::format("{}: {}. {}", why, fmt::join(members, ", "), advice);
}

bool was_removed(NodeBase& node) {
  std::vector<task<Result<metadata::Metadata::VersionedClusterState>>> questions;
  const TimePoint deadline = node.clock.now() + std::chrono::seconds(1);
  for (const NodeId other : node.membership.other_nodes()) questions.push_back(ask_known_state(node.port, other, deadline));
  return std::ranges::any_of(block_on(node.executor(), gather(std::move(questions))),
                             [](const auto& answer) { return !answer && answer.error().is(kRemoved); });
}

}  // namespace gabion::serve
