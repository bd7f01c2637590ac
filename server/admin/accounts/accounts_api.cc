#include "server/admin/accounts/accounts_api.h"

#include <fmt/format.h>

#include <array>

#include "common/encoding.h"
#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/policy/policy.h"
#include "gateway/objects/bucket_access.h"
#include "server/admin/accounts/accounts_json.h"
#include "server/admin/admin_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/json_texts.h"
#include "server/admin/accounts/limits_json.h"
#include "server/admin/accounts/named_user.h"
#include "server/admin/paths.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
using boost::json::object;

struct AccountsCall : AdminCall {  // the first name is the tenant
  iam::Accounts& accounts;
  const iam::Directory& directory;
  gateway::limits::Limiter* limiter;

  iam::IdentityPtr by() const { return sent.by ? sent.by : iam::root_of(std::string(iam::kDefaultTenant)); }
  iam::Actor actor() const { return {by(), names[0]}; }
  task<Result<iam::TenantPtr>> tenant() const { return accounts.tenant(ctx, names[0]); }
};

Result<std::string> needed_text_in(const object& body, std::string_view name) {
  TRY(std::string text, text_in(body, name));
  if (text.empty()) return Error(Errc::invalid, fmt::format("\"{}\" is missing", name));
  return text;
}

std::string standard_policy(const std::string& text) {
  return gateway::policy::standard_form(text, gateway::policy::Kind::identity);
}

template <class List, class Items, class Write>
List list_of(const Items& items, Write write) {
  List out;
  out.items.reserve(items.size());
  for (const auto& item : items) out.items.push_back(write(item));
  return out;
}

// --- Tenants ---

task<Result<object>> show_tenant(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  co_return doc::write(tenant_json(*tenant));
}

task<Result<object>> list_tenants(AccountsCall& call) {
  CO_TRY(const auto tenants, co_await call.accounts.tenants(call.ctx));
  const auto write = [](const iam::TenantPtr& tenant) { return tenant_json(*tenant); };
  co_return doc::write(list_of<doc::TenantList>(tenants, write));
}

task<Result<object>> create_tenant(AccountsCall& call) {
  CO_TRY(const std::string name, needed_text_in(call.body, "name"));
  iam::NewTenant more;
  CO_TRY(more.names_of, text_in(call.body, "shareNamesWith"));
  CO_TRY(more.email, text_in(call.body, "email"));
  CO_TRY(const iam::NewKey key, co_await call.accounts.create_tenant(call.ctx, call.by(), name, more));
  co_return doc::write(new_key_json(key, name));
}

task<Result<object>> change_tenant(AccountsCall& call) {
  iam::TenantChange change;
  if (call.body.contains("email")) {
    CO_TRY(change.email, text_in(call.body, "email"));
  }
  if (const auto* block = call.body.if_contains("blockPublicAccess")) {
    if (!block->is_bool()) co_return Error(Errc::invalid, "\"blockPublicAccess\" must be true or false");
    change.public_access = block->get_bool() ? gateway::objects::PublicAccessBlock::everything().encode() : std::string();
  }
  CO_CHECK(co_await call.accounts.change_tenant(call.ctx, call.by(), call.names[0], std::move(change)));
  co_return co_await show_tenant(call);
}

task<Result<object>> suspend_tenant(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.suspend_tenant(call.ctx, call.by(), call.names[0], true));
  co_return co_await show_tenant(call);
}
task<Result<object>> resume_tenant(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.suspend_tenant(call.ctx, call.by(), call.names[0], false));
  co_return co_await show_tenant(call);
}

// Of what is stored in its buckets without naming one.
task<Result<object>> set_default_class(AccountsCall& call) {
  CO_TRY(std::string name, needed_text_in(call.body, "storageClass"));
  iam::TenantChange change;
  change.storage_class = name == kStandardClass ? std::string() : std::move(name);
  CO_CHECK(co_await call.accounts.change_tenant(call.ctx, call.by(), call.names[0], std::move(change)));
  co_return co_await show_tenant(call);
}

object created(const std::string& name) { return doc::write(doc::Created{name}); }
object deleted(const std::string& name) { return doc::write(doc::Deleted{name}); }

task<Result<object>> delete_tenant(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_tenant(call.ctx, call.by(), call.names[0]));
  co_return deleted(call.names[0]);
}

// --- Users ---

task<Result<object>> list_users(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& user) { return user_json(*tenant, *user.second); };
  co_return doc::write(list_of<doc::UserList>(tenant->data().users.all(), write));
}

task<Result<object>> show_user(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const iam::User* const user = tenant->data().users.find(call.names[1]);
  if (user == nullptr) co_return Error(Errc::not_found, fmt::format("there is no user named '{}'", call.names[1]));
  co_return doc::write(user_json(*tenant, *user));
}

task<Result<object>> create_user(AccountsCall& call) {
  iam::NewEntity user;
  CO_TRY(user.name, needed_text_in(call.body, "name"));
  CO_TRY(const std::string path, text_in(call.body, "path"));
  if (!path.empty()) user.path = path;
  CO_TRY(user.boundary, text_in(call.body, "boundary"));
  CO_TRY(user.display_name, text_in(call.body, "displayName"));
  CO_CHECK(co_await call.accounts.create_user(call.ctx, call.actor(), user));
  call.names.push_back(user.name);
  co_return co_await show_user(call);
}

task<Result<object>> change_display_name(AccountsCall& call, iam::Holder::Kind kind) {
  if (!call.body.contains("displayName")) co_return Error(Errc::invalid, R"("displayName" is missing)");
  CO_TRY(const std::string text, text_in(call.body, "displayName"));
  const iam::Holder holder{kind, call.names[1]};
  CO_CHECK(co_await call.accounts.set_display_name(call.ctx, call.actor(), holder, text));
  co_return doc::write(doc::DisplayName{std::string(trim(text))});
}
task<Result<object>> change_user(AccountsCall& call) { return change_display_name(call, iam::Holder::Kind::user); }

task<Result<object>> enable_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.enable_user(call.ctx, call.actor(), call.names[1], true));
  co_return co_await show_user(call);
}
task<Result<object>> disable_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.enable_user(call.ctx, call.actor(), call.names[1], false));
  co_return co_await show_user(call);
}

task<Result<object>> give_password(AccountsCall& call) {
  CO_TRY(std::string password, co_await call.accounts.give_password(call.ctx, call.actor(), call.names[1]));
  doc::NewPassword out;
  out.user = call.names[1];
  out.password = std::move(password);
  co_return doc::write(out);
}

task<Result<object>> delete_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_user(call.ctx, call.actor(), call.names[1], iam::Accounts::Belongings::remove));
  co_return deleted(call.names[1]);
}

// --- Groups ---

task<Result<object>> list_user_groups(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& group) { return user_group_json(*tenant, *group.second); };
  co_return doc::write(list_of<doc::GroupList>(tenant->data().groups.all(), write));
}

task<Result<object>> create_user_group(AccountsCall& call) {
  CO_TRY(const std::string name, needed_text_in(call.body, "name"));
  iam::NewEntity group(name);
  CO_TRY(group.display_name, text_in(call.body, "displayName"));
  CO_CHECK(co_await call.accounts.create_group(call.ctx, call.actor(), group));
  co_return created(name);
}
task<Result<object>> change_user_group(AccountsCall& call) { return change_display_name(call, iam::Holder::Kind::group); }
task<Result<object>> delete_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_group(call.ctx, call.actor(), call.names[1]));
  co_return deleted(call.names[1]);
}

task<Result<object>> join_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.add_to_group(call.ctx, call.actor(), call.names[2], call.names[1]));
  co_return co_await show_user(call);
}
task<Result<object>> leave_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.remove_from_group(call.ctx, call.actor(), call.names[2], call.names[1]));
  co_return co_await show_user(call);
}

// --- Roles ---

task<Result<object>> list_roles(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& role) { return role_json(*tenant, *role.second); };
  co_return doc::write(list_of<doc::RoleList>(tenant->data().roles.all(), write));
}

task<Result<object>> show_role(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const iam::Role* const role = tenant->data().roles.find(call.names[1]);
  if (role == nullptr) co_return Error(Errc::not_found, fmt::format("there is no role named '{}'", call.names[1]));
  co_return doc::write(role_json(*tenant, *role));
}

task<Result<object>> create_role(AccountsCall& call) {
  constexpr std::uint32_t kSessionSeconds = 3600;
  CO_TRY(const std::string name, needed_text_in(call.body, "name"));
  CO_TRY(const std::string trust, needed_text_in(call.body, "trust"));
  CO_CHECK(co_await call.accounts.create_role(call.ctx, call.actor(), iam::NewEntity(name), trust, "", kSessionSeconds));
  call.names.push_back(name);
  co_return co_await show_role(call);
}
task<Result<object>> delete_role(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_role(call.ctx, call.actor(), call.names[1]));
  co_return deleted(call.names[1]);
}

task<Result<object>> revoke_role(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.revoke_sessions(call.ctx, call.actor(), call.names[1]));
  co_return co_await show_role(call);
}

// --- Access keys ---

task<Result<object>> list_access_keys(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  doc::KeyList out;
  const auto add = [&](const auto& keys, const std::string& owner) {
    for (const iam::AccessKey& key : keys) out.items.push_back(key_json(key, owner, call.directory.last_use(key.id())));
  };
  add(tenant->data().tenant.keys(), "");
  for (const auto& [name, user] : tenant->data().users.all()) add(user->keys(), user->name());
  co_return doc::write(out);
}

task<Result<object>> create_access_key(AccountsCall& call) {
  CO_TRY(const std::string user, text_in(call.body, "user"));
  CO_TRY(const bool of_root, flag_in(call.body, "root"));
  if (user.empty() != of_root) co_return Error(Errc::invalid, "specify the key's owner: \"user\" with a name, or \"root\": true");
  CO_TRY(const std::string written, text_in(call.body, "policy"));
  const std::string policy = standard_policy(written);
  CO_TRY(const std::string description, text_in(call.body, "description"));
  if (call.body.contains("accessKey") || call.body.contains("secretKey")) {
    iam::GivenKey given;
    CO_TRY(given.id, text_in(call.body, "accessKey"));
    CO_TRY(given.secret, text_in(call.body, "secretKey"));
    given.user = user;
    given.policy = policy;
    given.description = description;
    CO_TRY(const iam::NewKey imported, co_await call.accounts.import_key(call.ctx, call.actor(), std::move(given)));
    co_return doc::write(new_key_json(imported, call.names[0]));
  }
  CO_TRY(const iam::NewKey key, co_await call.accounts.create_key(call.ctx, call.actor(), user, policy, description));
  co_return doc::write(new_key_json(key, call.names[0]));
}

task<Result<object>> renew_key(AccountsCall& call) {
  CO_TRY(const iam::NewKey key, co_await call.accounts.renew_key(call.ctx, call.actor(), call.names[1]));
  co_return doc::write(new_key_json(key, call.names[0]));
}

task<Result<object>> enable(AccountsCall& call, bool enabled) {
  CO_CHECK(co_await call.accounts.enable_key(call.ctx, call.actor(), call.names[1], enabled));
  doc::Key out;
  out.access_key = call.names[1];
  out.state = enabled ? doc::Enablement::enabled : doc::Enablement::disabled;
  co_return doc::write(out);
}
task<Result<object>> enable_access_key(AccountsCall& call) { return enable(call, true); }
task<Result<object>> disable_access_key(AccountsCall& call) { return enable(call, false); }

task<Result<object>> delete_key(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_key(call.ctx, call.actor(), call.names[1]));
  co_return deleted(call.names[1]);
}

// --- Policies ---

// By the name of the tenant's own or, if it has none, of one that all tenants have.
Result<std::string> arn_of(const iam::TenantView& tenant, const std::string& name) {
  const iam::ManagedPolicy* const own = tenant.data().policies.find(name);
  if (own != nullptr) return iam::make_arn(tenant.name(), "policy", own->path(), own->name());
  std::string builtin = std::string(iam::kBuiltinPrefix) + name;
  if (iam::find_builtin(builtin) != nullptr) return builtin;
  return Error(Errc::not_found, fmt::format("there is no policy named '{}'", name));
}

task<Result<object>> list_policies(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& policy) { return policy_json(*tenant, *policy.second, Document::without); };
  auto out = list_of<doc::PolicyList>(tenant->data().policies.all(), write);
  for (const iam::BuiltinPolicy& policy : iam::builtin_policies()) {
    const std::string arn = std::string(iam::kBuiltinPrefix).append(policy.name);
    out.items.push_back(builtin_json(*tenant, arn, Document::without));
  }
  co_return doc::write(out);
}

task<Result<object>> show_policy(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  const iam::ManagedPolicy* const own = iam::find_policy(tenant->data(), arn);
  co_return doc::write(own != nullptr ? policy_json(*tenant, *own, Document::with)
                                      : builtin_json(*tenant, arn, Document::with));
}

task<Result<object>> create_policy(AccountsCall& call) {
  CO_TRY(const std::string name, needed_text_in(call.body, "name"));
  CO_TRY(const std::string text, needed_text_in(call.body, "document"));
  CO_TRY(const std::string description, text_in(call.body, "description"));
  CO_CHECK(co_await call.accounts.create_policy(call.ctx, call.actor(), iam::NewEntity(name), standard_policy(text),
                                                description));
  call.names.push_back(name);
  co_return co_await show_policy(call);
}

Result<iam::Holder> holder_in(const object& body) {
  std::optional<iam::Holder> holder;
  for (const auto& [name, kind] : {std::pair("user", iam::Holder::Kind::user), std::pair("group", iam::Holder::Kind::group),
                                   std::pair("role", iam::Holder::Kind::role)}) {
    TRY(const std::string given, text_in(body, name));
    if (given.empty()) continue;
    if (holder) return Error(Errc::invalid, "specify exactly one of \"user\", \"group\" and \"role\"");
    holder = iam::Holder{kind, given};
  }
  if (!holder) return Error(Errc::invalid, "\"user\", \"group\" or \"role\" is missing");
  return *holder;
}

task<Result<object>> attach_policy(AccountsCall& call) {
  CO_TRY(const iam::Holder holder, holder_in(call.body));
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.attach_policy(call.ctx, call.actor(), holder, arn));
  co_return co_await show_policy(call);
}
task<Result<object>> detach_policy(AccountsCall& call) {
  CO_TRY(const iam::Holder holder, holder_in(call.body));
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.detach_policy(call.ctx, call.actor(), holder, arn));
  co_return co_await show_policy(call);
}

task<Result<object>> put_inline_policy(AccountsCall& call) {
  CO_TRY(const iam::Holder holder, holder_in(call.body));
  CO_TRY(const std::string text, needed_text_in(call.body, "document"));
  CO_CHECK(co_await call.accounts.put_inline_policy(call.ctx, call.actor(), holder, call.names[1], standard_policy(text)));
  co_return created(call.names[1]);
}
task<Result<object>> delete_inline_policy(AccountsCall& call) {
  CO_TRY(const iam::Holder holder, holder_in(call.body));
  CO_CHECK(co_await call.accounts.delete_inline_policy(call.ctx, call.actor(), holder, call.names[1]));
  co_return deleted(call.names[1]);
}

task<Result<object>> delete_policy(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.delete_policy(call.ctx, call.actor(), arn));
  co_return deleted(call.names[1]);
}

// --- Limits ---

task<Result<object>> list_limits(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  doc::LimitList out;
  if (call.limiter == nullptr) {
    const gateway::limits::Subjects subjects({tenant}, {});
    out.items = limits_json(*tenant, subjects);
    co_return doc::write(out);
  }
  const auto subjects = call.limiter->subjects();
  // Where not every group of the metadata answers, the last numbers have to do.
  if (!subjects->with_quota().empty()) (void)co_await call.limiter->read();
  out.items = limits_json(*tenant, *subjects);
  co_return doc::write(out);
}

task<Result<object>> set_limits(AccountsCall& call) {
  CO_TRY(LimitsChange change, read_limits_change(call.body));
  CO_CHECK(co_await call.accounts.set_limits(call.ctx, call.actor(), std::move(change.what), std::move(change.edit)));
  co_return co_await list_limits(call);
}

// --- Which request is which operation ---

using AccountsRoute = RouteTo<AccountsCall>;

constexpr std::array kAccountsRoutes = {
    AccountsRoute{http_get<doc::TenantList>("tenants", "ListTenants", "All tenants."), list_tenants},
    AccountsRoute{http_post<doc::NewKey, doc::TenantRequest>("tenants", "CreateTenant",
                  "Create a tenant and the access key of its root user."), create_tenant},
    AccountsRoute{http_get<doc::Tenant>("tenants/{tenant}", "GetTenant", "One tenant."), show_tenant},
    AccountsRoute{http_post<doc::Tenant, doc::TenantChange>("tenants/{tenant}/change", "ChangeTenant",
                  "Change a tenant's settings."), change_tenant},
    AccountsRoute{http_post<doc::Tenant>("tenants/{tenant}/suspend", "SuspendTenant",
                  "Deny a tenant's users and all access to its buckets."), suspend_tenant},
    AccountsRoute{http_post<doc::Tenant>("tenants/{tenant}/resume", "ResumeTenant", "End a suspension."), resume_tenant},
    AccountsRoute{http_post<doc::Tenant, doc::DefaultClass>("tenants/{tenant}/class", "SetDefaultClass",
                  "Set a tenant's default storage class."), set_default_class},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/delete", "DeleteTenant",
                  "Delete a tenant that has no buckets."), delete_tenant},
    AccountsRoute{http_get<doc::UserList>("tenants/{tenant}/users", "ListUsers", "A tenant's users."), list_users},
    AccountsRoute{http_post<doc::User, doc::UserRequest>("tenants/{tenant}/users", "CreateUser", "Create a user."), create_user},
    AccountsRoute{http_get<doc::User>("tenants/{tenant}/users/{user}", "GetUser", "One user."), show_user},
    AccountsRoute{http_post<doc::DisplayName, doc::DisplayName>("tenants/{tenant}/users/{user}/change", "ChangeUser",
                  "Set a user's display name."), change_user},
    AccountsRoute{http_post<doc::User>("tenants/{tenant}/users/{user}/enable", "EnableUser", "Enable a user."), enable_user},
    AccountsRoute{http_post<doc::User>("tenants/{tenant}/users/{user}/disable", "DisableUser", "Disable a user."), disable_user},
    AccountsRoute{http_post<doc::NewPassword>("tenants/{tenant}/users/{user}/passwd", "ResetPassword",
                  "Set a random password that the user must change."), give_password},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/users/{user}/delete", "DeleteUser",
                  "Delete a user with its keys and inline policies."), delete_user},
    AccountsRoute{http_post<doc::User>("tenants/{tenant}/users/{user}/groups/{group}/add", "AddToGroup",
                  "Add a user to a group."), join_user_group},
    AccountsRoute{http_post<doc::User>("tenants/{tenant}/users/{user}/groups/{group}/remove", "RemoveFromGroup",
                  "Remove a user from a group."), leave_user_group},
    AccountsRoute{http_get<doc::GroupList>("tenants/{tenant}/groups", "ListGroups", "A tenant's groups."), list_user_groups},
    AccountsRoute{http_post<doc::Created, doc::GroupRequest>("tenants/{tenant}/groups", "CreateGroup",
                  "Create a group."), create_user_group},
    AccountsRoute{http_post<doc::DisplayName, doc::DisplayName>("tenants/{tenant}/groups/{group}/change", "ChangeGroup",
                  "Set a group's display name."), change_user_group},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/groups/{group}/delete", "DeleteGroup",
                  "Delete a group."), delete_user_group},
    AccountsRoute{http_get<doc::RoleList>("tenants/{tenant}/roles", "ListRoles", "A tenant's roles."), list_roles},
    AccountsRoute{http_post<doc::Role, doc::RoleRequest>("tenants/{tenant}/roles", "CreateRole", "Create a role."), create_role},
    AccountsRoute{http_get<doc::Role>("tenants/{tenant}/roles/{role}", "GetRole", "One role."), show_role},
    AccountsRoute{http_post<doc::Role>("tenants/{tenant}/roles/{role}/revoke", "RevokeSessions",
                  "End all sessions of a role."), revoke_role},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/roles/{role}/delete", "DeleteRole", "Delete a role."), delete_role},
    AccountsRoute{http_get<doc::KeyList>("tenants/{tenant}/keys", "ListKeys",
                  "A tenant's access keys, without secrets."), list_access_keys},
    AccountsRoute{http_post<doc::NewKey, doc::KeyRequest>("tenants/{tenant}/keys", "CreateKey",
                  "Create an access key for a user or the root."), create_access_key},
    AccountsRoute{http_post<doc::NewKey>("tenants/{tenant}/keys/{key}/rotate", "RotateKey",
                  "Create a replacement key; the old one stays valid."), renew_key},
    AccountsRoute{http_post<doc::Key>("tenants/{tenant}/keys/{key}/enable", "EnableKey",
                  "Enable an access key."), enable_access_key},
    AccountsRoute{http_post<doc::Key>("tenants/{tenant}/keys/{key}/disable", "DisableKey",
                  "Disable an access key."), disable_access_key},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/keys/{key}/delete", "DeleteKey",
                  "Delete an access key."), delete_key},
    AccountsRoute{http_get<doc::PolicyList>("tenants/{tenant}/policies", "ListPolicies",
                  "A tenant's policies and the built-in ones."), list_policies},
    AccountsRoute{http_post<doc::Policy, doc::PolicyRequest>("tenants/{tenant}/policies", "CreatePolicy",
                  "Create a policy."), create_policy},
    AccountsRoute{http_get<doc::Policy>("tenants/{tenant}/policies/{policy}", "GetPolicy",
                  "One policy with its document."), show_policy},
    AccountsRoute{http_post<doc::Policy, doc::Holder>("tenants/{tenant}/policies/{policy}/attach", "AttachPolicy",
                  "Attach a policy to a user, group or role."), attach_policy},
    AccountsRoute{http_post<doc::Policy, doc::Holder>("tenants/{tenant}/policies/{policy}/detach", "DetachPolicy",
                  "Detach a policy."), detach_policy},
    AccountsRoute{http_post<doc::Created, doc::InlinePolicy>("tenants/{tenant}/policies/{policy}/put-inline", "PutInlinePolicy",
                  "Create or replace an inline policy."), put_inline_policy},
    AccountsRoute{http_post<doc::Deleted, doc::Holder>("tenants/{tenant}/policies/{policy}/delete-inline", "DeleteInlinePolicy",
                  "Delete an inline policy."), delete_inline_policy},
    AccountsRoute{http_post<doc::Deleted>("tenants/{tenant}/policies/{policy}/delete", "DeletePolicy",
                  "Delete a policy."), delete_policy},
    AccountsRoute{http_get<doc::LimitList>("tenants/{tenant}/limits", "ListLimits", "Quotas and rate limits."), list_limits},
    AccountsRoute{http_post<doc::LimitList, doc::LimitsRequest>("tenants/{tenant}/limits", "SetLimits",
                  "Change the limits of a tenant, user or bucket."), set_limits},
};

task<Result<std::string>> user_meant(const AccountsCall& call, const iam::api::Backend* people, const AccountsRoute& route,
                                     std::string text) {
  CO_TRY(iam::TenantPtr tenant, co_await call.tenant());
  // `user show` is where one looks up an id.
  if (route.run == show_user && tenant->data().users.find(text) != nullptr) co_return text;
  const bool ends_access = route.run == disable_user || route.run == delete_user;
  auto name = co_await resolve_user(people, tenant, text, ends_access ? iam::Among::existing : iam::Among::enabled);
  // Somebody in the directory can be locked out before the first sign-in.
  const bool may_enroll = people != nullptr && route.run != show_user && (route.run == disable_user || text.starts_with("ldap:"));
  if (name || name.error().code != Errc::not_found || !may_enroll) co_return name;
  CO_TRY(const std::string id, co_await iam::api::enroll_user(*people, call.ctx, tenant->name(), text));
  CO_TRY(tenant, co_await call.tenant());
  co_return co_await resolve_user(people, tenant, id);
}

AdminResult run_accounts_route(const AccountsRoute& route, AccountsCall call, const iam::api::Backend* people) {
  if (route.operation.path.starts_with("tenants/{tenant}/users/{user}")) {
    CO_TRY(call.names[1], co_await user_meant(call, people, route, call.names[1]));
  }
  if (const auto user = text_in(call.body, "user"); user && !user->empty() && !call.names.empty()) {
    const auto name = co_await user_meant(call, people, route, *user);
    if (name) call.body["user"] = *name;
    // The operation reports a missing user itself, after it has validated the request.
    if (!name && name.error().code != Errc::not_found) co_return name.error();
  }
  co_return co_await route.run(call);
}

}  // namespace

bool AccountsApi::is_open_to(const iam::Identity& who, std::string_view path) {
  if (who.kind != iam::Identity::Kind::root || !who.session.empty()) return false;
  const auto names = match_route("tenants/{tenant}/limits", path);
  return names && names->front() == who.tenant;
}

AdminRoutes AccountsApi::routes() {
  return bind_routes(kAccountsRoutes, {Callers::clients}, [this](const AccountsRoute& route, AdminCall call) {
    return run_accounts_route(route, {std::move(call), accounts_, directory_, limiter_}, people_);
  });
}

}  // namespace gabion::serve
