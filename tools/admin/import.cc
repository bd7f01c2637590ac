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

#include "common/encoding.h"
#include "common/shell_word.h"
#include "common/typed.h"
#include "maintenance/import/minio/iam_export.h"
#include "server/admin/backup/import_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

std::string amount_of(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string versions_in(const boost::json::object& from, std::string_view member) {
  return amount_of(number_of(from, member), "version", "versions");
}

struct ImportWish {
  std::string remote, tenant, iam;
  std::vector<std::string> buckets;
  bool follow = false, read = false, skip_attributes = false, accept_notes = false;
  std::uint64_t interval_seconds = 30;
};

std::string import_path(const std::string& remote) { return "imports/" + percent_encode(remote, Slash::encode); }

std::string findings_text(const boost::json::array& findings, std::uint64_t count) {
  std::string out;
  for (const boost::json::value& item : findings) {
    if (!item.is_object()) continue;
    const boost::json::object& finding = item.get_object();
    const std::string key = text_of(finding, "key"), version = text_of(finding, "version");
    out += fmt::format("  {}{}{}{}: {}\n", text_of(finding, "bucket"), key.empty() ? "" : "/", key,
                       version.empty() ? "" : fmt::format(" (version {})", version), text_of(finding, "reason"));
  }
  if (count > findings.size()) out += fmt::format("  and {} more, which the working node's log names\n", count - findings.size());
  return out;
}

std::string pass_text(const Session& session, const boost::json::object& import, std::string_view member, std::string_view label,
                      std::string_view findings_are) {
  if (!import.contains(member)) return {};
  const boost::json::object& pass = object_of(import, member);
  const std::string when =
      pass.contains("ended") ? ago(text_of(pass, "ended"), session.clock.wall()) : "at " + text_of(import, "bucket");
  return fmt::format("{:<11}{}: {}, {}; {} {}\n{}", label, when, versions_in(pass, "versions"),
                     session.size(number_of(pass, "bytes")), number_of(pass, "findingCount"), findings_are,
                     findings_text(list_of(pass, "findings"), number_of(pass, "findingCount")));
}

std::string import_text(const Session& session, const boost::json::object& import) {
  const std::string buckets = joined(list_of(import, "buckets"), ", ");
  std::string out = fmt::format("Import     from {} into the tenant {}: {}\nState      {}\n", text_of(import, "remote"),
                                text_of(import, "tenant"), buckets.empty() ? "all buckets" : buckets, text_of(import, "state"));
  if (import.contains("error")) {
    out += fmt::format("Waiting    since {}: {}\n", text_of(import, "failingSince"), text_of(import, "error"));
  }
  out += fmt::format("Copied     {}, {}; {} updated, {} removed\n", versions_in(import, "copiedVersions"),
                     session.size(number_of(import, "copiedBytes")), number_of(import, "updatedVersions"),
                     number_of(import, "removedVersions"));
  if (flag_of(import, "busy")) out += pass_text(session, import, "pass", "This pass", "findings");
  out += pass_text(session, import, "lastCopy", "Last pass", "not carried over");
  const auto ended = [&](std::string_view pass) { return text_of(object_of(import, pass), "ended"); };
  const bool is_outdated = text_of(import, "state") == "finished" && ended("verification") < ended("lastCopy");
  if (!is_outdated) out += pass_text(session, import, "verification", "Verified", "differ");
  if (const std::uint64_t notes = number_of(import, "noteCount"); notes != 0) {
    out += fmt::format("Notes      {}\n{}", notes, findings_text(list_of(import, "notes"), notes));
  }
  if (import.contains("warning")) out += fmt::format("Warning    {}\n", text_of(import, "warning"));
  return out;
}

int show_import(Session& session, const Answer& answer) {
  return session.show(answer, [&](const boost::json::object& import) { return import_text(session, import); });
}

// `judged` is the member whose findings make the command fail.
int show_or_await(Session& session, const ImportWish& wish, const Answer& answer, std::string_view judged) {
  if (answer.exit != Exit::ok || !session.options.wait) return show_import(session, answer);
  const std::string remote = text_of(answer.body, "remote");
  Followed followed;
  followed.path = import_path(remote);
  followed.what = "the import from " + remote;
  followed.command = fmt::format("gabion admin import status {} --wait", remote);
  followed.line = [&](const boost::json::object& import) {
    return fmt::format("{} {}  {} seen  {} copied{}", text_of(import, "state"), text_of(import, "bucket"),
                       versions_in(object_of(import, "pass"), "versions"), session.size(number_of(import, "copiedBytes")),
                       import.contains("error") ? "  waiting: " + text_of(import, "error").substr(0, 60) : "");
  };
  followed.end = [&](const boost::json::object& import) -> std::optional<int> {
    MemberReader reader;
    if (reader.read(import, &doc::Import::busy)) return std::nullopt;
    const std::uint64_t count =
        import.contains(judged) ? reader.read(object_of(import, judged), &doc::ImportPass::finding_count) : 0;
    const std::uint64_t notes = reader.read(import, &doc::Import::note_count);
    if (reader.failure()) return session.fail(*reader.failure());
    const int shown = show_import(session, {Exit::ok, {}, import});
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
Answer meant_import(Session& session, const ImportWish& wish) {
  if (!wish.remote.empty()) return session.client.get(import_path(wish.remote));
  Answer list = session.client.get("imports");
  if (list.exit != Exit::ok) return list;
  const boost::json::array& items = list_of(list.body, "items");
  if (items.empty()) return {Exit::not_found, "there is no import; start one with: gabion admin import start", {}};
  if (items.size() > 1 || !items.front().is_object()) return {Exit::usage, "there are several imports: name the remote", {}};
  return session.client.get(import_path(text_of(items.front().get_object(), "remote")));
}

// Names the working keys of imported users that the export lacks. They may have been revoked at the source, or be made here.
Answer name_leftover_keys(Session& session, const ImportWish& wish, const minio::IamExport& files,
                          const minio::AccountsReport& report) {
  const std::string tenant = "tenants/" + percent_encode(wish.tenant, Slash::encode);
  const Answer users = session.client.get(tenant + "/users"), keys = session.client.get(tenant + "/keys");
  if (users.exit != Exit::ok || keys.exit != Exit::ok) return users.exit != Exit::ok ? users : keys;
  const auto enabled = [](const Answer& list) {
    std::vector<boost::json::object> out;
    for (const boost::json::value& item : list_of(list.body, "items")) {
      if (item.is_object() && text_of(item.get_object(), "state") == "enabled") out.push_back(item.get_object());
    }
    return out;
  };
  std::set<std::string> imported;
  for (const boost::json::object& user : enabled(users)) {
    if (text_of(user, "arn").find(":user/imported/") != std::string::npos) imported.insert(text_of(user, "name"));
  }
  bool any = false;
  for (const boost::json::object& key : enabled(keys)) {
    const std::string id = text_of(key, "accessKey");
    if (flag_of(key, "root") || !imported.contains(text_of(key, "user"))) continue;
    const std::string owner =
        files.at("users.json").contains(id) ? id : text_of(object_of(files.at("svcaccts.json"), id), "parent");
    if ((report.users.contains(owner) ? report.users.at(owner) : owner) == text_of(key, "user")) {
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
                    id, wish.tenant, text_of(key, "user"), shell_word(id)));
    any = true;
  }
  if (!any || wish.accept_notes) return {};
  return {Exit::job_failed, "imported users have keys that the export lacks; disable them, or pass --accept-notes", {}};
}

// Exit::job_failed if some were not carried over. The report goes to standard error, as the import's document follows it.
Answer import_accounts(Session& session, const ImportWish& wish, const minio::IamExport& files) {
  Answer last = session.client.get("remotes/" + percent_encode(wish.remote, Slash::encode));
  if (last.exit != Exit::ok) return last;
  const auto expiry_of = [&](const std::string& key) -> Result<WallMicros> {
    const Answer told = session.client.get(import_path(wish.remote) + "/keys/" + percent_encode(key, Slash::encode));
    if (told.exit != Exit::ok) return Error(told.exit == Exit::not_found ? Errc::not_found : Errc::unavailable, told.message);
    return parse_iso_date(text_of(told.body, "expires")).value_or(0);
  };
  const minio::Source source{text_of(last.body, "accessKey"), expiry_of};
  bool has_local_changes = false;
  const auto report = minio::carry_over(files, source, session.clock.wall(), [&](boost::json::object account) -> Result<void> {
    account["tenant"] = wish.tenant;
    last = session.client.post("imported-accounts", account);
    if (const std::string note = text_of(last.body, "note"); !note.empty()) {
      session.terminal.err(printable(fmt::format("note: {} {}: {}", text_of(account, "type"), text_of(account, "name"), note)) +
                           "\n");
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
  boost::json::object request;
  request["remote"] = wish.remote;
  request["tenant"] = wish.tenant;
  boost::json::array& buckets = request["buckets"].emplace_array();
  for (const std::string& bucket : wish.buckets) buckets.emplace_back(strip(bucket));
  request["followSeconds"] = wish.follow ? std::max<std::uint64_t>(wish.interval_seconds, 1) : 0;
  const Answer started = session.client.post("imports", request);
  if (started.exit != Exit::ok) return session.fail(started);
  const Answer accounts = files ? import_accounts(session, wish, *files) : Answer();
  if (files) {
    const std::string text = accounts.exit == Exit::ok ? "" : accounts.message + ". For the details, repeat `start --iam`";
    const Answer noted =
        session.client.post("imported-accounts", {{"type", "note"}, {"name", wish.remote}, {"description", text}});
    if (noted.exit != Exit::ok && noted.exit != Exit::usage) return session.fail(noted);  // usage: an older server
  }
  if (accounts.exit != Exit::ok && accounts.exit != Exit::job_failed) return session.fail(accounts);
  const int exit = show_or_await(session, wish, started, "lastCopy");
  return exit == 0 && accounts.exit != Exit::ok ? session.fail(accounts.exit, accounts.message) : exit;
}

int import_status(Session& session, const ImportWish& wish) {
  if (!wish.remote.empty() || session.options.wait) return show_or_await(session, wish, meant_import(session, wish), "lastCopy");
  return session.show(session.client.get("imports"), [&](const boost::json::object& list) {
    std::string out;
    for (const boost::json::value& item : list_of(list, "items")) {
      if (item.is_object()) out += (out.empty() ? "" : "\n") + import_text(session, item.get_object());
    }
    return out.empty() ? std::string("There is no import.\n") : out;
  });
}

Answer post_import_step(Session& session, const ImportWish& wish, std::string_view step, const boost::json::object& request) {
  Answer import = meant_import(session, wish);
  if (import.exit != Exit::ok) return import;
  return session.client.post(fmt::format("{}/{}", import_path(text_of(import.body, "remote")), step), request);
}

int import_verify(Session& session, const ImportWish& wish) {
  boost::json::object request;
  request["read"] = wish.read;
  request["skipAttributes"] = wish.skip_attributes;
  return show_or_await(session, wish, post_import_step(session, wish, "verify", request), "verification");
}

int import_finish(Session& session, const ImportWish& wish) {
  const Answer import = meant_import(session, wish);
  if (import.exit != Exit::ok) return session.fail(import);
  boost::json::object request;
  request["skipAttributes"] = wish.skip_attributes;
  // Another pass could bring back what applications have deleted here since the switch.
  if (text_of(import.body, "state") == "finished") {
    session.terminal.err(
        "note: the import is finished already, so this copies nothing. For later changes, run `import start` again\n");
    const Answer comparing = post_import_step(session, wish, "verify", request);
    if (comparing.exit != Exit::not_found) return show_or_await(session, wish, comparing, "verification");
  }
  constexpr std::string_view kQuestion =
      "Imported versions that the source no longer has are deleted, and lifecycle rules take effect. Have all writers stopped?";
  if (!session.options.yes && !session.terminal.confirm(kQuestion)) {
    return session.fail(Exit::no_change, "the import was not finished; pass --yes to confirm without a terminal");
  }
  return show_or_await(session, wish, post_import_step(session, wish, "finish", request), "lastCopy");
}

int import_cancel(Session& session, const ImportWish& wish) {
  const Answer cancelled = post_import_step(session, wish, "cancel", {});
  if (cancelled.exit == Exit::ok) session.note("What was copied stays. Lifecycle rules are copied only by `import finish`.\n");
  return show_import(session, cancelled);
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
  start->add_option("--iam", wish->iam, "ZIP file or directory from `mc admin cluster iam export`, to take accounts from");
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
