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
    std::string tenant, name, path, user, display_name;
    bool root;
    KeyWish key_wish;
    UserWish user_wish;
    doc::Holder holder;
    doc::PolicyQuery query;
  };
  using NamedCommand = std::function<int(Session&, const Words&)>;

  static NamedCommand calling(int (*run)(Session&, const std::string& tenant, const std::string& name)) {
    return [run](Session& session, const Words& given) { return run(session, given.tenant, given.name); };
  }
  template <class Response>
  static NamedCommand showing(doc::Operation<Response> operation) {
    return [operation](Session& session, const Words& given) {
      return show_lines(session, answer_to(session, operation, {given.tenant, given.name}));
    };
  }
  static NamedCommand deleting(doc::Operation<doc::Deleted> operation, const char* kind) {
    return [operation, kind](Session& session, const Words& given) {
      return delete_account(session, operation, {given.tenant, given.name}, kind + (" " + given.name));
    };
  }

  CLI::App* noun(const char* name, const char* help);
  CLI::App* named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command);
  CLI::Option* display_name_option(CLI::App* command) {
    return command->add_option("--display-name", given_->display_name, "the name that colleagues see, in any script");
  }
  template <class Operation>
  void create(CLI::App* parent, Operation operation, const char* what, const char* help);
  CLI::App* with_user_options(CLI::App* command);
  void handover(CLI::App* parent);
  void yes_flag(CLI::App* command) { command->add_flag("-y,--yes", options_.yes, "do not ask for confirmation"); }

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
  added->add_option("--tenant", given_->tenant, "tenant name")->capture_default_str();
  return added;
}

CLI::App* AccountNouns::named(CLI::App* parent, const char* name, const char* help, const char* what, NamedCommand command) {
  CLI::App* added = verb_(parent, name, help, [given = given_, command](Session& session) { return command(session, *given); });
  added->add_option(what, given_->name)->required();
  return added;
}

template <class Operation>
void AccountNouns::create(CLI::App* parent, Operation operation, const char* what, const char* help) {
  display_name_option(named(parent, "create", help, what, [operation](Session& session, const Words& given) {
    boost::mp11::mp_second<Operation> request;
    request.name = given.name;
    request.display_name = doc::text_if_set(given.display_name);
    return show_lines(session, answer_to(session, operation, {given.tenant}, request));
  }));
}

CLI::App* AccountNouns::with_user_options(CLI::App* command) {
  // CLI11 would read an empty value as an absent optional.
  const auto add = [command](const char* name, std::optional<std::string>& into, const char* help) {
    command->add_option_function<std::string>(
        name, [&into](const std::string& text) { into = text; }, help);
  };
  add("--display-name", given_->user_wish.display_name, "the name that colleagues see, in any script");
  add("--email", given_->user_wish.email, "the user's email address");
  add("--language", given_->user_wish.language, "of emails, until the user signs in: en or zh-CN");
  return command;
}

void AccountNouns::handover(CLI::App* parent) {
  CLI::App* command =
      named(parent, "handover", "Disable a user who leaves, and pass on the home, shares and links", "LEAVER",
            [](Session& session, const Words& given) { return user_handover(session, given.tenant, given.name, given.user); });
  command->add_option("--to", given_->user, "the successor")->required();
  yes_flag(command);
  auto* plan = command->add_option("--plan-id", options_.plan_id, "apply only if the plan still has this ID");
  command->add_flag("--dry-run", options_.dry_run, "show the plan and change nothing")->excludes("--yes")->excludes(plan);
}

void AccountNouns::user() {
  CLI::App* parent = noun("user", "Manage a tenant's users");
  verb_(parent, "ls", "List users", [given = given_](Session& session) { return user_list(session, given->tenant); });
  create(parent, doc::kCreateUser, "USER", "Create a user with no permissions");
  const NamedCommand set = [](Session& session, const Words& given) {
    return user_set(session, given.tenant, given.name, given.user_wish);
  };
  with_user_options(named(parent, "set", "Change a user; an empty name or address removes it", "USER", set))
      ->add_option("--operator", given_->user_wish.is_operator, "whether the user may operate the cluster in the console")
      ->transform(typed_word({"yes", "no"}));
  named(parent, "show", "Show a user", "USER", showing(doc::kGetUser));
  const NamedCommand invite = [](Session& session, const Words& given) {
    return user_invite(session, given.tenant, given.name, given.user_wish);
  };
  with_user_options(
      named(parent, "invite", "Create a user, and print a one-time link at which the user chooses a password", "USER", invite));
  named(parent, "reset", "Print a one-time link at which a user replaces a forgotten password", "USER", calling(user_reset));
  named(parent, "rename", "Rename a user, who keeps disks, keys and attached policies", "USER",
        [](Session& session, const Words& given) { return user_rename(session, given.tenant, given.name, given.user); })
      ->add_option("NEW", given_->user, "new name")->required();
  named(parent, "enable", "Enable a user", "USER", showing(doc::kEnableUser));
  named(parent, "disable", "Disable a user and reject the user's access keys", "USER", showing(doc::kDisableUser));
  named(parent, "passwd", "Reset a user's console password; prints a temporary password once", "USER", calling(user_passwd));
  handover(parent);
  yes_flag(named(parent, "delete", "Delete a user and the user's access keys", "USER", calling(user_delete)));
}

void AccountNouns::group() {
  CLI::App* parent = noun("group", "Manage groups; members inherit a group's policies");
  verb_(parent, "ls", "List groups", [given = given_](Session& session) { return group_list(session, given->tenant); });
  create(parent, doc::kCreateGroup, "GROUP", "Create a group");
  const NamedCommand set = [](Session& session, const Words& given) {
    return show_lines(session, answer_to(session, doc::kChangeGroup, {given.tenant, given.name}, {given.display_name}));
  };
  display_name_option(named(parent, "set", "Set the display name; an empty one removes it", "GROUP", set))->required();
  const auto member = [&](const char* action, const char* help, doc::Operation<doc::User> operation) {
    CLI::App* command = named(parent, action, help, "GROUP", [operation](Session& session, const Words& given) {
      return show_lines(session, answer_to(session, operation, {given.tenant, given.user, given.name}));
    });
    command->add_option("USER", given_->user)->required();
  };
  member("add", "Add a user to a group", doc::kAddToGroup);
  member("remove", "Remove a user from a group", doc::kRemoveFromGroup);
  yes_flag(named(parent, "delete", "Delete a group that has no members or policies", "GROUP",
                 deleting(doc::kDeleteGroup, "group")));
}

void AccountNouns::role() {
  CLI::App* parent = noun("role", "Manage a tenant's roles");
  verb_(parent, "ls", "List roles", [given = given_](Session& session) { return role_list(session, given->tenant); });
  CLI::App* create = named(parent, "create", "Create a role", "ROLE", [](Session& session, const Words& given) {
    return role_create(session, given.tenant, given.name, given.path);
  });
  create->add_option("FILE", given_->path, "trust policy: a file or a JSON document")->required();
  named(parent, "show", "Show a role", "ROLE", showing(doc::kGetRole));
  named(parent, "revoke", "Revoke all sessions of a role", "ROLE", showing(doc::kRevokeSessions));
  yes_flag(named(parent, "delete", "Delete a role that has no policies", "ROLE", deleting(doc::kDeleteRole, "role")));
}

void AccountNouns::access_key() {
  CLI::App* parent = noun("key", "Manage the access keys of a tenant's users");
  verb_(parent, "ls", "List access keys", [given = given_](Session& session) { return key_list(session, given->tenant); });
  CLI::App* create = verb_(parent, "create", "Create an access key; prints its secret once", [given = given_](Session& session) {
    return key_create(session, given->tenant, given->key_wish);
  });
  CLI::Option_group* const owner = create->add_option_group("owner");
  owner->add_option("USER", given_->key_wish.user, "user who owns the key");
  owner->add_flag("--root", given_->root, "create the key for the tenant's root user");
  owner->require_option(1);
  create->add_option("--policy", given_->key_wish.policy, "policy that restricts the key: a file or a JSON document");
  create->add_option("--description", given_->key_wish.description, "description of the key");
  KeyWish& wish = given_->key_wish;
  auto* id = create->add_option("--access-key", wish.access_key, "use this key, e.g. from another server; default: generate one");
  auto* file = create->add_option("--secret-key-file", wish.secret_file, "file with its secret; default: prompt for it");
  file->needs(id);
  create->add_option("--secret-key", wish.secret, "its secret, which other local users can see")->needs(id)->excludes(file);
  named(parent, "rotate", "Create a replacement key; the old key stays valid until it is deleted", "KEY", calling(key_rotate));
  named(parent, "enable", "Enable an access key", "KEY", showing(doc::kEnableKey));
  named(parent, "disable", "Disable an access key", "KEY", showing(doc::kDisableKey));
  yes_flag(named(parent, "delete", "Delete an access key", "KEY", deleting(doc::kDeleteKey, "access key")));
}

void AccountNouns::policy() {
  CLI::App* parent = noun("policy", "Manage a tenant's policies and view the built-in ones");
  verb_(parent, "ls", "List policies", [given = given_](Session& session) { return policy_list(session, given->tenant); });
  CLI::App* create = named(parent, "create", "Create a policy from a JSON document",
                           "POLICY", [](Session& session, const Words& given) {
    return policy_create(session, given.tenant, given.name, given.path);
  });
  create->add_option("FILE", given_->path, "policy: a file or a JSON document")->required();
  named(parent, "show", "Show a policy and its document", "POLICY", showing(doc::kGetPolicy));
  const auto act = [&](const char* action, const char* help, auto operation) {
    return named(parent, action, help, "POLICY", [operation](Session& session, const Words& given) {
      return show_lines(session, answer_to(session, operation, {given.tenant, given.name}, given.holder));
    });
  };
  CLI::App* put = named(parent, "put-inline", "Set an inline policy on a user, group or role", "POLICY",
                        [](Session& session, const Words& given) {
    return policy_put_inline(session, given.tenant, given.name, given.holder, given.path);
  });
  put->add_option("FILE", given_->path, "policy: a file or a JSON document")->required();
  for (CLI::App* command : {act("attach", "Attach a policy to a user, group or role", doc::kAttachPolicy),
                            act("detach", "Detach a policy from a user, group or role", doc::kDetachPolicy), put,
                            act("delete-inline", "Delete an inline policy", doc::kDeleteInlinePolicy)}) {
    CLI::Option_group* const holder = command->add_option_group("holder");
    holder->add_option("--user", given_->holder.user, "user name");
    holder->add_option("--group", given_->holder.group, "group name");
    holder->add_option("--role", given_->holder.role, "role name");
    holder->require_option(1);
  }
  yes_flag(named(parent, "delete", "Delete a policy that is not attached", "POLICY", deleting(doc::kDeletePolicy, "policy")));
  CLI::App* test = verb_(parent, "test", "Test whether a user's request would be allowed", [given = given_](Session& session) {
    return policy_test(session, given->tenant, given->query);
  });
  test->add_option("--user", given_->query.user)->required();
  test->add_option("--action", given_->query.action, "action, e.g. s3:GetObject")->required();
  test->add_option("--resource", given_->query.resource, "resource ARN, e.g. arn:aws:s3:::bucket/key")->required();
  test->add_option("--condition", given_->query.conditions.emplace(),
                   "a fact of the request, e.g. aws:SourceIp=192.0.2.7; can be repeated");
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
