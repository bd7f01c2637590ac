// The command line of the users, groups, roles, access keys and policies of a tenant.
#include <memory>

#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

class AccountNouns {
 public:
  AccountNouns(CLI::App& app, Options& options, const AddVerb& verb) : app_(app), options_(options), verb_(verb) {}

  void user();
  void group();
  void role();
  void access_key();
  void policy();

 private:
  struct Words {
    std::string tenant, name, path, user, action, resource;
    bool root;
    KeyWish key_wish;
    PolicyHolder holder;
  };
  using NamedCommand = std::function<int(Session&, const Words&)>;

  CLI::App* noun(const char* name, const char* help);
  CLI::App* named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command);
  void yes_flag(CLI::App* command) { command->add_flag("-y,--yes", options_.yes, "without asking"); }

  CLI::App& app_;
  Options& options_;
  const AddVerb& verb_;
  const std::shared_ptr<Words> given_ = std::make_shared<Words>();
};

CLI::App* AccountNouns::noun(const char* name, const char* help) {
  CLI::App* added = app_.add_subcommand(name, help);
  added->require_subcommand(1);
  added->fallthrough();
  given_->tenant = "default";
  added->add_option("--tenant", given_->tenant, "whose")->capture_default_str();
  return added;
}

CLI::App* AccountNouns::named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command) {
  CLI::App* added = verb_(parent, name, help, [given = given_, command](Session& session) { return command(session, *given); });
  added->add_option(what, given_->name)->required();
  return added;
}

void AccountNouns::user() {
  CLI::App* parent = noun("user", "The users of a tenant");
  verb_(parent, "ls", "List them", [given = given_](Session& session) { return user_list(session, given->tenant); });
  named(parent, "create", "Make one, who may do nothing yet", "USER",
        [](Session& session, const Words& given) { return user_create(session, given.tenant, given.name); });
  named(parent, "show", "Show one", "USER",
        [](Session& session, const Words& given) { return user_show(session, given.tenant, given.name); });
  const auto act = [&](const char* action, const char* help) {
    return named(parent, action, help, "USER", [action](Session& session, const Words& given) {
      return user_act(session, given.tenant, given.name, action);
    });
  };
  act("enable", "Let him in again");
  act("disable", "Let none of his keys in");
  act("passwd", "Give him a new password for the console, which he has to change; prints it, once");
  yes_flag(act("delete", "Delete one with his keys"));
}

void AccountNouns::group() {
  CLI::App* parent = noun("group", "Groups of a tenant's users, who have their policies");
  verb_(parent, "ls", "List them", [given = given_](Session& session) { return group_list(session, given->tenant); });
  named(parent, "create", "Make one", "GROUP",
        [](Session& session, const Words& given) { return group_create(session, given.tenant, given.name); });
  const auto member = [&](const char* action, const char* help) {
    CLI::App* command = named(parent, action, help, "GROUP", [action](Session& session, const Words& given) {
      return group_member(session, given.tenant, given.name, action, given.user);
    });
    command->add_option("USER", given_->user)->required();
  };
  member("add", "Put a user into one");
  member("remove", "Take him out again");
  yes_flag(named(parent, "delete", "Delete one that has neither members nor policies", "GROUP",
                 [](Session& session, const Words& given) { return group_delete(session, given.tenant, given.name); }));
}

void AccountNouns::role() {
  CLI::App* parent = noun("role", "The roles of a tenant");
  verb_(parent, "ls", "List them", [given = given_](Session& session) { return role_list(session, given->tenant); });
  CLI::App* create = named(parent, "create", "Make one", "ROLE", [](Session& session, const Words& given) {
    return role_create(session, given.tenant, given.name, given.path);
  });
  create->add_option("FILE", given_->path, "with the policy that says whom it trusts, or the document itself")->required();
  named(parent, "show", "Show one", "ROLE",
        [](Session& session, const Words& given) { return role_show(session, given.tenant, given.name); });
  named(parent, "revoke", "End all sessions of one at once", "ROLE",
        [](Session& session, const Words& given) { return role_revoke(session, given.tenant, given.name); });
  yes_flag(named(parent, "delete", "Delete one that has no policies", "ROLE",
                 [](Session& session, const Words& given) { return role_delete(session, given.tenant, given.name); }));
}

void AccountNouns::access_key() {
  CLI::App* parent = noun("key", "The access keys of a tenant's users");
  verb_(parent, "ls", "List them", [given = given_](Session& session) { return key_list(session, given->tenant); });
  CLI::App* create = verb_(parent, "create", "Make one; prints its secret, once", [given = given_](Session& session) {
    return key_create(session, given->tenant, given->key_wish);
  });
  CLI::Option_group* const owner = create->add_option_group("owner");
  owner->add_option("USER", given_->key_wish.user, "whose");
  owner->add_flag("--root", given_->root, "of the tenant's root user");
  owner->require_option(1);
  create->add_option("--policy", given_->key_wish.policy, "a policy, or a file with one, that narrows what the key may do");
  create->add_option("--description", given_->key_wish.description, "what it is for");
  const auto act = [&](const char* action, const char* help) {
    return named(parent, action, help, "KEY", [action](Session& session, const Words& given) {
      return key_act(session, given.tenant, given.name, action);
    });
  };
  act("rotate", "Make another one in its place; the old one stays until it is deleted");
  act("enable", "Let it in again");
  act("disable", "Do not let it in");
  yes_flag(act("delete", "Delete one"));
}

void AccountNouns::policy() {
  CLI::App* parent = noun("policy", "The policies of a tenant, and those that every tenant has");
  verb_(parent, "ls", "List them", [given = given_](Session& session) { return policy_list(session, given->tenant); });
  CLI::App* create = named(parent, "create", "Make one of a JSON document", "POLICY", [](Session& session, const Words& given) {
    return policy_create(session, given.tenant, given.name, given.path);
  });
  create->add_option("FILE", given_->path, "with the document, or the document itself")->required();
  named(parent, "show", "Show one with its document", "POLICY",
        [](Session& session, const Words& given) { return policy_show(session, given.tenant, given.name); });
  const auto act = [&](const char* action, const char* help) {
    return named(parent, action, help, "POLICY", [action](Session& session, const Words& given) {
      return policy_act(session, given.tenant, given.name, action, given.holder, given.path);
    });
  };
  CLI::App* put = act("put-inline", "Give a user, group or role a document that is his alone");
  put->add_option("FILE", given_->path, "with the document, or the document itself")->required();
  for (CLI::App* command : {act("attach", "Give it to a user, group or role"), act("detach", "Take it away again"), put,
                            act("delete-inline", "Delete one that was his alone")}) {
    CLI::Option_group* const holder = command->add_option_group("holder");
    holder->add_option("--user", given_->holder.user);
    holder->add_option("--group", given_->holder.group);
    holder->add_option("--role", given_->holder.role);
    holder->require_option(1);
  }
  yes_flag(act("delete", "Delete one that nobody has"));
  CLI::App* test = verb_(parent, "test", "Whether a user's policies allow something", [given = given_](Session& session) {
    return policy_test(session, given->tenant, given->user, given->action, given->resource);
  });
  test->add_option("--user", given_->user)->required();
  test->add_option("--action", given_->action, "as s3:GetObject")->required();
  test->add_option("--resource", given_->resource, "as arn:aws:s3:::bucket/key")->required();
}

}  // namespace

void add_account_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  AccountNouns nouns(app, options, verb);
  nouns.user();
  nouns.group();
  nouns.role();
  nouns.access_key();
  nouns.policy();
}

}  // namespace gabion::admin
