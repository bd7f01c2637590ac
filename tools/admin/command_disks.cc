// The command line of disks, with their members, trash, links and devices.
#include <memory>

#include "tools/admin/command_line.h"
#include "tools/admin/disk_commands.h"

namespace gabion::admin {
namespace {

class DiskNouns {
 public:
  DiskNouns(CLI::App& app, const AddVerb& verb);

  void disks();
  void share();
  void trash();
  void link();
  void device();

 private:
  using Run = int (*)(Session&, const DiskWish&);

  static CLI::App* noun(CLI::App& parent, const char* name, const char* help);
  CLI::App* command(CLI::App* parent, const char* name, const char* help, Run run);
  CLI::App* of_disk(CLI::App* parent, const char* name, const char* help, Run run);

  const AddVerb& verb_;
  CLI::App* const disk_;
  const std::shared_ptr<DiskWish> given_ = std::make_shared<DiskWish>();
};

DiskNouns::DiskNouns(CLI::App& app, const AddVerb& verb)
    : verb_(verb), disk_(noun(app, "disk", "Manage disks: buckets with folders, a trash, members and share links")) {
  disk_->add_option("--tenant", given_->tenant, "tenant name")->capture_default_str();
}

CLI::App* DiskNouns::noun(CLI::App& parent, const char* name, const char* help) {
  return parent.add_subcommand(name, help)->require_subcommand(1)->fallthrough();
}

CLI::App* DiskNouns::command(CLI::App* parent, const char* name, const char* help, Run run) {
  return verb_(parent, name, help, [given = given_, run](Session& session) { return run(session, *given); });
}

CLI::App* DiskNouns::of_disk(CLI::App* parent, const char* name, const char* help, Run run) {
  CLI::App* added = command(parent, name, help, run);
  added->add_option("DISK", given_->disk, "disk name")->required();
  return added;
}

void DiskNouns::disks() {
  command(disk_, "ls", "List a tenant's disks with their sizes", disk_list);
  CLI::App* create = of_disk(disk_, "create", "Create a disk with no members", disk_create);
  create
      ->add_option("--history-days", given_->history_days,
                   "days to keep deleted and overwritten files; default: disk.history_days")
      ->transform(typed_days());
  CLI::App* set = of_disk(disk_, "set", "Change a disk's display name, or how long it keeps its trash and history", disk_set);
  for (CLI::App* each : {create, set}) each->add_option("--title", given_->title, "display name, in any language");
  set->add_option("--history-days", given_->history_days, "days to keep deleted and overwritten files")->transform(typed_days());
  auto* least = set->add_option("--min-history-days", given_->min_history_days,
                                "days before overwritten versions are thinned, or erased to make room in a quota")
                    ->transform(typed_days());
  set->add_flag("--keep-all-versions", given_->keep_all_versions, "neither thin versions nor erase them to make room")
      ->excludes(least);
}

void DiskNouns::share() {
  MemberWish& member = given_->member;
  CLI::App* share =
      of_disk(disk_, "share", "List the members of a disk and its folders, or add, change or remove one", disk_share);
  auto* user = share->add_option("--user", member.user, "user to add, change or remove");
  auto* group = share->add_option("--group", member.group, "group to add, change or remove")->excludes(user);
  auto* role = share->add_option("--role", member.role, "reader, editor or manager")
                   ->transform(typed_word({"reader", "editor", "manager"}));
  auto* remove = share->add_flag("--remove", member.remove, "remove the member")->excludes(role);
  share->add_option("--id", member.id, "ID of a deleted user or group to remove")->excludes(user, group)->needs(remove);
  auto* path = share->add_option("--path", given_->path, "share only this folder or file, with a reader or editor");
  share->add_option("--node", member.node, "ID of a deleted folder or file, in place of --path")->excludes(path)->needs(remove);
}

void DiskNouns::trash() {
  CLI::App* parent = noun(*disk_, "trash", "Restore or erase deleted files");
  of_disk(parent, "ls", "List the deleted files and folders that can be restored", trash_list);
  CLI::App* restore = of_disk(parent, "restore", "Restore a file, or a folder with all that was deleted with it", trash_restore);
  restore->add_option("PATH", given_->path, "path as `trash ls` shows it")->required();
  restore->add_option("--deletion", given_->id, "finish an interrupted restore of a folder: the ID that `--json trash ls` shows");
  CLI::App* empty = of_disk(parent, "empty", "Permanently erase deleted files and their history", trash_empty);
  empty->add_option("PATH", given_->path, "only this file or folder; default: the whole trash");
  empty->add_option("--confirm", given_->confirm, "repeat the disk name to confirm without a terminal");
}

void DiskNouns::link() {
  LinkWish& link = given_->link;
  CLI::App* parent = noun(*disk_, "link", "Manage share links");
  of_disk(parent, "ls", "List the share links of all users of a disk, and why some are dead", link_list);
  CLI::App* create = of_disk(parent, "create", "Create a share link; prints its URL once", link_create);
  create->add_option("PATH", given_->path, "file or folder; / for the whole disk")->required();
  create->add_option("--access", link.access, "view, download or upload")
      ->transform(typed_word({"view", "download", "upload"}))
      ->capture_default_str();
  create->add_option("--code", link.code, "access code that visitors must enter");
  create->add_option("--expires", link.expires,
                     "a span such as 12h or 30d, 2027-01-31, 2027-01-31T12:00:00Z, or never; default: 7d, or the disk's limit");
  create->add_option("--max-downloads", link.max_downloads, "limit of downloads")->transform(typed_count());
  create->add_option("--max-files", link.max_files, "limit of files that an upload link accepts")->transform(typed_count());
  create->add_option("--max-bytes", link.max_bytes, "limit of bytes that an upload link accepts, e.g. 5GiB");
  of_disk(parent, "revoke", "Revoke a share link", link_revoke)->add_option("ID", given_->id, "link ID")->required();
  LinkRulesWish& wanted = given_->rules;
  CLI::App* rules = of_disk(parent, "rules", "Show or change who may make links, and with what limits", link_rules);
  rules->add_option("--creators", wanted.creators, "nobody, managers, editors or readers; a role includes those above it")
      ->transform(typed_word({"nobody", "managers", "editors", "readers"}));
  rules->add_option("--require-code", wanted.code, "on or off: whether links need an access code")
      ->transform(typed_word({"on", "off"}));
  rules->add_option("--max-days", wanted.max_days, "longest lifetime of a link; 0: no limit")->transform(typed_days());
  rules->add_option("--uploads", wanted.uploads, "on or off: whether upload links are allowed")
      ->transform(typed_word({"on", "off"}));
}

void DiskNouns::device() {
  CLI::App* parent = noun(*disk_, "device", "Manage the devices that users have signed in");
  command(parent, "ls", "List devices", device_list)->add_option("USER", given_->user, "only this user's devices");
  command(parent, "revoke", "Revoke a device's access key", device_revoke)->add_option("ID", given_->id, "device ID")->required();
}

}  // namespace

void add_disk_commands(CLI::App& app, const AddVerb& verb) {
  DiskNouns nouns(app, verb);
  nouns.disks();
  nouns.share();
  nouns.trash();
  nouns.link();
  nouns.device();
}

}  // namespace gabion::admin
