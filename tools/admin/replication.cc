// The commands `gabion admin remote` and `gabion admin replication`.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "common/span_text.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/admin/backup/replication_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kRemoteCaBytesMax = 40 * KiB;
constexpr Duration kReplicationLook = std::chrono::milliseconds(300);
constexpr Duration kOrderPatience = std::chrono::minutes(2);  // another node may have to take over

struct RemoteWish {
  std::string try_bucket;
  std::string name;
  std::optional<std::string> url, region, tenant, ca_file, access_key;
  std::string secret_key_file, session_token_file;
  bool no_check = false;
};

struct ReplicationWish {
  std::string tenant = "default";
  std::string bucket, destination;
  bool replicas = false;
  std::uint64_t compared_max = 100'000;
};

// --- Remotes ---

// From the file if one is named, else from the variable; empty if there is neither.
Result<std::string> remote_secret(const std::string& file, const char* variable) {
  if (!file.empty()) return read_secret_file(file);
  const char* const value = std::getenv(variable);
  if (value == nullptr || *value == '\0') return std::string();
  auto secret = secret_of(value);
  if (!secret) return secret.error().with_message(fmt::format("{} {}", variable, secret.error().message)).as(Errc::invalid);
  return secret;
}

Result<void> add_remote_credentials(const RemoteWish& wish, bool needed, doc::RemoteSettings& body) {
  TRY(std::string access_key, remote_secret("", "GABION_REMOTE_ACCESS_KEY"));
  TRY(const std::string secret_key, remote_secret(wish.secret_key_file, "GABION_REMOTE_SECRET_KEY"));
  TRY(const std::string token, remote_secret(wish.session_token_file, "GABION_REMOTE_SESSION_TOKEN"));
  if (wish.access_key) access_key = trim(*wish.access_key);
  if (needed ? access_key.empty() || secret_key.empty() : !access_key.empty() && secret_key.empty()) {
    return Error(Errc::invalid,
                 "give the remote's credentials with --access-key and --secret-key-file, or in GABION_REMOTE_ACCESS_KEY and "
                 "GABION_REMOTE_SECRET_KEY");
  }
  if (!access_key.empty()) body.access_key = access_key;
  if (!secret_key.empty()) body.secret_key = secret_key;
  if (!token.empty()) body.session_token = token;
  return {};
}

Result<doc::RemoteSettings> remote_body(const RemoteWish& wish, bool is_new) {
  doc::RemoteSettings body;
  if (wish.url) body.url = trim(*wish.url);
  if (wish.region) body.region = trim(*wish.region);
  if (wish.tenant) body.tenant = trim(*wish.tenant);
  if (wish.ca_file) body.ca_text = "";
  if (wish.ca_file && !wish.ca_file->empty()) {
    TRY(body.ca_text, read_text_file(*wish.ca_file, kRemoteCaBytesMax));
  }
  TRY_OK(add_remote_credentials(wish, is_new, body));
  if (!wish.try_bucket.empty()) body.try_bucket = wish.try_bucket;
  if (doc::to_json(body).get_object().empty())
    return Error(Errc::invalid, "nothing to change: give credentials, --url, --region, --tenant or --ca-file");
  if (wish.no_check) body.no_check = true;
  return body;
}

int tell_remote(Session& session, Answer answer, std::string_view done) {
  return show(session, Reply<doc::Remote>(std::move(answer)), [done](Session& s, const doc::Remote& remote) {
    s.note(fmt::format("the remote {} {}\n", remote.name, done));
    if (remote.notes) s.warn_of(*remote.notes);
    return std::string();
  });
}

int write_remote(Session& session, const RemoteWish& wish, bool is_new) {
  const auto body = remote_body(wish, is_new);
  if (!body) return session.fail(Exit::usage, body.error().message);
  if (body->secret_key && !session.client.is_private()) {
    session.note("warning: the remote's secret key travels to the admin port without TLS\n");
  }
  if (is_new) return tell_remote(session, call(session, doc::kAddRemote, {}, {*body, std::string(trim(wish.name))}), "was added");
  return tell_remote(session, call(session, doc::kChangeRemote, {trim(wish.name)}, *body), "was changed");
}

Table remote_table(const Session&, const doc::RemoteList& list) {
  Table table({"NAME", "URL", "REGION", "TENANT", "ACCESS KEY"});
  for (const doc::Remote& remote : list.items) {
    table.add({remote.name, remote.url, remote.region.value_or("-"), remote.tenant.value_or("-"), remote.access_key});
  }
  return table;
}

CLI::Option* add_bucket_to_try(CLI::App& command, RemoteWish& wish) {
  return command.add_option("--bucket", wish.try_bucket,
                            "try in this bucket what replication needs; writes and deletes an object");
}

void add_remote_options(CLI::App& command, RemoteWish& wish) {
  command.add_option("--access-key", wish.access_key, "access key at the remote; default: GABION_REMOTE_ACCESS_KEY");
  command.add_option("--secret-key-file", wish.secret_key_file, "file with its secret key; default: GABION_REMOTE_SECRET_KEY");
  command.add_option("--session-token-file", wish.session_token_file,
                     "file with a session token; default: GABION_REMOTE_SESSION_TOKEN");
  command.add_option("--tenant", wish.tenant, "tenant whose buckets may replicate to it; default: none");
  command.add_option("--region", wish.region, "region to sign requests for; default: us-east-1, or what the server names");
  command.add_option("--ca-file", wish.ca_file, "PEM certificates to trust at the remote, besides the system's");
  command.add_flag("--no-check", wish.no_check, "do not connect to the remote first")->excludes(add_bucket_to_try(command, wish));
}

void add_remote_noun(CLI::App& app, const AddVerb& verb) {
  const auto wish = std::make_shared<RemoteWish>();
  CLI::App* noun = app.add_subcommand("remote", "Name other S3 servers for backup, tiering, replication and import");
  noun->require_subcommand(1)->fallthrough();
  const auto named = [&](const char* name, const char* help, std::function<int(Session&)> run) {
    CLI::App* added = verb(noun, name, help, std::move(run));
    added->add_option("NAME", wish->name, "remote name")->required();
    return added;
  };
  verb(noun, "ls", "List the remotes", [](Session& s) { return show(s, call(s, doc::kListRemotes), remote_table); });
  CLI::App* add = named("add", "Add a remote, after checking that it accepts the credentials",
                        [wish](Session& s) { return write_remote(s, *wish, true); });
  add->add_option("URL", wish->url, "http[s]://HOST[:PORT]; {bucket}.HOST puts the bucket into the host name")->required();
  add_remote_options(*add, *wish);
  CLI::App* set = named("set", "Change a remote's credentials or settings; an empty value removes a setting",
                        [wish](Session& s) { return write_remote(s, *wish, false); });
  set->add_option("--url", wish->url, "http[s]://HOST[:PORT]; {bucket}.HOST puts the bucket into the host name");
  add_remote_options(*set, *wish);
  CLI::App* check = named("check", "Connect to a remote with its credentials", [wish](Session& s) {
    return tell_remote(s, call(s, doc::kCheckRemote, {trim(wish->name)}, {wish->try_bucket}), "accepts its credentials");
  });
  add_bucket_to_try(*check, *wish);
  named("rm", "Remove a remote that nothing uses",
        [wish](Session& s) { return tell_remote(s, call(s, doc::kRemoveRemote, {trim(wish->name)}), "was removed"); });
}

// --- Replication ---

Reply<doc::ReplicationList> get_replication(Session& session, const ReplicationWish& wish) {
  if (wish.bucket.empty()) return call(session, doc::kListReplication);
  return call(session, doc::kGetReplication, {trim(wish.tenant), trim(wish.bucket)});
}

Table replication_table(const Session& session, const doc::ReplicationList& list) {
  Table table({"TENANT", "BUCKET", "DESTINATION", "STATE", "LAG", "PENDING", "PENDING SIZE", "SENT", "FAILED", "PROBLEM"});
  table.spare({"SENT", "PENDING SIZE", "TENANT"});
  for (const doc::Replication& one : list.items) {
    table.add({one.tenant, one.bucket, one.destination, doc::word_of(one.state), span_text(one.lag_seconds),
               std::to_string(one.pending_objects), session.size(one.pending_bytes), std::to_string(one.sent_objects),
               std::to_string(one.failed_objects), one.problem.value_or("-")});
  }
  return table;
}

struct DivergedKeys {
  std::size_t undone = 0, newer = 0, undone_there = 0;
};

// Stops at the first page that shows a loss, if it looks for those. Prints and counts the keys with undone and lost changes.
int compare_pages(Session& session, const ReplicationWish& wish, const doc::Replication& one, bool finds_losses,
                  DivergedKeys& found) {
  const std::string what = fmt::format("{} to {}", one.bucket, one.destination);
  doc::ReplicaComparisonRequest body{one.destination, {}};
  for (std::uint64_t listed = 0; listed < wish.compared_max;) {
    Answer answer = call(session, doc::kCompareReplicas, {one.tenant, one.bucket}, body);
    const auto page = read_answer<doc::ReplicaComparison>(answer);
    if (!page) return session.fail(answer);
    if (page->refusal) {
      session.note(fmt::format("{} was not compared: {}\n", what, printable(*page->refusal)));
      return 0;
    }
    for (const std::string& key : page->undone) session.note(fmt::format("undone\t{}\n", escaped_text(key)));
    found.undone += page->undone.size();
    for (const std::string& key : page->undone_there) session.note(fmt::format("undone\t{}\n", escaped_text(key)));
    found.undone_there += page->undone_there.size();
    for (const std::string& key : page->newer) session.note(fmt::format("newer\t{}\n", escaped_text(key)));
    found.newer += page->newer.size();
    if (finds_losses && !page->missing.empty()) {
      for (const std::string& key : page->missing) session.note(fmt::format("missing\t{}\n", escaped_text(key)));
      return session.fail(
          Exit::job_failed,
          fmt::format("{0} has lost the current versions of these keys, and perhaps more. If that was on purpose, delete "
                      "them here too; otherwise run: gabion admin replication resync {1} --tenant {2} --destination {0} "
                      "{3}--wait",
                      one.destination, one.bucket, one.tenant, page->needs_replicas ? "--replicas " : ""));
    }
    if (!page->next) return 0;
    body.after = page->next;
    listed += page->listed;
  }
  session.note(
      fmt::format("{}: only the first {} versions were compared; status --compare sets the limit\n", what, wish.compared_max));
  return 0;
}

int compare_replicas(Session& session, const ReplicationWish& wish, const doc::Replication& one, bool finds_losses) {
  DivergedKeys found;
  int code = compare_pages(session, wish, one, finds_losses, found);
  const auto [undone, newer, undone_there] = found;
  if (undone_there != 0) {
    code = session.fail(Exit::job_failed,
                        fmt::format("this site still serves changes of {} keys that a restore of {} has undone. Delete those "
                                    "versions here, or write or delete the keys again there, and run: gabion admin replication "
                                    "retry {} --tenant {} --wait",
                                    undone_there, one.destination, one.bucket, one.tenant));
  }
  if (newer != 0) {
    code = session.fail(Exit::job_failed, fmt::format("{} has the only copies of {} writes that the recovery has lost here. Copy "
                                                      "these keys back, or delete those versions there",
                                                      one.destination, newer));
  }
  if (undone == 0) return code;
  return session.fail(
      Exit::job_failed,
      fmt::format(
          "{} still serves changes of {} keys that a restore has undone here. Point the rule at an empty bucket. Or delete those "
          "versions there, or write or delete the keys again here, and run: gabion admin replication retry {} --tenant {} --wait",
          one.destination, undone, one.bucket, one.tenant));
}

int check_after_status(Session& session, const ReplicationWish& wish, const doc::Replication& one) {
  return compare_replicas(session, wish, one, one.failed_objects == 0);
}

int check_after_resync(Session& session, const ReplicationWish& wish, const doc::Replication& one) {
  if (!one.history_gaps) return compare_replicas(session, wish, one, false);
  for (const doc::HistoryGap& gap : one.history_gaps->items) {
    session.note(fmt::format("missing\t{}\t{}\n", escaped_text(gap.key), gap.version_id));
  }
  return session.fail(
      Exit::job_failed,
      fmt::format("{} lacks {} noncurrent versions, and cannot store them below its later ones. If you need them there, "
                  "and this site has the current versions, delete all versions of these keys there and resync again",
                  one.destination, one.history_gaps->count));
}

// Returns an exit code.
using FinalCheck = int (*)(Session&, const ReplicationWish&, const doc::Replication&);

// Without --wait, it shows the answer. With it, it asks until every change is replicated. `check` may be nullptr.
int show_replication(Session& session, const ReplicationWish& wish, Answer answer, FinalCheck check) {
  const TimePoint began = session.clock.now();
  std::string told;
  std::vector<doc::Replication> awaited;
  while (session.options.wait) {
    auto list = read_answer<doc::ReplicationList>(answer);
    if (!list) return session.fail(answer);
    awaited = std::move(list->items);
    std::erase_if(awaited, [&](const auto& one) { return !wish.destination.empty() && one.destination != wish.destination; });
    const auto busy = std::ranges::find_if(awaited, [](const auto& one) { return one.state != doc::ReplicationState::current; });
    if (busy == awaited.end()) break;
    const std::string unfinished = fmt::format("{} to {} is {}{}", busy->bucket, busy->destination, doc::word_of(busy->state),
                                               busy->problem ? ": " + *busy->problem : "");
    if (std::exchange(told, unfinished) != unfinished) session.note(unfinished + "\n");
    const std::uint64_t limit = session.options.wait_seconds;
    if (limit != 0 && session.clock.now() - began > std::chrono::seconds(limit)) return session.fail(Exit::timeout, unfinished);
    if (!session.client.pause(kReplicationLook)) return session.fail(Exit::interrupted, "replication goes on");
    answer = get_replication(session, wish);
  }
  int code = show(session, Reply<doc::ReplicationList>(answer), replication_table);
  std::uint64_t failed = 0;
  for (const doc::Replication& one : awaited) {
    failed += one.failed_objects;
    if (check != nullptr) code = std::max(code, check(session, wish, one));
  }
  if (failed == 0) return code;
  return session.fail(Exit::job_failed, fmt::format("{} versions have failed; see: gabion admin replication failed", failed));
}

Table replication_failures(const Session&, const doc::ReplicationList& list) {
  Table table({"TENANT", "BUCKET", "DESTINATION", "KEY", "VERSION", "REASON"});
  table.spare({"DESTINATION", "VERSION"});
  for (const doc::Replication& one : list.items) {
    for (const doc::ReplicationFailure& failure : one.failures) {
      table.add({one.tenant, one.bucket, one.destination, failure.key, failure.version_id, failure.reason});
    }
    const std::uint64_t more = one.failed_objects - one.failures.size();
    if (more != 0) table.add({one.tenant, one.bucket, one.destination, "-", "-", fmt::format("{} more are not listed", more)});
  }
  return table;
}

// What the operator does next may rely on the order being in force.
Answer await_order(Session& session, const ReplicationWish& wish, Answer answer) {
  const TimePoint end = session.clock.now() + kOrderPatience;
  while (const auto list = read_answer<doc::ReplicationList>(answer)) {
    if (std::ranges::count(list->items, doc::ReplicationState::starting, &doc::Replication::state) == 0) break;
    if (session.clock.now() > end) return {Exit::timeout, "the order is stored, but no node has taken it yet", {}};
    if (!session.client.pause(kReplicationLook)) return {Exit::interrupted, "the order is stored", {}};
    answer = get_replication(session, wish);
  }
  return answer;
}

int order_replication(Session& session, const ReplicationWish& wish, bool resyncs) {
  if (trim(wish.bucket).empty()) return session.fail(Exit::usage, "BUCKET is empty");
  doc::ReplicationOrder body{doc::text_if_set(wish.destination), {}};
  if (wish.replicas) body.replicas = true;
  const Answer given =
      call(session, resyncs ? doc::kResyncReplication : doc::kRetryReplication, {trim(wish.tenant), trim(wish.bucket)}, body);
  return show_replication(session, wish, await_order(session, wish, given), resyncs ? check_after_resync : nullptr);
}

void add_replication_noun(CLI::App& app, Options& options, const AddVerb& verb) {
  const auto wish = std::make_shared<ReplicationWish>();
  CLI::App* noun = app.add_subcommand("replication", "Watch and repair the replication of buckets to remotes");
  noun->require_subcommand(1)->fallthrough();
  noun->add_option("--tenant", wish->tenant, "tenant of the bucket")->capture_default_str();
  CLI::App* status = verb(noun, "status", "Show the lag of each bucket and destination", [wish](Session& s) {
    return show_replication(s, *wish, get_replication(s, *wish), wish->compared_max != 0 ? check_after_status : nullptr);
  });
  status
      ->add_option("--compare", wish->compared_max,
                   "with --wait: look for losses at the target among so many versions; 0: do not")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  CLI::App* failed = verb(noun, "failed", "List the versions that could not be replicated, and why",
                          [wish](Session& s) { return show(s, get_replication(s, *wish), replication_failures); });
  CLI::App* retry = verb(noun, "retry", "Send a bucket's failed versions again",
                         [wish](Session& s) { return order_replication(s, *wish, false); });
  CLI::App* resync = verb(noun, "resync", "Compare all versions of a bucket with the target, and send what it lacks",
                          [wish](Session& s) { return order_replication(s, *wish, true); });
  resync->add_flag("--replicas", wish->replicas, "also send versions that came from other sites, to fill a site that was lost");
  for (CLI::App* command : {status, failed}) command->add_option("BUCKET", wish->bucket, "default: all buckets of all tenants");
  for (CLI::App* command : {retry, resync}) command->add_option("BUCKET", wish->bucket, "bucket name")->required();
  for (CLI::App* command : {status, retry, resync}) {
    command->add_flag("--wait{0}", options.wait_text, "wait until every change is replicated; --wait=TIME sets a limit");
    if (command != status) command->add_option("--destination", wish->destination, "only this REMOTE:BUCKET");
  }
}

}  // namespace

void add_replication_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  add_remote_noun(app, verb);
  add_replication_noun(app, options, verb);
}

}  // namespace gabion::admin
