#include "tools/admin/restore.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "maintenance/backup/repository/target.h"
#include "tools/admin/change.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

using boost::json::object;

constexpr int kRestoreOk = static_cast<int>(Exit::ok);
constexpr std::size_t kRestoreBarCells = 20;

std::string restore_path(std::string_view name) { return "restores/" + percent_encode(name, Slash::encode); }

std::string restore_subject(const object& job) {
  const std::string type = text_of(job, "type"), bucket = text_of(job, "bucket");
  if (type == "cluster") return "cluster";
  if (type == "tenant") return "tenant " + text_of(job, "tenant");
  if (type == "drill") return "drill of " + text_of(job, "backup");
  const std::string what = job.contains("prefix") ? bucket + "/" + text_of(job, "prefix") : bucket;
  return type == "in-place" ? what + " in place" : what + " to " + text_of(job, "to");
}

std::string restore_line(const Session& session, const object& job) {
  const double part = real_of(job, "fraction");
  std::string out = fmt::format("{} {}  {} {}  {} versions, {}", text_of(job, "name"), text_of(job, "phase"),
                                progress_bar(part, kRestoreBarCells), percent(part), number_of(job, "versions"),
                                session.size(number_of(job, "bytes")));
  if (number_of(job, "failed") != 0) out += fmt::format("  {} failed", number_of(job, "failed"));
  return job.contains("problem") ? out + "  waits: " + printable(text_of(job, "problem")) : out;
}

std::string restore_facts(const Session& session, const object& job) {
  std::string out;
  const auto add = [&](std::string_view name, const std::string& value) {
    if (value.empty()) return;
    out += session.terminal.out_is_terminal ? fmt::format("{:<12}", name) : fmt::format("{}\t", name);
    out += printable(value) + "\n";
  };
  add("name", text_of(job, "name"));
  add(flag_of(job, "dryRun") ? "dry run" : "restores", restore_subject(job));
  add("at", text_of(job, "at"));
  add("state", text_of(job, "state"));
  if (text_of(job, "state") == "running") {
    add("progress", fmt::format("{} ({})", percent(real_of(job, "fraction")), text_of(job, "phase")));
    add("bucket", text_of(job, "currentBucket"));
  }
  add("problem", text_of(job, "problem"));
  add("versions", std::to_string(number_of(job, "versions")));
  add("size", session.size(number_of(job, "bytes")));
  for (const char* name : {"unchanged", "deleted", "destroyed", "failed"}) {
    if (number_of(job, name) != 0) add(name, std::to_string(number_of(job, name)));
  }
  for (const auto& note : list_of(job, "notes")) add("note", note.is_string() ? std::string(note.get_string()) : "");
  return out;
}

std::string finding_line(const object& finding) {
  std::string out = text_of(finding, "what");
  for (const char* name : {"bucket", "key", "versionId", "reason"}) out += "\t" + escaped_text(or_dash(text_of(finding, name)));
  return out + "\n";
}

// Prints the job and everything that it reports by name.
int print_restore(Session& session, object job) {
  if (!session.options.json) session.terminal.out(restore_facts(session, job));
  boost::json::array all;
  for (std::uint64_t page = 0; page < number_of(job, "findingPages"); ++page) {
    const Answer answer = session.client.get(fmt::format("{}/findings/{}", restore_path(text_of(job, "name")), page));
    if (answer.exit != Exit::ok) return session.fail(answer);
    for (const auto& finding : list_of(answer.body, "items")) {
      if (session.options.json)
        all.push_back(finding);
      else if (finding.is_object())
        session.terminal.out(finding_line(finding.get_object()));
    }
  }
  job["findings"] = std::move(all);
  if (session.options.json) session.terminal.out(boost::json::serialize(job) + "\n");
  return kRestoreOk;
}

int end_of_restore(Session& session, const object& job) {
  if (const int printed = print_restore(session, job); printed != kRestoreOk) return printed;
  const std::string name = text_of(job, "name"), state = text_of(job, "state");
  if (number_of(job, "heldBuckets") != 0) {
    session.note(
        fmt::format("Lifecycle, notification, replication and inventory rules of {} buckets are off. Check the data, then "
                    "run: gabion admin backup restore --resume {}\n",
                    number_of(job, "heldBuckets"), name));
  }
  if (state == "done" || state == "running") return kRestoreOk;
  if (state == "cancelled") return session.fail(Exit::job_failed, name + " was cancelled");
  if (state == "failed") return session.fail(Exit::job_failed, fmt::format("{} failed: {}", name, text_of(job, "problem")));
  return session.fail(Exit::job_failed, fmt::format("{} is incomplete: {} items could not be restored, and are listed above",
                                                    name, number_of(job, "failed")));
}

int follow_restore(Session& session, const std::string& name) {
  Followed followed;
  followed.path = restore_path(name);
  followed.what = name;
  followed.command = fmt::format("gabion admin backup restore --status {} --wait", name);
  followed.line = [&session](const object& job) { return restore_line(session, job); };
  followed.end = [&session](const object& job) -> std::optional<int> {
    if (text_of(job, "state") == "running") return std::nullopt;
    return end_of_restore(session, job);
  };
  return follow(session, followed);
}

int report_start(Session& session, const Answer& answer, bool waits) {
  if (answer.exit != Exit::ok) return session.fail(answer);
  const std::string name = text_of(answer.body, "name");
  if (waits) return follow_restore(session, name);
  if (text_of(answer.body, "state") == "running") {
    session.note(fmt::format("Follow it with: gabion admin backup restore --status {} --wait\n", name));
  }
  return end_of_restore(session, answer.body);
}

int list_restores(Session& session) {
  return session.show_table(session.client.get("restores"), [&](const object& list) {
    Table table({"NAME", "RESTORES", "AT", "STATE", "DONE", "FAILED", "RULES OFF"});
    for (const auto& item : list_of(list, "items")) {
      if (!item.is_object()) continue;
      const object& job = item.get_object();
      table.add({text_of(job, "name"), restore_subject(job) + (flag_of(job, "dryRun") ? " (dry run)" : ""), text_of(job, "at"),
                 text_of(job, "state"), percent(real_of(job, "fraction")), std::to_string(number_of(job, "failed")),
                 std::to_string(number_of(job, "heldBuckets"))});
    }
    return table;
  });
}

int show_restore(Session& session, const std::string& name) {
  if (name.empty()) return list_restores(session);
  if (session.options.wait) return follow_restore(session, name);
  const Answer answer = session.client.get(restore_path(name));
  return answer.exit == Exit::ok ? print_restore(session, answer.body) : session.fail(answer);
}

// Without a name: the only restore that `applies` to.
Result<std::string> only_restore(const object& list, bool (*applies)(const object&), std::string_view which) {
  std::string name;
  for (const auto& item : list_of(list, "items")) {
    if (!item.is_object() || !applies(item.get_object())) continue;
    if (!name.empty()) return Error(Errc::invalid, fmt::format("several restores {}; name one (see --status)", which));
    name = text_of(item.get_object(), "name");
  }
  if (name.empty()) return Error(Errc::not_found, fmt::format("there are no restores that {}", which));
  return name;
}

int act_on_restore(Session& session, const RestoreWish& wish) {
  Result<std::string> name = wish.name;
  if (wish.name.empty()) {
    const Answer all = session.client.get("restores");
    if (all.exit != Exit::ok) return session.fail(all);
    const auto runs = [](const object& job) { return text_of(job, "state") == "running"; };
    const auto holds = [](const object& job) { return number_of(job, "heldBuckets") != 0; };
    name = wish.cancel ? only_restore(all.body, runs, "are running") : only_restore(all.body, holds, "keep rules off");
  }
  if (!name) return session.fail(name.error().code == Errc::invalid ? Exit::usage : Exit::not_found, name.error().message);
  const Answer answer = session.client.post(restore_path(*name) + (wish.cancel ? "/cancel" : "/resume"), {});
  if (answer.exit != Exit::ok) return session.fail(answer);
  if (wish.cancel) return session.show(answer, [&](const object& job) { return restore_facts(session, job); });
  Followed followed;
  followed.path = restore_path(*name);
  followed.what = *name;
  followed.command = "gabion admin backup restore --status " + *name;
  followed.line = [](const object&) { return std::string("turning the rules on"); };
  followed.end = [&](const object& job) -> std::optional<int> {
    if (text_of(job, "state") == "running") return std::nullopt;
    if (number_of(job, "heldBuckets") != 0) return end_of_restore(session, job);
    if (session.options.json) session.terminal.out(boost::json::serialize(job) + "\n");
    session.note(fmt::format("The rules of the buckets of {} are on.\n", *name));
    return kRestoreOk;
  };
  return follow(session, followed);
}

// A server trusts those anyway, and a bundle that has them is too large for a request.
std::string without_system_authorities(std::string_view bundle) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  if (bundle.size() < 32 * KiB) return std::string(bundle);
  const auto system = read_text_file("/etc/ssl/certs/ca-certificates.crt", 4 * MiB);
  std::string rest;
  for (std::size_t at = bundle.find(kBegin); at != std::string_view::npos; at = bundle.find(kBegin, at + 1)) {
    const std::string_view certificate = bundle.substr(at, bundle.find(kEnd, at) - at);
    if (!system || system->find(certificate) == std::string::npos) rest.append(certificate).append(kEnd).append("\n");
  }
  return rest;
}

Result<void> add_repository(const RestoreWish& wish, object& body) {
  if (wish.from.empty() || wish.passphrase_file.empty())
    return Error(Errc::invalid, "--cluster needs --from and --passphrase-file");
  TRY(body["passphrase"], read_secret_file(wish.passphrase_file));
  TRY(repository::Location location, repository::parse_location(wish.from));
  std::error_code code;
  if (!location.directory.empty()) location.directory = std::filesystem::absolute(location.directory, code).lexically_normal();
  if (code) return Error(Errc::invalid, fmt::format("{}: {}", wish.from, code.message()));
  location.ca_text = without_system_authorities(location.ca_text);
  const std::pair<const char*, const std::string*> members[] = {
      {"directory", &location.directory},     {"endpoint", &location.endpoint},
      {"repositoryBucket", &location.bucket}, {"repositoryPrefix", &location.prefix},
      {"region", &location.region},           {"accessKey", &location.access_key},
      {"secretKey", &location.secret_key},    {"sessionToken", &location.session_token},
      {"caCertificates", &location.ca_text}};
  for (const auto& [name, text] : members) {
    if (!text->empty()) body[name] = *text;
  }
  return {};
}

Result<object> restore_request(const Session& session, const RestoreWish& wish) {
  object body;
  body["dryRun"] = session.options.dry_run;
  body["confirmed"] = session.options.yes;
  if (!wish.at.empty() && to_lower(trim(wish.at)) != "latest") {
    TRY(body["at"], time_of(wish.at, session.clock.wall()));
    body["atAsGiven"] = wish.at;
  }
  if (wish.cluster) {
    if (!wish.name.empty()) return Error(Errc::invalid, "--cluster takes the repository from --from, not the name of a backup");
    TRY_OK(add_repository(wish, body));
    TRY(const std::string as_of, time_of(wish.as_of, session.clock.wall()));
    if (!as_of.empty()) body["asOf"] = as_of;
    return body;
  }
  if (wish.name.empty() || (wish.bucket.empty() && wish.tenant.empty())) {
    return Error(Errc::invalid, "name a backup and --bucket or --tenant, or give --cluster, --status, --cancel or --resume");
  }
  body["backup"] = wish.name;
  if (!wish.tenant.empty()) body["tenant"] = wish.tenant;
  if (wish.bucket.empty()) return body;
  if (wish.to.empty() && !wish.in_place) return Error(Errc::invalid, "give --to NEW for a new bucket, or --in-place");
  if (wish.in_place && wish.at.empty()) return Error(Errc::invalid, "--in-place needs --at: a time, or latest");
  body["bucket"] = wish.bucket;
  body["inPlace"] = wish.in_place;
  if (wish.key) body["key"] = *wish.key;
  if (!wish.prefix.empty()) body["prefix"] = wish.prefix;
  if (!wish.to.empty()) body["to"] = wish.to;
  return body;
}

}  // namespace

int backup_restore(Session& session, const RestoreWish& wish) {
  if (wish.status) return show_restore(session, wish.name);
  if (wish.cancel || wish.resume) return act_on_restore(session, wish);
  auto body = restore_request(session, wish);
  if (!body) return session.fail(Exit::usage, body.error().message);
  if (wish.cluster && !session.client.is_private()) {
    return session.fail(Exit::refused,
                        "the passphrase would be sent unencrypted; use an https:// endpoint, or run this on a node");
  }
  const std::string path = wish.undelete ? "restores/undeletions" : "restores";
  Answer answer = session.client.post(path, *body);
  if (answer.exit == Exit::ok && answer.body.contains("question")) {
    const std::string question = printable(text_of(answer.body, "question"));
    if (!session.terminal.confirm(question + " Continue?")) {
      return session.fail(Exit::no_change, question + " Nothing was restored; pass --yes to confirm without a terminal");
    }
    (*body)["confirmed"] = true;
    answer = session.client.post(path, *body);
  }
  return report_start(session, answer, session.options.wait || session.options.dry_run);
}

int backup_drill(Session& session, const RestoreWish& wish) {
  object body;
  body["backup"] = wish.name;
  return report_start(session, session.client.post("restores/drills", body), session.options.wait);
}

}  // namespace gabion::admin
