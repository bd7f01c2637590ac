// The command line of `gabion admin`. The only file here that sees CLI11, which takes seconds to compile.
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <cctype>
#include <memory>

#include "common/text.h"
#include "common/typed.h"
#include "server/admin/health/health_documents.h"
#include "tools/admin/admin.h"
#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"
#include "tools/admin/key_commands.h"
#include "tools/admin/target.h"
#include "tools/admin/usage.h"

namespace gabion::admin {
namespace {

constexpr std::uint64_t kTokenSeconds = 3600;
constexpr const char* kDriveHelp = "drive name, e.g. n3/drive1, or drive ID, of which the first 4 digits may be enough";
constexpr const char* kNodeOrDomainHelp = "node name, e.g. n3, or a whole failure domain, e.g. zone-a or zone-a/rack-7";

// What is given on the command line: one for the whole of `gabion admin`.
struct Given {
  TargetWish target;
  Machine machine;
  Options options;
  std::uint64_t valid_seconds = kTokenSeconds;
  std::uint64_t window_seconds = 0;
  std::uint64_t group = 0;
  std::string name, path;
  bool finishes_move = false;
  std::string bucket, key;
  std::string from;
  SplitLimits split_limits;
  std::string tenant = "default";
  TenantWish tenant_wish;
  LimitWish limits;
  AuditChoice audit;
  std::vector<std::string> files, nodes;
  std::string known;
  UsageChoice usage;
  BillChoice bill;
  bool with_data = false;
  bool deep = false;
  BackupsWish backups;
  std::string confirm;
  std::uint32_t partitions = 0;
};

using Command = std::function<int(Session&)>;

int run_command(Given& given, const Command& command, bool needs_server) {
  Terminal terminal = standard_terminal();
  const auto refuse = [&](Exit exit, const std::string& text) {
    terminal.err("gabion admin: " + text + "\n");
    return static_cast<int>(exit);
  };
  for (const std::string& warning : given.machine.warnings()) terminal.err("gabion admin: warning: " + warning + "\n");
  given.target.aws_key_is_foreign = given.options.aws_key_is_foreign;
  auto target = needs_server ? find_target(given.target, given.machine) : Result<Target>(Target());
  if (!target) return refuse(target.error().code == Errc::denied ? Exit::denied : Exit::usage, target.error().message);
  if (!given.options.wait_text.empty()) {
    const auto seconds = parse_seconds(given.options.wait_text);
    if (!seconds) return refuse(Exit::usage, "--wait=" + given.options.wait_text + " is not a time such as 90s, 10m or 1h30m");
    given.options.wait = true;
    given.options.wait_seconds = *seconds;
  }
  if (target->endpoint.secure) {
    if (const auto usable = curl::check(target->trust); !usable) return refuse(Exit::usage, usable.error().message);
    if (target->trust.insecure) terminal.err("gabion admin: warning: --insecure: the server's certificate is not verified\n");
  }
  RealClock clock;
  Client client(target->endpoint, target->credentials, clock, target->trust, target->own);
  Session session(client, terminal, given.options, clock);
  const int code = command(session);
  if (code == static_cast<int>(Exit::denied)) session.note("the credentials came from " + target->source + "\n");
  if (code == static_cast<int>(Exit::ok) && given.options.dry_run) session.note("this was a dry run: nothing was changed\n");
  return code;
}

class Builder {
 public:
  Builder(CLI::App& app, std::function<int()>& run, Machine machine) : app_(app), run_(run), given_(std::make_shared<Given>()) {
    given_->machine = std::move(machine);
  }

  void build(std::vector<std::string> checks);

 private:
  CLI::App* noun(const char* name, const char* help);
  CLI::App* verb(CLI::App* parent, const char* name, const char* help, Command command, bool needs_server = true);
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
  void savings(const char* name, const std::string& what, Saving saving);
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

CLI::App* Builder::verb(CLI::App* parent, const char* name, const char* help, Command command, bool needs_server) {
  CLI::App* added = parent->add_subcommand(name, help);
  added->callback([this_run = &run_, given = given_, command = std::move(command), needs_server] {
    *this_run = [given, command, needs_server] { return run_command(*given, command, needs_server); };
  });
  return added;
}

void Builder::wait_flag(CLI::App* command) {
  command->add_flag("--wait{0}", given_->options.wait_text, "wait until it finishes; --wait=TIME stops waiting after that time");
}

void Builder::plan_flags(CLI::App* command) {
  auto* yes = command->add_flag("-y,--yes", given_->options.yes, "apply without confirmation");
  auto* plan = command->add_option("--plan-id", given_->options.plan_id, "apply only if the plan still has this ID");
  plan->excludes(yes);
  command->add_flag("--dry-run", given_->options.dry_run, "show the plan and change nothing")->excludes(yes)->excludes(plan);
  wait_flag(command);
}

void Builder::cluster() {
  CLI::App* parent = noun("cluster", "Manage the cluster");
  for (CLI::App* each : {&app_, parent}) {
    verb(each, "status", "Show nodes, drives, health and jobs", cluster_status);
    // The callback of a command runs after that of its subcommand.
    auto* health = verb(each, "health", "List the cluster's problems; exits with 11 for warnings and 12 for errors",
                        [given = given_](Session& session) {
                          return given->name.empty() ? cluster_health(session) : health_acknowledge(session, given->name);
                        });
    health->add_subcommand("acknowledge", "End a problem that reports a past loss, once you have dealt with it")
        ->add_option("CODE", given_->name, fmt::format("one of {}", fmt::join(doc::kLastingCodes, ", ")))
        ->required();
  }
  auto* init = verb(parent, "init", "Turn a standalone node into a cluster that other nodes can join",
                    [given = given_](Session& session) { return cluster_init(session, given->path); });
  init->add_option("--listen", given_->path, "ADDRESS:PORT of the cluster port, unless cluster.listen is set");
  auto* survive = verb(parent, "survive", "Show or set the largest failure that the cluster must survive",
                       [given = given_](Session& session) { return cluster_survive(session, given->name); });
  survive->add_option("LEVEL", given_->name,
                      "drive, node, a level of cluster.domain such as zone, rack or 1 for the widest, or auto; omit to show it");
  plan_flags(survive);
  wait_flag(verb(parent, "rotate-authority", "Rotate the cluster CA and reissue all node certificates",
                 cluster_rotate_authority));
  verb(parent, "master-key", "Show the current master key and the progress of its rotation", cluster_master_key);
  auto* move = verb(parent, "move-master-key", "Move the master key from this node's drives into a file; run it on the node",
                    [given = given_](Session& session) {
                      return cluster_move_master_key(session, given->path, given->target.config, given->finishes_move);
                    });
  move->add_option("FILE", given_->path, "a new file on another device; with --config, the node is set to use it")->required();
  move->add_flag("--finish", given_->finishes_move, "after the node's restart: delete the key from its drives");
  auto* rotate = verb(parent, "rotate-master-key", "Rotate the master key, which wraps all other keys",
                      [given = given_](Session& session) {
                        return given->backups.trim_vault ? trim_vault(session) : cluster_rotate_master_key(session, given->path);
                      });
  rotate->add_option("--key-file", given_->path,
                     "file with the new key (64 hexadecimal digits), or - to prompt for it; default: generate one");
  rotate->add_flag("--trim-vault", given_->backups.trim_vault, kTrimVaultHelp)->excludes("--key-file");
  wait_flag(rotate);
  auto* token = verb(parent, "token", "Print a one-time join token",
                     [given = given_](Session& session) { return cluster_token(session, given->valid_seconds); });
  token->add_option("--valid", given_->valid_seconds, "token lifetime, in seconds or as in 2h")
      ->transform(typed_seconds())
      ->capture_default_str();
}

void Builder::node() {
  CLI::App* parent = noun("node", "Manage nodes");
  verb(parent, "ls", "List nodes", node_list);
  auto* add = verb(parent, "add", "Print the command that joins a new node to this cluster",
                   [given = given_](Session& session) { return node_add(session, given->valid_seconds); });
  add->add_option("--valid", given_->valid_seconds, "join token lifetime, in seconds or as in 2h")
      ->transform(typed_seconds())
      ->capture_default_str();
  const auto change = [&](const char* name, Verb what, const char* help) {
    auto* command = verb(parent, name, help,
                         [given = given_, what](Session& session) { return node_change(session, what, given->name); });
    command->add_option("NODE", given_->name, kNodeOrDomainHelp)->required();
    plan_flags(command);
    return command;
  };
  auto* drain = change("drain", Verb::drain, "Move all data off a node");
  drain->add_flag("--allow-fewer-voters", given_->options.allow_fewer_voters, "drain even if the metadata loses a voter");
  drain->add_flag("--allow-no-redundancy", given_->options.allow_no_redundancy, "drain even if only one drive is left");
  change("undrain", Verb::undrain, "Stop draining a node and place data on it again");
  change("give-up", Verb::give_up, "Mark a node as lost and rebuild its data on other nodes")
      ->add_flag("--accept-data-loss", given_->options.accept_data_loss, "give it up even if objects cannot be rebuilt");
  change("remove", Verb::remove, "Remove a drained or lost node from the cluster");
  auto* window =
      verb(parent, "maintenance", "Reserve the stop of a node and postpone its rebuild; exits with 5 if it may not stop",
           [given = given_](Session& session) { return node_maintenance(session, given->name, given->window_seconds); });
  window->add_option("NODE", given_->name, kNodeOrDomainHelp)->required();
  window->add_option("--for", given_->window_seconds, "how long, in seconds or as in 2h, at most 7d; 0 ends the maintenance")
      ->transform(typed_seconds())
      ->required();
  verb(parent, "ok-to-stop", "Check that nodes can stop without losing a quorum or access to data; exits with 5 if not",
       [given = given_](Session& session) { return node_ok_to_stop(session, given->nodes); })
      ->add_option("NODE", given_->nodes, "nodes or failure domains to stop together, e.g. n3 or zone-a")
      ->required();
}

void Builder::drive() {
  CLI::App* parent = noun("drive", "Manage drives");
  verb(parent, "ls", "List drives", drive_list);
  auto* add = verb(parent, "add", "Add a drive to a running node",
                   [given = given_](Session& session) { return drive_add(session, given->name, given->path); });
  add->add_option("NODE", given_->name, "node name, e.g. n3")->required();
  add->add_option("PATH", given_->path, "an empty directory on that node")->required();
  plan_flags(add);
  const auto change = [&](const char* name, Verb what, const char* help) {
    auto* command = verb(parent, name, help,
                         [given = given_, what](Session& session) { return drive_change(session, what, given->name); });
    command->add_option("DRIVE", given_->name, kDriveHelp)->required();
    plan_flags(command);
    return command;
  };
  change("drain", Verb::drain, "Move all data off a drive")
      ->add_flag("--allow-no-redundancy", given_->options.allow_no_redundancy, "drain even if only one drive is left");
  change("undrain", Verb::undrain, "Stop draining a drive and place data on it again");
  change("remove", Verb::remove, "Remove a drained drive from the cluster");
  auto* replace = verb(parent, "replace", "Replace a failed or working drive with an empty one",
                       [given = given_](Session& session) { return drive_replace(session, given->name, given->path); });
  replace->add_option("DRIVE", given_->name, kDriveHelp)->required();
  replace->add_option("--with", given_->path, "an empty directory on the same node")->required();
  replace->add_flag("--accept-data-loss", given_->options.accept_data_loss, "replace it even if objects cannot be rebuilt");
  plan_flags(replace);
  auto* weight = verb(parent, "weight", "Set a drive's share of the data",
                      [given = given_](Session& session) { return drive_weight(session, given->name, given->path); });
  weight->add_option("DRIVE", given_->name, kDriveHelp)->required();
  weight->add_option("SIZE", given_->path, "treat it as a drive of this size, e.g. 4TiB; auto: follow its real size")->required();
  plan_flags(weight);
}

void Builder::ring() {
  CLI::App* parent = noun("ring", "Manage the placement ring, which maps data to drives");
  verb(parent, "show", "Show each drive's places in the ring and its share of the data", ring_show);
  auto* rebalance = verb(parent, "rebalance", "Rebalance data according to the drive weights",
                         [given = given_](Session& session) { return ring_rebalance(session, given->partitions); });
  rebalance->add_option("--partitions", given_->partitions, "grow the ring to this many partitions: a power of two to 16384")
      ->check(CLI::PositiveNumber);
  plan_flags(rebalance);
}

void Builder::storage_class() {
  CLI::App* parent = noun("class", "Manage storage classes and their erasure coding");
  verb(parent, "ls", "List storage classes and their usage", class_list);
  const AddVerb add_verb = [this](CLI::App* to, const char* name, const char* help, Command command) {
    return verb(to, name, help, std::move(command));
  };
  CLI::App* const set = add_class_set_command(*parent, add_verb);
  set->add_flag("--allow-no-redundancy", given_->options.allow_no_redundancy, "accept a code without parity for STANDARD");
  plan_flags(set);
  add_tier_commands(*parent, add_verb);
  auto* remove = verb(parent, "rm", "Remove an empty storage class",
                      [given = given_](Session& session) { return class_remove(session, given->name); });
  remove->add_option("CLASS", given_->name)->required();
  plan_flags(remove);
  auto* usual = verb(parent, "default", "Show or set a tenant's default storage class",
                     [given = given_](Session& session) { return class_default(session, given->tenant, given->name); });
  usual->add_option("CLASS", given_->name, "new default; omit to show the current one");
  usual->add_option("--tenant", given_->tenant, "tenant name")->capture_default_str();
}

void Builder::background() {
  auto* open = verb(&app_, "unseal", "Unseal a node by supplying its master key",
                    [given = given_](Session& session) { return unseal(session, given->path.empty() ? "-" : given->path); });
  open->add_option("--key-file", given_->path, "file with the master key; default: prompt for it");
  verb(&app_, "capacity", "Show raw and usable capacity by node", capacity);
  CLI::App* repair = noun("repair", "Monitor and control the repair of missing shards");
  verb(repair, "status", "Show the repair backlog and running jobs", repair_status);
  verb(repair, "lost", "List unreadable objects by tenant, bucket, key and version", repair_lost);
  verb(repair, "pause", "Pause repair, rebalance, scrub and lifecycle on all nodes",
       [](Session& session) { return repair_pause(session, true); });
  verb(repair, "resume", "Resume repair, rebalance, scrub and lifecycle",
       [](Session& session) { return repair_pause(session, false); });
  auto* rate = verb(repair, "set-rate", "Limit background work on each node, or let it run at full speed",
                    [given = given_](Session& session) { return repair_rate(session, given->name); });
  rate->add_option("RATE", given_->name,
                   "bytes per second, e.g. 50MiB; auto: use each node's configuration; max: no limit, and no rests for clients")
      ->required();
  CLI::App* scrub = noun("scrub", "Scrub stored data to detect corruption");
  auto* start = verb(scrub, "start", "Read and verify every shard", [given = given_](Session& session) {
    return given->deep ? scrub_start_deep(session) : scrub_start(session);
  });
  start->add_flag("--deep", given_->deep, "also decrypt every object version and verify its ETag and checksums");
  wait_flag(start);
  verb(scrub, "status", "Show the latest scrub", scrub_status);
  CLI::App* orphans = noun("orphans", "Find and remove shards left by failed uploads");
  wait_flag(verb(orphans, "start", "Start a scan that removes orphaned shards", orphans_start));
  verb(orphans, "status", "Show the latest orphan scan", orphans_status);
  verb(noun("lifecycle", "Monitor bucket lifecycle rules"), "status", "Show the progress of lifecycle processing",
       lifecycle_status);
}

void Builder::job() {
  CLI::App* parent = noun("job", "Manage long-running jobs");
  verb(parent, "ls", "List jobs", job_list);
  const auto named = [&](const char* name, const char* help, int (*command)(Session&, const std::string&)) {
    auto* added =
        verb(parent, name, help, [given = given_, command](Session& session) { return command(session, given->name); });
    added->add_option("JOB", given_->name, "job ID, e.g. J-12")->required();
    return added;
  };
  named("show", "Show a job", job_show);
  wait_flag(named("watch", "Watch a job until it finishes", job_watch));
  const auto act = [&](const char* action, const char* help) {
    auto* added = verb(parent, action, help, [given = given_, action](Session& session) {
      return job_act(session, given->name, action);
    });
    added->add_option("JOB", given_->name, "job ID, e.g. J-12")->required();
  };
  act("pause", "Pause a job");
  act("resume", "Resume a paused job");
  act("cancel", "Cancel a job");
}

void Builder::range() {
  CLI::App* parent = noun("range", "Manage key ranges and the metadata groups that own them");
  verb(parent, "ls", "List key ranges", range_list);
  auto* split = verb(parent, "split", "Split a key range and assign its upper part to a new metadata group",
                     [given = given_](Session& session) { return range_split(session, given->bucket, given->key); });
  split->add_option("--bucket", given_->bucket, "bucket in which to split")->required();
  split->add_option("--key", given_->key, "first key of the new range; default: the start of the bucket");
  plan_flags(split);
  auto* automatic = verb(parent, "auto", "Let ranges split and replicas move by themselves, or stop that",
                         [given = given_](Session& session) { return range_auto(session, given->name, given->split_limits); });
  automatic->add_option("setting", given_->name, "on or off")->required();
  automatic->add_option("--split-size", given_->split_limits.size, "split a range whose metadata exceeds this; at first 8GiB");
  automatic->add_option("--split-rate", given_->split_limits.rate, "split a range with more writes per second; at first 5000");
  automatic->add_option("--split-after", given_->split_limits.after, "how long that rate must last; at first 5m");
  auto* move = verb(parent, "move", "Move a replica of a metadata group to another node",
                    [given = given_](Session& session) { return range_move(session, given->group, given->from, given->name); });
  move->add_option("group", given_->group, "group number")->required();
  move->add_option("--from", given_->from, "node that gives up its replica, such as n1")->required();
  move->add_option("--to", given_->name, "node that takes it")->required();
  wait_flag(move);
}

void Builder::raft() {
  CLI::App* parent = noun("raft", "Manage the Raft replicas of the metadata");
  verb(parent, "status", "Show the leader, the members and their replication progress", raft_status);
  auto* transfer = verb(parent, "transfer", "Transfer leadership to another member",
                        [given = given_](Session& session) { return raft_transfer(session, given->group, given->name); });
  transfer->add_option("--to,NODE", given_->name, "node name, e.g. n3")->required();
  transfer->add_option("--group", given_->group, "metadata group number")->capture_default_str();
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
  noun->add_option("--tenant", given_->tenant, "tenant name")->capture_default_str();
}

void Builder::yes_flag(CLI::App* command) { command->add_flag("-y,--yes", given_->options.yes, "do not ask for confirmation"); }

void Builder::tenant() {
  CLI::App* parent = noun("tenant", "Manage tenants, each with its own buckets, users and keys");
  verb(parent, "ls", "List tenants", tenant_list);
  TenantWish& wish = given_->tenant_wish;
  CLI::App* create = named(parent, "create", "Create a tenant; prints its root user's access key once", "TENANT",
                           [](Session& session, const Given& given) {
                             return tenant_create(session, given.name, given.tenant_wish);
                           });
  create->add_option("--share-names-with", wish.names_of,
                     "share one bucket namespace with this tenant, as AWS accounts do");
  create->add_option("--email", wish.email, "email address that identifies the tenant in ACLs");
  CLI::App* set = named(parent, "set", "Change a tenant's settings", "TENANT",
                        [](Session& session, const Given& given) { return tenant_set(session, given.name, given.tenant_wish); });
  set->add_option("--email", wish.email, "email address that identifies the tenant in ACLs; '' removes it");
  set->add_option("--public-access", wish.public_access, "whether the tenant's buckets may be made public: allow or block")
      ->transform(typed_word({"allow", "block"}));
  const auto act = [&](const char* action, const char* help, doc::Operation<doc::Tenant> operation) {
    named(parent, action, help, "TENANT", [operation](Session& session, const Given& given) {
      return show_lines(session, answer_to(session, operation, {given.name}));
    });
  };
  act("show", "Show a tenant", doc::kGetTenant);
  act("restrict", "Make a tenant read-only: it can download and delete, but not store", doc::kRestrictTenant);
  act("suspend", "Suspend a tenant: deny its users and all access to its buckets", doc::kSuspendTenant);
  act("resume", "End a suspension or the read-only state", doc::kResumeTenant);
  CLI::App* remove = named(parent, "delete", "Delete a tenant that has no buckets, with its users, keys and policies", "TENANT",
                           [](Session& session, const Given& given) {
                             return given.with_data ? tenant_delete_with_data(session, given.name, given.confirm, given.backups)
                                                    : tenant_delete(session, given.name);
                           });
  yes_flag(remove);
  remove->add_flag("--with-data", given_->with_data, "also delete its buckets and permanently destroy their data");
  remove->add_flag("--dry-run", given_->options.dry_run, "with --with-data: only show what would be destroyed")
      ->needs("--with-data");
  add_backups_flags(*remove, given_->backups)->needs("--with-data");
  remove->add_option("--confirm", given_->confirm, "with --with-data: repeat the tenant name to confirm without a terminal");
}

void Builder::limits(const char* name, const char* help, LimitNoun noun) {
  CLI::App* parent = this->noun(name, help);
  tenant_option(parent);
  verb(parent, "ls", "List a tenant's limits", [given = given_, noun](Session& session) {
    return limit_list(session, noun, given->tenant);
  });
  using Run = int (*)(Session&, LimitNoun, const std::string&, const LimitWish&);
  const auto of_one = [&](const char* action, const char* what, Run run) {
    CLI::App* command = verb(parent, action, what, [given = given_, noun, run](Session& session) {
      return run(session, noun, given->tenant, given->limits);
    });
    auto* user = command->add_option("--user", given_->limits.user,
                                     "apply to this user; without --user or --bucket, to the tenant");
    auto* bucket = command->add_option("--bucket", given_->limits.bucket, "apply to this bucket")->excludes(user);
    command->add_option("--default-for", given_->limits.default_for, "apply to those created from now on: users or tenants")
        ->transform(typed_word({"users", "tenants"}))
        ->excludes(user, bucket);
    return command;
  };
  of_one("get", "Show a limit", limit_show);
  CLI::App* set = of_one("set", "Set limits; omitted limits are unchanged, \"none\" removes a limit", limit_set);
  CLI::Option_group* const fields = set->add_option_group("what");
  for (const LimitField& field : limit_fields(noun)) {
    fields->add_option(field.option, given_->limits.values[field.option], field.help);
  }
  fields->require_option(1, 0);
  of_one("rm", "Remove limits", limit_remove);
}

void Builder::savings(const char* name, const std::string& what, Saving saving) {
  CLI::App* parent = noun(name, ("Configure " + what).c_str());
  tenant_option(parent);
  verb(parent, "get", ("Show the " + what + " settings and the space saved").c_str(),
       [given = given_, saving](Session& session) { return saving_get(session, saving, given->tenant); });
  CLI::App* set = verb(parent, "set", ("Set " + what + " for future writes").c_str(), [given = given_, saving](Session& session) {
    return saving_set(session, saving, given->tenant, given->bucket, given->name);
  });
  set->add_option("MODE", given_->name, "on, off, or inherit (a bucket follows its tenant; a tenant defaults to off)")
      ->required()
      ->transform(typed_word({"on", "off", "inherit"}));
  set->add_option("--bucket", given_->bucket, "only this bucket");
}

void Builder::audit() {
  CLI::App* parent = noun("audit", "Inspect the audit log of all requests and operator actions");
  verb(parent, "status", "Show each node's audit log state, public key and latest checkpoint", audit_status);
  auto* give = verb(parent, "export", "Print the records of all nodes in time order, as JSON lines",
                    [given = given_](Session& session) { return audit_export(session, given->audit); });
  give->add_option("--since", given_->audit.since, "start time: 2026-12-18T21:15:44Z, 2026-12-18, or an age such as 2h or 7d");
  give->add_option("--until", given_->audit.until, "end time, in the same forms as --since");
  give->add_option("--tenant", given_->audit.tenant, "only requests by this tenant or to its buckets");
  give->add_option("--node", given_->audit.node, "only this node, e.g. n3");
  auto* verify = verb(parent, "verify", "Verify that no records were removed, changed or reordered",
                      [given = given_](Session& session) {
                        return audit_verify(session, given->files, given->key, given->known);
                      });
  verify->add_option("FILE", given_->files, "exported records or log segments; default: fetch the logs from the nodes");
  verify->add_option("--key", given_->key, "trusted public key, saved earlier from `audit status`");
  verify->add_option("--known", given_->known, "file with checkpoints from an independent source, such as a syslog server");
}

void Builder::usage() {
  CLI::App* show = verb(&app_, "usage", "Show storage and traffic by tenant and bucket",
                        [given = given_](Session& session) { return show_usage(session, given->usage); });
  show->add_option("TENANT", given_->usage.tenant, "tenant name; default: all tenants");
  show->add_option("--bucket", given_->usage.bucket, "only this bucket");
  show->add_option("--from", given_->usage.from, "start time: 2026-12-18T21:00:00Z, 2026-12-18, or an age such as 7d");
  show->add_option("--to", given_->usage.to, "end time, in the same forms as --from; default: now");
  show->add_option("--by", given_->usage.by, "period length: hour, day or month")
      ->transform(typed_word({"hour", "day", "month"}))
      ->capture_default_str();
  show->add_flag("--csv", given_->usage.csv, "print CSV, one line per value");
  CLI::App* bill = verb(&app_, "bill", "Calculate a tenant's monthly bill from a price list",
                        [given = given_](Session& session) { return show_bill(session, given->bill); });
  bill->add_option("TENANT", given_->bill.tenant, "tenant name")->required();
  bill->add_option("--month", given_->bill.month, "month, e.g. 2026-12")->required();
  bill->add_option("--prices", given_->bill.prices, "price list file (default: the server's usage.prices)");
  bill->add_flag("--csv", given_->bill.csv, "print CSV with FOCUS columns");
}

// Names of nodes and storage classes may be typed in any case, in every command below `command`.
void accept_any_case(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    if (option->check_name("NODE") || option->check_name("--node")) option->transform(to_lower);
    if (!option->check_name("CLASS")) continue;
    option->transform([](std::string name) {
      for (char& c : name) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
      return name;
    });
  }
  for (CLI::App* child : command.get_subcommands([](CLI::App*) { return true; })) accept_any_case(*child);
}

void Builder::build(std::vector<std::string> checks) {
  app_.require_subcommand(1);
  app_.fallthrough();
  app_.add_option("--endpoint", given_->target.endpoint,
                  "admin port of any node; default: that of the context or the local server, or http://127.0.0.1:9001")
      ->envname("GABION_ADMIN_ENDPOINT");
  app_.add_option("--context", given_->target.context, "use this context's endpoint and keys")->envname("GABION_ADMIN_CONTEXT");
  app_.add_option("--config", given_->target.config, "the local server's configuration file, to find its port and credentials")
      ->envname("GABION_CONFIG");
  auto* ca_file = app_.add_option("--ca-file", given_->target.trust.ca_file,
                                  "PEM file of CA certificates to trust in addition to the system's");
  ca_file->envname("GABION_ADMIN_CA_FILE");
  app_.add_flag("--insecure", given_->target.trust.insecure, "do not verify the server's TLS certificate");
  app_.add_flag("--json", given_->options.json, "print JSON");
  app_.add_flag("--bytes", given_->options.bytes, "print sizes in bytes");
  app_.add_flag("--wide", given_->options.wide, kWideHelp);
  app_.add_flag("--quiet", given_->options.quiet, "suppress notes and progress output");
  app_.footer(
      "The root credentials come from --context, GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY or their _FILE forms,\n"
      "the current context, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the server on this machine, in this order.\n"
      "Exit codes: 0 done, 1 nothing to do or not applied, 2 usage, 3 not allowed, 4 not found, 5 refused for safety,\n"
      "6 stale plan or conflict, 7 still running, 8 not fully checked, 9 cluster unavailable, 10 job failed,\n"
      "11 and 12 unhealthy, 130 interrupted.");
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
  add_clock_commands(app_, given_->options.yes, add_verb);
  add_compact_command(app_, add_verb);
  add_doctor_command(app_, std::move(checks), add_verb);
  add_inspection_commands(app_, add_verb);
  add_context_commands(app_, given_->target, [this](CLI::App* parent, const char* name, const char* help, Command command) {
    return verb(parent, name, help, std::move(command), false);
  });
  add_account_commands(app_, given_->options, add_verb);
  add_admin_key_commands(app_, add_verb);
  add_ldap_commands(app_, given_->options, add_verb);
  add_query_commands(app_, given_->options, add_verb);
  add_disk_commands(app_, add_verb);
  add_edge_commands(app_, add_verb);
  add_alarm_commands(app_, add_verb);
  limits("quota", "Manage storage quotas of tenants, users and buckets", LimitNoun::quota);
  limits("limit", "Manage request and bandwidth limits of tenants, users and buckets", LimitNoun::rate);
  savings("dedup", "deduplication", kDeduplication);
  savings("compression", "compression", kCompression);
  audit();
  usage();
  add_key_commands(app_, given_->options, add_verb);
  add_replication_commands(app_, given_->options, add_verb);
  add_place_commands(app_, given_->options, add_verb);
  add_import_commands(app_, given_->options, add_verb);
  add_backup_commands(app_, given_->options, add_verb);
  add_upgrade_commands(app_, given_->options, add_verb);
  accept_any_case(app_);
}

}  // namespace

void add_admin_command(CLI::App& app, std::function<int()>& run, Machine machine, std::vector<std::string> checks) {
  Builder(*app.add_subcommand("admin", "Operate a cluster"), run, std::move(machine)).build(std::move(checks));
}

}  // namespace gabion::admin
