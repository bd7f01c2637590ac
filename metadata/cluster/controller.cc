#include "metadata/cluster/controller.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "common/time_judge.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/copy_checks.h"
#include "metadata/cluster/each_group.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/weights.h"

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kCommitPatience = std::chrono::seconds(5);
constexpr Duration kPinsPatience = std::chrono::seconds(10);
constexpr Duration kScrubAbsenceMax = std::chrono::minutes(10);
constexpr int kMetadataProblemsMax = 12;  // that a job names
constexpr Duration kPinsPoll = std::chrono::milliseconds(100);

bool is_worker(const Job& job, NodeId node) {
  return std::find(job.workers().begin(), job.workers().end(), static_cast<std::uint32_t>(node)) != job.workers().end();
}

std::uint32_t place_of(const Job& job, NodeId node) {
  const auto at = std::find(job.workers().begin(), job.workers().end(), static_cast<std::uint32_t>(node));
  return static_cast<std::uint32_t>(at - job.workers().begin());
}

// Only the node itself can scrub its drives. So it joins when it comes up, and the job waits while it restarts.
bool takes_part_in_scrub(const ClusterState& state, const Job& job, const NodeStatus& node) {
  if (job.kind() != JOB_SCRUB || !job.by_partition()) return false;
  if (!is_worker(job, node.node)) return node.up && node.last.drives_size() != 0;
  if (std::ranges::count(job.finished_workers(), static_cast<std::uint32_t>(node.node)) != 0) return true;
  const bool never_began = node.last.state_version() != 0 && std::ranges::count(node.last.jobs(), job.id(), &JobReport::job) == 0;
  return find_window(state, node.node) != nullptr || (!never_began && node.down_for < kScrubAbsenceMax);
}

// Adds the nodes' checks of their metadata copies to a scrub. False, and nothing is changed, while one is still to come.
bool add_copy_checks(const ClusterState& state, Job& job, const std::vector<NodeStatus>& nodes, Duration down_after) {
  std::vector<std::string> problems;
  for (const NodeStatus& node : nodes) {
    const NodeInfo* const info = find_node(state, node.node);
    if (info == nullptr || !info->metadata() || (node.up && !node.last.has_copy_check())) continue;
    const CopyCheckReport& check = node.last.copy_check();
    const bool began = check.job() == job.id();
    if (began && check.finished()) {
      problems.insert(problems.end(), check.problems().begin(), check.problems().end());
      continue;
    }
    const bool is_expected = began || is_worker(job, node.node);
    if (node.up || node.down_for < (is_expected ? kScrubAbsenceMax : down_after)) return false;
    if (is_expected && find_window(state, node.node) != nullptr) return false;
    problems.push_back(fmt::format("the metadata of {} was not checked: the node is down", to_string(node.node)));
  }
  const auto repaired = std::ranges::stable_partition(problems, std::not_fn(is_repaired_copy));
  job.set_failed_blocks(job.failed_blocks() + problems.size() - repaired.size());
  for (const std::string& problem : problems) {
    LOG(warn, "scrub", "a copy of the metadata was damaged or not checked", field("job", job.id()), field("problem", problem));
    if (job.metadata_problems_size() < kMetadataProblemsMax) job.add_metadata_problems(problem);
  }
  return true;
}

}  // namespace

Controller::Controller(ControllerOptions options)
    : options_(std::move(options)), registry_(*options_.clock, *options_.rng, options_.down_after) {
  GABION_CHECK(options_.metadata != nullptr && options_.leader, "an option is missing");
}

void Controller::start(const Executor& executor) { spawn(executor, gate_, "cluster controller", run()); }

task<void> Controller::stop() {
  stopping_.set();
  co_await gate_.close();
}

task<void> Controller::run() {
  while (!stopping_.is_set()) {
    if (follow_leadership()) {
      const auto looked = co_await look();
      if (!looked) log_once("look", looked.error());
      else logged_.erase("look");
    }
    co_await stopping_.sleep(*options_.clock, options_.round);
  }
}

bool Controller::follow_leadership() {
  const std::lock_guard lock(mutex_);
  const bool now = leads();
  const std::uint64_t term = options_.term ? options_.term() : 0;
  if (now != led_ || term != term_) registry_.clear();
  led_ = now;
  term_ = term;
  return now;
}

void Controller::log_once(const std::string& what, const Error& error) {
  if (!logged_.insert(what).second) return;
  LOG(warn, "cluster", "a cluster controller task failed", field("what", what), field("error", error.message));
}

task<Result<rpc::Reply>> Controller::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) {
  if (peer.node == NodeId{}) co_return Error(Errc::denied, "only nodes of the cluster report to it");
  Heartbeat heartbeat;
  if (method != rpc::Method::heartbeat || !heartbeat.ParseFromString(header)) {
    co_return Error(Errc::invalid, "a heartbeat cannot be decoded");
  }
  co_return rpc::Reply{receive(peer.node, std::move(heartbeat)).SerializeAsString(), Bytes()};
}

HeartbeatReply Controller::receive(NodeId node, Heartbeat heartbeat) {
  if (follow_leadership()) {
    HeartbeatReply reply = registry_.receive(node, std::move(heartbeat));
    reply.set_leader(static_cast<std::uint32_t>(options_.self));
    return reply;
  }
  HeartbeatReply elsewhere;
  elsewhere.set_leader(static_cast<std::uint32_t>(options_.leader()));
  return elsewhere;
}

Facts Controller::facts() const {
  Facts facts;
  facts.now_us = options_.clock->wall();
  facts.stored_bytes = registry_.stored_bytes();
  for (const NodeStatus& node : registry_.nodes()) {
    if (node.up && node.last.drives_size() != 0) facts.workers.push_back(node.node);
  }
  return facts;
}

Facts Controller::layout_facts(const ClusterState& state) const {
  Facts out = facts();
  std::vector<DriveId> working;
  for (const NodeStatus& node : registry_.nodes()) {
    // A node that died just before the last change still counts as up, but has not reported that change.
    if (!node.up || node.last.state_version() < state_.version) continue;
    for (const DriveReport& drive : node.last.drives()) {
      const auto id = DriveId::from_raw(drive.id());
      if (!id || drive.failed()) continue;
      working.push_back(*id);
      out.sizes[*id] = drive.total_bytes();
    }
  }
  out.unconfirmed = drives_except(state, working);
  return out;
}

task<Result<void>> Controller::look() {
  Context ctx;
  ctx.deadline = options_.clock->now() + kCommitPatience;
  const TimePoint asked = options_.clock->now();
  CO_TRY(const Revisions revisions, co_await options_.metadata->revisions(ctx));
  if (revisions.cluster_state != state_.version) {
    CO_TRY(state_, co_await options_.metadata->cluster_state(ctx));
  }
  if (registry_.version() != state_.version) registry_.set_state(state_.state, state_.version);
  registry_.set_revisions(revisions, asked);
  if (acting_) co_return Result<void>();
  const Executor executor = co_await asio::this_coro::executor;
  acting_ = true;
  if (!spawn(executor, gate_, "cluster controller acts", act(state_))) acting_ = false;
  co_return Result<void>();
}

task<void> Controller::act(Metadata::VersionedClusterState current) {
  const std::uint64_t epoch = current.state.ring_epoch();
  auto done = co_await change(std::move(current));
  if (done && registry_.known_ring() != epoch) {
    done = co_await tell_rings(epoch, 0);
    if (done) registry_.set_known_ring(epoch);
  }
  if (!done) log_once("act", done.error());
  else logged_.erase("act");
  acting_ = false;
}

task<Result<void>> Controller::change(Metadata::VersionedClusterState current) {
  ClusterState next = current.state;
  CO_TRY(bool changed, give_up_lost(next));
  if (!changed) changed = take_back_needed(next);
  if (!changed) changed = take_back_awaited(next);
  changed |= drop_ended_absences(next);
  changed |= update_windows(next);
  // In another round: what is told to the groups must not depend on a change that may not be committed.
  if (!changed) changed = care_for_jobs(next);
  if (!changed) changed = follow_drives(next);
  if (drops_ring(current.state, next)) {
    // Of a ring that comes with this nothing is told yet: it may not be committed.
    const std::uint64_t epoch = current.state.ring_epoch();
    const auto told = co_await tell_rings(epoch, std::min(epoch, oldest_ring(next)));
    if (!told) log_once("notifying the groups of dropped rings", told.error());
    changed = told.has_value();
  }
  if (!changed) co_return Result<void>();
  Command command;
  *command.mutable_set_cluster_state()->mutable_state() = std::move(next);
  command.mutable_set_cluster_state()->set_expected_version(current.version);
  Context ctx;
  ctx.deadline = options_.clock->now() + kCommitPatience;
  // Somebody else was faster: the next round sees what is left to do.
  CO_CHECK(co_await options_.metadata->commit(ctx, std::move(command)));
  co_return Result<void>();
}

task<Result<void>> Controller::tell_rings(std::uint64_t epoch, std::uint64_t oldest) {
  std::set<GroupId> told = {kRootGroup};
  for (;;) {
    Context ctx;
    ctx.deadline = options_.clock->now() + kCommitPatience;
    CO_TRY(std::vector<GroupId> groups, co_await options_.metadata->groups(ctx));
    std::erase_if(groups, [&told](GroupId group) { return !told.insert(group).second; });
    if (groups.empty()) co_return Result<void>();
    const GroupStep tell = [this, epoch, oldest](GroupId group) { return tell_rings_to(group, epoch, oldest); };
    CO_CHECK(co_await for_each_group(std::move(groups), tell));
  }
}

task<Result<void>> Controller::tell_rings_to(GroupId group, std::uint64_t epoch, std::uint64_t oldest) {
  if (stopping_) co_return Error(Errc::cancelled, "the node is stopping");
  Context ctx;
  ctx.deadline = options_.clock->now() + kCommitPatience;
  Command command;
  command.set_group(group);
  command.mutable_set_rings()->set_epoch(epoch);
  command.mutable_set_rings()->set_oldest(oldest);
  CO_TRY(const CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() != APPLIED) co_return Error(Errc::internal, fmt::format("group {} rejected the ring update", group));
  co_return Result<void>();
}

bool Controller::has_unreadable_drives() const {
  const std::set<DriveId> read_only = registry_.read_only_drives();
  const auto is_unreadable = [&](const auto& failed) { return !read_only.contains(failed.first); };
  const auto is_down = [this](const NodeStatus& node) { return node.down_for >= options_.down_after; };
  return std::ranges::any_of(registry_.failed_drives(), is_unreadable) || std::ranges::any_of(registry_.nodes(), is_down);
}

// One at a time: each may change what is possible for the next.
Result<bool> Controller::give_up_lost(ClusterState& state) {
  if (options_.out_after == Duration(0)) return false;
  const auto give_up = [&](const std::string& what, Result<Change> change) {
    if (!change) {
      log_once(what + " cannot be marked out", change.error());
      return false;
    }
    LOG(warn, "cluster", "marked out, rebuilding its data", field("what", what), field("job", change->plan.job));
    state = std::move(change->state);
    return true;
  };
  // A newer node runs at its address, so it is not about to return.
  const auto has_successor = [&](NodeId node) {
    const NodeInfo* const other = namesake_of(state, node);
    const auto runs = [other](const NodeStatus& each) { return each.up && each.node == NodeId{other->id()}; };
    return other != nullptr && NodeId{other->id()} > node && std::ranges::any_of(registry_.nodes(), runs);
  };
  std::set<NodeId> down;
  std::map<NodeId, Duration> down_for;
  for (const NodeStatus& node : registry_.nodes()) {
    if (node.up) continue;
    down.insert(node.node);
    down_for[node.node] = node.down_for;
    if (find_window(state, node.node) != nullptr || !has_successor(node.node)) continue;
    if (give_up("node " + to_string(node.node), mark_node_out(state, node.node, layout_facts(state)))) return true;
  }
  for (const NodeId node : absences_.due(state, down_for, options_.out_after, options_.clock->now())) {
    if (give_up("node " + to_string(node), mark_absent_out(state, node, down, layout_facts(state)))) return true;
  }
  for (const auto& [drive, failed_for] : registry_.failed_drives()) {
    if (failed_for < options_.out_after) continue;
    if (registry_.read_only_drives().contains(drive) && has_unreadable_drives()) continue;  // reads may need it
    if (!give_up("drive " + drive.to_hex(), mark_drive_out(state, drive, layout_facts(state)))) continue;
    await_drive(state, drive);
    return true;
  }
  return false;
}

// A node or drive that was given up and has returned may have the shards that the rebuild could not do without.
bool Controller::take_back_needed(ClusterState& state) {
  if (state.previous_rings().empty()) return false;
  const auto is_rebalance = [](const Job& job) { return job.kind() == JOB_REBALANCE; };
  const auto job = std::find_if(state.jobs().rbegin(), state.jobs().rend(), is_rebalance);
  if (job == state.jobs().rend()) return false;
  // A rebuild does not end while a drive that it needs is down.
  const auto is_down = [this](const NodeStatus& node) { return node.down_for >= options_.down_after; };
  const bool is_stuck =
      job->state() == JOB_RUNNING && (!registry_.failed_drives().empty() || std::ranges::any_of(registry_.nodes(), is_down));
  const bool lacks_shards = job->failed_blocks() != 0 || std::ranges::any_of(registry_.nodes(), [&](const NodeStatus& node) {
    const auto waits = [&](const JobReport& report) { return report.job() == job->id() && report.waits_for_drives(); };
    return node.up && std::ranges::any_of(node.last.jobs(), waits);
  });
  if (!lacks_shards && !is_stuck) return false;
  const auto take_back = [&state](const std::string& what, Result<Change> change) {
    if (!change) return false;
    LOG(warn, "cluster", "taking back what was marked out, as the rebuild needs its shards", field("what", what));
    state = std::move(change->state);
    return true;
  };
  for (const NodeId node : registry_.returned()) {
    if (take_back("node " + to_string(node), undrain_node(state, node, layout_facts(state)))) return true;
  }
  std::vector<DriveId> readable = registry_.returned_drives();
  for (const DriveId& drive : registry_.read_only_drives()) {
    if (is_awaited(state, drive) && (lacks_shards || has_unreadable_drives())) readable.push_back(drive);
  }
  for (const DriveId& drive : readable) {
    const DriveInfo* const known = find_drive(state, drive);
    if (known == nullptr || !known->out()) continue;
    if (const auto is_empty = drained(state, drive); is_empty && *is_empty) continue;
    if (take_back("drive " + drive.to_hex(), undrain_drive(state, drive, layout_facts(state)))) return true;
  }
  return false;
}

bool Controller::take_back_awaited(ClusterState& state) {
  if (state.awaited_nodes().empty() && state.awaited_drives().empty()) return false;
  const auto take_back = [&](const std::string& what, Result<Change> change) {
    if (!change) {
      log_once(what + " cannot be taken back", change.error());
      return false;
    }
    LOG(info, "cluster", "taking back what was marked out, as it works again", field("what", what));
    state = std::move(change->state);
    return true;
  };
  NodeList nodes = registry_.returned();
  std::erase_if(nodes, [&](NodeId node) { return !is_awaited(state, node) || !registry_.is_fit(node); });
  if (!nodes.empty() && take_back("node " + names_of(nodes), undrain_node(state, nodes, layout_facts(state)))) return true;
  for (const DriveId& drive : registry_.returned_drives()) {
    if (!is_awaited(state, drive) || !registry_.is_fit(NodeId{find_drive(state, drive)->node()})) continue;
    if (take_back("drive " + drive.to_hex(), undrain_drive(state, drive, layout_facts(state)))) return true;
  }
  return false;
}

// A window also ends by the monotonic clock, so that a wrong date cannot postpone a rebuild for long.
bool Controller::update_windows(ClusterState& state) {
  if (state.windows().empty()) windows_seen_.clear();
  const TimePoint now = options_.clock->now();
  for (MaintenanceWindow& window : *state.mutable_windows()) {
    const NodeId id{window.node()};
    const Duration seen_for = now - windows_seen_.try_emplace(window.version(), now).first->second;
    if (options_.clock->believed() >= window.until_us() || seen_for >= std::chrono::seconds(window.seconds())) {
      LOG(info, "cluster", "a maintenance window has ended", field("node", to_string(id)));
      end_window(state, id);
      return true;
    }
    const auto has_restarted = [&](const NodeStatus& node) {
      return node.node == id && node.last.first_state_version() > window.version();
    };
    if (!window.reserved() || !registry_.is_fit(id) || std::ranges::none_of(registry_.nodes(), has_restarted)) continue;
    window.set_reserved(false);
    return true;
  }
  return false;
}

bool Controller::care_for_jobs(ClusterState& state) {
  const std::vector<NodeStatus> nodes = registry_.nodes();
  bool changed = false;
  for (int i = 0; i < state.jobs_size(); ++i) {
    Job& job = *state.mutable_jobs(i);
    if (job.state() == JOB_RUNNING) changed |= care_for_job(state, job, nodes);
  }
  changed |= drop_rings_behind_fence(state);
  changed |= narrow_further(state);
  changed |= start_due(state, JOB_ORPHANS, options_.orphans_every, state.orphans_us());
  changed |= start_due(state, JOB_SCRUB, options_.scrub_every, state.scrubbed_us());
  return changed;
}

bool Controller::care_for_fence(ClusterState& state, Job& job, const std::vector<NodeStatus>& nodes) {
  const auto ready = [&](const NodeStatus& node) {
    return std::any_of(node.last.jobs().begin(), node.last.jobs().end(),
                       [&](const JobReport& report) { return report.job() == job.id() && report.ready(); });
  };
  const bool all = std::all_of(nodes.begin(), nodes.end(),
                               [&](const NodeStatus& node) { return !is_worker(job, node.node) || ready(node); });
  if (!all) return false;
  const auto raised = raise_fence(state, job.id());
  if (!raised) log_once("creating a fence", raised.error());
  if (raised && *raised) LOG(info, "cluster", "creating a fence", field("job", job.id()), field("epoch", job.epoch()));
  const bool moving = std::any_of(state.jobs().begin(), state.jobs().end(),
                                  [](const Job& other) { return other.kind() == JOB_REBALANCE && active(other); });
  if (raised && !*raised && !moving && state.previous_rings_size() != 0) {
    log_once(fmt::format("the fence of job {} is waiting", job.id()),
             {Errc::conflict, "older rings are kept because the last rebalance left unrepairable blocks placed by them: restore "
                              "or delete what is lost, then rebalance again"});
  }
  return raised && *raised;
}

bool Controller::drop_rings_behind_fence(ClusterState& state) {
  if (state.previous_rings_size() == 0) return false;
  const auto dropped = drop_fenced(state, registry_.writers_ring());
  if (!dropped) log_once("dropping fenced rings", dropped.error());
  return dropped && *dropped;
}

bool Controller::narrow_further(ClusterState& state) {
  if (!state.has_narrowing()) return false;
  const auto carried_on = carry_on_narrowing(state, layout_facts(state));
  if (!carried_on) log_once("reducing the storage class's k+m", carried_on.error());
  return carried_on && *carried_on;
}

bool Controller::follow_drives(ClusterState& state) {
  const Facts known = layout_facts(state);
  const auto grown = follow_growth(state, known);
  if (!grown) log_once("rebalancing for drives that have grown", grown.error());
  if (grown && *grown) return true;
  const auto adapted = adapt_standard(state, known);
  if (!adapted) log_once("changing the storage class", adapted.error());
  if (!adapted || !*adapted) return false;
  LOG(info, "cluster", "changing the storage class to suit the drives that work",
      field("class", erasure::to_string({state.data_shards(), state.parity_shards()})));
  return true;
}

bool Controller::start_due(ClusterState& state, JobKind kind, Duration every, WallMicros last) {
  if (every == Duration(0)) return false;
  const WallMicros back = jumped_back(*options_.clock);
  Facts facts = this->facts();
  facts.now_us += back;
  const bool open = std::any_of(state.jobs().begin(), state.jobs().end(),
                                [kind](const Job& job) { return job.kind() == kind && active(job); });
  const auto interval = static_cast<std::uint64_t>(every / std::chrono::microseconds(1));
  const WallMicros now = kind == JOB_SCRUB ? facts.now_us : options_.clock->believed() + back;  // an early scrub does no harm
  // A start that was stamped by a wrong clock must not put off the next one.
  const bool is_due = now >= last + interval || last > facts.now_us + interval;
  if (open || facts.workers.empty() || !is_due) return false;
  const std::uint64_t job = start_job(state, kind, "by schedule", facts);
  LOG(info, "cluster", "started a scheduled job", field("job", job), field("kind", JobKind_Name(kind)));
  return true;
}

bool Controller::care_for_job(ClusterState& state, Job& job, const std::vector<NodeStatus>& nodes) {
  // Workers that are down, not those that were not heard yet, have no share any more.
  std::vector<NodeId> left;
  for (const NodeStatus& node : nodes) {
    const bool silent = !node.up && node.down_for >= options_.down_after;
    if ((is_worker(job, node.node) && !silent) || takes_part_in_scrub(state, job, node)) left.push_back(node.node);
  }
  if (left.empty()) {
    for (const NodeStatus& node : nodes) {
      if (node.up && node.last.drives_size() != 0) left.push_back(node.node);
    }
  }
  if (left.empty()) return false;
  bool changed = set_workers(job, left);
  if (changed) {
    LOG(info, "cluster", "a job continues with other workers", field("job", job.id()), field("workers", left.size()));
    job.set_rested_us(options_.clock->wall() - std::min(options_.clock->wall(), job.started_us()));  // they begin anew
  }
  for (const NodeStatus& node : nodes) {
    for (const JobReport& report : node.last.jobs()) {
      // Of this share, not one that it had before.
      const bool same = report.job() == job.id() && is_worker(job, node.node) &&
                        report.share_count() == static_cast<std::uint32_t>(job.workers_size()) &&
                        report.share_index() == place_of(job, node.node);
      if (!same || !report.finished()) continue;
      changed |= finish_worker(job, node.node, report.failed_blocks(), report.bytes_moved());
    }
  }
  if (job.kind() == JOB_ORPHANS && job.epoch() == 0) changed |= care_for_fence(state, job, nodes);
  if (options_.finish_early && job.finished_workers_size() > 0) {
    for (const std::uint32_t worker : std::vector<std::uint32_t>(job.workers().begin(), job.workers().end())) {
      finish_worker(job, NodeId{worker}, 0);
    }
  }
  if (!all_finished(job)) return changed;
  if (job.kind() == JOB_SCRUB && !add_copy_checks(state, job, nodes, options_.down_after)) return changed;
  const std::uint64_t id = job.id();
  LOG(info, "cluster", "a job is done", field("job", id), field("failed_blocks", job.failed_blocks()));
  return finish_job(state, id, options_.clock->wall()).has_value() || changed;
}

task<Result<std::vector<ManifestId>>> Controller::pinned(Context ctx) {
  const std::uint64_t beat = registry_.next_beat();
  const TimePoint give_up = std::min(ctx.deadline, options_.clock->now() + kPinsPatience);
  while (!stopping_.is_set() && leads() && options_.clock->now() < give_up) {
    auto told = registry_.pinned_since(beat);
    if (told) co_return *std::move(told);
    co_await options_.clock->sleep(kPinsPoll);
  }
  co_return Error(Errc::unavailable, "not all nodes have reported their active reads");
}

}  // namespace gabion::metadata::cluster
