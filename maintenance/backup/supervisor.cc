#include "maintenance/backup/supervisor.h"

#include <algorithm>

#include "common/log.h"
#include "gateway/upkeep/claims.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/worker.h"

namespace gabion::backup {
namespace {

using gateway::upkeep::Claims;
using gateway::upkeep::Post;

constexpr Duration kWatchInterval = std::chrono::seconds(1);
constexpr Duration kHoldInterval = std::chrono::milliseconds(50);
// For which a node that cannot open the repository leaves a free post to the others.
constexpr Duration kPrecedence = std::chrono::seconds(3);

}  // namespace

void Supervisor::add_to(MetricsRegistry& registry) {
  registry.add("gabion_backups", "Backups of the cluster.", "", count_);
  registry.add("gabion_backups_failing", "Backups that wait after an error, or whose last verification, prune or drill failed.",
               "", failing_);
  // It keeps growing while the records cannot be read.
  registry.add("gabion_backup_lag_seconds", "Age of the oldest change that any backup may lack.", "", [this] {
    const WallMicros oldest = oldest_protected_;
    return oldest == 0 ? 0 : static_cast<double>(seconds_since(oldest, work_.clock.wall()));
  });
  registry.add("gabion_backup_unreadable_versions", "Versions that backups lack because the cluster cannot read them.", "",
               unreadable_);
  registry.add("gabion_backup_drill_age_seconds", "Longest time for which any backup has had no good drill.", "", drill_age_);
  registry.add("gabion_backup_versions_total", "Versions that this node has backed up.", "", work_.versions);
  registry.add("gabion_backup_bytes_total", "Bytes of contents that this node has read for backups.", "", work_.bytes);
}

void Supervisor::measure(const std::vector<Backup>& all) {
  std::uint64_t unreadable = 0, drill_age = 0;
  WallMicros oldest = 0;
  for (const Backup& backup : all) {
    unreadable += backup.status.unreadable_count();
    drill_age = std::max(drill_age, drill_age_seconds(backup, work_.clock.wall()));
    oldest = oldest == 0 ? lag_begin(backup) : std::min(oldest, lag_begin(backup));
  }
  count_.set(static_cast<std::int64_t>(all.size()));
  failing_.set(std::count_if(all.begin(), all.end(), is_failing));
  unreadable_.set(static_cast<std::int64_t>(unreadable));
  drill_age_.set(static_cast<std::int64_t>(drill_age));
  oldest_protected_ = oldest;
}

void Supervisor::start(const Executor& executor) { spawn(executor, gate_, "watch the backups", watch(executor)); }

task<void> Supervisor::stop() {
  *stopping_ = true;
  wake();
  co_await gate_.close();
}

Stopping Supervisor::stopping() const {
  return [flag = stopping_] { return flag->load(); };
}

task<void> Supervisor::watch(Executor executor) {
  for (; !*stopping_; co_await work_.clock.wait(woken_, kWatchInterval)) {
    const auto all = co_await work_.backups.list(lagging(work_.soon()));
    if (!all) continue;
    measure(*all);
    for (const auto& [id, known] : known_) {
      known->erased = std::ranges::none_of(*all, [&](const Backup& backup) { return backup.definition.id() == id; });
    }
    for (const Backup& backup : *all) {
      std::shared_ptr<Known>& known = known_[backup.definition.id()];
      const bool is_new = !known;
      if (is_new) known = std::make_shared<Known>();
      known->backup = backup;
      if (is_new) spawn(executor, gate_, "attend a backup", attend(known));
    }
    std::erase_if(known_, [](const auto& entry) { return entry.second->erased; });
  }
}

task<void> Supervisor::attend(std::shared_ptr<Known> known) {
  Claims claims(work_.metadata, work_.clock, "backup/post/");
  Post post(claims, work_.clock, work_.self, known->backup.definition.id());
  const Definition& definition = known->backup.definition;
  while (!*stopping_ && !known->erased) {
    if (co_await take(*known, claims, post)) {
      if (definition.removed_us() == 0) co_await hold(*known, claims, post);
      if (definition.removed_us() != 0 && !*stopping_) {
        const auto done = co_await dismantle(definition, claims);
        if (done) co_return;
        LOG(warn, "backup", "cannot finish removing a backup, will retry", field("backup", definition.name()),
            field("error", done.error().message));
      }
      co_await post.leave();
    }
    co_await rest(work_.clock, kWatchInterval, stopping());
  }
}

task<bool> Supervisor::take(const Known& known, Claims& claims, Post& post) {
  const Definition definition = known.backup.definition;
  // Any node can remove a backup, as its own node may be gone.
  const bool removed = definition.removed_us() != 0;
  if (!removed && definition.node() != 0 && definition.node() != work_.self) co_return false;
  if (!co_await claims.catch_up(lagging(work_.soon()))) co_return false;
  const Claims::Claim claim = claims.find(definition.id());
  if (!claim.value.empty() && claim.value != std::to_string(work_.self) && !claims.is_given_up(claim)) co_return false;
  if (!removed && definition.node() == 0) {
    const auto reached = co_await work_.backups.open(work_.soon(), definition, stopping());
    if (!reached) co_await rest(work_.clock, kPrecedence, stopping());
  }
  if (*stopping_ || known.erased) co_return false;
  const auto mine = co_await post.is_mine(work_.soon());
  co_return mine.has_value() && mine.value();
}

task<void> Supervisor::hold(const Known& known, Claims& claims, Post& post) {
  const auto current = co_await work_.backups.find(work_.soon(), known.backup.definition.name());
  if (!current || current->definition.id() != known.backup.definition.id()) co_return;
  LOG(info, "backup", "this node runs a backup", field("backup", current->definition.name()));
  Worker worker(work_, *current);
  worker.start(co_await asio::this_coro::executor);
  const Definition& definition = known.backup.definition;
  for (TimePoint renew_at = work_.clock.now(); !*stopping_ && !known.erased; co_await work_.clock.sleep(kHoldInterval)) {
    if (definition.removed_us() != 0 || (definition.node() == 0 && worker.cannot_open())) break;
    worker.hear(definition);
    if (work_.clock.now() < renew_at) continue;
    renew_at = work_.clock.now() + kWatchInterval;
    if (!co_await claims.catch_up(work_.soon())) continue;
    const auto mine = co_await post.is_mine(work_.soon());
    if (mine && !*mine) break;
  }
  co_await worker.stop();
}

task<Result<void>> Supervisor::dismantle(Definition definition, Claims& claims) {
  CO_TRY(const auto buckets, co_await work_.metadata.buckets(work_.soon()));
  for (const metadata::Bucket& bucket : buckets) {
    if (*stopping_) co_return Error(Errc::cancelled, "the node is stopping");
    if (covers(definition, bucket)) CO_CHECK(co_await stop_following(work_, definition, bucket.id()));
  }
  CO_CHECK(co_await work_.backups.erase(work_.soon(), definition));
  LOG(info, "backup", "a backup was removed", field("backup", definition.name()));
  CO_CHECK(co_await claims.catch_up(work_.soon()));
  co_return co_await claims.erase(work_.soon(), definition.id(), claims.find(definition.id()).revision);
}

}  // namespace gabion::backup
