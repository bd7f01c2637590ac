#include "server/admin/cluster_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "common/bytes.h"
#include "common/text.h"
#include "server/admin/admin_json.h"
#include "server/admin/cluster_health.h"
#include "server/admin/ok_to_stop.h"
#include "server/admin/range_json.h"
#include "server/admin/upgrade_api.h"

namespace gabion::serve {
namespace {

using boost::json::object;
using Call = ClusterCall;
using Route = ClusterRoute;

constexpr std::uint64_t kJoinSecondsDefault = 3600;
constexpr std::uint64_t kJoinSecondsMax = 7 * 86400;
constexpr std::uint64_t kRateMin = 64 * KiB, kRateMax = 1024 * GiB;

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
  object out = document("JoinGrant");
  out["join"] = grant.address;
  out["token"] = grant.token;
  out["expires"] = iso_date(grant.expires);
  co_return out;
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
  object out = document("NodeList");
  auto& items = out["items"].emplace_array();
  for (const NodeView& node : view.nodes) items.push_back(node_json(view, node));
  co_return out;
}

Result<std::vector<NodeId>> nodes_in(const object& body, const ClusterView& view) {
  const Error malformed(Errc::invalid, "\"nodes\" must be a non-empty list of node names such as n3");
  const auto* names = body.if_contains("nodes");
  if (names == nullptr || !names->is_array() || names->get_array().empty()) return malformed;
  std::vector<NodeId> out;
  for (const auto& name : names->get_array()) {
    if (!name.is_string()) return malformed;
    TRY(const NodeId id, node_of(name.get_string()));
    if (std::none_of(view.nodes.begin(), view.nodes.end(), [id](const NodeView& node) { return node.id == id; })) {
      return Error(Errc::not_found, fmt::format("there is no node {}", to_string(id)));
    }
    if (std::find(out.begin(), out.end(), id) == out.end()) out.push_back(id);
  }
  return out;
}

task<Result<object>> ok_to_stop(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const ClusterView view, co_await control.confirmed_view(ctx));
  CO_TRY(const std::vector<NodeId> stopping, nodes_in(call.body, view));
  const std::vector<StopObstacle> obstacles = stop_obstacles(view, stopping);
  object out = document("StopCheck");
  out["ok"] = obstacles.empty();
  auto& names = out["nodes"].emplace_array();
  for (const NodeId node : stopping) names.emplace_back(to_string(node));
  auto& reasons = out["reasons"].emplace_array();
  for (const StopObstacle& found : obstacles) reasons.push_back(object{{"code", found.code}, {"message", found.message}});
  co_return out;
}

task<Result<object>> drives(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  object out = document("DriveList");
  auto& items = out["items"].emplace_array();
  for (const DriveView& drive : view.drives) items.push_back(drive_json(view, drive));
  co_return out;
}

task<Result<object>> tell_ring(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return ring_json(view);
}

task<Result<object>> capacity(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  co_return capacity_json(view);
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

object job_document(const JobView& job) {
  object out = document("Job");
  for (auto& member : job_json(job)) out[member.key()] = std::move(member.value());
  return out;
}

task<Result<object>> jobs(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  object out = document("JobList");
  auto& items = out["items"].emplace_array();
  for (const JobView& job : view.jobs) items.push_back(job_json(job));
  co_return out;
}

task<Result<object>> job(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint64_t id, job_of(call.argument));
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  const auto found = std::find_if(view.jobs.begin(), view.jobs.end(), [&](const JobView& j) { return j.id == id; });
  if (found == view.jobs.end()) co_return Error(Errc::not_found, fmt::format("there is no job J-{}", id));
  co_return job_document(*found);
}

task<Result<object>> act_on_job(ClusterControl& control, Context ctx, Call call, JobAction action) {
  CO_TRY(const std::uint64_t id, job_of(call.argument));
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

task<Result<object>> last_job(ClusterControl& control, Context ctx, JobKind kind, const char* what) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  object out = document(what);
  const auto last = std::find_if(view.jobs.rbegin(), view.jobs.rend(), [&](const JobView& j) { return j.kind == kind; });
  if (last != view.jobs.rend()) out["job"] = job_json(*last);
  co_return out;
}
task<Result<object>> start_job(ClusterControl& control, Context ctx, Call call, JobKind kind) {
  CO_TRY(const std::uint64_t id, co_await control.start_job(ctx, kind));
  call.argument = std::to_string(id);
  co_return co_await job(control, ctx, std::move(call));
}

task<Result<object>> scrub(ClusterControl& control, Context ctx, Call) {
  return last_job(control, ctx, JobKind::scrub, "ScrubStatus");
}
task<Result<object>> start_scrub(ClusterControl& control, Context ctx, Call call) {
  return start_job(control, ctx, std::move(call), JobKind::scrub);
}
// A route of its own, so that a leader of an older version refuses it instead of running an ordinary scrub.
task<Result<object>> start_deep_scrub(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const std::uint64_t id, co_await control.start_deep_scrub(ctx));
  call.argument = std::to_string(id);
  co_return co_await job(control, ctx, std::move(call));
}
task<Result<object>> lost_objects(ClusterControl& control, Context ctx, Call call) {
  return control.lost_objects(ctx, std::move(call.argument));
}
task<Result<object>> orphans(ClusterControl& control, Context ctx, Call) {
  return last_job(control, ctx, JobKind::orphans, "OrphansStatus");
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
  object out = document("Applied");
  out["version"] = applied.version;
  if (applied.job) out["job"] = fmt::format("J-{}", *applied.job);
  co_return out;
}

task<Result<object>> tell_raft(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const auto groups, co_await control.raft(ctx));
  object out = document("RaftStatus");
  auto& items = out["items"].emplace_array();
  for (const RaftGroupView& group : groups) items.push_back(raft_json(group));
  co_return out;
}

struct Handover {
  std::uint32_t group = 0;
  NodeId to{};
};

Result<Handover> handover_in(const object& body) {
  TRY(const std::uint64_t group, number_in(body, "group", 0, UINT32_MAX));
  const auto* to = body.if_contains("to");
  if (to == nullptr || !to->is_string()) return Error(Errc::invalid, "\"to\" must be a node name such as n3");
  TRY(const NodeId node, node_of(to->get_string()));
  return Handover{static_cast<std::uint32_t>(group), node};
}

object transferred(const Handover& done) {
  object out = document("Transferred");
  out["group"] = done.group;
  out["leader"] = to_string(done.to);
  return out;
}

task<Result<object>> transfer(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const Handover wanted, handover_in(call.body));
  CO_CHECK(co_await control.transfer(ctx, wanted.group, wanted.to));
  co_return transferred(wanted);
}

task<Result<object>> hand_over(ClusterControl& control, Context ctx, Call call) {
  CO_TRY(const Handover wanted, handover_in(call.body));
  CO_CHECK(co_await control.hand_over(ctx, wanted.group, wanted.to));
  co_return transferred(wanted);
}

task<Result<object>> ranges(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const RangesView view, co_await control.ranges(ctx));
  co_return ranges_json(view);
}

task<Result<object>> tell_split(ClusterControl& control, Context ctx, Call call) {
  const auto group = parse_u64(call.argument);
  if (!group || *group > UINT32_MAX) {
    co_return Error(Errc::invalid, fmt::format("'{}' is not a group number", call.argument));
  }
  CO_TRY(const SplitView view, co_await control.split(ctx, static_cast<std::uint32_t>(*group)));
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
  co_return out;
}

task<Result<object>> lifecycle(ClusterControl& control, Context ctx, Call) { return control.lifecycle(ctx); }

// --- The audit log: every node has its own ---

task<Result<object>> tell_audit(ClusterControl& control, Context ctx, Call) {
  CO_TRY(const ClusterView view, co_await control.view(ctx));
  object out = document("AuditLogList");
  auto& items = out["items"].emplace_array();
  for (const NodeView& node : view.nodes) {
    if (node.out) continue;
    auto told = co_await control.audit(ctx, node.id, object());
    if (told) {
      items.push_back(std::move(*told));
      continue;
    }
    object unknown;
    unknown["node"] = to_string(node.id);
    unknown["state"] = "unknown";
    items.push_back(std::move(unknown));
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
    Route{"GET", "cluster", tell_cluster},    Route{"POST", "cluster/init", init},
    Route{"POST", "cluster/tokens", grant_join}, Route{"GET", "nodes", nodes},
    Route{"POST", "nodes/ok-to-stop", ok_to_stop},
    Route{"GET", "drives", drives},           Route{"GET", "ring", tell_ring},
    Route{"GET", "capacity", capacity},       Route{"GET", "repair", repair},
    Route{"GET", "jobs", jobs},               Route{"GET", "jobs/*", job},
    Route{"POST", "jobs/*/pause", pause_job}, Route{"POST", "jobs/*/resume", resume_job},
    Route{"POST", "jobs/*/cancel", cancel_job}, Route{"GET", "scrub", scrub},
    Route{"POST", "scrub", start_scrub},      Route{"POST", "plans", plan},
    Route{"POST", "scrub/deep", start_deep_scrub},
    Route{"GET", "repair/lost", lost_objects}, Route{"GET", "repair/lost/*", lost_objects},
    Route{"GET", "orphans", orphans},         Route{"POST", "orphans", start_orphans},
    Route{"POST", "changes", apply},          Route{"GET", "raft", tell_raft},
    Route{"POST", "raft/transfer", transfer}, Route{"POST", "self/transfer", hand_over, true},
    Route{"GET", "ranges", ranges},           Route{"POST", "ranges/plans", plan_split},
    Route{"POST", "ranges/splits", begin_split}, Route{"GET", "ranges/splits/*", tell_split},
    Route{"POST", "self/drives", local_drive, true}, Route{"GET", "self", self, true},
    Route{"POST", "self/audit", own_audit, true}, Route{"POST", "repair", set_repair},
    Route{"GET", "audit", tell_audit},        Route{"POST", "audit/records", audit_records},
    Route{"POST", "cluster/authority", replace_authority}, Route{"GET", "lifecycle", lifecycle},
    Route{"GET", "cluster/master-key", master_key}, Route{"POST", "cluster/master-key", replace_master_key},
    Route{"POST", "cluster/vault-key/rotate", rotate_vault_key}, Route{"POST", "cluster/vault-key/trim", trim_vault_key},
    Route{"POST", "self/master-key", tell_master_key, true}, Route{"GET", "classes", classes},
};

}  // namespace

std::span<const ClusterRoute> cluster_routes() { return kRoutes; }

}  // namespace gabion::serve
