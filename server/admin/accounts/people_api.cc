#include "server/admin/accounts/people_api.h"

#include <array>

#include "gateway/http/address.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/password_links.h"
#include "server/admin/accounts/account_documents.h"
#include "server/admin/accounts/ldap_json.h"
#include "server/admin/accounts/policy_test_json.h"
#include "server/admin/cluster_view.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace ldap = gateway::ldap;
using boost::json::object;

struct PeopleCall {
  const iam::api::Backend& backend;
  Context ctx;
  iam::TenantPtr tenant;
  std::string user;  // in the routes that have one
  object body;

  iam::Actor actor() const { return {iam::root_of(std::string(iam::kDefaultTenant)), tenant->name()}; }
  Result<void> require_ldap() const {
    if (tenant->data().tenant.has_ldap()) return {};
    return Error(Errc::not_found, fmt::format("the tenant '{}' has no directory; see `gabion admin ldap set`", tenant->name()));
  }
};

task<Result<object>> make_password_link(PeopleCall& call, iam::api::LinkPurpose purpose) {
  CO_TRY(const auto link, co_await iam::api::create_password_link(call.backend, call.ctx, call.actor(), call.user, purpose));
  const std::string console = call.backend.console_url("");
  doc::PasswordLink out{call.user, console + "#/welcome/" + link.token, {link.expires_us}, {}};
  if (const auto address = gateway::http::Address::parse(console); address && address->is_loopback()) {
    out.notes.emplace_back("this address works only on the server itself; set web.url to the address that users open");
  }
  co_return doc::write(out);
}
task<Result<object>> invite_user(PeopleCall& call) { return make_password_link(call, iam::api::LinkPurpose::invite); }
task<Result<object>> reset_user(PeopleCall& call) { return make_password_link(call, iam::api::LinkPurpose::reset); }

task<Result<object>> rename_tenant_user(PeopleCall& call) {
  CO_TRY(const std::string name, text_in(call.body, "name"));
  if (name.empty()) co_return Error(Errc::invalid, R"("name" is missing)");
  CO_CHECK(co_await call.backend.accounts.rename_user(call.ctx, call.actor(), call.user, name, ""));
  co_return doc::write(doc::UserName{name});
}

task<Result<object>> show_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  co_return doc::write(ldap_json(call.tenant->data()));
}

// Fails where a synchronization would.
task<Result<std::uint64_t>> count_ldap_entries(ldap::Service& service, iam::Tenant tenant) {
  std::uint64_t entries = 0;
  const ldap::Service::Work count = [&entries](ldap::Reader& reader) -> Result<void> {
    if (!reader.missing_groups().empty())
      return Error(Errc::not_found, "the directory has no group " + reader.missing_groups().front());
    ldap::Person last;
    const auto visit = [&](ldap::Person person) {
      last = std::move(person);
      ++entries;
    };
    TRY_OK(reader.for_each(visit));
    if (entries == 0) return Error(Errc::not_found, "no entry below the base matches the user filter");
    return reader.add_groups(last);
  };
  CO_CHECK(co_await service.read(std::move(tenant), count));
  co_return entries;
}

task<Result<object>> set_ldap(PeopleCall& call) {
  CO_CHECK(co_await call.backend.accounts.check_rights_level(call.ctx, "an LDAP directory"));
  const iam::Accounts::Edit edit = [&call](iam::TenantData& data) { return put_ldap_settings(call.body, call.backend, data); };
  iam::TenantData trial = call.tenant->data();
  CO_CHECK(edit(trial));
  CO_CHECK(co_await count_ldap_entries(*call.backend.ldap, trial.tenant));
  CO_CHECK(co_await call.backend.accounts.change(call.ctx, call.actor(), edit));
  co_return doc::write(ldap_json(trial));
}

// Goes through a sign-in on a copy of the tenant, without the password.
Result<doc::LdapCheck> rehearse_ldap_sign_in(const PeopleCall& call, ldap::Reader& reader, const std::string& name) {
  TRY(auto person, reader.find(name));
  if (!person) return Error(Errc::not_found, fmt::format("no entry, or more than one, matches '{}'", name));
  if (person->disabled) return Error(Errc::conflict, person->dn + " is disabled or has expired in the directory");
  TRY_OK(reader.add_groups(*person));
  iam::TenantData data = call.tenant->data();
  const auto admitted = ldap::Mirror(data).admit(*person, call.backend.clock.wall(), call.backend.rng);
  if (!admitted) return Error(Errc::conflict, admitted.error().message);
  const iam::User& user = *iam::find_external_user(data, person->id);
  if (user.disabled()) return Error(Errc::conflict, "the user is disabled here: gabion admin user enable " + user.name());
  return doc::LdapCheck{std::nullopt, user.name(), person->dn, std::vector(user.groups().begin(), user.groups().end())};
}

task<Result<object>> check_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  CO_TRY(const std::string name, text_in(call.body, "user"));
  const iam::Tenant& tenant = call.tenant->data().tenant;
  doc::LdapCheck out;
  if (name.empty()) {
    CO_TRY(out.entries, co_await count_ldap_entries(*call.backend.ldap, tenant));
    co_return doc::write(out);
  }
  const ldap::Service::Work rehearse = [&](ldap::Reader& reader) -> Result<void> {
    TRY(out, rehearse_ldap_sign_in(call, reader, name));
    return {};
  };
  CO_CHECK(co_await call.backend.ldap->read(tenant, rehearse));
  co_return doc::write(out);
}

task<Result<object>> sync_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  ldap::SyncOptions options;
  CO_TRY(options.dry_run, flag_in(call.body, "dryRun"));
  CO_TRY(options.confirmed, flag_in(call.body, "confirm"));
  CO_TRY(const ldap::SyncReport report, co_await call.backend.ldap->synchronize(call.tenant, options));
  co_return doc::write(ldap_sync_json(report));
}

task<Result<object>> delete_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  const iam::Accounts::Edit edit = [](iam::TenantData& data) -> Result<void> {
    data.tenant.clear_ldap();
    data.tenant.clear_ldap_problem();
    return {};
  };
  CO_CHECK(co_await call.backend.accounts.change(call.ctx, call.actor(), edit));
  co_return doc::write(doc::Deleted{call.tenant->data().tenant.ldap().url()});
}

task<Result<object>> test_policies(PeopleCall& call) {
  return answer_policy_test(call.backend, call.ctx, *call.tenant, call.body);
}

struct PeopleRoute {
  AdminOperation operation;
  task<Result<object>> (*run)(PeopleCall&);
};

constexpr std::array kPeopleRoutes = {
    PeopleRoute{http_post<doc::PolicyTest, doc::PolicyQuery>("tenants/{tenant}/policy-test", "TestPolicies",
                                                             "Whether a user's request would be allowed."),
                test_policies},
    PeopleRoute{http_post<doc::PasswordLink>("tenants/{tenant}/users/{user}/invite", "InviteUser",
                                             "Create a user if necessary, and a one-time link to choose a password."),
                invite_user},
    PeopleRoute{http_post<doc::PasswordLink>("tenants/{tenant}/users/{user}/reset", "CreateResetLink",
                                             "Create a one-time link to replace a password."),
                reset_user},
    PeopleRoute{http_post<doc::UserName, doc::UserName>("tenants/{tenant}/users/{user}/rename", "RenameUser", "Rename a user."),
                rename_tenant_user},
    PeopleRoute{http_get<doc::Ldap>("tenants/{tenant}/ldap", "GetLdap", "A tenant's LDAP directory."), show_ldap},
    PeopleRoute{http_post<doc::Ldap, doc::LdapRequest>("tenants/{tenant}/ldap", "SetLdap",
                                                       "Test and store the settings of the directory."),
                set_ldap},
    PeopleRoute{http_post<doc::LdapCheck, doc::LdapCheckRequest>("tenants/{tenant}/ldap/check", "CheckLdap",
                                                                 "Test the directory, or one of its users."),
                check_ldap},
    PeopleRoute{http_post<doc::LdapSync, doc::LdapSyncRequest>("tenants/{tenant}/ldap/sync", "SyncLdap",
                                                               "Update users from the directory now."),
                sync_ldap},
    PeopleRoute{http_post<doc::Deleted>("tenants/{tenant}/ldap/delete", "DeleteLdap", "Stop using the directory."), delete_ldap},
};

}  // namespace

std::vector<AdminOperation> PeopleApi::operations() { return operations_of(kPeopleRoutes); }

bool PeopleApi::serves(std::string_view path) const { return find_route(kPeopleRoutes, "POST", path).has_value(); }

task<Result<object>> PeopleApi::answer(Context ctx, std::string method, std::string path, object body) {
  CO_TRY(const auto found, find_route(kPeopleRoutes, method, path));
  CO_CHECK(check_body(found.route->operation, body));
  CO_TRY(iam::TenantPtr tenant, co_await backend_.accounts.tenant(ctx, found.names.front()));
  PeopleCall call{backend_, ctx, std::move(tenant), found.names.back(), std::move(body)};
  co_return co_await found.route->run(call);
}

task<Result<void>> PeopleApi::report(Context, ClusterView& view) {
  for (const iam::TenantPtr& tenant : backend_.directory.tenants()) {
    const std::string& problem = tenant->data().tenant.ldap_problem();
    if (problem.empty()) continue;
    view.reported.push_back({Health::warn, "LDAP_NOT_SYNCED",
                             fmt::format("the directory of the tenant {}: {}", tenant->name(), problem),
                             "remove the cause, then: gabion admin ldap sync --tenant " + tenant->name()});
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
