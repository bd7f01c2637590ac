#include "server/admin/health/doctor_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/async.h"
#include "maintenance/backup/backups.h"
#include "maintenance/remotes/places.h"
#include "metadata/level.h"
#include "server/admin/backup/places_api.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kDoctorPath = "/admin/v1/doctor";
constexpr std::string_view kNodeSetupPath = "/admin/v1/doctor/node";
constexpr Duration kPlaceProbeTime = std::chrono::seconds(5);
constexpr Duration kNodeSetupTime = std::chrono::seconds(5);
constexpr Duration kUploadSurveyTime = std::chrono::seconds(5);
constexpr std::uint64_t kIdleUploadDays = 7;

}  // namespace

doc::NodeSetup DoctorApi::own_setup() const {
  doc::NodeSetup setup = needs_.setup();
  setup.node = to_string(needs_.control.self());
  setup.time_micros = needs_.clock.wall();
  setup.level_max = metadata::kNewestLevel;
  setup.temporary_backup_directories = needs_.backups.temporary_directories();
  return setup;
}

task<SurveyedNode> DoctorApi::survey_node(Context ctx, NodeId node) {
  SurveyedNode out;
  out.id = node;
  if (node == needs_.control.self()) {
    out.setup = own_setup();
    co_return out;
  }
  AdminRequest request;
  request.method = "GET";
  request.path = kNodeSetupPath;
  const WallMicros sent = needs_.clock.wall();
  const auto answered = co_await needs_.ask(ctx, node, std::move(request));
  const WallMicros received = std::max(sent, needs_.clock.wall());
  if (!answered) co_return out;
  const auto body = answered_body(*answered);
  if (!body) co_return out;
  doc::NodeSetup setup;
  // A missing member is an error: its default could pass a check.
  if (!doc::Reader(doc::Reading::exact).read_members(*body, setup)) co_return out;
  out.setup = setup;
  // The node read its clock at some moment between the two readings here.
  out.clock_offset = static_cast<std::int64_t>(setup.time_micros - std::clamp<WallMicros>(setup.time_micros, sent, received));
  co_return out;
}

task<Result<boost::json::object>> DoctorApi::ask_leader(Context ctx, NodeId leader) {
  AdminRequest request;
  request.method = "GET";
  request.path = kDoctorPath;
  request.body = R"({"forwarded":true})";
  CO_TRY(const AdminAnswer answered, co_await needs_.ask(ctx, leader, std::move(request)));
  if (answered.status != 404) co_return answered_body(answered);
  co_return Error(Errc::unavailable, fmt::format("the leader {} is still starting", to_string(leader)));
}

task<Result<boost::json::object>> DoctorApi::check_cluster(Context ctx) {
  ClusterSurvey survey;
  // A place that does not answer is reported by its service.
  CO_CHECK(co_await probe_places(needs_.backups.places(), ctx, kPlaceProbeTime));
  CO_TRY(survey.view, co_await needs_.control.confirmed_view(ctx));
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(ctx));
  CO_TRY(const auto missing, co_await missing_classes(needs_.metadata, needs_.tenants, ctx, current.state));
  survey.view.reported.insert(survey.view.reported.end(), missing.begin(), missing.end());
  CO_TRY(const auto doubtful, co_await doubtful_places(needs_.backups.places(), ctx));
  survey.view.reported.insert(survey.view.reported.end(), doubtful.begin(), doubtful.end());
  if (const auto backups = co_await needs_.backups.list(ctx)) {
    survey.backups.emplace();
    for (const backup::Backup& each : *backups) {
      const backup::Definition& definition = each.definition;
      if (definition.removed_us() != 0 || definition.read_only()) continue;
      const bool whole_cluster = definition.tenant().empty() && definition.bucket().empty();
      CO_TRY(std::string tier, co_await needs_.backups.places().tier_beside(ctx, backup::place_of(definition)));
      survey.backups->push_back(
          {definition.name(), whole_cluster, each.status.protected_until_us() != 0, std::move(tier), definition.directory()});
    }
  }
  Context brief = ctx;
  brief.deadline = std::min(ctx.deadline, needs_.clock.now() + kUploadSurveyTime);
  survey.uploads = co_await survey_uploads(needs_.metadata, needs_.clock, brief, kIdleUploadDays * needs_.day_seconds);
  ctx.deadline = std::min(ctx.deadline, needs_.clock.now() + kNodeSetupTime);
  std::vector<task<SurveyedNode>> asked;
  asked.reserve(survey.view.nodes.size());
  for (const NodeView& node : survey.view.nodes) asked.push_back(survey_node(ctx, node.id));
  survey.nodes = co_await gather(std::move(asked));
  doc::Checklist out;
  out.items = evaluate_checklist(survey);
  out.time_micros = needs_.clock.wall();
  co_return doc::write(out);
}

AdminRoutes DoctorApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kCheckCluster), run}, {operation_of(doc::kGetNodeSetup), run}};
}

AdminResult DoctorApi::answer(AdminCall call) {
  if (call.sent.path == kNodeSetupPath) co_return doc::write(own_setup());
  const NodeId leader = needs_.control.leader();
  if (leader == needs_.control.self()) co_return co_await check_cluster(call.ctx);
  if (call.body.contains("forwarded")) co_return Error(Errc::unavailable, "the leader has changed; try again");
  if (leader != NodeId{}) co_return co_await ask_leader(call.ctx, leader);
  std::string reason = co_await needs_.control.why_no_leader(call.ctx);
  co_return Error(Errc::unavailable, std::move(reason));
}

}  // namespace gabion::serve
