// The command line of the key store and of what is destroyed for good.
#include <memory>

#include "tools/admin/backups.h"
#include "tools/admin/command_line.h"
#include "tools/admin/key_commands.h"

namespace gabion::admin {
namespace {

struct KeysGiven {
  std::string name, key;
  std::string tenant = "default";
  std::uint64_t days = 30;
  DestructionWish wish;
};

CLI::App* noun(CLI::App& app, const char* name, const char* help) {
  CLI::App* added = app.add_subcommand(name, help);
  added->require_subcommand(1);
  return added;
}

void add_kms(CLI::App& app, const std::shared_ptr<KeysGiven>& given, const AddVerb& verb) {
  CLI::App* parent = noun(app, "kms", "The keys that data is encrypted under");
  verb(parent, "ls", "List them", kms_list);
  const auto named = [&](const char* name, const char* help, std::function<int(Session&, const KeysGiven&)> command) {
    CLI::App* added = verb(parent, name, help, [given, command](Session& session) { return command(session, *given); });
    added->add_option("KEY", given->name, "its id, or TENANT or TENANT/NAME")->required();
    return added;
  };
  CLI::App* create = verb(parent, "create", "Make one", [given](Session& session) {
    return kms_create(session, given->tenant, given->name);
  });
  create->add_option("NAME", given->name, "without one the tenant's own, in place of one that was destroyed");
  create->add_option("--tenant", given->tenant, "whose")->capture_default_str();
  for (const auto& [action, help] : {std::pair("rotate", "Use a new version from now on, and wrap anew what is under older ones"),
                                     std::pair("disable", "Let nobody read or write what is under it"),
                                     std::pair("enable", "Let them again"),
                                     std::pair("cancel-deletion", "Keep one after all; it is disabled then")}) {
    named(action, help, [action](Session& session, const KeysGiven& wanted) {
      return kms_act(session, wanted.name, action);
    });
  }
  CLI::App* remove = named("delete", "Disable one now, and destroy it when the time is over",
                           [](Session& session, const KeysGiven& wanted) {
                             return kms_delete(session, wanted.name, wanted.days);
                           });
  remove->add_option("--days", given->days, "7 to 30")->capture_default_str();
  CLI::App* destroy = named("destroy", "Destroy one at once; prints the receipt", [](Session& session, const KeysGiven& wanted) {
    return kms_destroy(session, wanted.name, wanted.wish.confirm, wanted.wish.backups);
  });
  destroy->add_option("--confirm", given->wish.confirm, "the key's name once more, where nobody can be asked");
  add_backups_flags(*destroy, given->wish.backups);
}

void add_destroy(CLI::App& app, Options& options, const std::shared_ptr<KeysGiven>& given, const AddVerb& verb) {
  CLI::App* parent = noun(app, "destroy", "Destroy data so that nobody can read it again; prints the receipt");
  const auto command = [&](const char* name, const char* help) {
    CLI::App* added = verb(parent, name, help, [given](Session& session) { return destroy(session, given->wish); });
    added->add_option("--confirm", given->wish.confirm, "its name once more, where nobody can be asked");
    add_backups_flags(*added, given->wish.backups);
    added->add_flag("--dry-run", options.dry_run, "show what would go and change nothing");
    return added;
  };
  command("tenant", "Its keys at once, then its buckets")->add_option("TENANT", given->wish.tenant)->required();
  CLI::App* bucket = command("bucket", "A bucket with all it has");
  CLI::App* object = command("object", "All versions of an object");
  for (CLI::App* each : {bucket, object}) {
    each->add_option("BUCKET", given->wish.bucket)->required();
    each->add_option("--tenant", given->wish.tenant, "whose bucket")->default_val("default");
  }
  object->add_option("OBJECT", given->wish.object)->required();
}

void add_receipt(CLI::App& app, const std::shared_ptr<KeysGiven>& given, const AddVerb& verb) {
  CLI::App* parent = noun(app, "receipt", "What proves that something was destroyed");
  verb(parent, "key", "Print the public key that receipts are verified with", receipt_key);
  verb(parent, "show", "Print the receipt of an order as it is now", [given](Session& session) {
    return receipt_show(session, given->name);
  })->add_option("ID", given->name, "as the first receipt has it")->required();
  CLI::App* verify = verb(parent, "verify", "Find out whether a receipt is genuine; asks nobody", [given](Session& session) {
    return receipt_verify(session, given->name, given->key);
  });
  verify->add_option("FILE", given->name)->required();
  verify->add_option("--key", given->key, "the public key that `receipt key` has printed")->required();
}

}  // namespace

CLI::Option* add_backups_flags(CLI::App& command, BackupsWish& wish) {
  CLI::Option* backups = command.add_flag("--backups", wish.revoke, "also in backups: " + std::string(kBackupsWarning));
  command.add_flag("--trim-vault", wish.trim_vault, kTrimVaultHelp)->needs(backups);
  return backups;
}

void add_key_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  const auto given = std::make_shared<KeysGiven>();
  add_kms(app, given, verb);
  add_destroy(app, options, given, verb);
  add_receipt(app, given, verb);
}

}  // namespace gabion::admin
