#include <algorithm>

#include "maintenance/backup/restore/capture.h"
#include "maintenance/backup/restore/lost_revocations.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/backup/supervisor.h"
#include "maintenance/remotes/places.h"
#include "server/admin/backup/backups_api.h"
#include "server/config/machine.h"
#include "server/jobs/jobs.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kBackupLanesMax = 4;
constexpr std::size_t kBudgetPerBackupLane = 512 * MiB;  // a lane needs up to 270 MiB beside the budget

auto snapshots_of(Storage& storage, remotes::Remotes& remotes, Clock& clock) {
  const backup::restore::Capture::Needs needs{storage.metadata(), storage.data(), remotes, storage.secrets().master_key, clock};
  return [needs](const backup::Definition& definition) -> backup::Snapshots {
    const auto capture = std::make_shared<backup::restore::Capture>(needs, definition.tenant(), definition.bucket());
    return [capture](Context ctx) { return capture->snapshot(ctx); };
  };
}

// A directory that hangs holds up only its own backups.
class DirectoryThreads {
 public:
  Executor of(const std::string& directory) {
    const std::lock_guard lock(mutex_);
    return pools_.try_emplace(directory, kBackupThreads).first->second.get_executor();
  }

 private:
  std::mutex mutex_;
  std::map<std::string, asio::thread_pool> pools_;  // guarded by mutex_
};

}  // namespace

backup::Backups& add_backup(Storage& storage, Services& services, remotes::Remotes& remotes, const Executor& blocking) {
  const Config& config = storage.config();
  Clock& clock = storage.clock();
  const std::chrono::seconds interval(config.backup_interval_seconds);
  const auto threads_of = std::bind_front(&DirectoryThreads::of, &services.make<DirectoryThreads>());
  auto& backups = services.make<backup::Backups>(
      backup::Backups::Needs{storage.metadata(), remotes, storage.secrets().master_key, clock, storage.rng(), blocking,
                             scale_to_memory(config, repository::Tuning().pack_bytes), threads_of});
  const auto& restoring = services.make<backup::restore::Services>(restore_services(storage, remotes, backups, blocking, {}));
  auto& supervisor = services.make<backup::Supervisor>(backup::Work{
      backups, storage.metadata(), storage.blocks(), storage.keys(), clock, static_cast<std::uint32_t>(storage.self()), interval,
      std::clamp<std::size_t>(storage.memory().capacity() / kBudgetPerBackupLane, 1, kBackupLanesMax),
      snapshots_of(storage, remotes, clock), backup::restore::redact_snapshot, services.make<Counter>(), services.make<Counter>(),
      std::bind_front(backup::restore::repeat_revocations, std::cref(restoring))});
  supervisor.add_to(storage.registry());
  storage.add_admin_part(services.make<BackupsApi>(BackupsApi::Needs{
      backups, storage.metadata(), storage.keys(), storage.tenancy().accounts(), storage.tenancy().directory(), clock,
      storage.self(), storage.ask_other_node(), interval, config.drives, [&supervisor] { supervisor.runner().wake(); }}));
  remotes.places().add_source(remotes::Purpose::backup, [&backups](Context ctx) { return backups.list_places(ctx); });
  services.add(Phase::front, services.make<IoThread>("backup", kMovingNiceness).executor(), supervisor.runner());
  // Nothing waits for its turn any more.
  services.at_stop(Phase::front, [&storage] { storage.blocks().core().pace.set_rate(gateway::data::Pace::kFullSpeed); });
  return backups;
}

}  // namespace gabion::serve
