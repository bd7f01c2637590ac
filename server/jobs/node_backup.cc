#include "server/jobs/node_backup.h"

#include <algorithm>

#include "maintenance/backup/restore/capture.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "server/config/machine.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kBackupThreads = 4;
constexpr std::size_t kBackupLanesMax = 4;
constexpr std::size_t kBudgetPerBackupLane = 512 * MiB;  // a lane needs up to 270 MiB beside the budget

auto snapshots_of(Storage& storage, remotes::Remotes& remotes, Clock& clock) {
  const backup::restore::Capture::Needs needs{storage.metadata(), storage.data(), remotes, storage.secrets().master_key, clock};
  return [needs](const backup::Definition& definition) -> backup::Snapshots {
    const auto capture = std::make_shared<backup::restore::Capture>(needs, definition.tenant(), definition.bucket());
    return [capture](Context ctx) { return capture->snapshot(ctx); };
  };
}

}  // namespace

NodeBackup::NodeBackup(const Config& config, Storage& storage, remotes::Remotes& remotes, Clock& clock, Rng& rng,
                       MetricsRegistry& registry)
    : pace_(storage.blocks().core().pace),
      blocking_(kBackupThreads),
      backups_({storage.metadata(), remotes, storage.secrets().master_key, clock, rng, blocking_.get_executor(),
                scale_to_memory(config, repository::Tuning().pack_bytes),
                [this](const std::string& directory) { return threads_of(directory); }}),
      supervisor_({backups_, storage.metadata(), storage.blocks(), storage.keys(), clock,
                   static_cast<std::uint32_t>(storage.self()), std::chrono::seconds(config.backup_interval_seconds),
                   std::clamp<std::size_t>(storage.memory().capacity() / kBudgetPerBackupLane, 1, kBackupLanesMax),
                   snapshots_of(storage, remotes, clock), backup::restore::redact_snapshot, versions_, bytes_}),
      api_({backups_, storage.metadata(), storage.keys(), storage.tenancy().accounts(), storage.tenancy().directory(), clock,
            storage.self(), storage.ask_other_node(), std::chrono::seconds(config.backup_interval_seconds), config.drives,
            [this] { supervisor_.runner().wake(); }}),
      thread_("backup", kMovingNiceness) {
  supervisor_.add_to(registry);
  storage.add_admin_part(api_);
  remotes.places().add_source(remotes::Purpose::backup, [this](Context ctx) { return backups_.list_places(ctx); });
}

Executor NodeBackup::threads_of(const std::string& directory) {
  const std::lock_guard lock(mutex_);
  return directories_.try_emplace(directory, kBackupThreads).first->second.get_executor();
}

void NodeBackup::add_to(Services& services) {
  services.add(Phase::front, thread_.executor(), supervisor_.runner());
  services.at_stop(Phase::front, [this] { pace_.set_rate(gateway::data::Pace::kFullSpeed); });  // nothing waits for its turn
}

}  // namespace gabion::serve
