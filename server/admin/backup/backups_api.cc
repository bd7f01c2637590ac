#include "server/admin/backup/backups_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <tuple>

#include "common/exact_date.h"
#include "common/text.h"
#include "gateway/data/keys/keys.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/names.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/purges.h"
#include "maintenance/backup/repository/care.h"
#include "metadata/level.h"
#include "server/admin/backup/backup_documents.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/health/backup_health.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

using boost::json::object;

constexpr std::string_view kBackupsPath = "/admin/v1/backups";
constexpr std::string_view kDefaultKeep = "14d,8w,12m";
constexpr std::size_t kBackupNameMax = 63, kBackupTargetMax = 900, kPassphraseMin = 8, kPurgesShown = 100;
constexpr Duration kRemovalWait = std::chrono::seconds(10), kRemovalPoll = std::chrono::milliseconds(100);
// A prune runs daily, and deletes files a day after it has found them unused.
constexpr WallMicros kPruneDelay = 3 * 86400 * 1'000'000ull;

struct BackupCall {
  const BackupsApi::Needs& needs;
  Context ctx;
  std::string method, path, name;
  object body;

  task<Result<object>> send_to(NodeId node) {
    AdminRequest request;
    request.method = method;
    request.path = path;
    request.body = boost::json::serialize(body);
    const auto answer = co_await needs.ask(ctx, node, std::move(request));
    if (answer) co_return answered_body(*answer);
    co_return Error(answer.error().code, fmt::format("{} does not answer: {}", to_string(node), answer.error().message));
  }

  task<Result<backup::Definition>> change(backup::Backups::Edit edit) {
    CO_CHECK(co_await needs.backups.find(ctx, name));
    auto changed = co_await needs.backups.change(ctx, name, std::move(edit));
    needs.changed();
    co_return changed;
  }

  object ticket(std::uint64_t number) const { return doc::write(doc::BackupTicket{name, number}); }
};

// --- What is shown ---

std::optional<doc::Time> backup_time(WallMicros time) { return time == 0 ? std::nullopt : std::optional(doc::Time{time}); }

std::optional<std::string> backup_node(std::uint32_t node) {
  return node == 0 ? std::nullopt : std::optional(to_string(NodeId{node}));
}

std::optional<doc::BackupOutcome> outcome_json(const backup::Outcome& outcome) {
  if (outcome.finished_us() == 0) return std::nullopt;
  doc::BackupOutcome out;
  out.number = outcome.number();
  out.finished = doc::Time{outcome.finished_us()};
  out.error = doc::text_if_set(outcome.error());
  out.order = doc::text_if_set(outcome.order());
  out.summary = outcome.summary();
  out.findings.assign(outcome.findings().begin(), outcome.findings().end());
  return out;
}

doc::Backup backup_json(const backup::Backup& backup, WallMicros now) {
  const backup::Definition& definition = backup.definition;
  const backup::Status& status = backup.status;
  doc::Backup out;
  out.name = definition.name();
  out.target = backup::target_text(definition);
  out.keep = definition.keep();
  out.tenant = doc::text_if_set(definition.tenant());
  out.bucket = doc::text_if_set(definition.bucket());
  out.bound_to = backup_node(definition.node());
  out.worker = backup_node(status.node());
  out.created = doc::Time{definition.created_us()};
  out.state = backup::state_of(backup);
  out.protected_until = backup_time(status.protected_until_us());
  out.lag_seconds = backup::lag_seconds(backup, now);
  out.buckets = status.buckets();
  out.buckets_scanning = status.buckets_scanning();
  out.versions = status.versions();
  out.bytes = status.bytes();
  out.error = doc::text_if_set(status.error());
  out.failing_since = backup_time(status.failing_since_us());
  out.gap = backup_time(status.gap_us());
  out.unreadable_count = status.unreadable_count();
  for (const backup::Unreadable& one : status.unreadable()) out.unreadable.push_back({one.bucket(), one.key(), one.reason()});
  out.flushes_done = status.flushes_done();
  out.flushes_failed = status.flushes_failed();
  out.verify = outcome_json(status.verify());
  out.prune = outcome_json(status.prune());
  if (backup.drill.finished_us() != 0) {
    out.drill = {doc::Time{backup.drill.finished_us()}, backup_time(backup.drill.last_good_us()),
                 doc::text_if_set(backup.drill.error())};
  }
  return out;
}

task<Result<doc::Backup>> backup_with_purges(BackupCall& call, const backup::Backup& backup) {
  doc::Backup out = backup_json(backup, call.needs.clock.wall());
  CO_TRY(auto purges, co_await call.needs.backups.purges(call.ctx, backup.definition.repository()));
  std::sort(purges.begin(), purges.end(), [](const auto& a, const auto& b) { return a.finished_us() > b.finished_us(); });
  for (const backup::Outcome& purge : purges) {
    if (auto shown = outcome_json(purge); shown && out.purges.size() < kPurgesShown) out.purges.push_back(*std::move(shown));
  }
  co_return out;
}

task<Result<object>> list_backups(BackupCall& call) {
  CO_TRY(const auto all, co_await call.needs.backups.list(call.ctx));
  doc::BackupList out;
  for (const backup::Backup& backup : all) {
    CO_TRY(doc::Backup item, co_await backup_with_purges(call, backup));
    out.items.push_back(std::move(item));
  }
  co_return doc::write(out);
}

task<Result<object>> show_backup(BackupCall& call) {
  CO_TRY(const backup::Backup backup, co_await call.needs.backups.find(call.ctx, call.name));
  CO_TRY(const doc::Backup out, co_await backup_with_purges(call, backup));
  co_return doc::write(out);
}

doc::RestorePointList points_json(const backup::Backup& backup, std::vector<repository::SavedBucket> saved) {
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

// --- Adding and removing ---

Result<void> check_backup_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '-' || c == '_' || c == '.'; };
  if (!name.empty() && name.size() <= kBackupNameMax && is_plain(name[0]) && std::all_of(name.begin(), name.end(), is_allowed)) {
    return {};
  }
  return Error(Errc::invalid, "a backup's name has 1 to 63 letters, digits, '-', '_' and '.', and begins with a letter or digit");
}

Result<void> take_backup_target(const object& body, backup::Definition& definition) {
  TRY(const std::string directory, text_in(body, "directory"));
  TRY(const std::string remote, text_in(body, "remote"));
  if (directory.empty() == remote.empty()) return Error(Errc::invalid, "specify either \"directory\" or \"remote\"");
  std::string target = directory.empty() ? remote : std::filesystem::path(directory).lexically_normal().string();
  while (target.ends_with('/')) target.pop_back();
  if (target.size() > kBackupTargetMax || target.find('\0') != std::string::npos) {
    return Error(Errc::invalid, fmt::format("the target must have at most {} bytes and no NUL", kBackupTargetMax));
  }
  if (remote.empty()) {
    if (!target.starts_with('/')) return Error(Errc::invalid, "the directory must be an absolute path other than /");
    definition.set_directory(target);
    return {};
  }
  const std::size_t slash = target.find('/');
  if (slash == std::string::npos || slash == 0 || target.find("//") != std::string::npos) {
    return Error(Errc::invalid, fmt::format("'{}' names no bucket; write REMOTE/BUCKET or REMOTE/BUCKET/PREFIX", remote));
  }
  definition.set_remote(target.substr(0, slash));
  definition.set_remote_path(target.substr(slash + 1));
  return {};
}

// Everything but the scope.
Result<backup::Definition> definition_in(const object& body) {
  backup::Definition definition;
  TRY(*definition.mutable_name(), text_in(body, "name"));
  TRY_OK(check_backup_name(definition.name()));
  TRY_OK(take_backup_target(body, definition));
  TRY(const std::string keep, text_in(body, "keep"));
  definition.set_keep(keep.empty() ? std::string(kDefaultKeep) : std::string(trim(keep)));
  TRY_OK(repository::parse_keep(definition.keep()));
  TRY(const std::string node, text_in(body, "node"));
  if (node.empty()) return definition;
  TRY(const NodeId bound, node_of(node));
  definition.set_node(static_cast<std::uint32_t>(bound));
  return definition;
}

task<Result<void>> take_backup_scope(BackupCall& call, backup::Definition& definition) {
  CO_TRY(const std::string tenant, text_in(call.body, "tenant"));
  CO_TRY(const std::string name, text_in(call.body, "bucket"));
  if (!tenant.empty()) CO_CHECK(co_await call.needs.accounts.tenant(call.ctx, tenant));
  definition.set_tenant(tenant);
  if (name.empty()) co_return Result<void>();
  const std::string own = tenant.empty() ? std::string(gateway::iam::kDefaultTenant) : tenant;
  const auto bucket =
      co_await call.needs.metadata.bucket(call.ctx, gateway::objects::bucket_record(call.needs.tenants, name, own));
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  if (!bucket || !backup::covers(definition, *bucket)) {
    co_return Error(Errc::not_found, fmt::format("the tenant {} has no bucket '{}'", own, name));
  }
  definition.set_tenant(bucket->owner());
  definition.set_bucket(bucket->name());
  co_return Result<void>();
}

Result<void> check_outside_drives(const std::string& directory, const std::vector<std::string>& drives) {
  for (const std::string& drive : drives) {
    std::error_code code;
    const std::string root = (std::filesystem::absolute(drive, code) / "").lexically_normal().string();
    if (!code && (directory + "/").starts_with(root)) {
      return Error(Errc::invalid, fmt::format("{} is inside the drive {}, and would be lost with it", directory, drive));
    }
  }
  return {};
}

task<Result<object>> add_backup(BackupCall& call) {
  CO_TRY(backup::Definition definition, definition_in(call.body));
  CO_TRY(std::string passphrase, text_in(call.body, "passphrase"));
  if (passphrase.size() < kPassphraseMin) {
    co_return Error(Errc::invalid, fmt::format("the passphrase must have at least {} bytes", kPassphraseMin));
  }
  CO_TRY(const auto current, co_await call.needs.metadata.cluster_state(call.ctx));
  if (current.state.level() < metadata::kLevelFollowers) {
    co_return Error(Errc::denied, "backups need every node to be upgraded; then run: gabion admin upgrade finish");
  }
  if (const NodeId bound{definition.node()}; bound != NodeId{} && bound != call.needs.self) {
    const auto& nodes = current.state.nodes();
    const auto is_it = [&](const metadata::NodeInfo& node) { return node.id() == definition.node() && !node.out(); };
    if (std::any_of(nodes.begin(), nodes.end(), is_it)) co_return co_await call.send_to(bound);
    co_return Error(Errc::not_found, fmt::format("there is no node {}", to_string(bound)));
  }
  if (definition.remote().empty()) CO_CHECK(check_outside_drives(definition.directory(), call.needs.drives));
  CO_CHECK(co_await take_backup_scope(call, definition));
  backup::Backup added;
  CO_TRY(added.definition, co_await call.needs.backups.add(call.ctx, std::move(definition), std::move(passphrase)));
  call.needs.changed();
  co_return doc::write(backup_json(added, call.needs.clock.wall()));
}

// It waits a little for the worker, so that the name and the target are usually free afterwards.
task<Result<object>> remove_backup(BackupCall& call) {
  Clock& clock = call.needs.clock;
  const backup::Backups::Edit mark = [&clock](backup::Definition& definition) { definition.set_removed_us(clock.wall()); };
  backup::Backup removed;
  CO_TRY(removed.definition, co_await call.change(mark));
  const auto is_it = [&removed](const backup::Backup& one) { return one.definition.id() == removed.definition.id(); };
  for (const TimePoint end = clock.now() + kRemovalWait; clock.now() < end; co_await clock.sleep(kRemovalPoll)) {
    const auto all = co_await call.needs.backups.list(call.ctx);
    if (!all || std::none_of(all->begin(), all->end(), is_it)) break;
  }
  co_return doc::write(backup_json(removed, clock.wall()));
}

// --- Requests to the worker ---

task<Result<object>> flush_backup(BackupCall& call) {
  const backup::Backups::Edit ask = [](backup::Definition& one) { one.set_flushes_wanted(one.flushes_wanted() + 1); };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return call.ticket(changed.flushes_wanted());
}

task<Result<object>> verify_backup(BackupCall& call) {
  double percent = 0;
  if (const auto* given = call.body.if_contains("readPercent")) {
    boost::system::error_code code;
    percent = given->to_number<double>(code);
    if (code || percent < 0 || percent > 100) co_return Error(Errc::invalid, "\"readPercent\" must be a number from 0 to 100");
  }
  CO_TRY(const backup::Backup found, co_await call.needs.backups.find(call.ctx, call.name));
  const backup::Backups::Edit ask = [&](backup::Definition& one) {
    // One verification may answer several requests, and must read as much as each has asked for.
    const bool pending = one.verifies_wanted() > found.status.verify().number();
    one.set_read_share(std::max(percent / 100, pending ? one.read_share() : 0));
    one.set_verifies_wanted(one.verifies_wanted() + 1);
  };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return call.ticket(changed.verifies_wanted());
}

task<Result<object>> prune_backup(BackupCall& call) {
  const backup::Backups::Edit ask = [](backup::Definition& one) { one.set_prunes_wanted(one.prunes_wanted() + 1); };
  CO_TRY(const backup::Definition changed, co_await call.change(ask));
  co_return call.ticket(changed.prunes_wanted());
}

task<Result<object>> purge_backup(BackupCall& call) {
  CO_TRY(const std::string order, text_in(call.body, "order"));
  CO_TRY(const gateway::data::Destruction what, co_await backup::find_order(call.ctx, call.needs.keys, order));
  if (what.removed_us() == 0) co_return Error(Errc::conflict, "the destruction is still under way; purge when it is done");
  CO_TRY(const backup::Backup found, co_await call.needs.backups.find(call.ctx, call.name));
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
  co_return call.ticket(wanted.number());
}

task<Result<object>> repository_in_receipt(const BackupsApi::Needs& needs, Context ctx, const backup::Definition& definition,
                                           const gateway::data::Destruction& what) {
  object out;
  out["backup"] = definition.name();
  out["target"] = backup::target_text(definition);
  out["repository"] = definition.repository();
  out["state"] = definition.removed_us() != 0 ? "unmanaged" : "retained";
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
  if (definition.removed_us() != 0 || what.tenant().empty() || what.removed_us() == 0) co_return out;
  CO_TRY(const repository::Keep keep, repository::parse_keep(definition.keep()));
  out["retainedUntil"] = iso_date(repository::kept_until(keep, what.removed_us()) + kPruneDelay);
  co_return out;
}

// --- Which request is which operation ---

struct BackupRoute {
  AdminOperation operation;
  task<Result<object>> (*run)(BackupCall&);
};

constexpr std::array kBackupRoutes = {
    BackupRoute{http_get<doc::BackupList>("backups", "ListBackups", "All backups."), list_backups},
    BackupRoute{http_post<doc::Backup, doc::BackupRequest>("backups", "AddBackup", "Start a continuous backup."), add_backup},
    BackupRoute{http_get<doc::Backup>("backups/{name}", "GetBackup", "The status of a backup."), show_backup},
    BackupRoute{http_get<doc::RestorePointList>("backups/{name}/points", "ListRestorePoints", "The times that can be restored."),
                show_points},
    BackupRoute{http_post<doc::Backup>("backups/{name}/remove", "RemoveBackup", "Stop a backup. Its repository stays."),
                remove_backup},
    BackupRoute{http_post<doc::BackupTicket>("backups/{name}/now", "FlushBackup", "Back up all changes so far."), flush_backup},
    BackupRoute{
        http_post<doc::BackupTicket, doc::BackupVerifyRequest>("backups/{name}/verify", "VerifyBackup", "Check the repository."),
        verify_backup},
    BackupRoute{http_post<doc::BackupTicket>("backups/{name}/prune", "PruneBackup", "Remove what need not be kept."),
                prune_backup},
    BackupRoute{http_post<doc::BackupTicket, doc::BackupPurgeRequest>("backups/{name}/purge", "PurgeBackup",
                                                                      "Remove destroyed data from the repository."),
                purge_backup},
};

}  // namespace

std::vector<AdminOperation> BackupsApi::operations() { return operations_of(kBackupRoutes); }

bool BackupsApi::serves(std::string_view path) const {
  return path.starts_with(kBackupsPath) && (path.size() == kBackupsPath.size() || path[kBackupsPath.size()] == '/');
}

task<Result<object>> BackupsApi::answer(Context ctx, std::string method, std::string path, object body) {
  CO_TRY(auto found, find_route(kBackupRoutes, method, path));
  BackupCall call{needs_,         ctx, std::move(method), std::move(path), found.names.empty() ? "" : found.names.front(),
                  std::move(body)};
  co_return co_await found.route->run(call);
}

task<Result<void>> BackupsApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto all, co_await needs_.backups.list(ctx));
  for (const backup::Backup& backup : all) report_backup(backup, needs_.interval, needs_.clock.wall(), view);
  co_return Result<void>();
}

task<Result<void>> BackupsApi::add_to_receipt(Context ctx, const gateway::data::Destruction& what, object& receipt) {
  CO_TRY(const auto current, co_await needs_.backups.list(ctx));
  CO_TRY(std::vector<backup::Definition> all, co_await needs_.backups.former(ctx));
  for (const backup::Backup& backup : current) {
    std::erase_if(all, [&](const auto& old) { return old.repository() == backup.definition.repository(); });
    all.push_back(backup.definition);
  }
  boost::json::array repositories;
  for (const backup::Definition& definition : all) {
    if (!backup::may_hold(definition, what, *needs_.keys.known())) continue;
    CO_TRY(object one, co_await repository_in_receipt(needs_, ctx, definition, what));
    repositories.push_back(std::move(one));
  }
  receipt["repositories"] = std::move(repositories);
  co_return Result<void>();
}

task<Result<void>> BackupsApi::reseal(Context ctx) { return needs_.backups.reseal(ctx); }

}  // namespace gabion::serve
