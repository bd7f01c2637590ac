#include "server/admin/accounts/accounts_api.h"

#include <fmt/format.h>

#include <array>

#include "common/encoding.h"
#include "common/storage_classes.h"
#include "common/text.h"
#include "common/typed.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/policy/policy.h"
#include "gateway/objects/bucket_access.h"
#include "server/admin/accounts/accounts_json.h"
#include "server/admin/accounts/dangling_acl_entries.h"
#include "server/admin/admin_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/json_texts.h"
#include "server/admin/accounts/limits_json.h"
#include "server/admin/accounts/named_user.h"
#include "server/admin/paths.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;

struct AccountsCall : AdminCall {  // the first name is the tenant
  metadata::Metadata& metadata;
  iam::Accounts& accounts;
  const iam::Directory& directory;
  gateway::limits::Limiter* limiter;

  iam::IdentityPtr by() const { return sent.by ? sent.by : iam::root_of(std::string(iam::kDefaultTenant)); }
  iam::Actor actor() const { return {by(), names[0]}; }
  task<Result<iam::TenantPtr>> tenant() const { return accounts.tenant(ctx, names[0]); }
};

Result<void> check_given(const std::string& text, std::string_view name) {
  if (text.empty()) return Error(Errc::invalid, fmt::format("\"{}\" is missing", name));
  return {};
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

task<Result<doc::Tenant>> show_tenant(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  co_return tenant_json(*tenant);
}

class TenantRows final : public ItemStream {
 public:
  explicit TenantRows(std::vector<iam::TenantPtr> tenants) : tenants_(std::move(tenants)) {}

  task<Result<boost::json::array>> next() override {
    constexpr std::size_t kTenantsAtOnce = 250;
    boost::json::array items;
    while (next_ < tenants_.size() && items.size() < kTenantsAtOnce) {
      items.push_back(doc::to_json(tenant_json(*tenants_[next_++])));
    }
    co_return items;
  }

 private:
  const std::vector<iam::TenantPtr> tenants_;
  std::size_t next_ = 0;
};

task<Result<doc::TenantList>> list_tenants(AccountsCall& call) {
  CO_TRY(auto tenants, co_await call.accounts.tenants(call.ctx));
  *call.items = std::make_unique<TenantRows>(std::move(tenants));
  co_return doc::TenantList();
}

task<Result<doc::NewKey>> create_tenant(AccountsCall& call, doc::TenantRequest given) {
  CO_CHECK(check_given(given.name, "name"));
  iam::NewTenant more;
  more.names_of = given.share_names_with.value_or("");
  more.email = given.email.value_or("");
  // The new tenant could take the name of a bucket that the other one's programs write to.
  if (call.sent.admin_key && !more.names_of.empty() && !call.directory.traits(more.names_of).shares_names) {
    co_return Error(Errc::denied, "only root can make a tenant share its bucket names for the first time");
  }
  if (call.sent.admin_key) {
    CO_CHECK(co_await check_no_acl_names_tenant(call.metadata, call.accounts, call.directory, call.ctx, given.name));
  }
  CO_TRY(const iam::NewKey key, co_await call.accounts.create_tenant(call.ctx, call.by(), given.name, more));
  co_return new_key_json(key, given.name);
}

task<Result<doc::Tenant>> change_tenant(AccountsCall& call, doc::TenantChange given) {
  iam::TenantChange change;
  change.email = given.email;
  // The block may be all that keeps a policy from publishing the tenant's data.
  if (call.sent.admin_key && given.block_public_access == false) {
    co_return Error(Errc::denied, "an admin key can block public access, but allowing it needs root");
  }
  // With a freed address, a tenant of the key's own would get what others grant to it.
  if (call.sent.admin_key && given.email) {
    CO_TRY(const auto tenant, co_await call.tenant());
    const std::string& email = tenant->data().tenant.email();
    if (!email.empty() && email != *given.email) co_return Error(Errc::denied, "replacing a tenant's email address needs root");
  }
  if (given.block_public_access) {
    change.public_access = *given.block_public_access ? gateway::objects::PublicAccessBlock::everything().encode() : "";
  }
  CO_CHECK(co_await call.accounts.change_tenant(call.ctx, call.by(), call.names[0], std::move(change)));
  co_return co_await show_tenant(call);
}

template <iam::TenantState kState>
task<Result<doc::Tenant>> set_tenant_state(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.set_tenant_state(call.ctx, call.by(), call.names[0], kState));
  co_return co_await show_tenant(call);
}

// Of what is stored in its buckets without naming one.
task<Result<doc::Tenant>> set_default_class(AccountsCall& call, doc::DefaultClass given) {
  CO_CHECK(check_given(given.storage_class, "storageClass"));
  iam::TenantChange change;
  change.storage_class = given.storage_class == kStandardClass ? std::string() : given.storage_class;
  CO_CHECK(co_await call.accounts.change_tenant(call.ctx, call.by(), call.names[0], std::move(change)));
  co_return co_await show_tenant(call);
}

task<Result<doc::Deleted>> delete_tenant(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_tenant(call.ctx, call.by(), call.names[0]));
  co_return doc::Deleted{call.names[0]};
}

// --- Users ---

task<Result<doc::UserList>> list_users(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& user) { return user_json(*tenant, *user.second); };
  co_return list_of<doc::UserList>(tenant->data().users.all(), write);
}

task<Result<doc::User>> show_user(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const iam::User* const user = tenant->data().users.find(call.names[1]);
  if (user == nullptr) co_return Error(Errc::not_found, fmt::format("there is no user named '{}'", call.names[1]));
  co_return user_json(*tenant, *user);
}

task<Result<doc::User>> create_user(AccountsCall& call, doc::UserRequest given) {
  CO_CHECK(check_given(given.name, "name"));
  iam::NewEntity user(given.name);
  if (given.path && !given.path->empty()) user.path = *given.path;
  user.boundary = given.boundary.value_or("");
  user.display_name = given.display_name.value_or("");
  CO_CHECK(co_await call.accounts.create_user(call.ctx, call.actor(), user));
  call.names.push_back(user.name);
  co_return co_await show_user(call);
}

template <iam::Holder::Kind kKind>
task<Result<doc::DisplayName>> change_display_name(AccountsCall& call, doc::DisplayName given) {
  if (!call.body.contains("displayName")) co_return Error(Errc::invalid, R"("displayName" is missing)");
  const iam::Holder holder{kKind, call.names[1]};
  CO_CHECK(co_await call.accounts.set_display_name(call.ctx, call.actor(), holder, given.display_name));
  co_return doc::DisplayName{std::string(trim(given.display_name))};
}

task<Result<doc::User>> enable_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.enable_user(call.ctx, call.actor(), call.names[1], true));
  co_return co_await show_user(call);
}
task<Result<doc::User>> disable_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.enable_user(call.ctx, call.actor(), call.names[1], false));
  co_return co_await show_user(call);
}

task<Result<doc::NewPassword>> give_password(AccountsCall& call) {
  CO_TRY(std::string password, co_await call.accounts.give_password(call.ctx, call.actor(), call.names[1]));
  co_return doc::NewPassword{call.names[1], std::move(password)};
}

task<Result<doc::Deleted>> delete_user(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_user(call.ctx, call.actor(), call.names[1], iam::Accounts::Belongings::remove));
  co_return doc::Deleted{call.names[1]};
}

// --- Groups ---

task<Result<doc::GroupList>> list_user_groups(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& group) { return user_group_json(*tenant, *group.second); };
  co_return list_of<doc::GroupList>(tenant->data().groups.all(), write);
}

task<Result<doc::Created>> create_user_group(AccountsCall& call, doc::GroupRequest given) {
  CO_CHECK(check_given(given.name, "name"));
  iam::NewEntity group(given.name);
  group.display_name = given.display_name.value_or("");
  CO_CHECK(co_await call.accounts.create_group(call.ctx, call.actor(), group));
  co_return doc::Created{given.name};
}
task<Result<doc::Deleted>> delete_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_group(call.ctx, call.actor(), call.names[1]));
  co_return doc::Deleted{call.names[1]};
}

task<Result<doc::User>> join_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.add_to_group(call.ctx, call.actor(), call.names[2], call.names[1]));
  co_return co_await show_user(call);
}
task<Result<doc::User>> leave_user_group(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.remove_from_group(call.ctx, call.actor(), call.names[2], call.names[1]));
  co_return co_await show_user(call);
}

// --- Roles ---

task<Result<doc::RoleList>> list_roles(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& role) { return role_json(*tenant, *role.second); };
  co_return list_of<doc::RoleList>(tenant->data().roles.all(), write);
}

task<Result<doc::Role>> show_role(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const iam::Role* const role = tenant->data().roles.find(call.names[1]);
  if (role == nullptr) co_return Error(Errc::not_found, fmt::format("there is no role named '{}'", call.names[1]));
  co_return role_json(*tenant, *role);
}

task<Result<doc::Role>> create_role(AccountsCall& call, doc::RoleRequest given) {
  constexpr std::uint32_t kSessionSeconds = 3600;
  CO_CHECK(check_given(given.name, "name"));
  CO_CHECK(check_given(given.trust, "trust"));
  CO_CHECK(co_await call.accounts.create_role(call.ctx, call.actor(), iam::NewEntity(given.name), given.trust, "",
                                              kSessionSeconds));
  call.names.push_back(given.name);
  co_return co_await show_role(call);
}
task<Result<doc::Deleted>> delete_role(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_role(call.ctx, call.actor(), call.names[1]));
  co_return doc::Deleted{call.names[1]};
}

task<Result<doc::Role>> revoke_role(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.revoke_sessions(call.ctx, call.actor(), call.names[1]));
  co_return co_await show_role(call);
}

// --- Access keys ---

task<Result<doc::KeyList>> list_access_keys(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  doc::KeyList out;
  const auto add = [&](const auto& keys, const std::string& owner) {
    for (const iam::AccessKey& key : keys) out.items.push_back(key_json(key, owner, call.directory.last_use(key.id())));
  };
  add(tenant->data().tenant.keys(), "");
  for (const auto& [name, user] : tenant->data().users.all()) add(user->keys(), user->name());
  co_return out;
}

task<Result<doc::NewKey>> create_access_key(AccountsCall& call, doc::KeyRequest given) {
  const std::string user = given.user.value_or("");
  if (user.empty() != given.root.value_or(false))
    co_return Error(Errc::invalid, "specify the key's owner: \"user\" with a name, or \"root\": true");
  const std::string policy = standard_policy(given.policy.value_or(""));
  const std::string description = given.description.value_or("");
  if (given.access_key || given.secret_key) {
    iam::GivenKey key;
    key.id = given.access_key.value_or("");
    key.secret = given.secret_key.value_or("");
    key.user = user;
    key.policy = policy;
    key.description = description;
    CO_TRY(const iam::NewKey imported, co_await call.accounts.import_key(call.ctx, call.actor(), std::move(key)));
    co_return new_key_json(imported, call.names[0]);
  }
  CO_TRY(const iam::NewKey key, co_await call.accounts.create_key(call.ctx, call.actor(), user, policy, description));
  co_return new_key_json(key, call.names[0]);
}

task<Result<doc::NewKey>> renew_key(AccountsCall& call) {
  CO_TRY(const iam::NewKey key, co_await call.accounts.renew_key(call.ctx, call.actor(), call.names[1]));
  co_return new_key_json(key, call.names[0]);
}

task<Result<doc::Key>> enable(AccountsCall& call, bool enabled) {
  CO_CHECK(co_await call.accounts.enable_key(call.ctx, call.actor(), call.names[1], enabled));
  co_return doc::Key{call.names[1], enabled ? doc::Enablement::enabled : doc::Enablement::disabled};
}
task<Result<doc::Key>> enable_access_key(AccountsCall& call) { return enable(call, true); }
task<Result<doc::Key>> disable_access_key(AccountsCall& call) { return enable(call, false); }

task<Result<doc::Deleted>> delete_key(AccountsCall& call) {
  CO_CHECK(co_await call.accounts.delete_key(call.ctx, call.actor(), call.names[1]));
  co_return doc::Deleted{call.names[1]};
}

// --- Policies ---

// For a name of MinIO, or a mistyped one. Empty: none is close.
std::string policy_meant_by(const iam::TenantView& tenant, const std::string& name) {
  if (name == "readwrite") return "AmazonS3FullAccess";
  if (name == "readonly") return "AmazonS3ReadOnlyAccess";
  if (name == "consoleAdmin") return "AdministratorAccess";
  std::vector<std::string> names;
  for (const auto& policy : tenant.data().policies.all()) names.push_back(policy.second->name());
  for (const iam::BuiltinPolicy& policy : iam::builtin_policies()) names.emplace_back(policy.name);
  return nearest_word(name, names);
}

// By the name of the tenant's own or, if it has none, of one that all tenants have.
Result<std::string> arn_of(const iam::TenantView& tenant, const std::string& name) {
  const iam::ManagedPolicy* const own = tenant.data().policies.find(name);
  if (own != nullptr) return iam::make_arn(tenant.name(), "policy", own->path(), own->name());
  std::string builtin = std::string(iam::kBuiltinPrefix) + name;
  if (iam::find_builtin(builtin) != nullptr) return builtin;
  const std::string meant = policy_meant_by(tenant, name);
  return Error(Errc::not_found, fmt::format("there is no policy named '{}'; {}see: gabion admin policy ls", name,
                                            meant.empty() ? "" : "did you mean '" + meant + "'? For all, "));
}

task<Result<doc::PolicyList>> list_policies(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  const auto write = [&](const auto& policy) { return policy_json(*tenant, *policy.second, Document::without); };
  auto out = list_of<doc::PolicyList>(tenant->data().policies.all(), write);
  for (const iam::BuiltinPolicy& policy : iam::builtin_policies()) {
    const std::string arn = std::string(iam::kBuiltinPrefix).append(policy.name);
    out.items.push_back(builtin_json(*tenant, arn, Document::without));
  }
  co_return out;
}

task<Result<doc::Policy>> show_policy(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  const iam::ManagedPolicy* const own = iam::find_policy(tenant->data(), arn);
  co_return own != nullptr ? policy_json(*tenant, *own, Document::with) : builtin_json(*tenant, arn, Document::with);
}

task<Result<doc::Policy>> create_policy(AccountsCall& call, doc::PolicyRequest given) {
  CO_CHECK(check_given(given.name, "name"));
  CO_CHECK(check_given(given.document, "document"));
  CO_CHECK(co_await call.accounts.create_policy(call.ctx, call.actor(), iam::NewEntity(given.name),
                                                standard_policy(given.document), given.description.value_or("")));
  call.names.push_back(given.name);
  co_return co_await show_policy(call);
}

Result<iam::Holder> holder_in(const doc::Holder& given) {
  std::optional<iam::Holder> holder;
  for (const auto& [name, kind] : {std::pair(given.user, iam::Holder::Kind::user),
                                   std::pair(given.group, iam::Holder::Kind::group),
                                   std::pair(given.role, iam::Holder::Kind::role)}) {
    if (!name || name->empty()) continue;
    if (holder) return Error(Errc::invalid, "specify exactly one of \"user\", \"group\" and \"role\"");
    holder = iam::Holder{kind, *name};
  }
  if (!holder) return Error(Errc::invalid, "\"user\", \"group\" or \"role\" is missing");
  return *holder;
}

task<Result<doc::Policy>> attach_policy(AccountsCall& call, doc::Holder given) {
  CO_TRY(const iam::Holder holder, holder_in(given));
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.attach_policy(call.ctx, call.actor(), holder, arn));
  co_return co_await show_policy(call);
}
task<Result<doc::Policy>> detach_policy(AccountsCall& call, doc::Holder given) {
  CO_TRY(const iam::Holder holder, holder_in(given));
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.detach_policy(call.ctx, call.actor(), holder, arn));
  co_return co_await show_policy(call);
}

task<Result<doc::Created>> put_inline_policy(AccountsCall& call, doc::InlinePolicy given) {
  CO_TRY(const iam::Holder holder, holder_in(given));
  CO_CHECK(check_given(given.document, "document"));
  CO_CHECK(co_await call.accounts.put_inline_policy(call.ctx, call.actor(), holder, call.names[1],
                                                    standard_policy(given.document)));
  co_return doc::Created{call.names[1]};
}
task<Result<doc::Deleted>> delete_inline_policy(AccountsCall& call, doc::Holder given) {
  CO_TRY(const iam::Holder holder, holder_in(given));
  CO_CHECK(co_await call.accounts.delete_inline_policy(call.ctx, call.actor(), holder, call.names[1]));
  co_return doc::Deleted{call.names[1]};
}

task<Result<doc::Deleted>> delete_policy(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  CO_TRY(const std::string arn, arn_of(*tenant, call.names[1]));
  CO_CHECK(co_await call.accounts.delete_policy(call.ctx, call.actor(), arn));
  co_return doc::Deleted{call.names[1]};
}

// --- Limits ---

task<Result<doc::LimitList>> list_limits(AccountsCall& call) {
  CO_TRY(const auto tenant, co_await call.tenant());
  doc::LimitList out;
  if (call.limiter == nullptr) {
    const gateway::limits::Subjects subjects({tenant}, {});
    out.items = limits_json(*tenant, subjects);
    co_return out;
  }
  const auto subjects = call.limiter->subjects();
  // Where not every group of the metadata answers, the last numbers have to do.
  if (!subjects->with_quota().empty()) (void)co_await call.limiter->read();
  out.items = limits_json(*tenant, *subjects);
  co_return out;
}

task<Result<doc::LimitList>> set_limits(AccountsCall& call, doc::LimitsRequest given) {
  CO_CHECK(check_member_names(call.body, doc::member_names<doc::LimitsRequest>()));
  CO_TRY(LimitsChange change, read_limits_change(given));
  CO_CHECK(co_await call.accounts.set_limits(call.ctx, call.actor(), std::move(change.what), std::move(change.edit)));
  co_return co_await list_limits(call);
}

// --- Which request is which operation ---

using AccountsRoute = RouteTo<AccountsCall>;

constexpr std::array kAccountsRoutes = {
    route_to<AccountsCall, list_tenants>(doc::kListTenants),
    route_to<AccountsCall, create_tenant>(doc::kCreateTenant),
    route_to<AccountsCall, show_tenant>(doc::kGetTenant),
    route_to<AccountsCall, change_tenant>(doc::kChangeTenant),
    route_to<AccountsCall, set_tenant_state<iam::TenantState::read_only>>(doc::kRestrictTenant),
    route_to<AccountsCall, set_tenant_state<iam::TenantState::suspended>>(doc::kSuspendTenant),
    route_to<AccountsCall, set_tenant_state<iam::TenantState::active>>(doc::kResumeTenant),
    route_to<AccountsCall, set_default_class>(doc::kSetDefaultClass),
    route_to<AccountsCall, delete_tenant>(doc::kDeleteTenant),
    route_to<AccountsCall, list_users>(doc::kListUsers),
    route_to<AccountsCall, create_user>(doc::kCreateUser),
    route_to<AccountsCall, show_user>(doc::kGetUser),
    route_to<AccountsCall, change_display_name<iam::Holder::Kind::user>>(doc::kChangeUser),
    route_to<AccountsCall, enable_user>(doc::kEnableUser),
    route_to<AccountsCall, disable_user>(doc::kDisableUser),
    route_to<AccountsCall, give_password>(doc::kResetPassword),
    route_to<AccountsCall, delete_user>(doc::kDeleteUser),
    route_to<AccountsCall, join_user_group>(doc::kAddToGroup),
    route_to<AccountsCall, leave_user_group>(doc::kRemoveFromGroup),
    route_to<AccountsCall, list_user_groups>(doc::kListGroups),
    route_to<AccountsCall, create_user_group>(doc::kCreateGroup),
    route_to<AccountsCall, change_display_name<iam::Holder::Kind::group>>(doc::kChangeGroup),
    route_to<AccountsCall, delete_user_group>(doc::kDeleteGroup),
    route_to<AccountsCall, list_roles>(doc::kListRoles),
    route_to<AccountsCall, create_role>(doc::kCreateRole),
    route_to<AccountsCall, show_role>(doc::kGetRole),
    route_to<AccountsCall, revoke_role>(doc::kRevokeSessions),
    route_to<AccountsCall, delete_role>(doc::kDeleteRole),
    route_to<AccountsCall, list_access_keys>(doc::kListKeys),
    route_to<AccountsCall, create_access_key>(doc::kCreateKey),
    route_to<AccountsCall, renew_key>(doc::kRotateKey),
    route_to<AccountsCall, enable_access_key>(doc::kEnableKey),
    route_to<AccountsCall, disable_access_key>(doc::kDisableKey),
    route_to<AccountsCall, delete_key>(doc::kDeleteKey),
    route_to<AccountsCall, list_policies>(doc::kListPolicies),
    route_to<AccountsCall, create_policy>(doc::kCreatePolicy),
    route_to<AccountsCall, show_policy>(doc::kGetPolicy),
    route_to<AccountsCall, attach_policy>(doc::kAttachPolicy),
    route_to<AccountsCall, detach_policy>(doc::kDetachPolicy),
    route_to<AccountsCall, put_inline_policy>(doc::kPutInlinePolicy),
    route_to<AccountsCall, delete_inline_policy>(doc::kDeleteInlinePolicy),
    route_to<AccountsCall, delete_policy>(doc::kDeletePolicy),
    route_to<AccountsCall, list_limits>(doc::kListLimits),
    route_to<AccountsCall, set_limits>(doc::kSetLimits),
};

task<Result<std::string>> user_meant(const AccountsCall& call, const iam::api::Backend* people, const AccountsRoute& route,
                                     std::string text) {
  CO_TRY(iam::TenantPtr tenant, co_await call.tenant());
  const std::string_view operation = route.operation.id;
  const bool shows = operation == doc::kGetUser.id, disables = operation == doc::kDisableUser.id;
  // `user show` is where one looks up an id.
  if (shows && tenant->data().users.find(text) != nullptr) co_return text;
  const bool ends_access = disables || operation == doc::kDeleteUser.id;
  auto name = co_await resolve_user(people, tenant, text, ends_access ? iam::Among::existing : iam::Among::enabled);
  // Somebody in the directory can be locked out before the first sign-in.
  const bool may_enroll = people != nullptr && !shows && (disables || text.starts_with("ldap:"));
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
  const auto names = match_route(doc::kListLimits.path, path);
  return names && names->front() == who.tenant;
}

AdminRoutes AccountsApi::routes() {
  return bind_routes(kAccountsRoutes, {Callers::clients}, [this](const AccountsRoute& route, AdminCall call) {
    return run_accounts_route(route, {std::move(call), metadata_, accounts_, directory_, limiter_}, people_);
  });
}

}  // namespace gabion::serve
