#include "server/admin/health/lasting_alarms.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "server/admin/cluster_view.h"
#include "server/admin/health/health_documents.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace {

using gateway::data::NodeAlarms;

constexpr const char* kAlarmRecords = "health/alarms/";
constexpr Duration kAlarmPoll = std::chrono::seconds(1);
constexpr Duration kAlarmRecordTime = std::chrono::seconds(3);

}  // namespace

LastingAlarms::LastingAlarms(Needs needs)
    : Periodic(needs.clock, {"lasting-alarms", "", kAlarmPoll}), needs_(std::move(needs)), records_(needs_.metadata.follower()) {}

task<void> LastingAlarms::stop() {
  co_await Periodic::stop();
  note_outcome(co_await step({}));
}

// After a failure the next cycle tries again. A commit of unknown outcome may thus count twice, which hides nothing.
task<Result<void>> LastingAlarms::step(Context) {
  const NodeAlarms now = needs_.counted();
  const std::uint64_t audit = now.audit_lost() - recorded_.audit_lost(), rows = now.foreign_rows() - recorded_.foreign_rows();
  if (audit == 0 && rows == 0) co_return Result<void>();
  const Context ctx{.deadline = needs_.clock.now() + kAlarmRecordTime};
  const std::string key = fmt::format("{}{:010}", kAlarmRecords, now.node());
  CO_TRY(const auto stored, co_await records_.read<NodeAlarms>(ctx, key));
  NodeAlarms sum = stored.empty() ? NodeAlarms() : stored.front().value;
  sum.set_node(now.node());
  sum.set_audit_lost(sum.audit_lost() + audit);
  sum.set_foreign_rows(sum.foreign_rows() + rows);
  CO_CHECK(co_await records_.replace(ctx, key, stored.empty() ? 0 : stored.front().revision, sum.SerializeAsString()));
  recorded_ = now;
  co_return Result<void>();
}

AdminRoutes LastingAlarms::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kAcknowledgeProblem), run, {.is_strict = true}}};
}

AdminResult LastingAlarms::answer(AdminCall call) {
  CO_TRY(const auto given, read_request<doc::AcknowledgeRequest>(call.body));
  if (std::ranges::count(doc::kLastingCodes, given.code) == 0) {
    co_return Error(Errc::invalid, fmt::format("only {} can be acknowledged; every other problem ends with its cause",
                                               fmt::join(doc::kLastingCodes, ", ")));
  }
  CO_TRY(const bool ended, co_await needs_.parts.acknowledge(call.ctx, given.code));
  co_return doc::write(doc::Acknowledged{ended});
}

task<Result<void>> LastingAlarms::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto stored, co_await records_.read<NodeAlarms>(ctx, kAlarmRecords));
  for (NodeView& node : view.nodes) {
    const auto own = std::ranges::find(stored, node.id, [](const auto& each) { return NodeId{each.value.node()}; });
    if (own == stored.end()) continue;  // the heartbeat stands until the node has recorded it
    node.audit_lost = own->value.audit_lost();
    node.foreign_rows = own->value.foreign_rows();
  }
  co_return Result<void>();
}

task<Result<bool>> LastingAlarms::acknowledge(Context ctx, std::string code) {
  const bool is_audit = code == "AUDIT_LOST";
  if (!is_audit && code != "METADATA_MISMATCH") co_return false;
  CO_TRY(auto stored, co_await records_.read<NodeAlarms>(ctx, kAlarmRecords));
  bool any = false;
  for (auto& [key, revision, alarms] : stored) {
    if ((is_audit ? alarms.audit_lost() : alarms.foreign_rows()) == 0) continue;
    is_audit ? alarms.clear_audit_lost() : alarms.clear_foreign_rows();
    CO_CHECK(co_await records_.replace(ctx, key, revision, alarms.SerializeAsString()));
    any = true;
  }
  co_return any;
}

}  // namespace gabion::serve
