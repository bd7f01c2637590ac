#include "server/admin/backup/backups_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "common/exact_date.h"
#include "common/text.h"
#include "gateway/data/keys/keys.h"
#include "gateway/objects/names.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/purges.h"
#include "maintenance/backup/repository/care.h"
#include "server/admin/backup/backup_call.h"
#include "server/admin/backup/backup_definitions.h"
#include "server/admin/backup/backup_documents.h"
#include "server/admin/backup/backup_health.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

using boost::json::object;

constexpr std::size_t kPurgesShown = 100;
// A prune runs daily, and deletes files a day after it has found them unused.
constexpr WallMicros kPruneDelay = 3 * 86400 * 1'000'000ull;

// --- What is shown ---

task<Result<doc::Backup>> backup_with_purges(BackupCall& call, const backup::Backup& backup) {
  doc::Backup out = backup_json(backup, call.needs.clock.wall());
  CO_TRY(auto purges, co_await call.needs.backups.purges(call.ctx, backup.definition.repository()));
  std::sort(purges.begin(), purges.end(), [](const auto& a, const auto& b) { return a.finished_us() > b.finished_us(); });
  for (const backup::Outcome& purge : purges) {
    if (auto shown = outcome_json(purge); shown && out.purges.size() < kPurgesShown) out.purges.push_back(*std::move(shown));
  }
  co_return out;
}

task<Result<doc::BackupList>> list_backups(BackupCall& call) {
  CO_TRY(const auto all, co_await call.needs.backups.list(call.ctx));
  doc::BackupList out;
  for (const backup::Backup& backup : all) {
    CO_TRY(doc::Backup item, co_await backup_with_purges(call, backup));
    out.items.push_back(std::move(item));
  }
  co_return out;
}

task<Result<doc::Backup>> show_backup(BackupCall& call) {
  CO_TRY(const backup::Backup backup, co_await call.needs.backups.find(call.ctx, call.name));
  co_return co_await backup_with_purges(call, backup);
}

doc::RestorePointList points_json(const backup::Backup& backup, std::vector<repository::SavedBucket> saved) {
  saved = repository::with_former_buckets(std::move(saved));
  const auto rank = [](const repository::SavedBucket& one) {
    return std::tuple(one.info.bucket().owner(), one.info.bucket().name(), one.info.bucket().created_us());
  };
  std::sort(saved.begin(), saved.end(), [&rank](const auto& a, const auto& b) { return rank(a) < rank(b); });
  doc::RestorePointList out;
  for (repository::SavedBucket& one : saved) {
    const bool deleted = one.info.deleted_us() != 0;
    // The repository hears of an idle bucket only once a day.
    if (!deleted && !one.points.empty() && one.problem.empty()) {
      one.points.back().set_to_us(std::max(one.points.back().to_us(), backup.status.protected_until_us()));
    }
    for (const repository::Interval& interval : one.points) {
      out.items.push_back({one.info.bucket().owner(), std::string(gateway::objects::name_in_tenant(one.info.bucket().name())),
                           exact_date(interval.from_us()), exact_date(interval.to_us()), deleted});
    }
  }
  return out;
}

task<Result<object>> show_points(BackupCall& call) {
  CO_TRY(const backup::Backup backup, co_await call.needs.backups.find(call.ctx, call.name));
  const NodeId bound{backup.definition.node()}, worker{backup.status.node()};
  if (bound != NodeId{} && bound != call.needs.self) co_return co_await call.send_to(bound);
  const auto repository = co_await call.needs.backups.open(call.ctx, backup.definition);
  if (!repository && worker != NodeId{} && worker != call.needs.self) co_return co_await call.send_to(worker);
  if (!repository) co_return repository.error();
  CO_TRY(auto saved, co_await repository->buckets());
  co_return doc::write(points_json(backup, std::move(saved)));
}

// --- Requests to the worker ---

task<Result<doc::BackupTicket>> flush_backup(BackupCall& call) {
  const backup::Backups::Edit ask = [](backup::Definition& one) { one.set_flushes_wanted(one.flushes_wanted() + 1); };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return doc::BackupTicket{call.name, changed.flushes_wanted()};
}

task<Result<doc::BackupTicket>> eject_backup(BackupCall& call) {
  CO_TRY(const backup::Backup found, co_await call.own());
  if (!found.definition.remote().empty()) co_return Error(Errc::invalid, "only a backup to a directory has a drive to eject");
  const backup::Backups::Edit ask = [](backup::Definition& one) {
    one.set_flushes_wanted(one.flushes_wanted() + 1);
    one.set_ejecting_flush(one.flushes_wanted());
  };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return doc::BackupTicket{call.name, changed.flushes_wanted()};
}

task<Result<doc::BackupTicket>> verify_backup(BackupCall& call, doc::BackupVerifyRequest given) {
  const double percent = given.read_percent.value_or(0);
  if (percent < 0 || percent > 100) co_return Error(Errc::invalid, "\"readPercent\" must be a number from 0 to 100");
  const bool accepts = given.accept_loss == true;
  CO_CHECK(co_await call.own());
  CO_TRY(const std::uint64_t number, co_await call.needs.backups.ask_to_verify(call.ctx, call.name, percent / 100, accepts));
  call.needs.changed();
  co_return doc::BackupTicket{call.name, number};
}

task<Result<doc::BackupTicket>> prune_backup(BackupCall& call) {
  const backup::Backups::Edit ask = [](backup::Definition& one) { one.set_prunes_wanted(one.prunes_wanted() + 1); };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return doc::BackupTicket{call.name, changed.prunes_wanted()};
}

task<Result<doc::BackupTicket>> purge_backup(BackupCall& call, doc::BackupPurgeRequest given) {
  CO_TRY(const gateway::data::Destruction what, co_await backup::find_order(call.ctx, call.needs.keys, given.order));
  if (what.removed_us() == 0) co_return Error(Errc::conflict, "the destruction is still under way; purge when it is done");
  CO_TRY(const backup::Backup found, co_await call.own());
  backup::Outcome wanted;
  wanted.set_order(gateway::data::KeyId::from_raw(what.id())->to_hex());
  wanted.set_number(1);
  CO_TRY(const auto earlier, co_await call.needs.backups.purges(call.ctx, found.definition.repository()));
  for (const backup::Outcome& purge : earlier) {
    if (purge.order() == wanted.order()) wanted.set_number(purge.number() + (purge.finished_us() != 0 ? 1 : 0));
  }
  CO_CHECK(co_await call.needs.backups.write_purge(call.ctx, found.definition.repository(), wanted));
  const backup::Backups::Edit ask = [](backup::Definition& one) { one.set_purges_wanted(one.purges_wanted() + 1); };
  CO_CHECK(co_await call.change(ask));
  co_return doc::BackupTicket{call.name, wanted.number()};
}

task<Result<object>> repository_in_receipt(const BackupsApi::Needs& needs, Context ctx, const backup::Definition& definition,
                                           const gateway::data::Destruction& what) {
  object out;
  out["backup"] = definition.name();
  out["target"] = backup::target_text(definition);
  out["repository"] = definition.repository();
  const bool is_managed = definition.removed_us() == 0 && !definition.read_only();
  out["state"] = is_managed ? "retained" : "unmanaged";
  CO_TRY(const auto purges, co_await needs.backups.purges(ctx, definition.repository()));
  const std::string order = gateway::data::KeyId::from_raw(what.id())->to_hex();
  for (const backup::Outcome& purge : purges) {
    if (purge.order() != order || purge.finished_us() == 0) continue;
    if (!purge.error().empty()) {
      out["purgeFailed"] = purge.error();
      continue;
    }
    out["state"] = "purged";
    out["purged"] = iso_date(purge.finished_us());
    co_return out;
  }
  // The versions under a destroyed key stay in their buckets, so they never leave the repository by themselves.
  if (!is_managed || what.tenant().empty() || what.removed_us() == 0) co_return out;
  CO_TRY(const repository::Keep keep, repository::parse_keep(definition.keep()));
  out["retainedUntil"] = iso_date(repository::kept_until(keep, what.removed_us()) + kPruneDelay);
  co_return out;
}

// --- Which request is which operation ---

constexpr std::array kBackupRoutes = {route_to<BackupCall, list_backups>(doc::kListBackups),
                                      route_to<BackupCall, add_backup>(doc::kAddBackup),
                                      route_to<BackupCall, show_backup>(doc::kGetBackup),
                                      RouteTo<BackupCall>{operation_of(doc::kListRestorePoints), show_points},
                                      route_to<BackupCall, reach_backup>(doc::kReachBackup),
                                      route_to<BackupCall, set_backup>(doc::kChangeBackup),
                                      route_to<BackupCall, set_backup_passphrase>(doc::kSetBackupPassphrase),
                                      route_to<BackupCall, remove_backup>(doc::kRemoveBackup),
                                      route_to<BackupCall, flush_backup>(doc::kFlushBackup),
                                      route_to<BackupCall, eject_backup>(doc::kEjectBackup),
                                      route_to<BackupCall, verify_backup>(doc::kVerifyBackup),
                                      route_to<BackupCall, prune_backup>(doc::kPruneBackup),
                                      route_to<BackupCall, purge_backup>(doc::kPurgeBackup)};

}  // namespace

AdminRoutes BackupsApi::routes() { return routes_with(kBackupRoutes, {.is_strict = true}, needs_); }

task<Result<void>> BackupsApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto all, co_await needs_.backups.list(ctx));
  for (const backup::Backup& backup : all) {
    if (!backup.definition.read_only()) report_backup(backup, needs_.interval, needs_.clock.wall(), view);
  }
  co_return Result<void>();
}

task<Result<void>> BackupsApi::add_to_receipt(Context ctx, const gateway::data::Destruction& what, object& receipt) {
  CO_TRY(const auto current, co_await needs_.backups.list(ctx));
  CO_TRY(std::vector<backup::Definition> all, co_await needs_.backups.former(ctx));
  for (const backup::Backup& backup : current) {
    const auto is_same = [&](const auto& other) { return other.repository() == backup.definition.repository(); };
    if (backup.definition.read_only() && std::ranges::any_of(all, is_same)) continue;
    std::erase_if(all, is_same);
    all.push_back(backup.definition);
  }
  boost::json::array repositories;
  for (const backup::Definition& definition : all) {
    if (!backup::may_hold(definition, what, *needs_.keys.known())) continue;
    CO_TRY(object one, co_await repository_in_receipt(needs_, ctx, definition, what));
    repositories.push_back(std::move(one));
  }
  receipt["repositories"] = std::move(repositories);
  CO_TRY(const auto undeletions, co_await needs_.backups.undeletions(ctx, gateway::data::KeyId::from_raw(what.id())->to_hex()));
  boost::json::array restored;
  for (const backup::Outcome& undeletion : undeletions) {
    object one;
    one["restore"] = fmt::format("R-{}", undeletion.number());
    one["started"] = iso_date(undeletion.finished_us());
    if (!undeletion.summary().empty()) one["bucket"] = undeletion.summary();
    restored.push_back(std::move(one));
  }
  if (!restored.empty()) receipt["restored"] = std::move(restored);
  co_return Result<void>();
}

task<Result<void>> BackupsApi::reseal(Context ctx) { return needs_.backups.reseal(ctx); }

}  // namespace gabion::serve
