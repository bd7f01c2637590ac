#include "server/notices/alarms.h"

#include <algorithm>

#include "common/async.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

constexpr Duration kAlarmStepTime = std::chrono::seconds(10), kAlarmPeerTime = std::chrono::seconds(2);

Observation observe_without_view(const Error& error) {
  return {.problems = {{Health::warn, "STATUS_INCOMPLETE", "the leader cannot tell the cluster's health: " + error.message,
                        "see: gabion admin cluster status"}},
          .unknown = {""},
          .safety = "The risk to data is not known."};
}

}  // namespace

Observation observe_outage(std::string reason) {
  return {.problems = {{Health::error, "NO_LEADER", std::move(reason), "bring back the nodes or drives that are down"}},
          .data_at_risk = true,
          .safety = "Data cannot be read or written through this node. It returns with the nodes, if their drives are intact."};
}

task<bool> reports_outage(const AlarmState& outage, const ClusterControl& control, AskNode ask, Clock& clock,
                          std::vector<NodeId> nodes) {
  const auto is_open = [](const Alarm& alarm) { return alarm.count() != 0; };
  if (std::ranges::any_of(outage.alarms(), is_open)) co_return true;
  std::erase(nodes, control.self());
  AdminRequest request;
  request.method = "GET";
  request.path = "/admin/v1/self/quorum";
  std::vector<task<Result<AdminAnswer>>> asked;
  asked.reserve(nodes.size());
  for (const NodeId node : nodes) asked.push_back(ask({.deadline = clock.now() + kAlarmPeerTime}, node, request));
  const auto answers = co_await gather(std::move(asked));
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!answers[i]) continue;
    const auto body = answered_body(*answers[i]);
    if (!body) continue;  // the call failed, so that node may not report the outage
    const auto started = unsigned_in(*body, "startedMicros", 0);
    const auto has_quorum = flag_in(*body, "hasQuorum");
    if (!started || !has_quorum) continue;
    if (*has_quorum || std::pair(*started, nodes[i]) < std::pair(control.started(), control.self())) co_return false;
  }
  co_return true;
}

Context Alarms::soon() const { return {.deadline = needs_.clock.now() + kAlarmStepTime}; }

std::vector<Problem> Alarms::failures() const {
  const std::lock_guard lock(mutex_);
  if (beat_error_.empty()) return {};
  return {{Health::warn, "HEARTBEAT_FAILING", "the heartbeat does not arrive: " + beat_error_,
           "remove the cause, or correct the URL: gabion admin alarm heartbeat"}};
}

void Alarms::set_beat_error(std::string error) {
  const std::lock_guard lock(mutex_);
  beat_error_ = std::move(error);
}

task<void> Alarms::submit() {
  needs_.outage.submit();
  if (!cluster_) co_return;
  cluster_->submit();
  if (needs_.control.leader() == needs_.control.self()) co_await save();
}

task<Result<void>> Alarms::check() {
  const auto checked = co_await check_with_quorum();
  const AlarmSettings settings = needs_.setup.in_force();
  Observation seen{.problems = {}, .safety = "Data can be read and written again."};
  if (!checked && !destinations_of(settings).empty() &&
      co_await reports_outage(needs_.outage.state(), needs_.control, needs_.ask, needs_.clock, nodes_)) {
    std::string reason = "the cluster's metadata cannot be read: " + checked.error().message;
    if (needs_.control.leader() == NodeId{}) reason = co_await needs_.control.why_no_leader(soon());
    seen = observe_outage(std::move(reason));
  }
  needs_.outage.observe(settings, seen);
  co_return checked;
}

task<Result<void>> Alarms::check_with_quorum() {
  const bool leads = needs_.control.leader() == needs_.control.self();
  if (!leads) cluster_.reset();
  CO_CHECK(co_await needs_.setup.read(soon()));
  const AlarmSettings settings = needs_.setup.in_force();
  if (settings.heartbeat_url().empty() || !leads) set_beat_error("");
  if (settings.ByteSizeLong() == 0 && !cluster_) co_return Result<void>();
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(soon()));
  nodes_.clear();
  for (const metadata::NodeInfo& node : current.state.nodes()) nodes_.push_back(NodeId{node.id()});
  if (leads) co_return co_await report_health(settings);
  co_return Result<void>();
}

task<Result<void>> Alarms::report_health(AlarmSettings settings) {
  if (!cluster_) {
    CO_TRY(const auto found, co_await records_.read<AlarmState>(soon(), kRecord));
    const AlarmState state = found.empty() ? AlarmState() : found.front().value;
    saved_ = state.SerializeAsString();
    cluster_.emplace(needs_.courier, needs_.queue, SendQueue::Source::health, needs_.clock, state);
  }
  const auto view = co_await needs_.control.view(soon());
  cluster_->observe(settings, view ? observe_health(*view) : observe_without_view(view.error()));
  co_await save();
  cluster_->submit();
  co_await beat(settings);
  if (settings.ByteSizeLong() == 0) cluster_.reset();
  co_return Result<void>();
}

// If this fails, the next leader may repeat a message.
task<void> Alarms::save() {
  std::string encoded = cluster_->state().SerializeAsString();
  if (encoded != saved_ && co_await records_.write(soon(), kRecord, encoded)) saved_ = std::move(encoded);
}

task<void> Alarms::beat(AlarmSettings settings) {
  if (settings.heartbeat_url().empty() || needs_.clock.now() < next_beat_) co_return;
  next_beat_ = needs_.clock.now() + std::min<Duration>(delay_of(settings) / 4, std::chrono::seconds(45));
  const auto sent = co_await needs_.courier.send_heartbeat(settings.heartbeat_url());
  set_beat_error(sent ? "" : sent.error().message);
}

}  // namespace gabion::serve
