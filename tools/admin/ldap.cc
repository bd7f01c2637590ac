// `gabion admin ldap`: the directory whose users sign in to a tenant; and `user bind`.
#include <fmt/format.h>

#include <memory>
#include <optional>

#include "common/text_file.h"
#include "server/admin/accounts/people_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/secret_input.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

struct LdapWords {
  std::string tenant = "default", bind_dn, password_file = "-", base, user_filter = "(uid=%s)", ca_file, user;
  std::vector<std::string> urls, groups;
  std::uint64_t interval = 900;
};

int ldap_set(Session& session, const LdapWords& given) {
  const auto password = read_secret_input(session, given.password_file, "Password of the service account");
  if (!password) return session.fail(Exit::usage, password.error().message);
  doc::LdapRequest request{joined(given.urls, " "), given.bind_dn, *password,    given.base,
                           given.user_filter,       given.groups,  std::nullopt, given.interval};
  if (!given.ca_file.empty()) {
    const auto ca = read_text_file(given.ca_file, 32 * KiB);
    if (!ca) return session.fail(Exit::usage, ca.error().message);
    request.ca = *ca;
  }
  if (!session.client.is_private())
    return session.fail(Exit::usage, "the password needs an https endpoint, or one on this machine");
  return session.show(answer_to(session, doc::kSetLdap, {given.tenant}, request), lines_of);
}

int ldap_show(Session& session, const LdapWords& given) {
  return session.show(answer_to(session, doc::kGetLdap, {given.tenant}), lines_of);
}

int ldap_check(Session& session, const LdapWords& given) {
  return session.show(answer_to(session, doc::kCheckLdap, {given.tenant}, {given.user}), lines_of);
}

int ldap_sync(Session& session, const LdapWords& given) {
  const auto reply = call(session, doc::kSyncLdap, {given.tenant}, {session.options.dry_run, session.options.yes});
  const int shown = show(session, reply, [](const Session&, const doc::LdapSync& sync) {
    Table table({"USER", "ACTION", "DETAIL"});
    for (const doc::LdapChange& each : sync.items) table.add({each.user, doc::word_of(each.action), each.detail.value_or("-")});
    return table;
  });
  if (!reply.value.problem) return shown;
  session.terminal.err(*reply.value.problem + "\n");
  return static_cast<int>(Exit::partial);
}

int ldap_remove(Session& session, const LdapWords& given) {
  if (!session.options.yes &&
      !session.terminal.confirm("The directory's users will be unable to sign in, and keep their devices and keys. Continue?")) {
    return session.not_confirmed("nothing was removed");
  }
  return session.show(answer_to(session, doc::kDeleteLdap, {given.tenant}),
                      [](const boost::json::object&) { return std::string(); });
}

struct BindWords {
  std::string user;
  std::optional<std::string> ldap, openid;
  bool local = false, replace = false;
};

int user_bind(Session& session, const std::string& tenant, const BindWords& given) {
  const char* const source = given.local ? "local" : given.openid ? "openid" : "ldap";
  const std::string name = given.openid.value_or(given.ldap.value_or(given.user));
  const auto answer = call(session, doc::kBindUser, {tenant, given.user}, {source, name, given.replace});
  if (answer.exit != Exit::ok) return session.fail(answer);
  const doc::User bound = call(session, doc::kGetUser, {tenant, given.user}).value;
  const bool is_disabled = bound.state == doc::Enablement::disabled;
  session.note(is_disabled ? "the user is disabled until you run `gabion admin user enable`\n"
                           : "the user's sessions have ended; devices and access keys continue\n");
  if (const auto& replaced = answer.value.replaced) {
    session.note(fmt::format(
        "pass on the files of {0} with `gabion admin user handover {1} --to {2} --tenant {3}`, and then rename or delete {0}\n",
        *replaced, call(session, doc::kGetUser, {tenant, *replaced}).value.id, bound.id, tenant));
  }
  return session.show(answer, lines_of);
}

void add_bind_command(CLI::App* users, const AddVerb& verb) {
  const auto given = std::make_shared<BindWords>();
  CLI::App* const bind = verb(users, "bind", "Let a user sign in through LDAP or OpenID Connect, and keep the files",
                              [given, tenant = users->get_option("--tenant")](Session& session) {
                                return user_bind(session, tenant->as<std::string>(), *given);
                              });
  bind->add_option("USER", given->user)->required();
  CLI::Option* const ldap = bind->add_option("--ldap", given->ldap, "the person's name in the directory; default: USER");
  CLI::Option* const openid =
      bind->add_option("--openid", given->openid, "the person's address, or other user claim, at the provider")->excludes(ldap);
  bind->add_flag("--local", given->local, "remove the binding")->excludes(ldap, openid);
  bind->add_flag("--replace", given->replace, "if the person has another user, disable that one");
}

}  // namespace

void add_ldap_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  add_bind_command(app.get_subcommand("user"), verb);
  const auto given = std::make_shared<LdapWords>();
  CLI::App* const noun = app.add_subcommand("ldap", "Sign users in through LDAP or Active Directory")->require_subcommand(1);
  noun->fallthrough()->add_option("--tenant", given->tenant, "tenant name")->capture_default_str();
  const auto add = [&](const char* name, const char* help, int (*command)(Session&, const LdapWords&)) {
    return verb(noun, name, help, [given, command](Session& session) { return command(session, *given); });
  };
  CLI::App* const set = add("set", "Test and store the directory's settings, replacing all earlier ones", ldap_set);
  set->add_option("URL", given->urls, "ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS; one for each server")->required();
  set->add_option("--bind-dn", given->bind_dn, "service account that searches the directory")->required();
  set->add_option("--password-file", given->password_file, "file with its password; default: standard input");
  set->add_option("--base", given->base, "DN below which users are searched")->required();
  set->add_option("--user-filter", given->user_filter, "filter in which %s is the user's name")->capture_default_str();
  set->add_option("--group", given->groups, "DN=GROUP: members of the directory's group are in this group; repeatable")
      ->allow_extra_args(false);
  set->add_option("--ldap-ca-file", given->ca_file, "PEM file with the CA of the directory; default: the system's CAs");
  set->add_option("--interval", given->interval, "time between synchronizations, in seconds or as in 15m")
      ->transform(typed_seconds())
      ->capture_default_str();
  add("show", "Show the directory's settings", ldap_show);
  add("check", "Test the directory, or whether a user could sign in", ldap_check)
      ->add_option("USER", given->user, "name as typed at a sign-in");
  CLI::App* const sync = add("sync", "Update groups, and disable users who have left", ldap_sync);
  sync->add_flag("--dry-run", options.dry_run, "show the changes and make none");
  sync->add_flag("-y,--yes", options.yes, "disable missing users even if they are more than half");
  add("rm", "Stop using the directory; its users stay", ldap_remove)
      ->add_flag("-y,--yes", options.yes, "do not ask for confirmation");
}

}  // namespace gabion::admin
