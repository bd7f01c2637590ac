#include "tools/admin/backup_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "common/encoding.h"
#include "common/rng.h"
#include "common/span_text.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/admin/backup/backup_documents.h"
#include "server/admin/backup/replication_documents.h"
#include "server/admin/keys/key_documents.h"
#include "tools/admin/backups.h"
#include "tools/admin/change.h"
#include "tools/admin/key_commands.h"
#include "tools/admin/secret_file.h"
#include "tools/admin/typed_answer.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

constexpr int kBackupOk = static_cast<int>(Exit::ok);

bool is_attached(const doc::Backup& backup) { return backup.state == "attached"; }

// Checks that the backup exists. An empty name becomes that of the only one.
Answer find_backup(Session& session, std::string& name) {
  if (!name.empty()) return answer_to(session, doc::kGetBackup, {name});
  auto all = call(session, doc::kListBackups);
  if (all.exit != Exit::ok) return all;
  std::vector<doc::Backup>& items = all.value.items;
  if (items.empty()) return {Exit::not_found, "there is no backup; add one with: gabion admin backup add", {}};
  if (items.size() > 1) std::erase_if(items, is_attached);
  if (items.size() != 1) return {Exit::usage, "there are several backups; name one (gabion admin backup ls)", {}};
  name = items.front().name;
  return {};
}

template <class Response, class Request>
Reply<Response> call_backup(Session& session, const doc::Operation<Response, Request>& operation, std::string name,
                            const std::type_identity_t<Request>& request = {}) {
  const Answer found = find_backup(session, name);
  return found.exit == Exit::ok ? answer_to(session, operation, {name}, request) : found;
}

// "a/b" is a bucket of a remote or a relative directory. A mistyped remote must not become a directory.
Answer resolve_backup_target(Session& session, const std::string& target, std::optional<std::string>& directory,
                             std::optional<std::string>& remote) {
  namespace fs = std::filesystem;
  auto remotes = call(session, doc::kListRemotes);
  if (remotes.exit != Exit::ok) return std::move(remotes);
  if (target.empty() || target.find("://") != std::string::npos) {
    return {Exit::usage, "the target is a directory or REMOTE/BUCKET; name an S3 server with: gabion admin remote add", {}};
  }
  const std::string first = target.substr(0, target.find('/'));
  if (std::ranges::count(remotes.value.items, first, &doc::Remote::name) != 0) {
    remote = target;
    return {};
  }
  std::error_code code;
  if (!first.empty() && target.size() > first.size() + 1 && !fs::is_directory(first, code)) {
    return {Exit::usage, fmt::format("'{}' is neither a remote (gabion admin remote ls) nor a directory here", first), {}};
  }
  directory = fs::absolute(target, code).lexically_normal().string();
  return code ? Answer{Exit::usage, fmt::format("{}: {}", target, code.message()), {}} : Answer();
}

std::string backup_scope(const doc::Backup& backup) {
  if (is_attached(backup)) return "-";
  if (backup.bucket) return "bucket " + *backup.bucket;
  return backup.tenant ? "tenant " + *backup.tenant : "cluster";
}

std::string backup_lag(const doc::Backup& backup) { return backup.protected_until ? span_text(backup.lag_seconds) : "-"; }

std::string backup_date(std::optional<doc::Time> time) { return time ? iso_date(time->micros) : ""; }

std::string outcome_line(doc::Time finished, const std::optional<std::string>& error, const std::string& summary = {}) {
  return fmt::format("{}: {}", iso_date(finished.micros), error ? "FAILED: " + *error : summary);
}

std::string backup_facts(const Session& session, const doc::Backup& backup) {
  std::string out;
  const auto add = [&](std::string_view name, const std::optional<std::string>& value) {
    if (!value || value->empty()) return;
    const std::string label = session.terminal.out_is_terminal ? fmt::format("{:<16}", name) : fmt::format("{}\t", name);
    out += label + printable(*value) + "\n";
  };
  add("name", backup.name);
  add("state", backup.state);
  add("target", backup.target);
  if (is_attached(backup)) {
    add("boundTo", backup.bound_to);
    add("asOf", backup_date(backup.as_of));
    return out;
  }
  add("scope", backup_scope(backup));
  add("keep", backup.keep);
  add("boundTo", backup.bound_to);
  add("worker", backup.worker);
  add("protectedUntil", backup_date(backup.protected_until));
  add("lag", backup_lag(backup));
  add("buckets", std::to_string(backup.buckets));
  if (backup.buckets_scanning != 0) add("scanning", std::to_string(backup.buckets_scanning));
  add("saved", fmt::format("{} versions, {}", backup.versions, session.size(backup.bytes)));
  add("error", backup.error);
  add("failingSince", backup_date(backup.failing_since));
  add("gap", backup_date(backup.gap));
  const doc::BackupDrill drill = backup.drill.value_or(doc::BackupDrill());
  add("lastGoodDrill", or_dash(backup_date(drill.last_good)));
  if (drill.error) add("drill", outcome_line(drill.finished, drill.error));
  if (backup.verify) add("verify", outcome_line(backup.verify->finished, backup.verify->error, backup.verify->summary));
  if (backup.prune) add("prune", outcome_line(backup.prune->finished, backup.prune->error, backup.prune->summary));
  add("allRead", backup_date(backup.all_read));
  if (backup.lock_seconds != 0) add("lock", span_text(backup.lock_seconds));
  add("lockedUntil", backup_date(backup.locked_until));
  if (backup.lock && backup.lock->error) add("locking", outcome_line(backup.lock->finished, backup.lock->error));
  if (backup.unreadable_count != 0) add("unreadableCount", std::to_string(backup.unreadable_count));
  for (const auto& version : backup.unreadable) {
    add("unreadable", fmt::format("{}/{}: {}", version.bucket, version.key, version.reason));
  }
  return out;
}

// `end` also gets the ticket's number.
int follow_ticket(Session& session, const Reply<doc::BackupTicket>& ticket, const std::string& what,
                  const std::function<std::optional<int>(const Reply<doc::Backup>&, std::uint64_t)>& end) {
  if (ticket.exit != Exit::ok) return session.fail(ticket);
  MemberReader reader;
  const std::uint64_t number = reader.read(ticket.body, &doc::BackupTicket::number);
  if (reader.failure()) return session.fail(*reader.failure());
  const auto line = [&session](const doc::Backup& backup) {
    return fmt::format("{}  {}  {} versions, {}{}", backup.name, backup.state, backup.versions, session.size(backup.bytes),
                       backup.error ? "  " + printable(*backup.error) : "");
  };
  return follow(session, doc::kGetBackup, {ticket.value.name}, what, "gabion admin backup status " + ticket.value.name, line,
                [&](const Reply<doc::Backup>& backup) { return end(backup, number); });
}

// Waits for the member `kind` of the backup to answer the ticket, and prints it.
int follow_outcome(Session& session, const Reply<doc::BackupTicket>& ticket, const std::string& what,
                   std::optional<doc::BackupOutcome> doc::Backup::* kind) {
  return follow_ticket(session, ticket, what, [&](const Reply<doc::Backup>& backup, std::uint64_t number) -> std::optional<int> {
    const std::optional<doc::BackupOutcome>& outcome = backup.value.*kind;
    if (!outcome || outcome->number < number) return std::nullopt;
    std::string text;
    for (const std::string& finding : outcome->findings) text += printable(finding) + "\n";
    if (!outcome->summary.empty()) text += printable(outcome->summary) + "\n";
    session.show(backup, [&text](const auto&) { return text; });
    return outcome->error ? session.fail(Exit::job_failed, *outcome->error) : kBackupOk;
  });
}

int purge_repository(Session& session, const std::string& name, const std::string& order) {
  const auto end = [&](const Reply<doc::Backup>& backup, std::uint64_t number) -> std::optional<int> {
    for (const doc::BackupOutcome& purge : backup.value.purges) {
      if (purge.order != order || purge.number < number) continue;
      if (!purge.error) return kBackupOk;
      return session.fail(Exit::job_failed, fmt::format("backup {} was not purged: {}", name, *purge.error));
    }
    return std::nullopt;
  };
  return follow_ticket(session, call(session, doc::kPurgeBackup, {name}, {order}), "the purge", end);
}

Result<void> add_backup_settings(const BackupWish& wish, doc::BackupSettings& settings) {
  settings.keep = doc::text_if_set(wish.keep);
  settings.read_days = wish.read_days;
  if (wish.lock.empty()) return {};
  const auto days = parse_switch(wish.lock) == false ? 0 : parse_days(wish.lock);
  if (!days) return Error(Errc::invalid, fmt::format("--lock takes whole days, such as 30d, or off; not '{}'", wish.lock));
  settings.lock_seconds = *days * 86'400;
  return {};
}

bool generates_passphrase(const BackupWish& wish) {
  std::error_code ignored;
  return wish.generates && !std::filesystem::exists(wish.passphrase_file, ignored);
}

Result<void> generate_passphrase(const std::string& file) {
  constexpr int kWords = 3;  // of 64 bits
  SystemRng rng;
  std::string text;
  for (int word = 0; word < kWords; ++word) text += fmt::format("{:016x}", rng.next());
  return create_secret_file(file, text + "\n");
}

Answer read_passphrase(const Session& session, const BackupWish& wish, std::string& passphrase) {
  if (!session.client.is_private()) {
    return {Exit::refused, "the passphrase would be sent unencrypted; use an https:// endpoint, or run this on a node", {}};
  }
  if (generates_passphrase(wish)) {
    if (const auto made = generate_passphrase(wish.passphrase_file); !made) return {Exit::usage, made.error().message, {}};
  }
  const auto read = read_secret_file(wish.passphrase_file);
  if (!read) return {Exit::usage, read.error().message, {}};
  passphrase = *read;
  return {};
}

int show_changed_backup(Session& session, const Reply<doc::Backup>& answer) {
  session.warn_of(answer.value.notes);
  return show(session, answer, backup_facts);
}

int define_backup(Session& session, const BackupWish& wish, doc::BackupRequest request) {
  Answer step = read_passphrase(session, wish, request.passphrase);
  if (step.exit == Exit::ok) step = resolve_backup_target(session, wish.target, request.directory, request.remote);
  if (step.exit != Exit::ok) return session.fail(step);
  request.name = wish.name;
  request.node = doc::text_if_set(wish.node);
  return show_changed_backup(session, call(session, doc::kAddBackup, {}, request));
}

}  // namespace

int backup_add(Session& session, const BackupWish& wish) {
  doc::BackupRequest request;
  if (const auto added = add_backup_settings(wish, request); !added) return session.fail(Exit::usage, added.error().message);
  request.tenant = doc::text_if_set(wish.tenant);
  request.bucket = doc::text_if_set(wish.bucket);
  if (generates_passphrase(wish)) {  // a new file could be mistaken for the passphrase of the existing backup
    const auto known = call(session, doc::kListBackups);
    if (known.exit != Exit::ok) return session.fail(known);
    if (std::ranges::count(known.value.items, wish.name, &doc::Backup::name) != 0) {
      return session.fail(Exit::conflict,
                          fmt::format("a backup '{}' exists and keeps its passphrase, so none was generated", wish.name));
    }
  }
  const int shown = define_backup(session, wish, std::move(request));
  if (shown == kBackupOk) {
    session.note("the passphrase opens the repository. Keep it outside this cluster: nothing can be restored without it\n");
  }
  return shown;
}

int backup_attach(Session& session, const BackupWish& wish) {
  const auto as_of = time_of(wish.as_of, session.clock.wall());
  if (!as_of) return session.fail(Exit::usage, as_of.error().message);
  doc::BackupRequest request;
  request.read_only = true;
  if (!as_of->empty()) request.as_of = doc::TimeText{*as_of};
  return define_backup(session, wish, std::move(request));
}

int backup_set(Session& session, const BackupWish& wish) {
  doc::BackupChange change;
  if (const auto added = add_backup_settings(wish, change); !added) return session.fail(Exit::usage, added.error().message);
  if (!wish.target.empty()) {
    const Answer resolved = resolve_backup_target(session, wish.target, change.directory, change.remote);
    if (resolved.exit != Exit::ok) return session.fail(resolved);
  }
  if (doc::to_json(change).get_object().empty()) return session.fail(Exit::usage, "give --keep, --lock, --read-days or --target");
  return show_changed_backup(session, call_backup(session, doc::kChangeBackup, wish.name, change));
}

int backup_passphrase(Session& session, const BackupWish& wish) {
  doc::BackupPassphrase request{"", wish.keep_others};
  if (const Answer read = read_passphrase(session, wish, request.passphrase); read.exit != Exit::ok) return session.fail(read);
  const int shown = session.show(call_backup(session, doc::kSetBackupPassphrase, wish.name, request),
                                 [](const auto&) { return std::string(); });
  if (shown == kBackupOk) {
    session.note(
        "the passphrase opens the repository. A copy of it, such as a disk in rotation, has the earlier passphrases until "
        "the backup next writes to it: keep those until then\n");
  }
  return shown;
}

int backup_list(Session& session, const BackupWish&) {
  return show(session, call(session, doc::kListBackups), [](const Session& s, const doc::BackupList& list) {
    Table table({"BACKUP", "STATE", "LAG", "LAST GOOD DRILL", "SCOPE", "KEEP", "TARGET"});
    table.spare({"KEEP"});
    for (const doc::Backup& backup : list.items) {
      table.add({backup.name, backup.state, backup_lag(backup), backup.drill ? ago(backup.drill->last_good, s.clock.wall()) : "-",
                 backup_scope(backup), or_dash(backup.keep), backup.target});
    }
    return table;
  });
}

int backup_remove(Session& session, const BackupWish& wish) {
  const auto found = call(session, doc::kGetBackup, {wish.name});
  if (found.exit != Exit::ok) return session.fail(found);
  const std::string question = fmt::format("Stop backing up to {}?", printable(found.value.target));
  if (!is_attached(found.value) && !session.options.yes && !session.terminal.confirm(question)) {
    return session.fail(Exit::refused, "the backup was not removed; confirm with --yes");
  }
  const int shown = session.show(call(session, doc::kRemoveBackup, {wish.name}), [](const auto&) { return std::string(); });
  if (shown == kBackupOk) session.note("the repository stays as it is: " + printable(found.value.target) + "\n");
  return shown;
}

int backup_status(Session& session, const BackupWish& wish) {
  if (!wish.name.empty()) return show(session, call(session, doc::kGetBackup, {wish.name}), backup_facts);
  return show(session, call(session, doc::kListBackups), [](Session& s, const doc::BackupList& list) {
    std::string out;
    for (const doc::Backup& backup : list.items) out += (out.empty() ? "" : "\n") + backup_facts(s, backup);
    if (out.empty()) s.note("there is no backup; add one with: gabion admin backup add\n");
    return out;
  });
}

int backup_now(Session& session, const BackupWish& wish) {
  const auto ticket = call_backup(session, doc::kFlushBackup, wish.name);
  if (!session.options.wait) return session.show(ticket, [](const auto&) { return std::string(); });
  const auto end = [&](const Reply<doc::Backup>& backup, std::uint64_t number) -> std::optional<int> {
    if (backup.value.flushes_done < number) {
      if (backup.value.flushes_failed < number || !backup.value.error) return std::nullopt;
      return session.fail(Exit::job_failed, "the backup waits and keeps trying: " + *backup.value.error);
    }
    show(session, backup, backup_facts);
    MemberReader reader;
    const std::uint64_t unreadable = reader.read(backup.body, &doc::Backup::unreadable_count);
    if (reader.failure()) return session.fail(*reader.failure());
    if (unreadable == 0) return kBackupOk;
    return session.fail(Exit::job_failed, fmt::format("all is backed up except unreadable versions: {}", unreadable));
  };
  return follow_ticket(session, ticket, "the backup", end);
}

int backup_eject(Session& session, const BackupWish& wish) {
  const auto end = [&](const Reply<doc::Backup>& backup, std::uint64_t number) -> std::optional<int> {
    if (backup.value.ejections_done.value_or(0) < number) return std::nullopt;
    show(session, backup, backup_facts);
    session.note("You can unmount and unplug the drive. The backup goes on when a drive with this repository is mounted.\n");
    if (backup.value.flushes_done < number) {
      return session.fail(Exit::job_failed, "the drive lacks the latest changes: " + backup.value.error.value_or(""));
    }
    if (backup.value.unreadable_count == 0) return kBackupOk;
    return session.fail(Exit::job_failed, "the drive lacks versions that the cluster cannot read");
  };
  return follow_ticket(session, call_backup(session, doc::kEjectBackup, wish.name), "the backup", end);
}

int backup_points(Session& session, const BackupWish& wish) {
  const auto points = call_backup(session, doc::kListRestorePoints, wish.name);
  return show(session, points, [](const Session&, const doc::RestorePointList& list) {
    Table table({"TENANT", "BUCKET", "FROM", "UNTIL", "NOTE"});
    for (const doc::RestorePoint& point : list.items) {
      table.add({point.tenant, point.bucket, point.from, point.until, point.deleted ? "deleted" : "-"});
    }
    return table;
  });
}

int backup_verify(Session& session, const BackupWish& wish) {
  doc::BackupVerifyRequest request;
  if (!wish.read.empty()) {
    const std::string text = to_lower(trim(wish.read));
    char* end = nullptr;
    const double part = text == "all" ? 100 : std::strtod(text.c_str(), &end);
    // Without the sign, 0.5 could be half or half a percent.
    const bool is_percent = end == nullptr || (end != text.c_str() && trim(end) == "%");
    if (!is_percent || !(part >= 0 && part <= 100)) {
      return session.fail(Exit::usage, fmt::format("--read takes a percentage from 0% to 100%, not '{}'", wish.read));
    }
    request.read_percent = part;
  }
  if (wish.accept_loss) {
    constexpr std::string_view kQuestion =
        "This accepts the loss of damaged data, and drops all restore points of a bucket whose catalogue or keys are "
        "unreadable. Continue?";
    if (!session.options.yes && !session.terminal.confirm(kQuestion)) {
      return session.fail(Exit::refused, "no loss was accepted; confirm with --yes");
    }
    request.accept_loss = true;
  }
  return follow_outcome(session, call_backup(session, doc::kVerifyBackup, wish.name, request), "verify", &doc::Backup::verify);
}

int backup_prune(Session& session, const BackupWish& wish) {
  return follow_outcome(session, call_backup(session, doc::kPruneBackup, wish.name), "prune", &doc::Backup::prune);
}

int purge_repositories(Session& session, const std::string& order) {
  const Answer answer = session.client.get(filled_path(doc::kGetReceipt.path, {order}));
  if (answer.exit != Exit::ok) return session.fail(answer);
  const boost::json::object receipt = receipt_in(answer.body);
  int worst = kBackupOk;
  for (const auto& item : list_of(receipt, "repositories")) {
    if (!item.is_object() || text_of(item.get_object(), "state") == "unmanaged") continue;
    const int purged = purge_repository(session, text_of(item.get_object(), "backup"), text_of(receipt, "id"));
    if (purged == static_cast<int>(Exit::interrupted)) return purged;
    if (purged != kBackupOk) worst = purged;
  }
  return worst;
}

int backup_purge(Session& session, const BackupWish& wish) {
  const int purged = purge_repositories(session, wish.order);
  if (purged != kBackupOk && purged != static_cast<int>(Exit::job_failed)) return purged;
  const int shown = receipt_show(session, wish.order);
  return purged != kBackupOk ? purged : shown;
}

}  // namespace gabion::admin
