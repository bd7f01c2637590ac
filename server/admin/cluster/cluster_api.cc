#include "server/admin/cluster/cluster_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "common/bytes.h"
#include "common/pace.h"
#include "common/text.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/cluster/audit_documents.h"
#include "server/admin/health/cluster_health.h"
#include "server/admin/keys/key_documents.h"
#include "server/admin/health/ok_to_stop.h"
#include "server/admin/cluster/range_json.h"
#include "server/admin/cluster/upgrade_api.h"

namespace gabion::serve {
namespace {

using boost::json::object;
using Call = AdminCall;

struct Route {
  AdminOperation operation;  // one without a response type is for other nodes alone
  task<Result<object>> (*run)(ClusterControl&, Context, Call);
};

constexpr std::uint64_t kJoinSecondsDefault = 3600;
constexpr std::uint64_t kJoinSecondsMax = 7 * 86400;
constexpr std::uint64_t kMaintenanceSecondsMax = 7 * 86400;
constexpr std::uint64_t kRateMin = 64 * KiB, kRateMax = gateway::data::Pace::kFullSpeed;

Result<std::uint64_t> number_in(const object& body, std::string_view name, std::uint64_t absent, std::uint64_t most) {
  const auto* value = body.if_contains(name);
  if (value == nullptr) return absent;
  boost::system::error_code code;
  const auto number = value->to_number<std::uint64_t>(code);
  if (code || number > most) return Error(Errc::invalid, fmt::format("\"{}\" must be a number up to {}", name, most));
  return number;
}

// --- What each operation does ---

task<Result<object>> tell_cluster(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return cluster_json(view);
}

task<Result<object>> init(ClusterControl& control, Context ctx, Call call) {
  std::string listen;
  if (const auto* given = call.body.if_contains("listen")) {
    if (!given->is_string()) co_return Error(Errc::invalid, "\"listen\" must be ADDRESS:PORT");
    listen = given->get_string();
  }
  CO_CHECK(co_await control.init(ctx, std::move(listen)));
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return cluster_json(view);
}

task<Result<object>> grant_join(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint64_t seconds, number_in(call.body, "validSeconds", kJoinSecondsDefault, kJoinSecondsMax));
  if (seconds == 0) co_return Error(Errc::invalid, "\"validSeconds\" must not be 0");
  CO_TRY(const JoinGrant grant, co_await control.grant_join(ctx, std::chrono::seconds(seconds)));
  doc::JoinGrant out;
  out.join = grant.address;
  out.token = grant.token;
  out.expires = doc::Time{grant.expires};
  co_return doc::write(out);
}

task<Result<object>> replace_authority(ClusterControl& control, Context ctx, Call call) {
  CO_CHECK(co_await control.replace_authority(ctx));
  co_return co_await tell_cluster(control, ctx, std::move(call));
}

task<Result<object>> master_key(ClusterControl& control, Context ctx, Call) { return control.master_key(ctx, {}); }
task<Result<object>> replace_master_key(ClusterControl& control, Context ctx, Call call) {
  call.body["do"] = "begin";
  return control.master_key(ctx, std::move(call.body));
}
task<Result<object>> rotate_vault_key(ClusterControl& control, Context ctx, Call call) {
  call.body["do"] = "rotateVault";
  return control.master_key(ctx, std::move(call.body));
}
task<Result<object>> trim_vault_key(ClusterControl& control, Context ctx, Call call) {
  call.body["do"] = "trimVault";
  return control.master_key(ctx, std::move(call.body));
}
task<Result<object>> tell_master_key(ClusterControl& control, Context ctx, Call call) {
  call.body["do"] = "tell";
  return control.master_key(ctx, std::move(call.body));
}

task<Result<object>> nodes(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  doc::NodeList out;
  for (const NodeView& node : view.nodes) out.items.push_back(node_json(view, node));
  co_return doc::write(out);
}

Result<std::vector<NodeId>> nodes_in(const object& body, const ClusterView& view) {
  TRY(std::vector<NodeId> nodes, nodes_named_in(body));
  for (const NodeId id : nodes) {
    if (std::none_of(view.nodes.begin(), view.nodes.end(), [id](const NodeView& node) { return node.id == id; })) {
      return Error(Errc::not_found, fmt::format("there is no node {}", to_string(id)));
    }
  }
  return nodes;
}

task<Result<object>> ok_to_stop(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const ClusterView view, co_await control.confirmed_view(ctx));
  CO_TRY(const std::vector<NodeId> stopping, nodes_in(call.body, view));
  const std::vector<StopObstacle> obstacles = stop_obstacles(view, stopping);
  doc::StopCheck out;
  out.ok = obstacles.empty();
  for (const NodeId node : stopping) out.nodes.push_back(to_string(node));
  for (const StopObstacle& found : obstacles) out.reasons.push_back({found.code, found.message});
  co_return doc::write(out);
}

task<Result<object>> set_maintenance(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::vector<NodeId> named, nodes_named_in(call.body));
  if (!call.body.contains("seconds")) co_return Error(Errc::invalid, "\"seconds\" must be the length of the window, or 0");
  CO_TRY(const std::uint64_t seconds, number_in(call.body, "seconds", 0, kMaintenanceSecondsMax));
  CO_TRY(const WallMicros until, co_await control.set_maintenance(ctx, named, seconds));
  doc::Maintenance out;
  out.node = to_string(named.front());
  for (const NodeId node : named) out.nodes.push_back(to_string(node));
  if (until != 0) out.until = doc::Time{until};
  co_return doc::write(out);
}

task<Result<object>> drives(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  doc::DriveList out;
  for (const DriveView& drive : view.drives) out.items.push_back(drive_json(view, drive));
  co_return doc::write(out);
}

task<Result<object>> tell_ring(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return ring_json(view);
}

task<Result<object>> capacity(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  // Not known while a metadata group is being split or has no leader.
  const auto classes = co_await control.classes(ctx);
  co_return capacity_json(view, classes ? *classes : std::vector<ClassView>());
}

task<Result<object>> classes(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const auto known, co_await control.classes(ctx));
  co_return classes_json(known);
}

task<Result<object>> repair(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return repair_json(view);
}

// Absent is what stays as it is.
task<Result<object>> set_repair(ClusterControl& control, Context ctx, Call call) {
  RepairWish wish;
  if (const auto* paused = call.body.if_contains("paused")) {
    if (!paused->is_bool()) co_return Error(Errc::invalid, "\"paused\" must be true or false");
    wish.paused = paused->get_bool();
  }
  if (call.body.contains("bytesPerSecond")) {
    CO_TRY(wish.bytes_per_second, number_in(call.body, "bytesPerSecond", 0, kRateMax));
    if (*wish.bytes_per_second != 0 && *wish.bytes_per_second < kRateMin) {
      co_return Error(Errc::invalid, fmt::format("\"bytesPerSecond\" must be 0 (use each node's configuration) or at least {}",
                                                 kRateMin));
    }
  }
  CO_CHECK(co_await control.set_repair(ctx, wish));
  co_return co_await repair(control, ctx, std::move(call));
}

task<Result<object>> list_jobs(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  doc::JobList out;
  for (const JobView& job : view.jobs) out.items.push_back(job_json(job));
  for (const ServiceJobView& job : view.service_jobs) {
    const auto started = job.started == 0 ? std::nullopt : std::optional(doc::Time{job.started});
    out.services.push_back({job.type, job.name, job.state, job.detail, job.command, started, job.fraction, job.failed});
  }
  for (const Problem& problem : view.reported) {
    if (problem.code == "STATUS_INCOMPLETE") out.incomplete = problem.message;
  }
  co_return doc::write(out);
}

task<Result<object>> job(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint64_t id, job_of(call.name));
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  const auto found = std::find_if(view.jobs.begin(), view.jobs.end(), [&](const JobView& j) { return j.id == id; });
  if (found == view.jobs.end()) co_return Error(Errc::not_found, fmt::format("there is no job J-{}", id));
  co_return doc::write(job_json(*found));
}

task<Result<object>> act_on_job(ClusterControl& control, Context ctx, Call call, JobAction action) {
  CO_TRY(const std::uint64_t id, job_of(call.name));
  CO_CHECK(co_await control.act_on_job(ctx, id, action));
  co_return co_await job(control, ctx, std::move(call));
}
task<Result<object>> pause_job(ClusterControl& control, Context ctx, Call call) {
  return act_on_job(control, ctx, std::move(call), JobAction::pause);
}
task<Result<object>> resume_job(ClusterControl& control, Context ctx, Call call) {
  return act_on_job(control, ctx, std::move(call), JobAction::resume);
}
task<Result<object>> cancel_job(ClusterControl& control, Context ctx, Call call) {
  return act_on_job(control, ctx, std::move(call), JobAction::cancel);
}

template <class Status>
task<Result<object>> last_job(ClusterControl& control, Context ctx, JobKind kind) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  Status out;
  const auto last = std::find_if(view.jobs.rbegin(), view.jobs.rend(), [&](const JobView& j) { return j.kind == kind; });
  if (last != view.jobs.rend()) out.job = job_json(*last);
  co_return doc::write(out);
}
task<Result<object>> start_job(ClusterControl& control, Context ctx, Call call, JobKind kind) {
  CO_TRY(const std::uint64_t id, co_await control.start_job(ctx, kind));
  call.name = std::to_string(id);
  co_return co_await job(control, ctx, std::move(call));
}

task<Result<object>> scrub(ClusterControl& control, Context ctx, Call) {
  return last_job<doc::ScrubStatus>(control, ctx, JobKind::scrub);
}
task<Result<object>> start_scrub(ClusterControl& control, Context ctx, Call call) {
  return start_job(control, ctx, std::move(call), JobKind::scrub);
}
task<Result<object>> start_deep_scrub(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint64_t id, co_await control.start_deep_scrub(ctx));
  call.name = std::to_string(id);
  co_return co_await job(control, ctx, std::move(call));
}
task<Result<object>> lost_objects(ClusterControl& control, Context ctx, Call call) {
  return control.lost_objects(ctx, std::move(call.name));
}
task<Result<object>> orphans(ClusterControl& control, Context ctx, Call) {
  return last_job<doc::OrphansStatus>(control, ctx, JobKind::orphans);
}
task<Result<object>> start_orphans(ClusterControl& control, Context ctx, Call call) {
  return start_job(control, ctx, std::move(call), JobKind::orphans);
}

Result<Change> change_in(const object& body) {
  const auto* change = body.if_contains("change");
  if (change == nullptr || !change->is_object()) return Error(Errc::invalid, "\"change\" must be an object");
  return change_of(change->get_object());
}

task<Result<object>> plan(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(Change change, change_in(call.body));
  CO_TRY(const Plan planned, co_await control.plan(ctx, std::move(change)));
  co_return plan_json(planned);
}

task<Result<object>> apply(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(Change change, change_in(call.body));
  const auto* id = call.body.if_contains("planId");
  if (id == nullptr || !id->is_string()) co_return Error(Errc::invalid, "\"planId\" must be the id of a plan of this change");
  CO_TRY(const Applied applied, co_await control.apply(ctx, std::move(change), std::string(id->get_string())));
  doc::Applied out;
  out.version = applied.version;
  if (applied.job) out.job = fmt::format("J-{}", *applied.job);
  co_return doc::write(out);
}

task<Result<object>> tell_raft(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const auto groups, co_await control.raft(ctx));
  doc::RaftStatus out;
  for (const RaftGroupView& group : groups) out.items.push_back(raft_json(group));
  co_return doc::write(out);
}

struct LeaderTransfer {
  std::uint32_t group = 0;
  NodeId to{};
};

Result<LeaderTransfer> handover_in(const object& body) {
  TRY(const std::uint64_t group, number_in(body, "group", 0, UINT32_MAX));
  const auto* to = body.if_contains("to");
  if (to == nullptr || !to->is_string()) return Error(Errc::invalid, "\"to\" must be a node name such as n3");
  TRY(const NodeId node, node_of(to->get_string()));
  return LeaderTransfer{static_cast<std::uint32_t>(group), node};
}

object transferred(const LeaderTransfer& done) {
  doc::Transferred out;
  out.group = done.group;
  out.leader = to_string(done.to);
  return doc::write(out);
}

task<Result<object>> transfer(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const LeaderTransfer wanted, handover_in(call.body));
  CO_CHECK(co_await control.transfer(ctx, wanted.group, wanted.to));
  co_return transferred(wanted);
}

task<Result<object>> hand_over(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const LeaderTransfer wanted, handover_in(call.body));
  CO_CHECK(co_await control.hand_over(ctx, wanted.group, wanted.to));
  co_return transferred(wanted);
}

task<Result<object>> ranges(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const RangesView view, co_await control.ranges(ctx));
  co_return ranges_json(view);
}

Result<std::uint32_t> group_number(std::string_view text) {
  const auto group = parse_u64(text);
  if (!group || *group > UINT32_MAX) return Error(Errc::invalid, fmt::format("'{}' is not a group number", text));
  return static_cast<std::uint32_t>(*group);
}

task<Result<object>> set_range_policy(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const RangePolicyView wish, range_policy_wish_of(call.body));
  CO_TRY(const RangePolicyView policy, co_await control.set_range_policy(ctx, wish));
  co_return range_policy_json(policy);
}

task<Result<object>> begin_move(ClusterControl& control, Context ctx, Call call) {
  if (!call.body.contains("group")) co_return Error(Errc::invalid, "\"group\" must be the number of a group");
  CO_TRY(const LeaderTransfer target, handover_in(call.body));
  const auto* from = call.body.if_contains("from");
  if (from == nullptr || !from->is_string()) co_return Error(Errc::invalid, "\"from\" must be a node name such as n3");
  CO_TRY(const NodeId source, node_of(from->get_string()));
  CO_TRY(const MoveView view, co_await control.begin_move(ctx, target.group, source, target.to));
  co_return move_json(view);
}

task<Result<object>> tell_move(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint32_t group, group_number(call.name));
  CO_TRY(const MoveView view, co_await control.move(ctx, group));
  co_return move_json(view);
}

task<Result<object>> tell_split(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint32_t group, group_number(call.name));
  CO_TRY(const SplitView view, co_await control.split(ctx, group));
  co_return split_json(view);
}

task<Result<object>> plan_split(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(SplitWish wish, split_wish_of(call.body));
  CO_TRY(const SplitPlan planned, co_await control.plan_split(ctx, std::move(wish)));
  co_return split_plan_json(planned);
}

task<Result<object>> begin_split(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(SplitWish wish, split_wish_of(call.body));
  const auto* id = call.body.if_contains("planId");
  if (id == nullptr || !id->is_string()) co_return Error(Errc::invalid, "\"planId\" must be the id of a plan of this split");
  CO_TRY(const SplitView view, co_await control.begin_split(ctx, std::move(wish), std::string(id->get_string())));
  co_return split_json(view);
}

task<Result<object>> self(ClusterControl& control, Context, Call) {
  object out = document("Self");
  out["node"] = to_string(control.self());
  describe_program(out);
  co_return out;
}

task<Result<object>> own_quorum(ClusterControl& control, Context ctx, Call) {
  const bool has_quorum = co_await control.has_quorum(ctx);
  object out = document("Quorum");
  out["hasQuorum"] = has_quorum;
  out["startedMicros"] = control.started();
  co_return out;
}

task<Result<object>> local_drive(ClusterControl& control, Context ctx, Call call) {
  const auto* path = call.body.if_contains("path");
  if (path == nullptr || !path->is_string()) co_return Error(Errc::invalid, "\"path\" must be a directory");
  const auto* make = call.body.if_contains("make");
  const bool made = make != nullptr && make->is_bool() && make->get_bool();
  CO_TRY(const LocalDriveView drive,
         co_await control.local_drive(ctx, std::string(path->get_string()),
                                      made ? ClusterControl::Drive::make : ClusterControl::Drive::look));
  object out = document("LocalDrive");
  out["id"] = drive.id.to_hex();
  out["path"] = drive.path;
  out["weight"] = drive.weight;
  out["device"] = drive.device;
  co_return out;
}

task<Result<object>> lifecycle(ClusterControl& control, Context ctx, Call) { return control.lifecycle(ctx); }

// --- The audit log: every node has its own ---

task<Result<object>> tell_audit(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  object out = doc::write(doc::AuditLogList());  // the items are passed on as each node has written them
  auto& items = out["items"].emplace_array();
  for (const NodeView& node : view.nodes) {
    if (node.out) continue;
    auto told = co_await control.audit(ctx, node.id, object());
    if (told) {
      items.push_back(std::move(*told));
      continue;
    }
    doc::AuditLog unknown;
    unknown.node = to_string(node.id);
    unknown.state = doc::AuditState::unknown;
    items.push_back(doc::to_json(unknown));
  }
  co_return out;
}

task<Result<object>> audit_records(ClusterControl& control, Context ctx, Call call) {
  const auto* node = call.body.if_contains("node");
  if (node == nullptr || !node->is_string()) co_return Error(Errc::invalid, "\"node\" must be a node name such as n3");
  CO_TRY(const NodeId id, node_of(node->get_string()));
  if (!call.body.contains("cursor")) call.body["cursor"] = "";
  co_return co_await control.audit(ctx, id, std::move(call.body));
}

task<Result<object>> own_audit(ClusterControl& control, Context ctx, Call call) {
  return control.audit(ctx, control.self(), std::move(call.body));
}

// --- Which request is which operation ---

constexpr std::array kRoutes = {
    Route{operation_of(doc::kGetCluster), tell_cluster}, Route{operation_of(doc::kInitCluster), init},
    Route{operation_of(doc::kCreateJoinToken), grant_join}, Route{operation_of(doc::kRotateAuthority), replace_authority},
    Route{operation_of(doc::kGetMasterKey), master_key}, Route{operation_of(doc::kRotateMasterKey), replace_master_key},
    Route{operation_of(doc::kRotateVaultKey), rotate_vault_key}, Route{operation_of(doc::kTrimVaultKey), trim_vault_key},
    Route{operation_of(doc::kListNodes), nodes}, Route{operation_of(doc::kCheckStop), ok_to_stop},
    Route{operation_of(doc::kSetMaintenance), set_maintenance}, Route{operation_of(doc::kListDrives), drives},
    Route{operation_of(doc::kGetRing), tell_ring}, Route{operation_of(doc::kGetCapacity), capacity},
    Route{operation_of(doc::kListClasses), classes}, Route{operation_of(doc::kPlanChange), plan},
    Route{operation_of(doc::kApplyChange), apply}, Route{operation_of(doc::kListJobs), list_jobs},
    Route{operation_of(doc::kGetJob), job}, Route{operation_of(doc::kPauseJob), pause_job},
    Route{operation_of(doc::kResumeJob), resume_job}, Route{operation_of(doc::kCancelJob), cancel_job},
    Route{operation_of(doc::kGetRepair), repair}, Route{operation_of(doc::kSetRepair), set_repair},
    Route{operation_of(doc::kListLostObjects), lost_objects}, Route{operation_of(doc::kListMoreLostObjects), lost_objects},
    Route{operation_of(doc::kGetScrub), scrub}, Route{operation_of(doc::kStartScrub), start_scrub},
    Route{operation_of(doc::kStartDeepScrub), start_deep_scrub}, Route{operation_of(doc::kGetOrphans), orphans},
    Route{operation_of(doc::kRemoveOrphans), start_orphans}, Route{operation_of(doc::kGetLifecycle), lifecycle},
    Route{operation_of(doc::kGetRaft), tell_raft}, Route{operation_of(doc::kTransferLeader), transfer},
    Route{operation_of(doc::kListRanges), ranges}, Route{operation_of(doc::kPlanSplit), plan_split},
    Route{operation_of(doc::kStartSplit), begin_split}, Route{operation_of(doc::kGetSplit), tell_split},
    Route{operation_of(doc::kSetRangePolicy), set_range_policy}, Route{operation_of(doc::kStartMove), begin_move},
    Route{operation_of(doc::kGetMove), tell_move},
    Route{operation_of(doc::kListAuditLogs), tell_audit}, Route{operation_of(doc::kReadAuditLog), audit_records},
    Route{{"GET", "self"}, self},
    Route{{"GET", "self/quorum"}, own_quorum},
    Route{{"POST", "self/transfer"}, hand_over},
    Route{{"POST", "self/drives"}, local_drive},
    Route{{"POST", "self/audit"}, own_audit},
    Route{{"POST", "self/master-key"}, tell_master_key},
};

}  // namespace

AdminRoutes cluster_routes(ClusterControl& control) {
  AdminRoutes routes = bind_routes(kRoutes, {.at_leader = true}, [&control](const Route& route, Call call) {
    const Context ctx = call.ctx;
    return route.run(control, ctx, std::move(call));
  });
  for (AdminRoute& route : routes) {
    if (route.operation.response == nullptr) route.rules = {Callers::nodes};
  }
  return routes;
}

}  // namespace gabion::serve
