#include "server/admin/cluster/cluster_control.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/async.h"
#include "common/reasons.h"
#include "common/pace.h"
#include "common/pki/certificate.h"
#include "common/pki/join_token.h"
#include "gateway/usage/stock.h"
#include "maintenance/tiering/ledger.h"
#include "metadata/cluster/each_group.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/jobs.h"
#include "metadata/deduplicated.h"
#include "metadata/tiers.h"
#include "server/admin/health/class_users.h"
#include "server/admin/cluster/class_views.h"
#include "server/admin/cluster/group_views.h"
#include "server/admin/health/job_waits.h"
#include "server/admin/json_texts.h"
#include "server/admin/cluster/lifecycle_json.h"
#include "server/admin/cluster/lost_json.h"
#include "server/admin/cluster/stored_survey.h"
#include "server/admin/cluster/view_of_state.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;
using metadata::ClusterState;

// For the groups to say how many objects they have.
constexpr Duration kCountTime = std::chrono::seconds(4);
constexpr Duration kCountTimeOfOne = std::chrono::seconds(1);
constexpr Duration kHeartbeatWait = std::chrono::seconds(3);
constexpr Duration kHeartbeatPoll = std::chrono::milliseconds(50);
constexpr Duration kMemberPatience = std::chrono::seconds(1);

// `view` shows the drive as draining. A data drive may drain without room for the metadata, because its shards can still move.
Result<void> check_pending_copies(const ClusterView& view, const DriveId& id, ChangeKind kind, Plan& plan) {
  const auto drive = std::ranges::find(view.drives, id, &DriveView::id);
  if (drive == view.drives.end() || drive->pending_metadata_copies == 0) return {};
  if (drive->stuck_drain) {
    plan.warnings.push_back(drive->stuck_drain->message + ": " + drive->stuck_drain->action);
    if (kind == ChangeKind::remove_drive || drive->metadata_only) return Error(Errc::denied, plan.warnings.back());
  }
  if (kind != ChangeKind::remove_drive) return {};
  return Error(Errc::denied, fmt::format("the drain of {} has not ended: wait until {} is up and has copied the metadata",
                                         drive->name, gabion::to_string(drive->node)));
}

void drop_expired(ClusterState& state, WallMicros now) {
  for (int i = state.tokens_size(); i-- > 0;) {
    if (state.tokens(i).expires_us() <= now) state.mutable_tokens()->DeleteSubrange(i, 1);
  }
}

Error malformed_answer(NodeId node) {
  return {Errc::unavailable, fmt::format("{} sent an invalid response", gabion::to_string(node))};
}

// What another node answered, or the error that it gave.
Result<boost::json::object> body_in(const AdminAnswer& answer, NodeId node) {
  boost::system::error_code code;
  auto parsed = boost::json::parse(answer.body, code);
  if (code || !parsed.is_object()) return malformed_answer(node);
  auto& body = parsed.get_object();
  if (answer.status < 300) return std::move(body);
  const auto* error = body.if_contains("error");
  if (error == nullptr || !error->is_object()) return malformed_answer(node);
  return Error(text_or_none(error->get_object(), "code") == "invalid" ? Errc::invalid : Errc::denied,
               fmt::format("{}: {}", gabion::to_string(node), text_or_none(error->get_object(), "message")));
}

Result<metadata::DriveInfo> drive_in(const boost::json::object& body, NodeId node) {
  const auto id = DriveId::from_hex(text_or_none(body, "id"));
  const auto* weight = body.if_contains("weight");
  if (!id || weight == nullptr || !weight->is_number()) return malformed_answer(node);
  metadata::DriveInfo out;
  out.set_id(std::string(id->raw()));
  out.set_path(text_or_none(body, "path"));
  out.set_weight(weight->to_number<double>());
  out.set_device(text_or_none(body, "device"));
  return out;
}

// The buckets whose names begin with "$" are the cluster's own. What cannot be read in time stays in the figures.
task<void> leave_out_internal(metadata::Metadata& metadata, Context ctx, metadata::Statistics& all) {
  constexpr std::size_t kInternalBucketsMax = 100;
  const auto page = co_await metadata.bucket_page(ctx, "$", kInternalBucketsMax);
  if (!page) co_return;
  metadata::CountRequest request;
  for (const metadata::Bucket& bucket : page->buckets) {
    if (bucket.name().starts_with('$')) request.buckets.push_back(bucket.id());
  }
  all.buckets -= std::min<std::uint64_t>(all.buckets, request.buckets.size());
  if (request.buckets.empty()) co_return;
  const auto counted = co_await metadata.counts(ctx, std::move(request));
  if (!counted) co_return;
  for (const metadata::BucketCount& count : counted->counts) all.objects -= std::min(all.objects, count.objects);
}

// Both halves of a split count all its rows until they have removed the other's. The counts of the buckets are exact meanwhile.
task<Result<std::uint64_t>> count_by_bucket(metadata::Metadata& metadata, Context ctx) {
  CO_TRY(const auto buckets, co_await metadata.buckets(ctx));
  metadata::CountRequest request;
  for (const metadata::Bucket& bucket : buckets) {
    if (!bucket.name().starts_with('$')) request.buckets.push_back(bucket.id());
  }
  CO_TRY(const auto counted, co_await metadata.counts(ctx, std::move(request)));
  std::uint64_t objects = 0;
  for (const metadata::BucketCount& count : counted.counts) objects += count.objects;
  co_return objects;
}

// Waits for a fresh heartbeat from every node that is up. Returns those that sent none.
task<std::vector<NodeId>> wait_for_heartbeats(Clock& clock, std::function<std::vector<NodeReport>()> reports) {
  const TimePoint asked = clock.now();
  std::vector<NodeId> silent;
  for (;;) {
    const Duration waited = clock.now() - asked;
    silent.clear();
    for (const NodeReport& report : reports()) {
      if (report.up && (!report.heard || report.is_doubted || report.silent_for > waited)) silent.push_back(report.node);
    }
    if (silent.empty() || waited >= kHeartbeatWait) break;
    co_await clock.sleep(kHeartbeatPoll);
  }
  co_return silent;
}

// A node that has just started sends heartbeats before it has measured its drives.
task<void> wait_for_drive_sizes(Clock& clock, std::function<std::vector<NodeReport>()> reports) {
  const auto is_unmeasured = [](const DriveReport& drive) { return drive.up && drive.capacity == 0; };
  const auto is_awaited = [&](const NodeReport& node) {
    return node.up && ((!node.heard && node.silent_for < kHeartbeatWait) || std::ranges::any_of(node.drives, is_unmeasured));
  };
  const TimePoint latest = clock.now() + kHeartbeatWait;
  while (clock.now() < latest) {
    const std::vector<NodeReport> now = reports();
    if (!now.empty() && std::ranges::none_of(now, is_awaited)) break;
    co_await clock.sleep(kHeartbeatPoll);
  }
}

}  // namespace

// --- Looking ---

SurveySources NodeClusterControl::survey_sources() {
  return {*options_.metadata, records_, *options_.clock, options_.key_destroyed, options_.find_holders};
}

task<Result<ClusterView>> NodeClusterControl::view(Context ctx) {
  // A new leader knows no nodes at first, and then counts them and their drives as up until their first heartbeat.
  const bool led = leader() == self();
  const auto is_awaited = [](const NodeReport& node) { return node.up && !node.heard && node.silent_for < kHeartbeatWait; };
  const TimePoint latest = options_.clock->now() + kHeartbeatWait;
  while (options_.clock->now() < latest) {
    const std::vector<NodeReport> reports = options_.reports();
    if (reports.empty() ? leader() != self() : std::ranges::none_of(reports, is_awaited)) break;
    co_await options_.clock->sleep(kHeartbeatPoll);
  }
  CO_TRY(const auto state, co_await options_.metadata->cluster_state(ctx));
  auto groups = group_views(state.state);
  metadata::Statistics all;
  for (const auto& [group, counted] : co_await count(ctx, groups)) {
    if (group == metadata::kRootGroup) all.buckets = counted.buckets;
    all.objects += counted.objects;
    all.repairs_pending += counted.repairs_pending;
    all.doomed_pending += counted.doomed_pending;
    metadata::add_deduplicated(all.deduplicated, counted.deduplicated);
    metadata::add_deduplicated(all.compressed, counted.compressed);
  }
  Context briefly = ctx;
  briefly.deadline = std::min(ctx.deadline, options_.clock->now() + kCountTimeOfOne);
  co_await leave_out_internal(*options_.metadata, briefly, all);
  const bool is_splitting = !state.state.splits().empty() || (options_.removing && !options_.removing(state.state).empty());
  if (is_splitting || state.state.has_merge()) {
    if (const auto exact = co_await count_by_bucket(*options_.metadata, briefly)) all.objects = *exact;
  }
  if (led && leader() != self()) co_return Error(Errc::unavailable, "the leader has just changed; try again");
  CO_TRY(ClusterView view, view_of_state(state, options_.reports(), all, leader(), options_.clock->wall()));
  view.groups = std::move(groups);
  explain_waiting_jobs(state.state, options_.reports(), view);
  CO_CHECK(co_await survey_stored(survey_sources(), ctx, state.state, view));
  if (options_.parts != nullptr) co_await options_.parts->report(ctx, view);
  co_return view;
}

task<Result<ClusterView>> NodeClusterControl::confirmed_view(Context ctx) {
  const std::vector<NodeId> silent = co_await wait_for_heartbeats(*options_.clock, options_.reports);
  CO_TRY(ClusterView seen, co_await view(ctx));
  for (NodeView& node : seen.nodes) node.silent = std::find(silent.begin(), silent.end(), node.id) != silent.end();
  co_return seen;
}

// A cluster in trouble must be looked at above all: a group that does not answer is left out.
task<std::map<metadata::GroupId, metadata::Statistics>> NodeClusterControl::count(Context ctx,
                                                                                  std::vector<RaftGroupView> groups) {
  std::map<metadata::GroupId, metadata::Statistics> out;
  const TimePoint latest = std::min(ctx.deadline, options_.clock->now() + kCountTime);
  std::vector<metadata::GroupId> led;
  for (const RaftGroupView& group : groups) {
    if (group.leader != NodeId{} || group.group == metadata::kRootGroup) led.push_back(group.group);
  }
  const metadata::cluster::GroupStep count_one = [&](metadata::GroupId group) -> task<Result<void>> {
    Context briefly = ctx;
    briefly.deadline = std::min(latest, options_.clock->now() + kCountTimeOfOne);
    const auto counted = co_await options_.statistics(briefly, group);
    if (counted) out[group] = *counted;
    co_return Result<void>();
  };
  (void)co_await metadata::cluster::for_each_group(std::move(led), count_one);
  co_return out;
}

task<Result<std::vector<RaftGroupView>>> NodeClusterControl::raft(Context ctx) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  co_return group_views(current.state);
}

std::vector<RaftGroupView> NodeClusterControl::group_views(const ClusterState& state) const {
  std::vector<metadata::raft::GroupStatus> own;
  for (const metadata::raft::RaftGroup* group : options_.groups()) own.push_back(group->status());
  return serve::group_views(state, options_.reports(), own, self());
}

task<std::string> NodeClusterControl::why_no_leader(Context ctx) {
  ctx.deadline = std::min(ctx.deadline, options_.clock->now() + kMemberPatience);
  const std::vector<NodeId> known = options_.members();
  const auto has_failed = [](const metadata::raft::RaftGroup* group) { return group->status().failed; };
  if (known.size() == 1 && std::ranges::any_of(options_.groups(), has_failed)) {
    co_return "the cluster has no leader, because the metadata is damaged or cannot be written on any drive of this node. Its "
              "log names the cause; see docs/operate/drives.md";
  }
  std::vector<std::string> members, reached;
  std::vector<task<Result<AdminAnswer>>> asked;
  for (const NodeId member : known) {
    members.push_back(gabion::to_string(member));
    if (member == self()) continue;
    AdminRequest request;
    request.method = "GET";
    request.path = "/admin/v1/self";
    asked.push_back(options_.ask(ctx, member, std::move(request)));
  }
  const auto answers = co_await gather(std::move(asked));
  std::size_t next = 0;
  for (const NodeId member : known) {
    if (member == self() || (next < answers.size() && answers[next++].has_value())) reached.push_back(gabion::to_string(member));
  }
  co_return fmt::format("the cluster has no leader, so reads and writes fail: a quorum of metadata nodes must be up. This node "
                        "knows {} and reaches {}. {}, see docs/operate/recover-from-failures.md",
                        fmt::join(members, ", "), reached.empty() ? "none" : fmt::format("{}", fmt::join(reached, ", ")),
                        reached.size() == members.size() ? "If this lasts, look for damaged metadata in their logs; to recover"
                                                         : "Start the others; if they are permanently lost");
}

task<bool> NodeClusterControl::has_quorum(Context ctx) {
  ctx.deadline = std::min(ctx.deadline, options_.clock->now() + kMemberPatience);
  const auto state = co_await options_.metadata->cluster_state(ctx);
  co_return state.has_value();
}

// --- Changing the state ---

task<Result<bool>> NodeClusterControl::commit(Context ctx, ClusterState state, std::uint64_t version) {
  metadata::Command command;
  auto* set = command.mutable_set_cluster_state();
  *set->mutable_state() = std::move(state);
  set->set_expected_version(version);
  CO_TRY(const metadata::CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() == metadata::STALE) co_return false;
  if (result.outcome() != metadata::APPLIED) co_return Error(Errc::internal, "the cluster state update was rejected");
  co_return true;
}

task<Result<void>> NodeClusterControl::init(Context ctx, std::string listen) {
  co_return co_await options_.init(ctx, std::move(listen));
}

task<Result<JoinGrant>> NodeClusterControl::grant_join(Context ctx, Duration valid) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  if (current.state.authority_certificate().empty()) {
    co_return Error(Errc::denied, "this node is standalone; create a cluster first: gabion admin cluster init");
  }
  CO_TRY(const std::string fingerprint, pki::fingerprint(current.state.authority_certificate()));
  const pki::JoinToken token = pki::make_join_token(fingerprint, *options_.rng);
  JoinGrant grant;
  grant.token = pki::to_text(token);
  const WallMicros now = options_.clock->wall();
  grant.expires = now + static_cast<WallMicros>(valid / std::chrono::microseconds(1));
  const auto add_token = [&](ClusterState& state) -> Result<void> {
    drop_expired(state, now);
    auto* kept = state.add_tokens();
    kept->set_sha256(pki::digest_of_secret(token.secret));
    kept->set_expires_us(grant.expires);
    return {};
  };
  CO_TRY(const auto edited, co_await cluster::edit_state(*options_.metadata, ctx, add_token));
  const metadata::NodeInfo* node = cluster::find_node(edited.state, self());
  grant.address = node == nullptr ? "" : node->address();
  co_return grant;
}

task<Result<void>> NodeClusterControl::replace_authority(Context ctx) {
  CO_CHECK(co_await cluster::edit_state(*options_.metadata, ctx, options_.replace_authority));
  co_return Result<void>();
}

// --- The layout ---

PlanFacts NodeClusterControl::facts(const ClusterState& state, std::uint64_t version) const {
  PlanFacts out;
  out.version = version;
  const std::uint64_t rate = state.background().bytes_per_second();
  out.is_capped = rate != 0 && rate < gateway::data::Pace::kFullSpeed;
  out.bytes_per_second = out.is_capped ? rate : options_.bytes_per_second;
  out.facts.now_us = options_.clock->wall();
  out.groups = group_views(state);
  for (const RaftGroupView& group : out.groups) {
    if (group.members.empty()) out.unknown_groups.push_back(group.group);
    for (const RaftMemberView& member : group.members) out.members.push_back(member.node);
  }
  for (const NodeReport& report : options_.reports()) {
    if (report.up) out.up.push_back(report.node);
    if (report.up && report.lacks_sound_copy) out.unsound.push_back(report.node);
    for (const DriveReport& drive : report.drives) {
      out.facts.stored_bytes += drive.used;
      out.capacities.emplace_back(drive.id, drive.capacity);
      if (drive.full) out.full.emplace(drive.id, drive.used);
      if (report.up && drive.up) out.working.push_back(drive.id);
      if (report.up && drive.up && drive.size != 0) out.facts.sizes[drive.id] = drive.size;
      if (report.up && drive.up) out.facts.devices[drive.id] = drive.device;
      if (drive.holds_log.value_or(false)) out.with_log.push_back(drive.id);
    }
    const metadata::NodeInfo* node = cluster::find_node(state, report.node);
    if (report.up && node != nullptr && node->chunkserver() && !node->out()) out.facts.workers.push_back(report.node);
  }
  out.facts.unconfirmed = cluster::drives_except(state, out.working);
  return out;
}

task<void> NodeClusterControl::add_stored_codes(Context ctx, const ClusterState& state, PlanFacts& known) {
  const bool all_led = std::ranges::none_of(known.groups, [](const RaftGroupView& group) { return group.leader == NodeId{}; });
  const auto census = co_await survey_census(survey_sources(), ctx, state, all_led);
  if (!census) co_return;
  std::vector<erasure::Profile>& codes = known.facts.stored_codes.emplace();
  for (const gateway::data::CensusEntry& entry : census->entries()) {
    known.stored.push_back({entry.storage_class(), gateway::data::coding_of(entry), entry.bytes()});
    codes.push_back(known.stored.back().coding.profile);
  }
}

task<Result<LocalDriveView>> NodeClusterControl::local_drive(Context, std::string path, Drive what) {
  co_return co_await options_.local_drive(std::move(path), what);
}

task<Result<std::vector<ClassView>>> NodeClusterControl::classes(Context ctx) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  CO_TRY(const auto stock, co_await gateway::usage::take_stock(*options_.metadata, ctx, options_.clock->wall()));
  CO_TRY(const ClusterView seen, view_of_state(current, options_.reports(), {}, leader(), options_.clock->wall()));
  std::vector<ClassView> views = class_views(current.state, stock, seen);
  if (current.state.tiers().empty()) co_return views;
  CO_TRY(auto totals, co_await tiering::read_totals(*options_.metadata, ctx));
  for (ClassView& view : views) {
    if (const auto* tier = metadata::tier_of_class(current.state.tiers(), view.name)) {
      view.remote_bytes = totals[tier->id()].bytes();
    }
  }
  co_return views;
}

task<Result<boost::json::object>> NodeClusterControl::lifecycle(Context ctx) {
  return lifecycle_status(ctx, *options_.metadata, *options_.clock);
}

task<Result<boost::json::object>> NodeClusterControl::audit(Context ctx, NodeId node, boost::json::object question) {
  if (node == self()) return options_.audit(ctx, std::move(question));
  return ask_node(ctx, node, "self/audit", std::move(question));
}

task<Result<metadata::DriveInfo>> NodeClusterControl::drive_of(Context ctx, NodeId node, std::string path, Drive what) {
  metadata::DriveInfo out;
  if (node == self()) {
    CO_TRY(const LocalDriveView drive, co_await local_drive(ctx, std::move(path), what));
    out.set_id(std::string(drive.id.raw()));
    out.set_path(drive.path);
    out.set_weight(drive.weight);
    out.set_device(drive.device);
    co_return out;
  }
  boost::json::object body;
  body["path"] = path;
  body["make"] = what == Drive::make;
  // A node that has just restarted sends heartbeats before this one has connected to it again.
  const TimePoint latest = options_.clock->now() + kHeartbeatWait;
  for (;;) {
    const auto answer = co_await ask_node(ctx, node, "self/drives", body);
    if (answer) co_return drive_in(*answer, node);
    if (answer.error().code != Errc::unavailable || what == Drive::make || options_.clock->now() >= latest) {
      co_return answer.error();
    }
    co_await options_.clock->sleep(kHeartbeatPoll);
  }
}

task<Result<boost::json::object>> NodeClusterControl::ask_node(Context ctx, NodeId node, std::string path,
                                                               boost::json::object body) {
  AdminRequest request;
  request.method = "POST";
  request.path = "/admin/v1/" + path;
  request.body = boost::json::serialize(body);
  CO_TRY(const AdminAnswer answer, co_await options_.ask(ctx, node, std::move(request)));
  co_return body_in(answer, node);
}

task<Result<PlannedChange>> NodeClusterControl::planned(Context ctx, metadata::Metadata::VersionedClusterState current,
                                                        Change change, Drive what, std::optional<ClusterView> present) {
  std::optional<metadata::DriveInfo> fresh;
  NodeId node = change.nodes.empty() ? NodeId{} : change.nodes.front();
  if (change.kind == ChangeKind::replace_drive) {
    CO_TRY(const DriveId id, find_drive_named(current.state, change.drive));
    node = NodeId{cluster::find_drive(current.state, id)->node()};
  }
  if (change.kind == ChangeKind::add_drive || change.kind == ChangeKind::replace_drive) {
    if (cluster::find_node(current.state, node) == nullptr) {
      co_return Error(Errc::not_found, fmt::format("there is no node {}", gabion::to_string(node)));
    }
    CO_TRY(fresh, co_await drive_of(ctx, node, change.path, what));
    fresh->set_node(static_cast<std::uint32_t>(node));
  }
  PlanFacts known = facts(current.state, current.version);
  known.seen = std::move(present);
  if (change.kind == ChangeKind::remove_class) {
    CO_TRY(const auto all, co_await classes(ctx));
    for (const ClassView& view : all) {
      if (view.objects != 0 || view.bytes != 0 || view.remote_bytes != 0) known.classes_in_use.push_back(view.name);
    }
  }
  co_await add_stored_codes(ctx, current.state, known);
  CO_TRY(PlannedChange out, plan_change(current.state, change, std::move(fresh), std::move(known)));
  if (change.kind == ChangeKind::remove_class && options_.tenants != nullptr) {
    CO_TRY(const auto missing, co_await missing_classes(*options_.metadata, *options_.tenants, ctx, out.state));
    for (const Problem& problem : missing) out.plan.warnings.push_back("afterwards, " + problem.message);
  }
  if (change.kind == ChangeKind::drain_drive || change.kind == ChangeKind::remove_drive) {
    auto draining = current;
    if (change.kind == ChangeKind::drain_drive) draining.state = out.state;
    CO_TRY(const ClusterView seen, view_of_state(draining, options_.reports(), {}, leader(), options_.clock->wall()));
    CO_TRY(const DriveId id, find_drive_named(current.state, change.drive));
    CO_CHECK(check_pending_copies(seen, id, change.kind, out.plan));
  }
  CO_CHECK(co_await check_data_loss(ctx, current.state, change, out));
  co_return out;
}

task<Result<Plan>> NodeClusterControl::plan(Context ctx, Change change) {
  co_await wait_for_drive_sizes(*options_.clock, options_.reports);
  // A change may be what ends the trouble that keeps health from answering.
  std::optional<ClusterView> present;
  if (auto seen = co_await view(ctx); seen && !seen->stored.rings.empty()) present = *std::move(seen);
  CO_TRY(auto current, co_await options_.metadata->cluster_state(ctx));
  // The new class depends on which drives work, and one that was added a moment ago has not been reported yet.
  if (change.kind == ChangeKind::add_drive && !facts(current.state, current.version).facts.unconfirmed.empty()) {
    co_await wait_for_heartbeats(*options_.clock, options_.reports);
    CO_TRY(current, co_await options_.metadata->cluster_state(ctx));
  }
  CO_TRY(PlannedChange planned_change,
         co_await planned(ctx, std::move(current), std::move(change), Drive::look, std::move(present)));
  co_return std::move(planned_change.plan);
}

task<Result<Applied>> NodeClusterControl::apply(Context ctx, Change change, std::string plan_id) {
  const Error stale(Errc::conflict, "the plan is stale: the cluster has changed; review the change again",
                    {.reason = std::string(kStalePlan)});
  CO_TRY(auto current, co_await options_.metadata->cluster_state(ctx));
  const std::uint64_t version = current.version, jobs = current.state.last_job();
  CO_TRY(const PlannedChange looked, co_await planned(ctx, current, change, Drive::look));
  if (looked.plan.id != plan_id) co_return stale;
  CO_TRY(PlannedChange opened, co_await planned(ctx, std::move(current), std::move(change), Drive::make));
  Applied applied;
  applied.version = version + 1;
  if (opened.state.last_job() != jobs) applied.job = opened.state.last_job();
  CO_TRY(const bool done, co_await commit(ctx, std::move(opened.state), version));
  if (!done) co_return stale;
  co_return applied;
}

// --- Jobs and groups ---

task<Result<std::uint64_t>> NodeClusterControl::start_job(Context ctx, JobKind kind) {
  return add_job(ctx, kind == JobKind::scrub ? metadata::JOB_SCRUB : metadata::JOB_ORPHANS, false);
}

task<Result<std::uint64_t>> NodeClusterControl::start_deep_scrub(Context ctx) { return add_job(ctx, metadata::JOB_SCRUB, true); }

task<Result<boost::json::object>> NodeClusterControl::lost_objects(Context ctx, std::string cursor) {
  return lost_objects_page(records_, ctx, std::move(cursor));
}

task<Result<std::uint64_t>> NodeClusterControl::add_job(Context ctx, metadata::JobKind wanted, bool deep) {
  std::uint64_t job = 0;
  const auto start = [&](ClusterState& state) -> Result<void> {
    for (const metadata::Job& other : state.jobs()) {
      if (other.kind() != wanted || !cluster::active(other)) continue;
      return Error(Errc::conflict,
                   fmt::format("J-{0} is already doing that; watch it with: gabion admin job watch J-{0}", other.id()));
    }
    job = cluster::start_job(state, wanted, "requested", facts(state, 0).facts);
    cluster::find_job(state, job)->set_deep(deep);
    return {};
  };
  CO_CHECK(co_await cluster::edit_state(*options_.metadata, ctx, start));
  co_return job;
}

task<Result<void>> NodeClusterControl::act_on_job(Context ctx, std::uint64_t job, JobAction action) {
  const WallMicros now = options_.clock->wall();
  const auto act = [job, action, now](ClusterState& state) {
    switch (action) {
      case JobAction::pause: return cluster::pause_job(state, job, now);
      case JobAction::resume: return cluster::resume_job(state, job, now);
      case JobAction::cancel: return cluster::cancel_job(state, job, now);
    }
    return Result<void>(Error(Errc::internal, "no such action"));
  };
  CO_CHECK(co_await cluster::edit_state(*options_.metadata, ctx, act));
  co_return Result<void>();
}

task<Result<void>> NodeClusterControl::set_repair(Context ctx, RepairWish wish) {
  const WallMicros now = options_.clock->wall();
  const auto set = [wish, now](ClusterState& state) -> Result<void> {
    if (wish.paused) cluster::pause_all(state, *wish.paused, now);
    if (wish.bytes_per_second) state.mutable_background()->set_bytes_per_second(*wish.bytes_per_second);
    return {};
  };
  CO_CHECK(co_await cluster::edit_state(*options_.metadata, ctx, set));
  co_return Result<void>();
}

}  // namespace gabion::serve
