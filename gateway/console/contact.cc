#include "gateway/console/contact.h"

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/console/rights.h"
#include "gateway/iam/contact.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/own_record.h"

namespace gabion::gateway::console {
namespace {

Error too_many_mails() { return {Errc::exhausted, "Too many messages were requested. Please try again in five minutes."}; }

json::object contact_json(const iam::Contact& contact) {
  return {{"address", contact.address()},   {"confirmed", contact.confirmed()}, {"language", contact.language()},
          {"shares", !contact.no_shares()}, {"uploads", !contact.no_uploads()}, {"quota", !contact.no_quota()}};
}

Result<void> apply_contact(const json::object& body, iam::User& user, Rng& rng) {
  for (const auto& member : body) {
    const std::string_view name = member.key();
    const json::value& value = member.value();
    if (name == "address" && value.is_string()) {
      TRY_OK(iam::set_mail_address(user, value.get_string(), rng));
    } else if (name == "language" && value.is_string()) {
      TRY_OK(iam::set_language(user, value.get_string()));
    } else if (name == "shares" && value.is_bool()) {
      user.mutable_contact()->set_no_shares(!value.get_bool());
    } else if (name == "uploads" && value.is_bool()) {
      user.mutable_contact()->set_no_uploads(!value.get_bool());
    } else if (name == "quota" && value.is_bool()) {
      user.mutable_contact()->set_no_quota(!value.get_bool());
    } else if (name != "password") {
      return Error(Errc::invalid, "The settings are the texts 'address' and 'language', and 'shares', 'uploads' and 'quota'.");
    }
  }
  return {};
}

// An address can reset the password, so a session that was left open must not be enough to set one.
task<Result<void>> check_may_set_address(const OwnCall& call, const iam::User& user) {
  if (call.backend.notices != nullptr && !call.backend.notices->is_within_rate(user.id())) co_return too_many_mails();
  if (!user.has_password() || !iam::source_of(user).empty()) co_return Result<void>();
  const std::string password = text_in(call.body, "password");
  CO_TRY(const bool is_right,
         co_await call.backend.accounts.is_password_of(call.visitor.identity->tenant, user.name(), password));
  if (!is_right) co_return Error(Errc::denied, "The password is incorrect.");
  co_return Result<void>();
}

}  // namespace

task<Result<json::object>> show_contact(const OwnCall&, const iam::User& user) { co_return contact_json(user.contact()); }

task<Result<json::object>> change_contact(const OwnCall& call, const iam::User& user) {
  const Context ctx = call.exchange.context();
  const bool sets_address = call.body.contains("address");
  if (sets_address) CO_CHECK(co_await check_may_set_address(call, user));
  iam::Contact changed;
  const iam::api::OwnEdit edit = [&](const iam::TenantData&, iam::User& own) -> Result<void> {
    TRY_OK(apply_contact(call.body, own, call.backend.rng));
    changed = own.contact();
    return {};
  };
  CO_CHECK(co_await iam::api::change_own_record(call.backend, ctx, call.visitor.identity, edit));
  if (sets_address) call.backend.post({iam::Notice::Kind::confirmation, call.visitor.identity->tenant, user.id()});
  co_return contact_json(changed);
}

task<Result<json::object>> confirm_contact(const OwnCall& call, const iam::User&) {
  iam::Contact changed;
  const iam::api::OwnEdit edit = [&](const iam::TenantData&, iam::User& own) -> Result<void> {
    if (own.contact().address().empty() || !equal_in_constant_time(own.contact().code(), text_in(call.body, "code"))) {
      return Error(Errc::denied, "This link is for another user or an earlier address.");
    }
    own.mutable_contact()->set_confirmed(true);
    changed = own.contact();
    return {};
  };
  CO_CHECK(co_await iam::api::change_own_record(call.backend, call.exchange.context(), call.visitor.identity, edit));
  co_return contact_json(changed);
}

Result<void> ask_for_reset(const iam::api::Backend& backend, const http::RequestHead& head, const json::object& body) {
  if (!backend.sends_notices()) return Error(Errc::conflict, "This server sends no email. Ask your administrator for a link.");
  if (!backend.notices->is_within_rate(head.peer)) return too_many_mails();
  iam::api::SignInForm form;
  form.tenant = text_in(body, "tenant");
  form.user = text_in(body, "user");
  form.tidy();
  const iam::TenantPtr tenant = backend.directory.tenant(form.tenant.empty() ? iam::kDefaultTenant : form.tenant);
  if (!tenant) return {};
  for (const auto& [name, user] : tenant->data().users.all()) {
    const bool is_meant = equals_ignoring_case(name, form.user) || equals_ignoring_case(user->contact().address(), form.user);
    if (!is_meant || !user->contact().confirmed() || !user->has_password() || !iam::source_of(*user).empty()) continue;
    const iam::IdentityPtr who = tenant->identity(user->id());
    if (who && policies_allow_new_password(*tenant, head, *who, "", backend.clock.wall())) {
      backend.post({iam::Notice::Kind::reset, tenant->name(), user->id()});
    }
  }
  return {};
}

}  // namespace gabion::gateway::console
