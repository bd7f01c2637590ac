// The command line of the key store and of what is destroyed for good.
#include <memory>

#include "server/admin/keys/key_documents.h"
#include "tools/admin/backups.h"
#include "tools/admin/command_line.h"
#include "tools/admin/key_commands.h"
#include "tools/admin/typed_answer.h"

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
  CLI::App* parent = noun(app, "kms", "Manage encryption keys");
  verb(parent, "ls", "List encryption keys", kms_list);
  const auto named = [&](const char* name, const char* help, std::function<int(Session&, const KeysGiven&)> command) {
    CLI::App* added = verb(parent, name, help, [given, command](Session& session) { return command(session, *given); });
    added->add_option("KEY", given->name, "key ID, TENANT or TENANT/NAME")->required();
    return added;
  };
  CLI::App* create = verb(parent, "create", "Create an encryption key", [given](Session& session) {
    return kms_show(session, answer_to(session, doc::kCreateEncryptionKey, {}, {given->tenant, given->name}));
  });
  create->add_option("NAME", given->name, "key name; omit to replace the tenant's destroyed default key");
  create->add_option("--tenant", given->tenant, "tenant name")->capture_default_str();
  const auto act = [&](const char* action, const char* help, doc::Operation<doc::EncryptionKey> operation) {
    named(action, help, [operation](Session& session, const KeysGiven& wanted) {
      return kms_show(session, answer_to(session, operation, {wanted.name}));
    });
  };
  act("rotate", "Rotate a key and rewrap the data keys under its older versions", doc::kRotateEncryptionKey);
  act("disable", "Disable a key: deny reads and writes of its data", doc::kDisableEncryptionKey);
  act("enable", "Enable a key", doc::kEnableEncryptionKey);
  act("cancel-deletion", "Cancel a scheduled deletion; the key stays disabled", doc::kCancelKeyDeletion);
  CLI::App* remove = named("delete", "Disable a key now and destroy it after a waiting period",
                           [](Session& session, const KeysGiven& wanted) {
    return kms_show(session, answer_to(session, doc::kScheduleKeyDeletion, {wanted.name}, {wanted.days}));
  });
  remove->add_option("--days", given->days, "waiting period in days, 7 to 30")->transform(typed_days())->capture_default_str();
  CLI::App* destroy = named("destroy", "Destroy a key immediately; prints a receipt",
                            [](Session& session, const KeysGiven& wanted) {
    return kms_destroy(session, wanted.name, wanted.wish.confirm, wanted.wish.backups);
  });
  destroy->add_option("--confirm", given->wish.confirm, "repeat the key name to confirm without a terminal");
  add_backups_flags(*destroy, given->wish.backups);
}

void add_destroy(CLI::App& app, Options& options, const std::shared_ptr<KeysGiven>& given, const AddVerb& verb) {
  CLI::App* parent = noun(app, "destroy", "Permanently destroy data; prints a receipt");
  const auto command = [&](const char* name, const char* help) {
    CLI::App* added = verb(parent, name, help, [given](Session& session) { return destroy(session, given->wish); });
    added->add_option("--confirm", given->wish.confirm, "repeat the name to confirm without a terminal");
    add_backups_flags(*added, given->wish.backups);
    added->add_flag("--dry-run", options.dry_run, "show what would be destroyed and change nothing");
    return added;
  };
  command("tenant", "Destroy a tenant: its keys immediately, then its buckets")
      ->add_option("TENANT", given->wish.tenant)->required();
  CLI::App* bucket = command("bucket", "Destroy a bucket and all its contents");
  CLI::App* object = command("object", "Destroy all versions of an object");
  for (CLI::App* each : {bucket, object}) {
    each->add_option("BUCKET", given->wish.bucket)->required();
    each->add_option("--tenant", given->wish.tenant, "tenant that owns the bucket")->default_val("default");
  }
  object->add_option("OBJECT", given->wish.object)->required();
}

void add_receipt(CLI::App& app, const std::shared_ptr<KeysGiven>& given, const AddVerb& verb) {
  CLI::App* parent = noun(app, "receipt", "Show and verify destruction receipts");
  verb(parent, "key", "Print the public key that verifies receipts", receipt_key);
  verb(parent, "show", "Print the current receipt of a destruction order", [given](Session& session) {
    return receipt_show(session, given->name);
  })->add_option("ID", given->name, "order ID from the first receipt")->required();
  CLI::App* verify = verb(parent, "verify", "Verify a receipt's signature offline", [given](Session& session) {
    return receipt_verify(session, given->name, given->key);
  });
  verify->add_option("FILE", given->name)->required();
  verify->add_option("--key", given->key, "public key printed by `receipt key`")->required();
}

}  // namespace

CLI::Option* add_backups_flags(CLI::App& command, BackupsWish& wish) {
  CLI::Option* backups = command.add_flag("--backups", wish.revoke,
                                          "also purge it from backup repositories; " + std::string(kBackupsWarning));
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
