#include "server/jobs/node_notices.h"

#include <algorithm>

#include "maintenance/remotes/places.h"
#include "server/admin/json_texts.h"
#include "server/notices/alarms.h"
#include "server/notices/alarms_api.h"
#include "server/notices/outbox.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kNoticesTick = std::chrono::milliseconds(500), kAlarmCheckMax = std::chrono::seconds(15);
constexpr int kAlarmChecksInDelay = 12;

}  // namespace

void OutageAlarm::report_waiting(Storage& storage, const std::string& reason) {
  const AlarmSettings settings = open_kept_settings(storage.kept_alarm_settings(), storage.secrets().master_key, config_);
  if (destinations_of(settings).empty()) return;
  if (!std::exchange(is_configured_, true)) queue.configure(settings);
  const bool reports = block_on(executor_, reports_outage(announcer.state(), storage.cluster_control(), storage.ask_other_node(),
                                                          clock_, storage.other_nodes()));
  announcer.observe(settings, reports ? observe_outage("a starting node waits for a quorum, so reads and writes fail: " + reason)
                                      : Observation{});
  announcer.submit();
}

task<void> OutageAlarm::stop() {
  courier.stop();
  return queue.stop();
}

struct NodeNotices::Parts {
  explicit Parts(const Needs& given)
      : needs(given),
        setup({needs.config, storage.metadata(), storage.secrets().master_key, needs.people.rng, holds(),
               [this](std::string copy) { return apply_settings(std::move(copy)); }},
              open_kept_settings(storage.kept_alarm_settings(), storage.secrets().master_key, needs.config)),
        alarms({setup, needs.outage.courier, queue, needs.outage.announcer, storage.cluster_control(), storage.ask_other_node(),
                storage.metadata(), clock}),
        outbox({needs.mailbox,
                needs.outage.courier,
                queue,
                needs.people,
                {needs.people.directory, needs.layer, storage.tenancy().limiter()},
                storage.metadata()}),
        api({setup, needs.outage.courier, holds(), clock, !needs.config.web_url.empty(), [this] { return failures(); },
             [this] { follow_settings(); }}) {
    queue.configure(setup.in_force());
    follow_settings();
  }

  remotes::Holds& holds() const { return needs.places.ownership().holds(); }
  Duration check_interval() const { return std::min(delay_of(setup.in_force()) / kAlarmChecksInDelay, kAlarmCheckMax); }

  std::vector<Problem> failures() const {
    std::vector<Problem> out = queue.failures();
    std::ranges::move(alarms.failures(), std::back_inserter(out));
    return out;
  }

  // Whenever the settings have been stored.
  task<void> apply_settings(std::string copy) {
    queue.configure(setup.in_force());
    return storage.keep_alarm_settings(std::move(copy));
  }

  void follow_settings() { needs.mailbox.set_has_mail(setup.in_force().has_mail()); }

  bool leads() const { return storage.cluster_control().leader() == storage.self(); }

  task<Result<void>> check_health() {
    Result<void> outcome = PeriodicCall::skipped();
    if (!checked || clock.now() - *checked >= check_interval()) {
      checked = clock.now();
      outcome = co_await alarms.check();
    }
    co_await alarms.submit();
    co_return outcome;
  }

  task<Result<void>> pass_letters() {
    // Other nodes' changes must arrive before the next request that needs them.
    const auto read = co_await setup.read(lagging({.deadline = clock.now() + kAlarmCheckMax}));
    follow_settings();
    const AlarmSettings settings = setup.in_force();
    const Result<void> reported = co_await report_refusals();
    co_await outbox.store(delay_of(settings));
    if (!leads() || !(std::exchange(had_mail, settings.has_mail()) || settings.has_mail())) {
      queue.update(SendQueue::Source::letters, {});
      co_return read ? reported : read.error();
    }
    Result<void> submitted = co_await outbox.submit(settings);
    if (submitted) submitted = reported;
    if (!settings.has_mail() || clock.now() < next_quota_check) co_return submitted;
    next_quota_check = clock.now() + check_interval();
    CO_CHECK(co_await outbox.watch_quotas());
    co_return submitted;
  }

  task<Result<void>> report_refusals() {
    if (!setup.in_force().has_mail() || clock.now() < next_refusal_check) co_return Result<void>();
    next_refusal_check = clock.now() + check_interval();
    co_return co_await outbox.report_refusals();
  }

  // Stores what waits, and records what has been delivered so that it is not sent again.
  task<void> finish() {
    co_await needs.outage.stop();
    co_await alarms.submit();
    co_await outbox.store(Duration::zero());
    if (leads() && setup.in_force().has_mail()) (void)co_await outbox.submit(setup.in_force());
  }

  const Needs needs;
  Storage& storage = needs.storage;
  Clock& clock = needs.people.clock;
  SendQueue& queue = needs.outage.queue;
  AlarmSetup setup;
  Alarms alarms;
  Outbox outbox;
  AlarmsApi api;
  std::optional<TimePoint> checked;
  TimePoint next_quota_check = TimePoint::min(), next_refusal_check = TimePoint::min();
  bool had_mail = false;
};

NodeNotices::NodeNotices(Needs needs) : parts_(std::make_unique<Parts>(needs)) {
  needs.places.add_source(remotes::Purpose::alarms, [this](Context ctx) { return parts_->setup.places(ctx); });
  needs.storage.add_admin_part(parts_->api);
  needs.people.accounts.set_notices(needs.mailbox);
}

NodeNotices::~NodeNotices() = default;

void NodeNotices::add_to(Services& services, const Executor& executor) {
  services.add({"unsent letters", Phase::front, executor, {}, [this] { return parts_->finish(); }});
  services.add(Phase::front, executor, {"letters", "", 2 * kNoticesTick}, [this](Context) { return parts_->pass_letters(); });
  services.add(Phase::front, executor, {"alarms", "", kNoticesTick}, [this](Context) { return parts_->check_health(); });
  services.at_stop(Phase::front, [this] { parts_->needs.outage.courier.stop(); });
}

task<boost::json::object> NodeNotices::health(Context ctx) {
  AdminRequest request;
  request.method = "GET";
  request.path = "/admin/v1/cluster";
  const auto status = answered_body(co_await parts_->storage.admin_api().answer(ctx, std::move(request)));
  boost::json::object out{{"health", "unknown"}, {"codes", boost::json::array()}};
  if (!status) co_return out;
  out["health"] = status->at("health");
  for (const boost::json::value& item : status->at("problems").get_array()) {
    const Health severity = item.at("severity") == "error" ? Health::error : Health::warn;
    const auto ends = flag_in(item.get_object(), "endsByItself");
    if (!needs_person(severity, ends && *ends ? Ends::by_itself : Ends::by_action)) continue;
    // That one describes how the cluster was built, which a banner on every page cannot change.
    if (item.at("code") != "METADATA_TWO_MEMBERS") out["codes"].get_array().push_back(item.at("code"));
  }
  co_return out;
}

}  // namespace gabion::serve
