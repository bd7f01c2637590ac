// Tenants, users, access keys and policies.
#include <fmt/format.h>

#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "tools/admin/commands.h"
#include "tools/admin/secret_input.h"

namespace gabion::admin {
namespace {

int show_key(Session& session, const Answer& answer) {
  if (answer.exit == Exit::ok) session.note("the secret key is shown only once\n");
  return show_lines(session, answer);
}

int show_password_link(Session& session, const Reply<doc::PasswordLink>& reply) {
  if (reply.exit != Exit::ok) return session.fail(reply);
  const doc::PasswordLink& link = reply.value;
  session.warn_of(link.notes);
  session.note(fmt::format("{} {}; it works once, until {}\n",
                           link.mailed_to ? "this link is being emailed to" : "send this link to",
                           link.mailed_to.value_or(link.user), iso_date(link.expires.micros)));
  return session.show(reply, [&link](const boost::json::object&) { return link.url + "\n"; });
}

// "{...}" itself, or the file that has it.
Result<std::string> document_of(const std::string& given) {
  constexpr std::size_t kDocumentBytesMax = 1 << 20;
  if (given.empty() || strip(given).starts_with('{')) return std::string(strip(given));
  return read_text_file(given, kDocumentBytesMax);
}

}  // namespace

int show_lines(Session& session, const Answer& answer) { return session.show(answer, lines_of); }

int delete_account(Session& session, const doc::Operation<doc::Deleted>& operation, PathNames names, const std::string& what) {
  if (!session.options.yes && !session.terminal.confirm(fmt::format("Delete {}? This cannot be undone.", what))) {
    return session.not_confirmed("nothing was deleted");
  }
  return session.show(answer_to(session, operation, names), [](const boost::json::object&) { return std::string(); });
}

// --- Tenants ---

int tenant_list(Session& session) {
  return show(session, call(session, doc::kListTenants), [](const Session&, const doc::TenantList& list) {
    Table table({"TENANT", "STATE", "USERS", "GROUPS", "ROLES", "POLICIES"});
    for (const doc::Tenant& tenant : list.items) {
      table.add({tenant.name, doc::word_of(tenant.state), count_text(tenant.users), count_text(tenant.groups),
                 count_text(tenant.roles), count_text(tenant.policies)});
    }
    return table;
  });
}

int tenant_create(Session& session, const std::string& name, const TenantWish& wish) {
  return show_key(session, answer_to(session, doc::kCreateTenant, {}, {name, wish.email, doc::text_if_set(wish.names_of)}));
}

int tenant_set(Session& session, const std::string& name, const TenantWish& wish) {
  doc::TenantChange change;
  change.email = wish.email;
  if (!wish.public_access.empty()) change.block_public_access = wish.public_access == "block";
  return show_lines(session, answer_to(session, doc::kChangeTenant, {name}, change));
}

int tenant_delete(Session& session, const std::string& name) {
  return delete_account(session, doc::kDeleteTenant, {name}, fmt::format("tenant {} with its users and keys", name));
}

// --- Users ---

int user_list(Session& session, const std::string& tenant) {
  return show(session, call(session, doc::kListUsers, {tenant}), [](const Session&, const doc::UserList& list) {
    Table table({"USER", "STATE", "KEYS", "GROUPS", "ARN", "DISPLAY NAME"});
    table.spare({"ARN"});
    for (const doc::User& user : list.items) {
      table.add({user.name, doc::word_of(user.state), std::to_string(user.keys), or_dash(joined(user.groups, ",")), user.arn,
                 user.display_name.value_or("-")});
    }
    return table;
  });
}

int user_invite(Session& session, const std::string& tenant, const std::string& name, const UserWish& wish) {
  const auto link = call(session, doc::kInviteUser, {tenant, name}, wish);
  if (link.exit == Exit::ok && !wish.display_name.value_or("").empty()) {
    const Answer named = answer_to(session, doc::kChangeUser, {tenant, name}, {*wish.display_name});
    if (named.exit != Exit::ok) return session.fail(named.exit, named.message + "; the user exists, so invite it again");
  }
  return show_password_link(session, link);
}

int user_set(Session& session, const std::string& tenant, const std::string& name, const UserWish& wish) {
  if (!wish.display_name && !wish.email && !wish.language && !wish.is_operator)
    return session.fail(Exit::usage, "nothing to change: give --display-name, --email, --language or --operator");
  Answer answer;
  if (wish.display_name) answer = answer_to(session, doc::kChangeUser, {tenant, name}, {*wish.display_name});
  if (answer.exit == Exit::ok && (wish.email || wish.language))
    answer = answer_to(session, doc::kSetContact, {tenant, name}, wish);
  if (answer.exit == Exit::ok && wish.is_operator)
    answer = answer_to(session, doc::kSetOperator, {tenant, name}, {wish.is_operator == "yes"});
  if (answer.exit == Exit::ok && wish.is_operator == "yes") {
    session.note("a new operator must sign in again, and needs a new link in place of an invitation that was not used yet\n");
  }
  return show_lines(session, answer);
}

int user_reset(Session& session, const std::string& tenant, const std::string& name) {
  return show_password_link(session, call(session, doc::kCreateResetLink, {tenant, name}));
}

int user_passwd(Session& session, const std::string& tenant, const std::string& name) {
  const Answer answer = answer_to(session, doc::kResetPassword, {tenant, name});
  if (answer.exit == Exit::ok) session.note("the password is shown only once\n");
  return show_lines(session, answer);
}

int user_delete(Session& session, const std::string& tenant, const std::string& name) {
  if (call(session, doc::kGetUser, {tenant, name}).value.source)
    session.note("if the person stays in the directory, they can sign in as a new user; `user disable` prevents that\n");
  return delete_account(session, doc::kDeleteUser, {tenant, name}, fmt::format("user {} with all access keys", name));
}

int user_rename(Session& session, const std::string& tenant, const std::string& name, const std::string& new_name) {
  const Answer answer = answer_to(session, doc::kRenameUser, {tenant, name}, {new_name});
  if (answer.exit == Exit::ok) session.note("check the policies that have the old name in a condition or a resource\n");
  return show_lines(session, answer);
}

// --- Groups ---

int group_list(Session& session, const std::string& tenant) {
  return show(session, call(session, doc::kListGroups, {tenant}), [](const Session&, const doc::GroupList& list) {
    Table table({"GROUP", "MEMBERS", "POLICIES", "INLINE", "DISPLAY NAME"});
    for (const doc::Group& group : list.items) {
      table.add({group.name + (group.disabled.value_or(false) ? " (disabled)" : ""), or_dash(joined(group.members, ",")),
                 or_dash(joined(group.policies, ",")), or_dash(joined(group.inline_policies, ",")),
                 group.display_name.value_or("-")});
    }
    return table;
  });
}

// --- Roles ---

int role_list(Session& session, const std::string& tenant) {
  return show(session, call(session, doc::kListRoles, {tenant}), [](const Session&, const doc::RoleList& list) {
    Table table({"ROLE", "POLICIES", "ARN"});
    table.spare({"ARN"});
    for (const doc::Role& role : list.items) table.add({role.name, or_dash(joined(role.policies, ",")), role.arn});
    return table;
  });
}

int role_create(Session& session, const std::string& tenant, const std::string& name, const std::string& trust_file) {
  const auto trust = document_of(trust_file);
  if (!trust) return session.fail(Exit::usage, trust.error().message);
  return show_lines(session, answer_to(session, doc::kCreateRole, {tenant}, {name, *trust}));
}

// --- Access keys ---

int key_list(Session& session, const std::string& tenant) {
  return show(session, call(session, doc::kListKeys, {tenant}), [](const Session& s, const doc::KeyList& list) {
    Table table({"ACCESS KEY", "USER", "STATE", "LAST USED", "NARROWED", "DESCRIPTION"});
    for (const doc::AccessKey& key : list.items) {
      table.add({key.access_key, key.user, doc::word_of(key.state), ago(key.last_used, s.clock.wall()), key.policy ? "yes" : "no",
                 key.description.value_or("-")});
    }
    return table;
  });
}

int key_create(Session& session, const std::string& tenant, const KeyWish& wish) {
  const auto policy = document_of(wish.policy);
  if (!policy) return session.fail(Exit::usage, policy.error().message);
  doc::KeyRequest request;
  request.user = doc::text_if_set(wish.user);
  if (!request.user) request.root = true;
  request.policy = doc::text_if_set(*policy);
  request.description = doc::text_if_set(wish.description);
  if (wish.access_key.empty()) return show_key(session, answer_to(session, doc::kCreateKey, {tenant}, request));
  Result<std::string> secret = wish.secret;
  if (wish.secret.empty()) secret = read_secret_input(session, wish.secret_file.empty() ? "-" : wish.secret_file, "secret key");
  if (!secret) return session.fail(Exit::usage, secret.error().message);
  request.access_key = strip(wish.access_key);
  request.secret_key = *secret;
  auto answer = call(session, doc::kCreateKey, {tenant}, request);
  if (!session.options.json) answer.body.erase("secretKey");
  return show_lines(session, answer);
}

int key_rotate(Session& session, const std::string& tenant, const std::string& key) {
  const int ended = show_key(session, answer_to(session, doc::kRotateKey, {tenant, key}));
  if (ended == static_cast<int>(Exit::ok)) {
    session.note(fmt::format("{} is still valid. When it is no longer in use, run: gabion admin key delete --tenant {} {}\n", key,
                             tenant, key));
  }
  return ended;
}

// --- Policies ---

int policy_list(Session& session, const std::string& tenant) {
  return show(session, call(session, doc::kListPolicies, {tenant}), [](const Session&, const doc::PolicyList& list) {
    Table table({"POLICY", "ATTACHED TO", "ARN"});
    table.spare({"ARN"});
    for (const doc::Policy& policy : list.items) table.add({policy.name, or_dash(joined(policy.attached_to, ",")), policy.arn});
    return table;
  });
}

int policy_create(Session& session, const std::string& tenant, const std::string& name, const std::string& file) {
  const auto document = document_of(file);
  if (!document) return session.fail(Exit::usage, document.error().message);
  return show_lines(session, answer_to(session, doc::kCreatePolicy, {tenant}, {name, *document, std::nullopt}));
}

int policy_put_inline(Session& session, const std::string& tenant, const std::string& name, const doc::Holder& holder,
                      const std::string& file) {
  const auto document = document_of(file);
  if (!document) return session.fail(Exit::usage, document.error().message);
  return show_lines(session, answer_to(session, doc::kPutInlinePolicy, {tenant, name}, {holder, *document}));
}

int policy_test(Session& session, const std::string& tenant, const doc::PolicyQuery& query) {
  const auto reply = call(session, doc::kTestPolicies, {tenant}, query);
  const int shown = show(session, reply, [](const Session&, const doc::PolicyTest& test) {
    return test.allowed ? std::string("allowed\n") : fmt::format("not allowed: {}\n", test.reason.value_or(""));
  });
  if (const auto& keys = reply.value.missing_conditions) {
    session.note(fmt::format("the result may depend on {}: give a value with --condition KEY=VALUE\n", joined(*keys, ", ")));
  }
  return reply.exit != Exit::ok || reply.value.allowed ? shown : static_cast<int>(Exit::no_change);
}

}  // namespace gabion::admin
