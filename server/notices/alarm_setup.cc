#include "server/notices/alarm_setup.h"

#include "maintenance/remotes/alarm_record.h"
#include "server/cluster/home.h"
#include "server/config/config.h"
#include "server/notices/announcer.h"

namespace gabion::serve {
namespace {

using remotes::kAlarmSettingsPurpose;
using remotes::kAlarmSettingsRecord;

// Before there is a quorum, drives are known only by their positions.
remotes::Home configured_home(const Config& config) {
  std::map<std::string, std::string> drives;
  for (const std::string& path : config.drives) drives.emplace(std::to_string(drives.size()), path);
  return read_home(config.cluster_machine_id, drives);
}

Result<AlarmSettings> open_alarm_settings(const SealedAlarmSettings& stored, const MasterKeys& master) {
  AlarmSettings out;
  if (stored.sealed().empty()) return out;
  const auto opened = unwrap(master, stored.sealed(), kAlarmSettingsPurpose);
  if (!opened || !out.ParseFromString(*opened)) return Error(Errc::corrupt, "the settings of alarms cannot be opened");
  return out;
}

bool has_channel(const AlarmSettings& settings) {
  return settings.has_mail() || settings.has_webhook() || !settings.heartbeat_url().empty();
}

remotes::Place alarms_place(const AlarmSettings& settings) {
  remotes::Place out;
  out.purpose = remotes::Purpose::alarms;
  out.name = "alarms";
  out.folder = "places/alarms/";
  out.directory = server_of_url(settings.has_mail()      ? settings.mail().url()
                                : settings.has_webhook() ? settings.webhook().url()
                                                         : settings.heartbeat_url());
  return out;
}

}  // namespace

AlarmSettings open_kept_settings(const std::string& kept, const MasterKeys& master, const Config& config) {
  SealedAlarmSettings copy;
  remotes::Home home;
  if (kept.empty() || !copy.ParseFromString(kept) || !home.ParseFromString(copy.home())) return {};
  if (remotes::is_elsewhere(home, configured_home(config))) return {};
  const auto settings = open_alarm_settings(copy, master);
  return settings ? *settings : AlarmSettings();
}

AlarmSettings AlarmSetup::in_force() const {
  const std::lock_guard lock(mutex_);
  return in_force_;
}

task<Result<AlarmSetup::Record>> AlarmSetup::read_record(Context ctx) {
  CO_TRY(auto found, co_await records_.read<SealedAlarmSettings>(ctx, kAlarmSettingsRecord));
  if (found.empty()) co_return Record();
  CO_TRY(AlarmSettings settings, open_alarm_settings(found.front().value, needs_.master));
  co_return Record{std::move(settings), std::move(found.front().value), found.front().revision};
}

task<Result<AlarmSetup::Stored>> AlarmSetup::read(Context ctx) {
  CO_TRY(Record record, co_await read_record(ctx));
  Stored out{record.settings, {}};
  if (has_channel(out.settings)) {
    CO_TRY(out.held_because, co_await needs_.holds.reason(ctx, alarms_place(out.settings)));
  }
  if (!out.held_because.empty()) record = Record();
  {
    const std::lock_guard lock(mutex_);
    in_force_ = std::move(record.settings);
    if (std::exchange(kept_, record.stored.sealed()) == record.stored.sealed()) co_return out;
  }
  if (!record.stored.sealed().empty()) record.stored.set_home(configured_home(needs_.config).SerializeAsString());
  co_await needs_.keep(record.stored.SerializeAsString());
  co_return out;
}

task<Result<void>> AlarmSetup::change(Context ctx, Edit edit) {
  CO_TRY(Record record, co_await read_record(ctx));
  CO_CHECK(edit(record.settings));
  const std::string encoded = record.settings.SerializeAsString();
  if (encoded.empty()) {
    if (record.revision != 0) CO_CHECK(co_await records_.erase(ctx, kAlarmSettingsRecord, record.revision));
  } else {
    record.stored.set_sealed(wrap(needs_.master, as_bytes(encoded), kAlarmSettingsPurpose, needs_.rng));
    CO_CHECK(co_await records_.replace(ctx, kAlarmSettingsRecord, record.revision, record.stored.SerializeAsString()));
  }
  CO_CHECK(co_await read(ctx));
  co_return Result<void>();
}

task<Result<std::vector<remotes::Place>>> AlarmSetup::places(Context ctx) {
  CO_TRY(const Record record, co_await read_record(ctx));
  co_return has_channel(record.settings) ? std::vector{alarms_place(record.settings)} : std::vector<remotes::Place>();
}

}  // namespace gabion::serve
