// `gabion admin import`: moving in from MinIO or another S3 server.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/shell_word.h"
#include "common/typed.h"
#include "maintenance/import/minio/iam_export.h"
#include "server/admin/accounts/account_documents.h"
#include "server/admin/backup/import_documents.h"
#include "server/admin/backup/replication_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

std::string amount_of(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string versions_text(std::uint64_t count) { return amount_of(count, "version", "versions"); }

struct ImportWish {
  std::string remote, tenant, iam;
  std::vector<std::string> buckets;
  bool follow = false, read = false, skip_attributes = false, accept_notes = false;
  std::uint64_t interval_seconds = 30;
};

using PassMember = std::optional<doc::ImportPass> doc::Import::*;

std::string findings_text(const std::vector<doc::ImportFinding>& findings, std::uint64_t count) {
  std::string out;
  for (const auto& [bucket, key, version, reason] : findings) {
    out += fmt::format("  {}{}{}: {}\n", bucket, key ? "/" + *key : "", version ? " (version " + *version + ")" : "", reason);
  }
  if (count > findings.size()) out += fmt::format("  and {} more, which the working node's log names\n", count - findings.size());
  return out;
}

std::string import_text(const Session& session, const doc::Import& import) {
  std::string out =
      fmt::format("Import     from {} into the tenant {}: {}\nState      {}\n", import.remote, import.tenant,
                  import.buckets.empty() ? "all buckets" : joined(import.buckets, ", "), doc::word_of(import.state));
  if (import.error)
    out += fmt::format("Waiting    since {}: {}\n", iso_date(import.failing_since.value_or(doc::Time()).micros), *import.error);
  out += fmt::format("Copied     {}, {}; {} updated, {} removed\n", versions_text(import.copied_versions),
                     session.size(import.copied_bytes), import.updated_versions, import.removed_versions);
  const auto add_pass = [&](const std::optional<doc::ImportPass>& pass, std::string_view label, std::string_view findings_are) {
    if (!pass) return;
    const std::string when = pass->ended ? ago(pass->ended, session.clock.wall()) : "at " + import.bucket.value_or("");
    out += fmt::format("{:<11}{}: {}, {}; {} {}\n{}", label, when, versions_text(pass->versions), session.size(pass->bytes),
                       pass->finding_count, findings_are, findings_text(pass->findings, pass->finding_count));
  };
  if (import.busy) add_pass(import.pass, "This pass", "findings");
  add_pass(import.last_copy, "Last pass", "not carried over");
  const auto ended = [](const std::optional<doc::ImportPass>& pass) { return pass && pass->ended ? pass->ended->micros : 0; };
  const bool is_outdated = import.state == doc::ImportState::finished && ended(import.verification) < ended(import.last_copy);
  if (!is_outdated) add_pass(import.verification, "Verified", "differ");
  if (import.note_count != 0)
    out += fmt::format("Notes      {}\n{}", import.note_count, findings_text(import.notes, import.note_count));
  if (import.warning) out += fmt::format("Warning    {}\n", *import.warning);
  return out;
}

// `judged` is the pass whose findings make the command fail.
int show_or_await(Session& session, const ImportWish& wish, const Reply<doc::Import>& reply, PassMember judged) {
  if (reply.exit != Exit::ok || !session.options.wait) return show(session, reply, import_text);
  const std::string& remote = reply.value.remote;
  Followed followed;
  followed.path = filled_path(doc::kGetImport.path, {remote});
  followed.what = "the import from " + remote;
  followed.command = fmt::format("gabion admin import status {} --wait", remote);
  followed.line = [&](const boost::json::object& body) {
    const auto import = read_leniently<doc::Import>(body);
    return fmt::format("{} {}  {} seen  {} copied{}", doc::word_of(import.state), import.bucket.value_or(""),
                       versions_text(import.pass ? import.pass->versions : 0), session.size(import.copied_bytes),
                       import.error ? "  waiting: " + import.error->substr(0, 60) : "");
  };
  followed.end = [&](const boost::json::object& import) -> std::optional<int> {
    MemberReader reader;
    if (reader.read(import, &doc::Import::busy)) return std::nullopt;
    const std::uint64_t count = reader.read(import, judged).value_or(doc::ImportPass()).finding_count;
    const std::uint64_t notes = reader.read(import, &doc::Import::note_count);
    if (reader.failure()) return session.fail(*reader.failure());
    const int shown = show(session, Reply<doc::Import>({Exit::ok, {}, import}), import_text);
    if (count == 0 && (wish.accept_notes || notes == 0)) return shown;
    if (count == 0) {
      return session.fail(Exit::job_failed,
                          "the pass is complete, but what the notes name was not carried over; once that is "
                          "dealt with, pass --accept-notes");
    }
    return session.fail(Exit::job_failed,
                        fmt::format("the pass is complete, but has {} finding{}", count, count == 1 ? "" : "s"));
  };
  return follow(session, followed);
}

// The import that the command names, or else the only one.
Reply<doc::Import> meant_import(Session& session, const ImportWish& wish) {
  if (!wish.remote.empty()) return call(session, doc::kGetImport, {wish.remote});
  const auto list = call(session, doc::kListImports);
  if (list.exit != Exit::ok) return Answer(list);
  if (list.value.items.empty())
    return Answer{Exit::not_found, "there is no import; start one with: gabion admin import start", {}};
  if (list.value.items.size() > 1) return Answer{Exit::usage, "there are several imports: name the remote", {}};
  return call(session, doc::kGetImport, {list.value.items.front().remote});
}

// Names the working keys of imported users that the export lacks. They may have been revoked at the source, or be made here.
Answer name_leftover_keys(Session& session, const ImportWish& wish, const minio::IamExport& files,
                          const minio::AccountsReport& report) {
  auto users = call(session, doc::kListUsers, {wish.tenant});
  auto keys = call(session, doc::kListKeys, {wish.tenant});
  if (users.exit != Exit::ok) return std::move(users);
  if (keys.exit != Exit::ok) return std::move(keys);
  std::set<std::string> imported;
  for (const doc::User& user : users.value.items) {
    if (user.state == doc::Enablement::enabled && user.arn.find(":user/imported/") != std::string::npos)
      imported.insert(user.name);
  }
  bool any = false;
  for (const doc::AccessKey& key : keys.value.items) {
    const std::string& id = key.access_key;
    if (key.state != doc::Enablement::enabled || key.root || !imported.contains(key.user)) continue;
    const std::string owner =
        files.at("users.json").contains(id) ? id : text_of(object_of(files.at("svcaccts.json"), id), "parent");
    if ((report.users.contains(owner) ? report.users.at(owner) : owner) == key.user) {
      const auto is_rejected = [&id](const minio::AccountNote& note) {
        return note.is_missing && note.type == "key" && note.name == id;
      };
      if (std::ranges::none_of(report.notes, is_rejected)) continue;
      session.terminal.err(
          fmt::format("note: key {0}: it still works here with its earlier rights. To end that, run: gabion admin "
                      "key disable {2} --tenant {1}\n",
                      id, wish.tenant, shell_word(id)));
      continue;
    }
    session.terminal.err(
        fmt::format("note: key {0}: it works here, but the export lacks it for {2}. If it was revoked, run: gabion admin "
                    "key disable {3} --tenant {1}\n",
                    id, wish.tenant, key.user, shell_word(id)));
    any = true;
  }
  if (!any || wish.accept_notes) return {};
  return {Exit::job_failed, "imported users have keys that the export lacks; disable them, or pass --accept-notes", {}};
}

// Exit::job_failed if some were not carried over. The report goes to standard error, as the import's document follows it.
Answer import_accounts(Session& session, const ImportWish& wish, const minio::IamExport& files) {
  const auto remote = call(session, doc::kGetRemote, {wish.remote});
  Answer last = remote;
  if (last.exit != Exit::ok) return last;
  const auto expiry_of = [&](const std::string& key) -> Result<WallMicros> {
    const auto told = call(session, doc::kGetSourceKey, {wish.remote, key});
    if (told.exit != Exit::ok) return Error(told.exit == Exit::not_found ? Errc::not_found : Errc::unavailable, told.message);
    return told.value.expires.value_or(doc::Time()).micros;
  };
  const minio::Source source{remote.value.access_key, expiry_of};
  bool has_local_changes = false;
  const auto report = minio::carry_over(files, source, session.clock.wall(), [&](boost::json::object account) -> Result<void> {
    account["tenant"] = wish.tenant;
    last = session.client.post(doc::kImportAccount.path, account);
    if (const auto done = read_leniently<doc::ImportedAccount>(last.body); done.note) {
      session.terminal.err(printable(fmt::format("note: {} {}: {}", done.type, done.name, *done.note)) + "\n");
      has_local_changes = true;
    }
    if (last.exit == Exit::ok) return {};
    const bool is_refused = last.exit == Exit::usage || last.exit == Exit::conflict || last.exit == Exit::not_found;
    return Error(is_refused ? Errc::invalid : Errc::unavailable, last.message);
  });
  if (!report) return last;
  auto counts = report->imported;
  session.note(fmt::format("Imported {}, {}, {} and {}.\n", amount_of(counts["user"], "user", "users"),
                           amount_of(counts["key"], "access key", "access keys"), amount_of(counts["group"], "group", "groups"),
                           amount_of(counts["policy"], "policy", "policies")));
  session.note("A policy for all buckets, such as readwrite, also opens the tenant's disks, including people's homes.\n");
  for (const minio::AccountNote& note : report->notes) {
    const std::string_view label = note.is_missing ? "not carried over" : "note";
    session.terminal.err(printable(fmt::format("{}: {} {}: {}", label, note.type, note.name, note.text)) + "\n");
  }
  Answer leftovers = name_leftover_keys(session, wish, files, *report);
  if (leftovers.exit == Exit::ok && has_local_changes && !wish.accept_notes) {
    leftovers = {Exit::job_failed, "some accounts were changed here; review the notes, then pass --accept-notes", {}};
  }
  if (std::ranges::none_of(report->notes, &minio::AccountNote::is_missing)) return leftovers;
  return {Exit::job_failed, "some accounts were not carried over", {}};
}

int import_start(Session& session, const ImportWish& wish) {
  std::optional<minio::IamExport> files;
  if (!wish.iam.empty()) {
    if (!session.client.is_private()) {
      return session.fail(Exit::refused,
                          "the secrets would be sent unencrypted; use an https:// endpoint, or run this on a node");
    }
    auto read = minio::read_iam_export(wish.iam);
    if (!read) return session.fail(Exit::usage, fmt::format("--iam {}: {}", wish.iam, read.error().message));
    files = *std::move(read);
  }
  doc::ImportRequest request{wish.remote, wish.tenant, wish.buckets,
                             wish.follow ? std::max<std::uint64_t>(wish.interval_seconds, 1) : 0};
  for (std::string& bucket : *request.buckets) bucket = std::string(strip(bucket));
  const auto started = call(session, doc::kStartImport, {}, request);
  if (started.exit != Exit::ok) return session.fail(started);
  const Answer accounts = files ? import_accounts(session, wish, *files) : Answer();
  if (files) {
    const std::string text = accounts.exit == Exit::ok ? "" : accounts.message + ". For the details, repeat `start --iam`";
    const Answer noted =
        session.client.post(doc::kImportAccount.path, {{"type", "note"}, {"name", wish.remote}, {"description", text}});
    if (noted.exit != Exit::ok) return session.fail(noted);
  }
  if (accounts.exit != Exit::ok && accounts.exit != Exit::job_failed) return session.fail(accounts);
  const int exit = show_or_await(session, wish, started, &doc::Import::last_copy);
  return exit == 0 && accounts.exit != Exit::ok ? session.fail(accounts.exit, accounts.message) : exit;
}

int import_status(Session& session, const ImportWish& wish) {
  if (!wish.remote.empty() || session.options.wait)
    return show_or_await(session, wish, meant_import(session, wish), &doc::Import::last_copy);
  return show(session, call(session, doc::kListImports), [](const Session& s, const doc::ImportList& list) {
    std::string out;
    for (const doc::Import& import : list.items) out += (out.empty() ? "" : "\n") + import_text(s, import);
    return out.empty() ? std::string("There is no import.\n") : out;
  });
}

template <class Request>
Reply<doc::Import> post_import_step(Session& session, const ImportWish& wish, const doc::Operation<doc::Import, Request>& step,
                                    const Request& request) {
  const auto import = meant_import(session, wish);
  return import.exit != Exit::ok ? import : call(session, step, {import.value.remote}, request);
}

int import_verify(Session& session, const ImportWish& wish) {
  const auto started = post_import_step(session, wish, doc::kVerifyImport, {wish.read, wish.skip_attributes});
  return show_or_await(session, wish, started, &doc::Import::verification);
}

int import_finish(Session& session, const ImportWish& wish) {
  const auto import = meant_import(session, wish);
  if (import.exit != Exit::ok) return session.fail(import);
  // Another pass could bring back what applications have deleted here since the switch.
  if (import.value.state == doc::ImportState::finished) {
    session.terminal.err(
        "note: the import is finished already, so this copies nothing. For later changes, run `import start` again\n");
    const auto comparing = post_import_step(session, wish, doc::kVerifyImport, {{}, wish.skip_attributes});
    if (comparing.exit != Exit::not_found) return show_or_await(session, wish, comparing, &doc::Import::verification);
  }
  constexpr std::string_view kQuestion =
      "Imported versions that the source no longer has are deleted, and lifecycle rules take effect. Have all writers stopped?";
  if (!session.options.yes && !session.terminal.confirm(kQuestion)) {
    return session.not_confirmed("the import was not finished");
  }
  return show_or_await(session, wish, post_import_step(session, wish, doc::kFinishImport, {wish.skip_attributes}),
                       &doc::Import::last_copy);
}

int import_cancel(Session& session, const ImportWish& wish) {
  const auto cancelled = post_import_step(session, wish, doc::kCancelImport, {});
  if (cancelled.exit == Exit::ok) session.note("What was copied stays. Lifecycle rules are copied only by `import finish`.\n");
  return show(session, cancelled, import_text);
}

}  // namespace

void add_import_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  const auto wish = std::make_shared<ImportWish>();
  CLI::App* const parent = app.add_subcommand("import", "Move in from MinIO or another S3 server")->require_subcommand(1);
  const auto command = [&](const char* name, const char* help, int (*run)(Session&, const ImportWish&)) {
    CLI::App* const added = verb(parent, name, help, [wish, run](Session& session) { return run(session, *wish); });
    added->add_option("REMOTE", wish->remote, "the source, as named by `remote add`")->required(run == import_start);
    if (run == import_cancel) return added;
    added->add_flag("--wait{0}", options.wait_text, "wait until the pass ends; --wait=TIME sets a limit");
    added->add_flag("--accept-notes", wish->accept_notes, "with --wait or --iam, do not fail for what the notes name");
    return added;
  };
  constexpr const char* kSkipHelp = "compare only the listings, not the metadata, tags, ACLs and locks of each version";
  CLI::App* const start = command("start", "Copy buckets with their versions and settings in the background", import_start);
  start->add_option("--tenant", wish->tenant, "tenant that gets the buckets and accounts")->required();
  start->add_option("--bucket", wish->buckets, "bucket to import; repeatable; default: all")
      ->allow_extra_args(false)
      ->delimiter(',');
  CLI::Option* const follow_flag = start->add_flag("--follow", wish->follow, "keep copying what is new until `finish`");
  start->add_option("--interval", wish->interval_seconds, "time between the passes of --follow")
      ->transform(typed_seconds())
      ->capture_default_str()
      ->needs(follow_flag);
  start->add_option("--iam", wish->iam, "accounts: a ZIP file or directory from MinIO's own `mc admin cluster iam export`");
  command("status", "Show the progress, and what was not carried over", import_status);
  CLI::App* const verify = command("verify", "Compare both sides without changing anything", import_verify);
  verify->add_flag("--read", wish->read, "also read and compare all contents");
  verify->add_flag("--skip-attributes", wish->skip_attributes, kSkipHelp);
  CLI::App* const finish = command("finish", "Make the last pass, after the source's writers have stopped", import_finish);
  finish->add_flag("--skip-attributes", wish->skip_attributes, kSkipHelp);
  finish->add_flag("--yes", options.yes, "do not ask for confirmation");
  command("cancel", "Stop and forget an import; what it has copied stays", import_cancel);
}

}  // namespace gabion::admin
