#include "server/admin/cluster/upgrade_api.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

#include "common/async.h"
#include "common/log.h"
#include "metadata/cluster/level_change.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

constexpr Duration kSurveyTime = std::chrono::seconds(5);

}  // namespace

void describe_program(boost::json::object& self) {
  self["program"] = GABION_VERSION;
  self["levelMax"] = metadata::kNewestLevel;
}

AdminRoutes UpgradeApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kGetUpgrade), run, {Callers::clients}},
          {operation_of(doc::kFinishUpgrade), run, {Callers::clients}}};
}

AdminResult UpgradeApi::answer(AdminCall call) {
  CO_TRY(Survey found, co_await survey(call.ctx));
  if (call.sent.method == "GET") co_return status(found);
  co_return co_await finish(call.ctx, std::move(found));
}

// A node that does not answer is reported as down.
task<UpgradeApi::NodeProgram> UpgradeApi::program_of(Context ctx, NodeId node) {
  NodeProgram out;
  out.node = node;
  boost::json::object self;
  if (node == control_.self()) {
    describe_program(self);
  } else {
    AdminRequest request;
    request.method = "GET";
    request.path = "/admin/v1/self";
    const auto answered = co_await ask_(ctx, node, std::move(request));
    if (!answered || answered->status != 200) co_return out;
    boost::system::error_code code;
    const auto parsed = boost::json::parse(answered->body, code);
    if (code || !parsed.is_object()) co_return out;
    self = parsed.get_object();
  }
  out.up = true;
  out.program = text_or_none(self, "program");
  if (const auto* level = self.if_contains("levelMax")) {
    boost::system::error_code code;
    out.level_max = level->to_number<metadata::Level>(code);
  }
  co_return out;
}

task<Result<UpgradeApi::Survey>> UpgradeApi::survey(Context ctx) {
  CO_TRY(const auto current, co_await metadata_.cluster_state(ctx));
  ctx.deadline = std::min(ctx.deadline, clock_.now() + kSurveyTime);
  std::vector<task<NodeProgram>> asked;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (!node.out()) asked.push_back(program_of(ctx, NodeId{node.id()}));
  }
  Survey out;
  out.level = current.state.level();
  out.nodes = co_await gather(std::move(asked));
  co_return out;
}

std::string UpgradeApi::obstacle(const Survey& survey) {
  std::vector<std::string> reasons;
  for (const NodeProgram& node : survey.nodes) {
    if (!node.up) {
      reasons.push_back(fmt::format("{0} does not answer: start it; if it is permanently lost: gabion admin node give-up {0}",
                                    to_string(node.node)));
    } else if (node.level_max < metadata::kNewestLevel) {
      reasons.push_back(fmt::format("{} runs {}, which supports level {} at most: upgrade it", to_string(node.node), node.program,
                                    node.level_max));
    }
  }
  return fmt::format("{}", fmt::join(reasons, "; "));
}

boost::json::object UpgradeApi::status(const Survey& survey) {
  const bool pending = survey.level < metadata::kNewestLevel;
  const std::string blocked = pending ? obstacle(survey) : std::string();
  doc::Upgrade out;
  out.level = survey.level;
  out.newest_level = metadata::kNewestLevel;
  out.can_finish = pending && blocked.empty();
  out.blocked_by = blocked;
  for (const NodeProgram& node : survey.nodes) {
    doc::NodeProgram& item = out.nodes.emplace_back();
    item.name = to_string(node.node);
    item.up = node.up;
    if (!node.up) continue;
    item.program.value = node.program;
    item.level_max.value = node.level_max;
  }
  return doc::write(out);
}

task<Result<boost::json::object>> UpgradeApi::finish(Context ctx, Survey survey) {
  if (survey.level >= metadata::kNewestLevel) co_return status(survey);
  if (const std::string blocked = obstacle(survey); !blocked.empty()) {
    co_return Error(Errc::denied, "the upgrade cannot be finished: " + blocked);
  }
  if (const auto raised = co_await metadata::cluster::raise_level(metadata_, ctx, metadata::kNewestLevel); !raised) {
    co_return raised.error().within(
        "some metadata groups may have the new level already, so do not go back to the old "
        "program; run this command again");
  }
  LOG(info, "cluster", "the upgrade is finished", field("featureLevel", metadata::kNewestLevel));
  survey.level = metadata::kNewestLevel;
  co_return status(survey);
}

}  // namespace gabion::serve
