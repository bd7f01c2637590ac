// How a node makes sure that its drives and the metadata continue from where it last saw them.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "common/backoff.h"
#include "common/log.h"
#include "common/text.h"
#include "maintenance/repair/missing_shards.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/retry.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

// Several members that run may be in an election. A single one leads only if it is the only voter.
constexpr Duration kPeersAskedFor = std::chrono::seconds(5), kOnePeerAskedFor = std::chrono::seconds(1);
constexpr Duration kMarkInterval = std::chrono::seconds(10);
constexpr Duration kMarkTime = std::chrono::seconds(1);
constexpr Duration kDoubtPoll = std::chrono::seconds(1);
constexpr Duration kFirstCheckWait = std::chrono::seconds(1);
constexpr int kExitWentBack = 78;  // EX_CONFIG: a restart does not help

// The drives are checked together, from the position of the one that has got furthest. Returns its progress.
CheckProgress align_checks(const std::vector<LocalDrive*>& drives) {
  CheckProgress furthest;
  for (LocalDrive* const drive : drives) {
    const std::uint64_t suspicions = drive->suspicions();
    if (std::exchange(drive->check_suspicions, suspicions) != suspicions) drive->check.checked = 0;
    if (std::pair(drive->check.checked, drive->check.next) > std::pair(furthest.checked, furthest.next)) furthest = drive->check;
  }
  for (LocalDrive* const drive : drives) {
    if (drive->check.next != furthest.next) drive->check = {furthest.next, 0};
  }
  return furthest;
}

task<void> advance_checks(std::vector<LocalDrive*> drives, std::uint64_t reached) {
  for (LocalDrive* const drive : drives) {
    if (drive->check.advance(reached)) drive->doubts_checked = drive->check_suspicions;
  }
  co_return;
}

}  // namespace

// Before this node's replica takes part, as a leader with another history would overwrite its log.
Result<void> Storage::check_against_peers() {
  const metadata::ClusterState& state = membership_.state();
  if (!port_->connected()) return {};
  const metadata::NodeInfo* const known = metadata::cluster::find_node(state, self());
  // This process does not listen yet, so it cannot answer itself.
  if (known != nullptr && block_on(background_.executor(), port_->answers_at(self(), known->address()))) {
    return Error(Errc::invalid, fmt::format("{} is already running at {}: these drives are a copy of its drives. Stop that node "
                                            "first, or empty these drives and join with them as a new node",
                                            to_string(self()), known->address()));
  }
  if (!membership_.metadata()) return {};
  std::vector<NodeId> others;
  std::vector<task<bool>> probes;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (!node.metadata() || node.out() || NodeId{node.id()} == self()) continue;
    others.push_back(NodeId{node.id()});
    probes.push_back(port_->answers_at(others.back(), node.address()));
  }
  if (others.empty()) return {};
  const auto running = std::ranges::count(block_on(background_.executor(), gather(std::move(probes))), true);
  if (running == 0) return {};
  if (others.size() == 1) TRY_OK(check_against_standby(others.front()));
  metadata::ClusterMetadataOptions options;
  options.self = self();
  options.peers = port_.get();
  options.clock = &clock_;
  options.rng = &rng_;
  metadata::ClusterMetadata remote(std::move(options));
  remote.set_members(std::move(others));
  Context ctx;
  ctx.deadline = clock_.now() + (running > 1 ? kPeersAskedFor : kOnePeerAskedFor);
  const auto checked = block_on(background_.executor(), marks_->check_metadata(ctx, remote));
  // Without a quorum of the others, the check is made once this node has formed one with them.
  return !checked && checked.error().code == Errc::denied ? checked : Result<void>();
}

// The only voter of two nodes would lead whatever the other one knows.
Result<void> Storage::check_against_standby(NodeId other) {
  const TimePoint end = clock_.now() + kOnePeerAskedFor;
  while (!witnesses_->is_confirmed_by(other) && witnesses_->override_code().empty() && clock_.now() < end) {
    block_on(background_.executor(), clock_.sleep(std::chrono::milliseconds(10)));
  }
  const std::string code = witnesses_->override_code();
  if (code.empty() || !marks_->of_metadata().led_alone()) return {};
  return Error(Errc::denied,
               fmt::format("this node was put back, and only {0} has the newer metadata. To keep that, stop {0} and run "
                           "`gabion recover-metadata --lost {1}` on it. To give it up, read docs/operate/snapshots.md "
                           "and start with --accept-older-metadata {2}",
                           to_string(other), to_string(self()), code));
}

std::vector<NodeId> Storage::other_nodes() const {
  std::vector<NodeId> others;
  for (const metadata::NodeInfo& node : membership_.state().nodes()) {
    if (!node.out() && !node.fenced() && NodeId{node.id()} != self()) others.push_back(NodeId{node.id()});
  }
  return others;
}

std::string Storage::why_no_quorum() {
  std::vector<std::string> members;
  std::vector<task<Result<rpc::Reply>>> probes;
  for (const metadata::NodeInfo& node : membership_.state().nodes()) {
    if (!node.metadata() || node.out() || NodeId{node.id()} == self()) continue;
    members.push_back(fmt::format("{} at {}", to_string(NodeId{node.id()}), node.address()));
    probes.push_back(probe_node(*port_, NodeId{node.id()}, clock_.now() + kMarkTime));
  }
  std::string why =
      fmt::format("{} of cluster {} is starting and waits for a quorum of the metadata", to_string(self()), cluster_.to_hex());
  if (probes.empty()) return why;
  const auto replies = block_on(background_.executor(), gather(std::move(probes)));
  for (std::size_t i = 0; i < replies.size(); ++i) members[i] += replies[i] ? " answers" : " does not answer";
  if (clock_.wall() + TimeJudge::kDay < membership_.state().scrubbed_us()) {
    why += fmt::format(" (its clock says {}; if that is wrong, set it, and the node joins by itself)", iso_date(clock_.wall()));
  }
  const std::string put_back = witnesses_->advice();
  return fmt::format("{}: {}. {}", why, fmt::join(members, ", "),
                     put_back.empty() ? "Start the members that are down. If their addresses have changed, restart the nodes "
                                        "with --join and the new addresses"
                                      : put_back);
}

Result<void> Storage::with_quorum(const std::function<task<Result<void>>(Context)>& step, std::string what) {
  const auto once = [&step] { return step(Context{}); };
  return block_on(background_.executor(), retry_transient<void>(clock_, std::move(what), once));
}

task<void> Storage::advance_mark() {
  Context ctx;
  ctx.deadline = clock_.now() + kMarkTime;
  if (const metadata::LocalMetadata* const member = metadata_->member()) {
    const auto group = member->status().group;
    marks_->set_leads_alone(
        group.leads && std::ranges::count(group.members, metadata::raft::MemberRole::voter, &metadata::raft::Member::role) == 1);
  }
  const bool was_overtaken = marks_->is_overtaken();
  auto advanced = co_await marks_->advance(ctx, membership_.state().recovered_us());
  // After the mark, which makes the other process check its drives.
  const metadata::NodeInfo* const known = metadata::cluster::find_node(membership_.state(), self());
  const std::string own = config_.cluster_listen.empty() ? std::string() : describe_node(config_).address();
  if (advanced && was_overtaken && known != nullptr && !own.empty() && known->address() != own) {
    advanced = Error(Errc::denied, fmt::format("a copy of this node runs at {}; only one of the two may run", known->address()));
  }
  if (advanced || advanced.error().code != Errc::denied) co_return;
  LOG(error, "serve", "stopping: " + advanced.error().message);
  std::_Exit(kExitWentBack);
}

task<void> Storage::keep_marks() {
  std::uint64_t progress = 0;
  // The commands of group 0 without the marks, which must not keep an idle cluster writing. A replica that lags makes it too low.
  std::array<std::int64_t, 2> earlier{INT64_MIN, INT64_MIN};
  bool was_active = false;
  for (TimePoint due = clock_.now() + kMarkInterval; !stopping_; co_await stopping_.sleep(clock_, kDoubtPoll)) {
    const auto needs_mark = [this](const auto& each) { return each->missed_mark && each->is_well() && !lacks_log(each->id()); };
    if (std::ranges::any_of(drives_.all(), needs_mark)) co_await advance_mark();
    if (clock_.now() < due && !marks_->is_overtaken()) continue;
    due = clock_.now() + kMarkInterval;
    std::uint64_t now = 0;
    for (const auto& drive : drives_.all()) now += drive->check.next + (drive->store ? drive->store->position() : 0);
    for (const metadata::raft::RaftGroup* const group : metadata_->groups()) {
      if (const auto status = group->status(); status.group != metadata::kRootGroup) now += status.applied;
    }
    bool is_active = std::exchange(progress, now) != now || marks_->is_overtaken();
    if (const metadata::LocalMetadata* const member = metadata_->member()) {
      const metadata::MetadataStatus status = member->status();
      Context ctx;
      ctx.deadline = clock_.now() + kMarkTime;
      if (const auto marks = co_await marks_->count_all(ctx)) {
        const std::int64_t changes = static_cast<std::int64_t>(status.commands) - static_cast<std::int64_t>(*marks);
        is_active = is_active || status.has_left_a_group || changes > std::ranges::max(earlier);
        earlier = {earlier[1], changes};
      }
    }
    // One more mark tells the other nodes that the drives have the last one.
    if (std::exchange(was_active, is_active) || is_active) co_await advance_mark();
  }
}

task<Result<void>> Storage::complete_drives() {
  while (!stopping_) {
    std::vector<LocalDrive*> doubted;
    std::set<DriveId> ids;
    for (const auto& drive : drives_.all()) {
      if (!drive->awaits_check()) continue;
      doubted.push_back(drive.get());
      ids.insert(drive->id());
    }
    if (doubted.empty()) break;
    const CheckProgress from = align_checks(doubted);
    LOG(debug, "serve", "checking drives for missing shards", field("drives", ids.size()), field("position", from.next),
        field("percent_done", from.percent()));
    const auto stopping = [this] { return stopping_.is_set(); };
    const auto reached = [&](std::uint64_t last) { return run_on(background_.executor(), advance_checks(doubted, last)); };
    auto search = gateway::data::queue_missing_shards(blocks_->core(), ids, stopping, {from.next, from.last()}, reached);
    CO_TRY(const std::uint64_t missing, co_await run_on(moving_.executor(), std::move(search)));
    if (missing == 0) continue;
    LOG(warn, "serve", "drives lack shards; rebuilding them", field("drives", ids.size()), field("shards", missing));
    maintenance_->wake_repair();
  }
  co_return Result<void>();
}

task<void> Storage::keep_drives_complete() {
  for (Backoff backoff(kDoubtPoll, std::chrono::seconds(30)); !stopping_;) {
    const auto done = co_await complete_drives();
    if (!done && !backoff.has_failed() && !stopping_) {
      LOG(warn, "serve", "cannot check drives for missing shards, will retry", field("error", done.error().message));
    }
    if (done) backoff.reset();
    co_await stopping_.sleep(clock_, done ? kDoubtPoll : backoff.next(clock_.now()));
  }
}

// So that a small store does not report unknown redundancy after every crash.
task<void> Storage::wait_for_first_check() {
  const TimePoint end = clock_.now() + kFirstCheckWait;
  while (std::ranges::any_of(drives_.all(), &LocalDrive::awaits_check) && clock_.now() < end) {
    co_await clock_.sleep(std::chrono::milliseconds(5));
  }
}

std::map<std::string, std::string> Storage::drive_paths() const {
  std::map<std::string, std::string> out;
  for (const auto& drive : drives_.all()) {
    if (drive->up) out[drive->id().to_hex()] = drive->open.path;
  }
  return out;
}

}  // namespace gabion::serve
