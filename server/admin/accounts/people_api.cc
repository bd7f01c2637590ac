#include "server/admin/accounts/people_api.h"

#include <fmt/ranges.h>

#include <array>

#include "gateway/http/address.h"
#include "gateway/iam/contact.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/binding.h"
#include "gateway/iam_api/lasting_denials.h"
#include "gateway/iam_api/password_links.h"
#include "gateway/iam_api/sign_outs.h"
#include "gateway/ldap/denials.h"
#include "gateway/ldap/syntax.h"
#include "gateway/objects/names.h"
#include "metadata/metadata.h"
#include "server/admin/accounts/account_documents.h"
#include "server/admin/accounts/accounts_json.h"
#include "server/admin/accounts/ldap_json.h"
#include "server/admin/accounts/named_user.h"
#include "server/admin/accounts/policy_test_json.h"
#include "server/admin/cluster_view.h"
#include "server/admin/operation.h"
#include "server/config/config.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace ldap = gateway::ldap;

struct PeopleCall : AdminCall {
  const iam::api::Backend& backend;
  metadata::Metadata& metadata;
  const Config& config;
  iam::TenantPtr tenant = nullptr;
  std::string user = {};  // in the routes that have one

  iam::Actor actor() const { return {iam::root_of(std::string(iam::kDefaultTenant)), tenant->name()}; }
  Result<void> require_ldap() const {
    if (tenant->data().tenant.has_ldap()) return {};
    return Error(Errc::not_found, fmt::format("the tenant '{}' has no directory; see `gabion admin ldap set`", tenant->name()));
  }
};

task<Result<doc::PasswordLink>> make_password_link(PeopleCall& call, doc::ContactRequest given, iam::api::LinkPurpose purpose) {
  iam::api::LinkRecipient recipient;
  recipient.address = given.email.value_or("");
  recipient.language = given.language.value_or("");
  CO_TRY(const auto link,
         co_await iam::api::create_password_link(call.backend, call.ctx, call.actor(), call.user, purpose, recipient));
  const std::string console = call.backend.console_url("");
  doc::PasswordLink out{call.user, console + "#/welcome/" + link.token, {link.expires_us}, {}, doc::text_if_set(link.mailed_to)};
  if (!recipient.address.empty() && !out.mailed_to)
    out.notes.emplace_back("no email is sent: that needs `gabion admin alarm mail` and web.url");
  if (const auto address = gateway::http::Address::parse(console); address && address->is_loopback()) {
    out.notes.emplace_back("this address works only on the server itself; set web.url to the address that users open");
  }
  co_return out;
}
task<Result<doc::PasswordLink>> invite_user(PeopleCall& call, doc::ContactRequest given) {
  return make_password_link(call, std::move(given), iam::api::LinkPurpose::invite);
}
task<Result<doc::PasswordLink>> reset_user(PeopleCall& call) {
  CO_TRY(call.user, co_await resolve_user(&call.backend, call.tenant, call.user));
  co_return co_await make_password_link(call, doc::ContactRequest(), iam::api::LinkPurpose::reset);
}

// Answers with the changed user.
task<Result<doc::User>> edit_user(PeopleCall& call, bool sets_address,
                                  std::function<Result<void>(iam::TenantData&, iam::User&)> edit) {
  CO_TRY(call.user, co_await resolve_user(&call.backend, call.tenant, call.user, iam::Among::existing));
  iam::User changed;
  const iam::Accounts::Edit within = [&](iam::TenantData& data) -> Result<void> {
    iam::User* const user = data.users.edit(call.user);
    if (user == nullptr) return Error(Errc::not_found, fmt::format("there is no user named '{}'", call.user));
    TRY_OK(edit(data, *user));
    changed = *data.users.find(call.user);
    return {};
  };
  CO_CHECK(co_await call.backend.accounts.change(call.ctx, call.actor(), within));
  if (sets_address || changed.is_operator())
    call.backend.post({iam::Notice::Kind::confirmation, call.tenant->name(), changed.id()});
  co_return user_json(*call.tenant, changed);
}

task<Result<doc::User>> set_contact(PeopleCall& call, doc::ContactRequest given) {
  const std::string language = given.language.value_or("");
  const auto edit = [&](iam::TenantData&, iam::User& user) -> Result<void> {
    if (given.email) TRY_OK(iam::set_mail_address(user, *given.email, call.backend.rng));
    return language.empty() ? Result<void>() : iam::set_language(user, language);
  };
  co_return co_await edit_user(call, given.email.has_value(), edit);
}

task<Result<doc::User>> set_operator(PeopleCall& call, doc::OperatorRequest given) {
  if (!call.body.contains("enabled")) co_return Error(Errc::invalid, R"("enabled" is missing)");
  if (call.tenant->name() != iam::kDefaultTenant)
    co_return Error(Errc::invalid, "only users of the tenant default can be operators");
  const auto edit = [&](iam::TenantData& data, iam::User& user) -> Result<void> {
    const bool is_new = given.enabled && !user.is_operator();
    user.set_is_operator(given.enabled);
    if (!is_new) return {};
    // An administrator of the tenant may have a link, a session or the mailbox of this user.
    user.clear_password_link();
    iam::distrust_mail_address(user, call.backend.rng);
    iam::Identity who;
    who.name = user.name();
    who.id = user.id();
    return iam::api::count_sign_out(data, who, nullptr, call.backend.clock.believed());
  };
  co_return co_await edit_user(call, false, edit);
}

task<Result<doc::UserName>> rename_tenant_user(PeopleCall& call, doc::UserName given) {
  if (given.name.empty()) co_return Error(Errc::invalid, R"("name" is missing)");
  CO_CHECK(co_await call.backend.accounts.rename_user(call.ctx, call.actor(), call.user, given.name, ""));
  co_return given;
}

task<Result<void>> read_bucket_policies(const PeopleCall& call, iam::api::Binding& binding) {
  metadata::OwnedBucketsRequest request;
  request.owner = call.tenant->name();
  for (bool more = true; more;) {
    CO_TRY(const auto page, co_await call.metadata.owned_buckets(call.ctx, request));
    more = page.size() == request.limit;
    if (more) request.after = page.back().name();
    for (const metadata::Bucket& record : page) {
      if (std::ranges::count(record.documents(), metadata::DOCUMENT_POLICY, &metadata::Document::kind) == 0) continue;
      CO_TRY(const auto policy, co_await call.metadata.document(call.ctx, record.id(), metadata::DOCUMENT_POLICY));
      binding.bucket_policies.emplace(gateway::objects::name_in_tenant(record.name()), policy.content());
    }
  }
  co_return Result<void>();
}

task<Result<doc::BoundUser>> bind_tenant_user(PeopleCall& call, doc::BindRequest given) {
  using Source = iam::api::Binding::Source;
  iam::api::Binding binding;
  binding.replace = given.replace.value_or(false);
  binding.name = given.name ? trim(*given.name) : call.user;
  if (binding.name.empty() || binding.name != iam::clean_display_name(binding.name))
    co_return Error(Errc::invalid, "the person's name must have 1 to 256 bytes, without control characters");
  if (given.source == "openid") {
    if (call.config.openid_issuer.empty() || call.config.openid_tenant != call.tenant->name())
      co_return Error(Errc::not_found, "the tenant has no OpenID provider; see the settings openid.issuer and openid.tenant");
    binding.source = Source::openid;
  } else if (given.source == "local") {
    binding.source = Source::local;
    binding.name.clear();
  } else if (given.source != "ldap") {
    co_return Error(Errc::invalid, R"("source" must be ldap, openid or local)");
  }
  CO_CHECK(co_await read_bucket_policies(call, binding));
  CO_TRY(const std::string replaced, co_await iam::api::bind_user(call.backend, call.ctx, call.actor(), call.user, binding));
  co_return doc::BoundUser{call.user, given.source, doc::text_if_set(binding.name), doc::text_if_set(replaced)};
}

task<Result<doc::Ldap>> show_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  co_return ldap_json(call.tenant->data());
}

struct LdapSurvey {
  std::uint64_t entries = 0;  // that have an id
  ldap::Reader::GroupNames groups;
};

// Fails where a synchronization would.
task<Result<LdapSurvey>> survey_ldap(ldap::Service& service, const iam::TenantData& data) {
  LdapSurvey out;
  const ldap::Service::Work count = [&](ldap::Reader& reader) -> Result<void> {
    out.entries = 0;
    TRY(out.groups, reader.read_groups());
    for (const iam::LdapSettings::Mapping& mapping : data.tenant.ldap().groups()) {
      if (!out.groups.contains(mapping.dn())) return Error(Errc::not_found, "the directory has no group " + mapping.dn());
    }
    ldap::Person last;
    const auto visit = [&](ldap::Person person) {
      if (!person.id.empty()) ++out.entries;
      last = std::move(person);
    };
    TRY_OK(reader.for_each(visit));
    if (out.entries != 0) return reader.add_groups(last);
    return Error(Errc::not_found,
                 last.dn.empty() ? "no entry below the base matches the user filter" : last.check_id().error().message);
  };
  CO_CHECK(co_await service.read(data, ldap::Service::kCheckTime, count));
  co_return out;
}

// Rehearses a synchronization, if the mappings change while a group has a Deny.
task<Result<void>> check_new_mappings(const PeopleCall& call, const iam::TenantData& trial) {
  const auto is_same = [](const auto& a, const auto& b) { return a.dn() == b.dn() && a.group() == b.group(); };
  const auto denies = [&](const auto& group) { return ldap::has_deny(trial, *group.second); };
  if (std::ranges::equal(call.tenant->data().tenant.ldap().groups(), trial.tenant.ldap().groups(), is_same) ||
      std::ranges::none_of(trial.groups.all(), denies))
    co_return Result<void>();
  ldap::SyncOptions options;
  options.dry_run = true;
  const auto view = std::make_shared<const iam::TenantView>(trial, call.backend.directory.secrets(), call.tenant.get());
  CO_TRY(const ldap::SyncReport report, co_await call.backend.ldap->synchronize(view, options));
  iam::TenantData after = trial;
  for (const ldap::Change& change : report.changes) {
    auto& groups = *after.users.edit(change.user)->mutable_groups();
    if (change.kind == ldap::Change::Kind::join) groups.Add(to_lower(change.detail));
    if (change.kind == ldap::Change::Kind::leave)
      groups.erase(std::remove(groups.begin(), groups.end(), to_lower(change.detail)), groups.end());
  }
  for (const ldap::Change& change : report.changes) {
    if (change.kind == ldap::Change::Kind::leave) CO_CHECK(iam::api::check_no_deny_ends(trial, change.user, after, change.user));
  }
  co_return Result<void>();
}

task<Result<doc::Ldap>> set_ldap(PeopleCall& call, doc::LdapRequest given) {
  iam::TenantData trial = call.tenant->data();
  CO_CHECK(put_ldap_settings(given, call.backend, trial));
  CO_TRY(const LdapSurvey survey, co_await survey_ldap(*call.backend.ldap, trial));
  CO_CHECK(co_await check_new_mappings(call, trial));
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    TRY_OK(put_ldap_settings(given, call.backend, data));
    ldap::Mirror(data).name_groups(survey.groups);
    return {};
  };
  CO_CHECK(co_await call.backend.accounts.change(call.ctx, call.actor(), edit));
  doc::Ldap out = ldap_json(trial);
  const std::vector<std::string> failures = co_await call.backend.ldap->check_servers(trial);
  if (!failures.empty()) out.problem = fmt::format("{}", fmt::join(failures, "; "));
  co_return out;
}

// Goes through a sign-in on a copy of the tenant, without the password.
Result<doc::LdapCheck> rehearse_ldap_sign_in(const PeopleCall& call, ldap::Reader& reader, const std::string& name) {
  TRY(auto person, reader.find(name));
  if (!person) return Error(Errc::not_found, fmt::format("no entry, or more than one, matches '{}'", name));
  if (person->disabled) return Error(Errc::conflict, person->dn + " is disabled or has expired in the directory");
  TRY_OK(reader.add_groups(*person));
  iam::TenantData data = call.tenant->data();
  const auto admitted = ldap::Mirror(data).admit(*person, call.backend.clock.wall(), call.backend.rng);
  if (!admitted) return admitted.error().as(Errc::conflict);
  const iam::User& user = *iam::find_external_user(data, person->id);
  if (user.disabled()) return Error(Errc::conflict, "the user is disabled here: gabion admin user enable " + user.name());
  return doc::LdapCheck{std::nullopt, user.name(), person->dn, std::vector(user.groups().begin(), user.groups().end())};
}

task<Result<doc::LdapCheck>> check_ldap(PeopleCall& call, doc::LdapCheckRequest given) {
  CO_CHECK(call.require_ldap());
  const std::string name = given.user.value_or("");
  const iam::TenantData& data = call.tenant->data();
  doc::LdapCheck out;
  if (name.empty()) {
    CO_TRY(const LdapSurvey survey, co_await survey_ldap(*call.backend.ldap, data));
    out.entries = survey.entries;
    co_return out;
  }
  const ldap::Service::Work rehearse = [&](ldap::Reader& reader) -> Result<void> {
    TRY(out, rehearse_ldap_sign_in(call, reader, name));
    return {};
  };
  CO_CHECK(co_await call.backend.ldap->read(data, ldap::Service::kSignInTime, rehearse));
  co_return out;
}

task<Result<doc::LdapSync>> sync_ldap(PeopleCall& call, doc::LdapSyncRequest given) {
  CO_CHECK(call.require_ldap());
  ldap::SyncOptions options;
  options.dry_run = given.dry_run.value_or(false);
  options.confirmed = given.confirm.value_or(false);
  CO_TRY(const ldap::SyncReport report, co_await call.backend.ldap->synchronize(call.tenant, options));
  co_return ldap_sync_json(report);
}

task<Result<doc::Deleted>> delete_ldap(PeopleCall& call) {
  CO_CHECK(call.require_ldap());
  const iam::Accounts::Edit edit = [](iam::TenantData& data) -> Result<void> {
    data.tenant.clear_ldap();
    data.tenant.clear_ldap_problem();
    return {};
  };
  CO_CHECK(co_await call.backend.accounts.change(call.ctx, call.actor(), edit));
  co_return doc::Deleted{call.tenant->data().tenant.ldap().url()};
}

task<Result<doc::PolicyTest>> test_policies(PeopleCall& call, doc::PolicyQuery given) {
  if (!given.user.empty()) {
    CO_TRY(given.user, co_await resolve_user(&call.backend, call.tenant, given.user));
  }
  co_return co_await answer_policy_test(call.backend, call.ctx, *call.tenant, given);
}

using PeopleRoute = RouteTo<PeopleCall>;

constexpr std::array kPeopleRoutes = {
    route_to<PeopleCall, test_policies>(doc::kTestPolicies), route_to<PeopleCall, invite_user>(doc::kInviteUser),
    route_to<PeopleCall, reset_user>(doc::kCreateResetLink), route_to<PeopleCall, set_contact>(doc::kSetContact),
    route_to<PeopleCall, set_operator>(doc::kSetOperator),   route_to<PeopleCall, rename_tenant_user>(doc::kRenameUser),
    route_to<PeopleCall, bind_tenant_user>(doc::kBindUser),  route_to<PeopleCall, show_ldap>(doc::kGetLdap),
    route_to<PeopleCall, set_ldap>(doc::kSetLdap),           route_to<PeopleCall, check_ldap>(doc::kCheckLdap),
    route_to<PeopleCall, sync_ldap>(doc::kSyncLdap),         route_to<PeopleCall, delete_ldap>(doc::kDeleteLdap),
};

AdminResult run_people_route(const PeopleRoute& route, PeopleCall call) {
  CO_TRY(call.tenant, co_await call.backend.accounts.tenant(call.ctx, call.name));
  call.user = call.names.back();
  co_return co_await route.run(call);
}

}  // namespace

AdminRoutes PeopleApi::routes() {
  return bind_routes(kPeopleRoutes, {.is_strict = true}, [this](const PeopleRoute& route, AdminCall call) {
    return run_people_route(route, {std::move(call), backend_, metadata_, config_});
  });
}

task<Result<void>> PeopleApi::report(Context, ClusterView& view) {
  for (const iam::TenantPtr& tenant : backend_.directory.tenants()) {
    const std::string& unchecked = tenant->data().tenant.openid_problem();
    if (!unchecked.empty() && config_.openid_check_seconds != 0 && config_.openid_tenant == tenant->name()) {
      view.reported.push_back(
          {Health::warn, "OPENID_NOT_CHECKED", unchecked, "remove the cause; the next check ends the warning"});
    }
    const std::string& problem = tenant->data().tenant.ldap_problem();
    if (problem.empty()) continue;
    view.reported.push_back({Health::warn, "LDAP_NOT_SYNCED",
                             fmt::format("the directory of the tenant {}: {}", tenant->name(), problem),
                             "remove the cause, then: gabion admin ldap sync --tenant " + tenant->name()});
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
