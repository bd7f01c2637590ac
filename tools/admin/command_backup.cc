// The command line of backups.
#include <memory>

#include "tools/admin/backup_commands.h"
#include "tools/admin/command_line.h"
#include "tools/admin/restore.h"

namespace gabion::admin {
namespace {

constexpr const char* kGenerateHelp = "create the file with a random passphrase, unless it exists";
constexpr const char* kAsOfHelp = "read a versioned bucket as it was at this time, e.g. before an attack";

class BackupNoun {
 public:
  BackupNoun(CLI::App& app, Options& options, const AddVerb& verb)
      : options_(options),
        verb_(verb),
        noun_(app.add_subcommand("backup", "Manage backups and restore from them")->require_subcommand(1)) {}

  void definitions();
  void operations();
  void restores();

 private:
  using Run = int (*)(Session&, const BackupWish&);

  CLI::App* command(const char* name, const char* help, Run run);
  CLI::App* of_backup(const char* name, const char* help, Run run);
  CLI::App* with_target(const char* name, const char* help, Run run);
  void add_settings(CLI::App* command);
  void wait_flag(CLI::App* command, const char* help);

  Options& options_;
  const AddVerb& verb_;
  CLI::App* const noun_;
  const std::shared_ptr<BackupWish> given_ = std::make_shared<BackupWish>();
};

CLI::App* BackupNoun::command(const char* name, const char* help, Run run) {
  return verb_(noun_, name, help, [given = given_, run](Session& session) { return run(session, *given); });
}

CLI::App* BackupNoun::of_backup(const char* name, const char* help, Run run) {
  CLI::App* added = command(name, help, run);
  added->add_option("NAME", given_->name, "backup name; may be omitted if there is only one");
  return added;
}

void BackupNoun::wait_flag(CLI::App* command, const char* help) { command->add_flag("--wait{0}", options_.wait_text, help); }

CLI::App* BackupNoun::with_target(const char* name, const char* help, Run run) {
  CLI::App* added = command(name, help, run);
  added->add_option("NAME", given_->name, "a name for the backup")->required();
  added->add_option("TARGET", given_->target, "a directory on the nodes, or REMOTE/BUCKET[/PREFIX]")->required();
  added->add_option("--passphrase-file", given_->passphrase_file, "file with the repository's passphrase")->required();
  added->add_option("--node", given_->node, "the only node that reaches the target, e.g. n3");
  return added;
}

void BackupNoun::add_settings(CLI::App* command) {
  command->add_option("--keep", given_->keep, "days of every second, then weekly and monthly points; default: 14d,8w,12m");
  command->add_option("--lock", given_->lock, "keep the needed files under Object Lock for this long, e.g. 30d; or off");
  command->add_option("--read-days", given_->read_days, "read all contents once in so many days; 0: never; default: 30");
}

void BackupNoun::definitions() {
  CLI::App* add = with_target("add", "Start a continuous backup of the cluster, a tenant or a bucket", backup_add);
  add->add_option("--tenant", given_->tenant, "only this tenant; with --bucket, the bucket's tenant");
  add->add_option("--bucket", given_->bucket, "only this bucket or disk");
  add->add_flag("--generate", given_->generates, kGenerateHelp);
  add_settings(add);
  with_target("attach", "Open any repository read-only, to restore from it", backup_attach)
      ->add_option("--as-of", given_->as_of, kAsOfHelp);
  CLI::App* set = of_backup("set", "Change a backup's retention, lock or path, without a gap", backup_set);
  add_settings(set);
  set->add_option("--target", given_->target, "where the repository is now, after you have moved it");
  CLI::App* passphrase = of_backup("passphrase", "Replace the repository's passphrases by a new one", backup_passphrase);
  passphrase->add_option("--passphrase-file", given_->passphrase_file, "file with the new passphrase")->required();
  passphrase->add_flag("--generate", given_->generates, kGenerateHelp);
  passphrase->add_flag("--add", given_->keep_others, "keep the other passphrases");
  command("ls", "List backups", backup_list);
  CLI::App* remove = command("rm", "Stop a backup, or detach a repository; the repository stays", backup_remove);
  remove->add_option("NAME", given_->name, "backup name")->required();
  remove->add_flag("-y,--yes", options_.yes, "remove without confirmation");
}

void BackupNoun::operations() {
  constexpr const char* kLimitHelp = "--wait=TIME stops waiting after that time";
  command("status", "Show lag, failures and the last drill", backup_status)
      ->add_option("NAME", given_->name, "backup name; default: all");
  wait_flag(of_backup("now", "Back up all changes so far without waiting for the next minute", backup_now),
            "wait until it finishes; --wait=TIME stops waiting after that time");
  wait_flag(of_backup("eject", "Finish the backup, so that its drive can be unplugged", backup_eject), kLimitHelp);
  of_backup("points", "List the times that can be restored", backup_points);
  CLI::App* verify = of_backup("verify", "Check the repository, compare it with the cluster, and repair it", backup_verify);
  verify->add_option("--read", given_->read, "also read this share of the contents, e.g. 5%");
  verify->add_flag("--accept-loss", given_->accept_loss, "accept the loss of damaged data that cannot be backed up again");
  verify->add_flag("-y,--yes", options_.yes, "do not ask for confirmation");
  wait_flag(verify, kLimitHelp);
  wait_flag(of_backup("prune", "Remove what --keep does not keep; also runs daily", backup_prune), kLimitHelp);
  CLI::App* purge = command("purge", "Remove destroyed data from all repositories; prints the receipt", backup_purge);
  purge->add_option("ORDER", given_->order, "ID of the destruction, as its receipt shows it")->required();
  wait_flag(purge, kLimitHelp);
}

void BackupNoun::restores() {
  const auto wish = std::make_shared<RestoreWish>();
  CLI::App* restore = verb_(noun_, "restore", "Restore an object, a bucket or disk, a tenant, or a whole backup",
                            [wish](Session& session) { return backup_restore(session, *wish); });
  restore->add_option("NAME", wish->name, "backup name");
  auto* bucket = restore->add_option("--bucket", wish->bucket, "the bucket or disk; it may have been deleted since");
  auto* tenant =
      restore->add_option("--tenant", wish->tenant, "the bucket's tenant; alone: this tenant with its accounts and buckets");
  auto* prefix = restore->add_option("--prefix", wish->prefix, "only keys that begin with this")->needs(bucket);
  restore->add_option("--key", wish->key, "only this object or file")->needs(bucket)->excludes(prefix);
  auto* at = restore->add_option("--at", wish->at, "2026-12-18T21:15:44+01:00, 2026-12-18 (UTC), '2h ago', yesterday or latest");
  auto* to = restore->add_option("--to", wish->to, "restore all versions into a new bucket of this name")->needs(bucket);
  restore->add_option("--reader", wish->reader, "let this user read the copy of a disk")->needs(to);
  restore->add_flag("--in-place", wish->in_place, "make the bucket's current objects those of that time")
      ->needs(bucket)
      ->excludes(to);
  auto* cluster = restore->add_flag("--cluster", wish->cluster, "restore everything in the repository")->excludes(bucket, tenant);
  restore->add_option("--from", wish->from, "the repository: a directory on the node, or https://HOST/BUCKET[/PREFIX]")
      ->needs(cluster)
      ->each(
          [&options = options_](const std::string& from) { options.aws_key_is_foreign = from.find("://") != std::string::npos; });
  restore->add_option("--passphrase-file", wish->passphrase_file, "file with the repository's passphrase")->needs(cluster);
  restore->add_option("--as-of", wish->as_of, kAsOfHelp)->needs(cluster);
  restore->add_flag("--rehearsal", wish->rehearsal, "a test beside production: this cluster can never take over its targets")
      ->needs(cluster);
  restore->add_flag("--undelete", wish->undelete, "also what was deleted or destroyed after --at; corrects the receipts");
  auto* dry_run = restore->add_flag("--dry-run", options_.dry_run, "only show what would be restored");
  restore->add_flag("-y,--yes", options_.yes, "do not ask for confirmation");
  wait_flag(restore, "wait until it finishes; --wait=SECONDS stops waiting after that time");
  auto* status = restore->add_flag("--status", wish->status, "the same as the subcommand status");
  auto* cancel = restore->add_flag("--cancel", wish->cancel, "the same as the subcommand cancel")->excludes(status);
  auto* resume = restore->add_flag("--resume", wish->resume, "the same as the subcommand enable-rules");
  resume->excludes(status, cancel);
  for (CLI::Option* other : {status, cancel, resume}) other->excludes(bucket, tenant, cluster, at, dry_run);
  const auto subcommand = [&](const char* name, const char* help) {
    CLI::App* added = restore->add_subcommand(name, help)->fallthrough()->callback([wish, name] { wish->verb = name; });
    added->add_option("RESTORE", wish->name, "a restore such as R-1");
    return added;
  };
  wait_flag(subcommand("status", "List the restores, or show one with its findings"),
            "wait until it finishes; --wait=SECONDS stops waiting after that time");
  subcommand("cancel", "Stop a restore; repeating its command continues it");
  subcommand("enable-rules", "Turn on the lifecycle and other rules of the restored buckets, which may delete data");

  CLI::App* drill = verb_(noun_, "drill", "Restore a sample into a hidden bucket as a test; also runs weekly",
                          [wish](Session& session) { return backup_drill(session, *wish); });
  drill->add_option("NAME", wish->name, "backup name")->required();
  wait_flag(drill, "wait until it finishes; --wait=SECONDS stops waiting after that time");
}

}  // namespace

void add_backup_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  BackupNoun noun(app, options, verb);
  noun.definitions();
  noun.operations();
  noun.restores();
}

}  // namespace gabion::admin
