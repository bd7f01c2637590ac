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

void OutageAlarm::report_waiting(const Executor& executor, Storage& storage, const std::string& reason) {
  const AlarmSettings settings = open_kept_settings(storage.kept_alarm_settings(), storage.secrets().master_key, config_);
  if (destinations_of(settings).empty()) return;
  const bool reports = block_on(
      executor, reports_outage(announcer, storage.cluster_control(), storage.ask_other_node(), clock_, storage.other_nodes()));
  announcer.observe(settings, reports ? observe_outage("a starting node waits for a quorum, so reads and writes fail: " + reason)
                                      : Observation{});
  block_on(executor, announcer.deliver(settings));
}

struct NodeNotices::Parts {
  explicit Parts(const Needs& given)
      : needs(given),
        setup({needs.config, storage.metadata(), storage.secrets().master_key, needs.people.rng, holds(),
               [this](std::string copy) { return storage.keep_alarm_settings(std::move(copy)); }},
              open_kept_settings(storage.kept_alarm_settings(), storage.secrets().master_key, needs.config)),
        alarms({setup, needs.outage.courier, needs.outage.announcer, storage.cluster_control(), storage.ask_other_node(),
                storage.metadata(), clock}),
        outbox({needs.mailbox,
                needs.outage.courier,
                needs.people,
                {needs.people.directory, needs.layer, storage.tenancy().limiter()},
                storage.metadata()}),
        api({setup, needs.outage.courier, storage.metadata(), holds(), clock, !needs.config.web_url.empty(),
             [this] { return failures(); }, [this] { follow_settings(); }}) {
    follow_settings();
  }

  remotes::Holds& holds() const { return needs.places.ownership().holds(); }
  Duration check_interval() const { return std::min(delay_of(setup.in_force()) / kAlarmChecksInDelay, kAlarmCheckMax); }

  std::vector<Problem> failures() const {
    std::vector<Problem> out = alarms.failures();
    std::ranges::move(outbox.failures(), std::back_inserter(out));
    return out;
  }

  void follow_settings() { needs.mailbox.set_has_mail(setup.in_force().has_mail()); }

  task<Result<void>> check_health() {
    if (checked && clock.now() - *checked < check_interval()) co_return PeriodicCall::skipped();
    checked = clock.now();
    co_return co_await alarms.check();
  }

  task<Result<void>> pass_letters() {
    // Other nodes' changes must arrive before the next request that needs them.
    const auto read = co_await setup.read(lagging({.deadline = clock.now() + kAlarmCheckMax}));
    follow_settings();
    const AlarmSettings settings = setup.in_force();
    co_await outbox.store(delay_of(settings));
    const bool leads = storage.cluster_control().leader() == storage.self();
    if (!leads || !(std::exchange(had_mail, settings.has_mail()) || settings.has_mail()))
      co_return read ? Result<void>() : read.error();
    const Result<void> delivered = co_await outbox.deliver(settings);
    if (!settings.has_mail() || clock.now() < next_quota_check) co_return delivered;
    next_quota_check = clock.now() + check_interval();
    CO_CHECK(co_await outbox.watch_quotas());
    co_return delivered;
  }

  const Needs needs;
  Storage& storage = needs.storage;
  Clock& clock = needs.people.clock;
  AlarmSetup setup;
  Alarms alarms;
  Outbox outbox;
  AlarmsApi api;
  std::optional<TimePoint> checked;
  TimePoint next_quota_check = TimePoint::min();
  bool had_mail = false;
};

NodeNotices::NodeNotices(Needs needs) : parts_(std::make_unique<Parts>(needs)) {
  needs.places.add_source(remotes::Purpose::alarms, [this](Context ctx) { return parts_->setup.places(ctx); });
  needs.storage.add_admin_part(parts_->api);
}

NodeNotices::~NodeNotices() = default;

void NodeNotices::add_to(Services& services, const Executor& executor) {
  services.add({"unsent letters", Phase::front, executor, {}, [this] { return parts_->outbox.store(Duration::zero()); }});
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
