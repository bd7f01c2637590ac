#include "server/admin/backup/backup_call.h"

#include <fmt/format.h>

#include "maintenance/backup/condition.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

std::optional<doc::Time> backup_time(WallMicros time) { return time == 0 ? std::nullopt : std::optional(doc::Time{time}); }

std::optional<std::string> backup_node(std::uint32_t node) {
  return node == 0 ? std::nullopt : std::optional(to_string(NodeId{node}));
}

}  // namespace

task<Result<boost::json::object>> BackupCall::send_to(NodeId node) {
  AdminRequest request;
  request.method = sent.method;
  request.path = sent.path;
  request.body = boost::json::serialize(body);
  const auto answer = co_await needs.ask(ctx, node, std::move(request));
  if (answer) co_return answered_body(*answer);
  co_return answer.error().within(fmt::format("{} does not answer", to_string(node)));
}

task<Result<backup::Backup>> BackupCall::own() {
  CO_TRY(backup::Backup found, co_await needs.backups.find(ctx, name));
  if (!found.definition.read_only()) co_return found;
  co_return Error(Errc::denied,
                  fmt::format("{} is attached read-only; `gabion backup verify` checks it without a cluster", name));
}

task<Result<backup::Definition>> BackupCall::change(backup::Backups::Edit edit) {
  CO_CHECK(co_await own());
  auto changed = co_await needs.backups.change(ctx, name, std::move(edit));
  needs.changed();
  co_return changed;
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
  out.lag_seconds = definition.read_only() ? 0 : backup::lag_seconds(backup, now);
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
  if (status.ejections_done() != 0) out.ejections_done = status.ejections_done();
  out.verify = outcome_json(status.verify());
  out.prune = outcome_json(status.prune());
  out.lock = outcome_json(status.lock());
  out.lock_seconds = definition.lock_seconds();
  out.locked_until = backup_time(status.locked_until_us());
  out.read_days = definition.read_only() ? 0 : backup::read_days(definition);
  out.all_read = backup_time(status.all_read_us());
  out.as_of = backup_time(definition.as_of_us());
  if (backup.drill.finished_us() != 0) {
    out.drill = {doc::Time{backup.drill.finished_us()}, backup_time(backup.drill.last_good_us()),
                 doc::text_if_set(backup.drill.error())};
  }
  return out;
}

}  // namespace gabion::serve
