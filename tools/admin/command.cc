// The command line of `gabion admin`. The only file here that sees CLI11, which takes seconds to compile.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <memory>

#include "client/s3/trust.h"
#include "common/text.h"
#include "tools/admin/admin.h"
#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"
#include "tools/admin/key_commands.h"
#include "tools/admin/usage.h"

namespace gabion::admin {
namespace {

constexpr std::uint64_t kTokenSeconds = 3600;

// What is given on the command line: one for the whole of `gabion admin`.
struct Given {
  std::string endpoint = "http://127.0.0.1:9001";
  bench::Trust trust;
  Options options;
  std::string wait;  // empty without --wait
  std::uint64_t valid_seconds = kTokenSeconds;
  std::uint64_t group = 0;
  std::string name, path;
  std::string bucket, key;
  std::string tenant = "default";
  TenantWish tenant_wish;
  LimitWish limits;
  AuditChoice audit;
  std::vector<std::string> files;
  std::string known;
  UsageChoice usage;
  BillChoice bill;
  bool with_data = false;
  BackupsWish backups;
  std::string confirm;
};

std::string from_environment(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

using Command = std::function<int(Session&)>;

int run_command(Given& given, const Command& command) {
  Terminal terminal = standard_terminal();
  const auto refuse = [&](Exit exit, const std::string& text) {
    terminal.err("gabion admin: " + text + "\n");
    return static_cast<int>(exit);
  };
  const auto endpoint = bench::parse_endpoint(given.endpoint);
  if (!endpoint) {
    return refuse(Exit::usage, "'" + given.endpoint + "' is not an admin port; write http://HOST:PORT or https://HOST:PORT");
  }
  bench::Credentials credentials;
  credentials.access_key = from_environment({"GABION_ROOT_ACCESS_KEY", "AWS_ACCESS_KEY_ID"});
  credentials.secret_key = from_environment({"GABION_ROOT_SECRET_KEY", "AWS_SECRET_ACCESS_KEY"});
  if (credentials.access_key.starts_with("ASIA")) credentials.session_token = from_environment({"AWS_SESSION_TOKEN"});
  credentials.region = "us-east-1";
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    return refuse(Exit::denied, "no credentials; set GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY, or AWS_ACCESS_KEY_ID and "
                                "AWS_SECRET_ACCESS_KEY, to the cluster's root credentials");
  }
  if (!given.wait.empty()) {
    const auto seconds = parse_u64(given.wait);
    if (!seconds) return refuse(Exit::usage, "--wait=" + given.wait + " is not a number of seconds");
    given.options.wait = true;
    given.options.wait_seconds = *seconds;
  }
  std::shared_ptr<asio::ssl::context> tls;
  if (endpoint->secure) {
    auto made = bench::make_tls(given.trust);
    if (!made) return refuse(Exit::usage, made.error().message);
    tls = std::move(*made);
    if (given.trust.insecure) terminal.err("gabion admin: warning: --insecure: the server's certificate is not verified\n");
  }
  RealClock clock;
  Client client(*endpoint, std::move(credentials), clock, std::move(tls));
  Session session(client, terminal, given.options, clock);
  return command(session);
}

class Builder {
 public:
  Builder(CLI::App& app, std::function<int()>& run) : app_(app), run_(run), given_(std::make_shared<Given>()) {}

  void build();

 private:
  CLI::App* noun(const char* name, const char* help);
  CLI::App* verb(CLI::App* parent, const char* name, const char* help, Command command);
  void plan_flags(CLI::App* command);
  void wait_flag(CLI::App* command);
  void cluster();
  void node();
  void drive();
  void ring();
  void storage_class();
  void background();
  void job();
  void range();
  void raft();
  void tenant();
  void limits(const char* name, const char* help, LimitNoun noun);
  void deduplication();
  // One that names something; `help` of the name is "as ...".
  using NamedCommand = std::function<int(Session&, const Given&)>;
  CLI::App* named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command);
  void tenant_option(CLI::App* noun);
  void yes_flag(CLI::App* command);
  void audit();
  void usage();

  CLI::App& app_;
  std::function<int()>& run_;
  std::shared_ptr<Given> given_;
};

CLI::App* Builder::noun(const char* name, const char* help) {
  CLI::App* added = app_.add_subcommand(name, help);
  added->require_subcommand(1);
  return added;
}

CLI::App* Builder::verb(CLI::App* parent, const char* name, const char* help, Command command) {
  CLI::App* added = parent->add_subcommand(name, help);
  added->callback([this_run = &run_, given = given_, command = std::move(command)] {
    *this_run = [given, command] { return run_command(*given, command); };
  });
  return added;
}

void Builder::wait_flag(CLI::App* command) {
  command->add_flag("--wait{0}", given_->wait, "follow it to its end; --wait=SECONDS gives up watching after that time");
}

void Builder::plan_flags(CLI::App* command) {
  auto* yes = command->add_flag("-y,--yes", given_->options.yes, "apply without asking");
  auto* plan = command->add_option("--plan-id", given_->options.plan_id, "apply what this plan showed, or nothing");
  plan->excludes(yes);
  command->add_flag("--dry-run", given_->options.dry_run, "show the plan and change nothing")->excludes(yes)->excludes(plan);
  wait_flag(command);
}

void Builder::cluster() {
  CLI::App* parent = noun("cluster", "The cluster as a whole");
  verb(parent, "status", "Nodes, drives, health, jobs", cluster_status);
  auto* init = verb(parent, "init", "Make a cluster of a node that is alone, so that others can join",
                    [given = given_](Session& session) { return cluster_init(session, given->path); });
  init->add_option("--listen", given_->path, "ADDRESS:PORT of its cluster port, unless the node's configuration names it");
  wait_flag(verb(parent, "rotate-authority", "Replace the authority that signs the nodes' certificates, and these",
                 cluster_rotate_authority));
  verb(parent, "master-key", "Which master key the cluster has, and how far a change of it is", cluster_master_key);
  auto* rotate = verb(parent, "rotate-master-key", "Put another master key in the place of the one that wraps all others",
                      [given = given_](Session& session) {
                        return given->backups.trim_vault ? trim_vault(session) : cluster_rotate_master_key(session, given->path);
                      });
  rotate->add_option("--key-file", given_->path,
                     "with the new one, 64 hexadecimal digits; -: ask for it; without it one is made");
  rotate->add_flag("--trim-vault", given_->backups.trim_vault, kTrimVaultHelp)->excludes("--key-file");
  wait_flag(rotate);
  auto* token = verb(parent, "token", "Print a token with which one node may join, once",
                     [given = given_](Session& session) { return cluster_token(session, given->valid_seconds); });
  token->add_option("--valid", given_->valid_seconds, "seconds until it expires")->capture_default_str();
}

void Builder::node() {
  CLI::App* parent = noun("node", "The nodes");
  verb(parent, "ls", "List them", node_list);
  auto* add = verb(parent, "add", "Print the command that makes a machine a node of this cluster",
                   [given = given_](Session& session) { return node_add(session, given->valid_seconds); });
  add->add_option("--valid", given_->valid_seconds, "seconds until its token expires")->capture_default_str();
  const auto change = [&](const char* name, Verb what, const char* help) {
    auto* command = verb(parent, name, help,
                         [given = given_, what](Session& session) { return node_change(session, what, given->name); });
    command->add_option("NODE", given_->name, "as n3")->required();
    plan_flags(command);
  };
  change("drain", Verb::drain, "Move everything off a node");
  change("undrain", Verb::undrain, "Let a draining node take data again");
  change("give-up", Verb::give_up, "Make anew elsewhere what a node had that is lost for good");
  change("remove", Verb::remove, "Forget a node that was drained or given up");
}

void Builder::drive() {
  CLI::App* parent = noun("drive", "The drives");
  verb(parent, "ls", "List them", drive_list);
  auto* add = verb(parent, "add", "Give a node another drive, while it runs",
                   [given = given_](Session& session) { return drive_add(session, given->name, given->path); });
  add->add_option("NODE", given_->name, "as n3")->required();
  add->add_option("PATH", given_->path, "an empty directory on that node")->required();
  plan_flags(add);
  const auto change = [&](const char* name, Verb what, const char* help) {
    auto* command = verb(parent, name, help,
                         [given = given_, what](Session& session) { return drive_change(session, what, given->name); });
    command->add_option("DRIVE", given_->name, "as n3/disk1, or its id")->required();
    plan_flags(command);
  };
  change("drain", Verb::drain, "Move everything off a drive");
  change("undrain", Verb::undrain, "Let a draining drive take data again");
  change("remove", Verb::remove, "Forget a drive that was drained");
  auto* replace = verb(parent, "replace", "Put an empty drive in the place of a lost one",
                       [given = given_](Session& session) { return drive_replace(session, given->name, given->path); });
  replace->add_option("DRIVE", given_->name, "as n3/disk1, or its id")->required();
  replace->add_option("--with", given_->path, "an empty directory on the same node")->required();
  plan_flags(replace);
}

void Builder::ring() {
  CLI::App* parent = noun("ring", "Which drives hold what");
  verb(parent, "show", "Places and share of each drive", ring_show);
  auto* rebalance = verb(parent, "rebalance", "Spread the data as the drives' weights want it", ring_rebalance);
  plan_flags(rebalance);
}

void Builder::storage_class() {
  CLI::App* parent = noun("class", "Storage classes: how the blocks of objects are coded");
  verb(parent, "ls", "List them with what is stored in each", class_list);
  auto* set = verb(parent, "set", "Define one, or change how its new blocks are coded",
                   [given = given_](Session& session) { return class_set(session, given->name, given->key); });
  set->add_option("CLASS", given_->name, "STANDARD_IA, ONEZONE_IA, INTELLIGENT_TIERING, GLACIER_IR, REDUCED_REDUNDANCY")
      ->required();
  set->add_option("K+M", given_->key, "so many data and parity shards, each on another drive, as 8+3")->required();
  plan_flags(set);
  auto* remove = verb(parent, "rm", "Remove one that nothing is stored in",
                      [given = given_](Session& session) { return class_remove(session, given->name); });
  remove->add_option("CLASS", given_->name)->required();
  plan_flags(remove);
  auto* usual = verb(parent, "default", "Show or set the class of what a tenant stores without naming one",
                     [given = given_](Session& session) { return class_default(session, given->tenant, given->name); });
  usual->add_option("CLASS", given_->name, "without it the present one is shown");
  usual->add_option("--tenant", given_->tenant, "whose")->capture_default_str();
}

void Builder::background() {
  auto* open = verb(&app_, "unseal", "Give a sealed node its master key",
                    [given = given_](Session& session) { return unseal(session, given->path.empty() ? "-" : given->path); });
  open->add_option("--key-file", given_->path, "with the key; without it you are asked");
  verb(&app_, "capacity", "Space by node, raw and for objects", capacity);
  CLI::App* repair = noun("repair", "Shards that are missing");
  verb(repair, "status", "What waits and what is under way", repair_status);
  verb(repair, "pause", "Repair, move, verify and expire nothing on any node",
       [](Session& session) { return repair_pause(session, true); });
  verb(repair, "resume", "Go on with that", [](Session& session) { return repair_pause(session, false); });
  auto* rate = verb(repair, "set-rate", "Limit what each node repairs, moves and verifies",
                    [given = given_](Session& session) { return repair_rate(session, given->name); });
  rate->add_option("RATE", given_->name, "bytes per second, as 50MiB; auto: as the nodes' configurations say")->required();
  CLI::App* scrub = noun("scrub", "Reading everything to find what rots");
  auto* start = verb(scrub, "start", "Read and verify every shard", scrub_start);
  wait_flag(start);
  verb(scrub, "status", "The last one", scrub_status);
  CLI::App* orphans = noun("orphans", "Shards that nothing refers to, as writes leave them that did not happen");
  wait_flag(verb(orphans, "start", "Look for them and remove them", orphans_start));
  verb(orphans, "status", "The last time", orphans_status);
  verb(noun("lifecycle", "The lifecycle rules of buckets"), "status", "How far they are carried out", lifecycle_status);
}

void Builder::job() {
  CLI::App* parent = noun("job", "Long operations");
  verb(parent, "ls", "List them", job_list);
  const auto named = [&](const char* name, const char* help, int (*command)(Session&, const std::string&)) {
    auto* added =
        verb(parent, name, help, [given = given_, command](Session& session) { return command(session, given->name); });
    added->add_option("JOB", given_->name, "as J-12")->required();
    return added;
  };
  named("show", "Show one", job_show);
  wait_flag(named("watch", "Follow one to its end", job_watch));
  const auto act = [&](const char* action, const char* help) {
    auto* added = verb(parent, action, help, [given = given_, action](Session& session) {
      return job_act(session, given->name, action);
    });
    added->add_option("JOB", given_->name, "as J-12")->required();
  };
  act("pause", "Stop one for a while");
  act("resume", "Go on with one");
  act("cancel", "End one before its time");
}

void Builder::range() {
  CLI::App* parent = noun("range", "The ranges of keys and the groups of the metadata that have them");
  verb(parent, "ls", "List them", range_list);
  auto* split = verb(parent, "split", "Let a new group take over a range's keys from one on",
                     [given = given_](Session& session) { return range_split(session, given->bucket, given->key); });
  split->add_option("--bucket", given_->bucket, "whose keys")->required();
  split->add_option("--key", given_->key, "the first that the new group has; without it all of the bucket and what is after it");
  plan_flags(split);
}

void Builder::raft() {
  CLI::App* parent = noun("raft", "The replicas of the metadata");
  verb(parent, "status", "Leader, members and how far they are", raft_status);
  auto* transfer = verb(parent, "transfer", "Let another member lead",
                        [given = given_](Session& session) { return raft_transfer(session, given->group, given->name); });
  transfer->add_option("--to,NODE", given_->name, "as n3")->required();
  transfer->add_option("--group", given_->group, "of the metadata")->capture_default_str();
}

CLI::App* Builder::named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command) {
  CLI::App* added = verb(parent, name, help, [given = given_, command = std::move(command)](Session& session) {
    return command(session, *given);
  });
  added->add_option(what, given_->name)->required();
  return added;
}

void Builder::tenant_option(CLI::App* noun) {
  noun->fallthrough();
  noun->add_option("--tenant", given_->tenant, "whose")->capture_default_str();
}

void Builder::yes_flag(CLI::App* command) { command->add_flag("-y,--yes", given_->options.yes, "without asking"); }

void Builder::tenant() {
  CLI::App* parent = noun("tenant", "Tenants: each with its own buckets, users and keys");
  verb(parent, "ls", "List them", tenant_list);
  TenantWish& wish = given_->tenant_wish;
  CLI::App* create = named(parent, "create", "Make one; prints the access key of its root user, once", "TENANT",
                           [](Session& session, const Given& given) {
                             return tenant_create(session, given.name, given.tenant_wish);
                           });
  create->add_option("--share-names-with", wish.names_of,
                     "a tenant: no two buckets of both have one name, and each finds the other's by it, as among AWS accounts");
  create->add_option("--email", wish.email, "by which ACLs may name it");
  CLI::App* set = named(parent, "set", "Change one", "TENANT",
                        [](Session& session, const Given& given) { return tenant_set(session, given.name, given.tenant_wish); });
  set->add_option("--email", wish.email, "by which ACLs may name it; '': none any more");
  set->add_option("--public-access", wish.public_access, "whether its buckets may be opened to everybody")
      ->check(CLI::IsMember({"allow", "block"}));
  named(parent, "show", "Show one", "TENANT",
        [](Session& session, const Given& given) { return tenant_show(session, given.name); });
  const auto act = [&](const char* action, const char* help) {
    return named(parent, action, help, "TENANT", [action](Session& session, const Given& given) {
      return tenant_act(session, given.name, action);
    });
  };
  act("suspend", "Let nobody of it in, and nobody to its buckets");
  act("resume", "Let them in again");
  CLI::App* remove = named(parent, "delete", "Delete one that has no buckets, with its users, keys and policies", "TENANT",
                           [](Session& session, const Given& given) {
                             return given.with_data ? tenant_delete_with_data(session, given.name, given.confirm, given.backups)
                                                    : tenant_act(session, given.name, "delete");
                           });
  yes_flag(remove);
  remove->add_flag("--with-data", given_->with_data, "also one that has buckets: its data is destroyed for good");
  add_backups_flags(*remove, given_->backups)->needs("--with-data");
  remove->add_option("--confirm", given_->confirm, "with --with-data: its name once more, where nobody can be asked");
}

void Builder::limits(const char* name, const char* help, LimitNoun noun) {
  CLI::App* parent = this->noun(name, help);
  tenant_option(parent);
  verb(parent, "ls", "List all of a tenant", [given = given_, noun](Session& session) {
    return limit_list(session, noun, given->tenant);
  });
  using Run = int (*)(Session&, LimitNoun, const std::string&, const LimitWish&);
  const auto of_one = [&](const char* action, const char* what, Run run) {
    CLI::App* command = verb(parent, action, what, [given = given_, noun, run](Session& session) {
      return run(session, noun, given->tenant, given->limits);
    });
    auto* user = command->add_option("--user", given_->limits.user, "of a user; without it and --bucket of the tenant");
    command->add_option("--bucket", given_->limits.bucket, "of a bucket")->excludes(user);
    return command;
  };
  of_one("get", "Show one", limit_show);
  CLI::App* set = of_one("set", "Set one; what is not named stays, \"none\" removes it", limit_set);
  CLI::Option_group* const fields = set->add_option_group("what");
  for (const LimitField& field : limit_fields(noun)) {
    fields->add_option(field.option, given_->limits.values[field.name], field.help);
  }
  fields->require_option(1, 0);
  of_one("rm", "Remove one", limit_remove);
}

void Builder::deduplication() {
  CLI::App* parent = noun("dedup", "Whether what is the same in a tenant's objects is stored once");
  tenant_option(parent);
  verb(parent, "get", "Show it, and what it saves", [given = given_](Session& session) {
    return deduplication_get(session, given->tenant);
  });
  CLI::App* set = verb(parent, "set", "Change it for what is written from now on", [given = given_](Session& session) {
    return deduplication_set(session, given->tenant, given->bucket, given->name);
  });
  set->add_option("WISH", given_->name, "on, off, or inherit: a bucket is as its tenant, and a tenant off")
      ->required()
      ->check(CLI::IsMember({"on", "off", "inherit"}));
  set->add_option("--bucket", given_->bucket, "of one bucket alone");
}

void Builder::audit() {
  CLI::App* parent = noun("audit", "Who did what: the log of all requests and of operators' actions");
  verb(parent, "status", "How the log of each node is, its public key and its newest checkpoint", audit_status);
  auto* give = verb(parent, "export", "Print the records of all nodes in the order of their times, as JSON lines",
                    [given = given_](Session& session) { return audit_export(session, given->audit); });
  give->add_option("--since", given_->audit.since, "2026-12-18T21:15:44Z, 2026-12-18, or how long ago, as 2h or 7d");
  give->add_option("--until", given_->audit.until, "the same");
  give->add_option("--tenant", given_->audit.tenant, "what it did, and others in its buckets");
  give->add_option("--node", given_->audit.node, "of one node alone, as n3");
  auto* verify = verb(parent, "verify", "Find out whether records were removed, changed or put in another order",
                      [given = given_](Session& session) {
                        return audit_verify(session, given->files, given->key, given->known);
                      });
  verify->add_option("FILE", given_->files, "exported records, or segments of a log; without any the nodes are asked for theirs");
  verify->add_option("--key", given_->key, "the public key that `audit status` has shown before");
  verify->add_option("--known", given_->known, "a file with checkpoints that are known from elsewhere, as from a syslog server");
}

void Builder::usage() {
  CLI::App* show = verb(&app_, "usage", "What tenants have stored, sent and received, by bucket",
                        [given = given_](Session& session) { return show_usage(session, given->usage); });
  show->add_option("TENANT", given_->usage.tenant, "whose; without it that of all");
  show->add_option("--bucket", given_->usage.bucket, "of one bucket alone");
  show->add_option("--from", given_->usage.from, "2026-12-18T21:00:00Z, 2026-12-18, or how long ago, as 7d");
  show->add_option("--to", given_->usage.to, "the same; now");
  show->add_option("--by", given_->usage.by, "the length of a period: hour, day, month")->capture_default_str();
  show->add_flag("--csv", given_->usage.csv, "print CSV, a line for each number");
  CLI::App* bill = verb(&app_, "bill", "What a tenant has to pay for a month, by a price list",
                        [given = given_](Session& session) { return show_bill(session, given->bill); });
  bill->add_option("TENANT", given_->bill.tenant, "whose")->required();
  bill->add_option("--month", given_->bill.month, "as 2026-12")->required();
  bill->add_option("--prices", given_->bill.prices, "a file with the price list")->required();
  bill->add_flag("--csv", given_->bill.csv, "print CSV in the columns of FOCUS");
}

void Builder::build() {
  app_.require_subcommand(1);
  app_.fallthrough();
  app_.add_option("--endpoint", given_->endpoint, "admin port of any node")
      ->envname("GABION_ADMIN_ENDPOINT")
      ->capture_default_str();
  auto* ca_file = app_.add_option("--ca-file", given_->trust.ca_file, "PEM file of authorities to believe besides the system's");
  ca_file->envname("GABION_ADMIN_CA_FILE");
  app_.add_flag("--insecure", given_->trust.insecure, "accept any certificate of an https endpoint");
  app_.add_flag("--json", given_->options.json, "print JSON");
  app_.add_flag("--bytes", given_->options.bytes, "sizes as plain numbers");
  app_.add_flag("--quiet", given_->options.quiet, "no remarks and no progress");
  app_.footer(
      "Credentials are the cluster's root credentials: GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY, or AWS_ACCESS_KEY_ID\n"
      "and AWS_SECRET_ACCESS_KEY. Exit codes: 0 done, 1 nothing to do or not applied, 2 usage, 3 not allowed, 4 not found,\n"
      "5 refused for safety, 6 stale plan or conflict, 7 still running, 9 cluster unavailable, 10 job failed, 130 interrupted.");
  cluster();
  node();
  drive();
  ring();
  storage_class();
  background();
  job();
  range();
  raft();
  tenant();
  const AddVerb add_verb = [this](CLI::App* parent, const char* name, const char* help, Command command) {
    return verb(parent, name, help, std::move(command));
  };
  add_account_commands(app_, given_->options, add_verb);
  add_query_commands(app_, given_->options, add_verb);
  limits("quota", "What tenants, their users and buckets may store", LimitNoun::quota);
  limits("limit", "How many requests and bytes a second tenants, their users and buckets have", LimitNoun::rate);
  deduplication();
  audit();
  usage();
  add_key_commands(app_, given_->options, add_verb);
}

}  // namespace

void add_admin_command(CLI::App& app, std::function<int()>& run) {
  Builder(*app.add_subcommand("admin", "Operate a cluster"), run).build();
}

}  // namespace gabion::admin
