// `gabion admin admin-key`: keys with which programs use a part of the admin API.
#include "server/admin/accounts/admin_key_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

struct AdminKeyWish {
  std::string name, expires;
  std::vector<std::string> permissions;
};

int create_admin_key(Session& session, const AdminKeyWish& wish) {
  doc::AdminKeyRequest request{wish.name, {}, {}};
  for (const std::string& word : wish.permissions) {
    if (const auto permission = doc::enumerator_named<doc::Permission>(word)) request.permissions.push_back(*permission);
  }
  if (!wish.expires.empty()) {
    const auto time = future_time_of(wish.expires, session.clock.wall());
    if (!time) return session.fail(Exit::usage, time.error().message);
    request.expires = doc::Time{parse_iso_date(*time).value_or(0)};
  }
  const Answer answer = answer_to(session, doc::kCreateAdminKey, {}, request);
  if (answer.exit == Exit::ok) session.note("the secret key is shown only once\n");
  return show_lines(session, answer);
}

Table admin_key_table(const Session& session, const doc::AdminKeyList& list) {
  Table table({"NAME", "ACCESS KEY", "PERMISSIONS", "CREATED", "EXPIRES"});
  for (const doc::AdminKey& key : list.items) {
    const std::string expires = key.expired ? "expired" : key.expires ? iso_date(key.expires->micros) : "never";
    table.add({key.name, key.access_key, joined(key.permissions, ","), ago(key.created, session.clock.wall()), expires});
  }
  return table;
}

}  // namespace

void add_admin_key_commands(CLI::App& app, const AddVerb& verb) {
  CLI::App* const noun = app.add_subcommand("admin-key", "Manage keys with which programs use a part of the admin API");
  noun->require_subcommand(1);
  const auto wish = std::make_shared<AdminKeyWish>();
  CLI::App* const create = verb(noun, "create", "Create an admin key; prints its secret once",
                                [wish](Session& session) { return create_admin_key(session, *wish); });
  create->add_option("NAME", wish->name, "the key's name in the audit log")->required();
  create->add_option("--allow", wish->permissions, "permissions, separated by commas: health, usage, tenants, delete-tenants")
      ->required()
      ->delimiter(',')
      ->allow_extra_args(false)
      ->transform(typed_word({"health", "usage", "tenants", "delete-tenants"}));
  create->add_option("--expires", wish->expires, "a time, or a duration such as 90d; default: never");
  verb(noun, "ls", "List admin keys",
       [](Session& session) { return show(session, call(session, doc::kListAdminKeys), admin_key_table); });
  CLI::App* const revoke = verb(noun, "revoke", "Revoke an admin key", [wish](Session& session) {
    return session.show(answer_to(session, doc::kRevokeAdminKey, {wish->name}), [](const auto&) { return std::string(); });
  });
  revoke->add_option("NAME", wish->name, "its name or access key")->required();
}

}  // namespace gabion::admin
