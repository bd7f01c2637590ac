#include "gateway/iam_api/password_links.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "gateway/iam/contact.h"
#include "gateway/iam/names.h"
#include "gateway/iam/one_time.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/iam_api/second_factor.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::chrono::days kInvitationLifetime(7), kResetLifetime(1);

bool is_reset(LinkPurpose purpose) { return purpose == LinkPurpose::reset || purpose == LinkPurpose::forgotten; }

Result<void> check_link_purpose(const Tenant& tenant, const User& user, LinkPurpose purpose) {
  TRY_OK(check_local_password(tenant, user));
  if (user.disabled()) return Error(Errc::invalid, fmt::format("{} is disabled; enable the user first", user.name()));
  if (user.has_password() == is_reset(purpose)) return {};
  if (user.has_password())
    return Error(Errc::already_exists, fmt::format("{} has a password already; reset it instead", user.name()));
  return Error(Errc::not_found, fmt::format("{} has no password yet; invite the user instead", user.name()));
}

// The policies and tags of a user or role, as text to compare. Empty for a tenant's root.
std::string rights_text(const TenantData& data, const std::string& id) {
  std::string text;
  const auto add_managed = [&](const std::string& arn) {
    const ManagedPolicy* const policy = data.policies.find(arn.substr(arn.rfind('/') + 1));
    text += fmt::format("{} {}\n", arn, policy != nullptr ? policy->id() + std::to_string(policy->current()) : "");
  };
  const auto add_policies = [&](const auto& holder) {
    for (const InlinePolicy& policy : holder.policies()) text += policy.SerializeAsString();
    std::ranges::for_each(holder.attached(), add_managed);
  };
  const auto add_principal = [&](const auto& principal) {
    add_policies(principal);
    add_managed(principal.boundary());
    for (const Tag& tag : principal.tags()) text += tag.SerializeAsString();
  };
  for (const auto& [name, role] : data.roles.all()) {
    if (role->id() == id) add_principal(*role);
  }
  for (const auto& [name, user] : data.users.all()) {
    if (user->id() != id) continue;
    add_principal(*user);
    for (const std::string& of : user->groups()) {
      if (const Group* const group = data.groups.find(of); group != nullptr && !group->disabled()) add_policies(*group);
    }
  }
  return text;
}

// What the creator's permission rested on. Its conditions, such as a second factor, cannot be evaluated for the link's user.
std::string digest_of_grounds(const TenantData& data, const std::string& creator, const User& user) {
  if (creator == data.tenant.id()) return {};
  return sha256(as_bytes(fmt::format("{}{} {}\n{}", user.path(), user.name(), user.boundary(), rights_text(data, creator))));
}

}  // namespace

task<Result<PasswordLink>> create_password_link(const Backend& backend, Context ctx, Actor actor, std::string user,
                                                LinkPurpose purpose, LinkRecipient recipient) {
  if (is_reset(purpose)) recipient = {};
  if (purpose == LinkPurpose::invite) CO_CHECK(co_await check_invitable(backend, ctx, actor.tenant, user));
  PasswordLink link{actor.tenant + "." + make_secret(backend.rng)};
  std::string id;
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    if (purpose == LinkPurpose::invite && data.users.find(user) == nullptr) {
      TRY_OK(provision_user(data, user, "", backend.clock.wall(), backend.rng));
    }
    User* const owner = data.users.edit(user);
    if (owner == nullptr) return Error(Errc::not_found, fmt::format("there is no user named '{}'", user));
    TRY_OK(check_link_purpose(data.tenant, *owner, purpose));
    if (!recipient.address.empty()) TRY_OK(set_mail_address(*owner, recipient.address, backend.rng));
    if (!recipient.language.empty()) TRY_OK(set_language(*owner, recipient.language));
    if (!is_reset(purpose) && backend.sends_notices() && !owner->contact().address().empty()) {
      if (link.mailed_to.empty()) TRY_OK(backend.notices->admit_invitation(actor.tenant));  // once, if the edit is repeated
      link.mailed_to = owner->contact().address();
    }
    id = owner->id();
    const Identity& by = *actor.by;
    std::string creator = by.kind == Identity::Kind::root ? data.tenant.id() : by.id.substr(0, by.id.find(':'));
    if (purpose == LinkPurpose::forgotten) creator = id;
    const auto lifetime = is_reset(purpose) ? kResetLifetime : kInvitationLifetime;
    std::string digest = sha256(as_bytes(link.token)) + digest_of_grounds(data, creator, *owner);
    *owner->mutable_password_link() = make_one_time(std::move(digest), std::move(creator), lifetime, backend.clock);
    link.expires_us = owner->password_link().expires_us();
    return {};
  };
  CO_CHECK(co_await backend.accounts.change(ctx, actor, edit));
  if (!link.mailed_to.empty())
    backend.post({.kind = Notice::Kind::invitation, .tenant = actor.tenant, .reader = id, .token = link.token});
  co_return link;
}

task<Result<LinkOwner>> find_password_link(const Backend& backend, Context ctx, std::string token) {
  CO_CHECK(co_await backend.directory.catch_up(ctx));
  if (const TenantPtr tenant = backend.directory.tenant(token.substr(0, token.find('.')))) {
    const std::string digest = sha256(as_bytes(token));
    for (const auto& [name, user] : tenant->data().users.all()) {
      const OneTime& link = user->password_link();
      if (!link.digest().starts_with(digest)) continue;
      if (!is_redeemable(link, digest + digest_of_grounds(tenant->data(), link.creator(), *user), *tenant, backend.clock)) break;
      const LinkOwner owner{tenant->identity(user->id()), user->has_password(), has_second_factor(tenant->data(), user->id())};
      if (owner.identity) co_return owner;
    }
  }
  co_return Error(Errc::denied, "This link has expired or was already used. Ask your administrator for a new one.");
}

task<Result<void>> redeem_password_link(const Backend& backend, Context ctx, LinkOwner owner, std::string token,
                                        std::string password, std::string mail_code) {
  if (password.empty()) co_return Error(Errc::invalid, "The password must not be empty.");
  NewPassword wanted;
  wanted.text = std::move(password);
  wanted.must_change = false;
  wanted.link_digest = sha256(as_bytes(token));
  const Actor root(root_of(owner.identity->tenant, owner.identity->account));
  CO_CHECK(co_await backend.accounts.set_password(ctx, root, owner.identity->name, std::move(wanted)));
  if (owner.has_password) backend.post({Notice::Kind::confirmation, owner.identity->tenant, owner.identity->id});
  if (owner.has_password || mail_code.empty()) co_return Result<void>();
  const Accounts::Edit confirm = [&](TenantData& data) -> Result<void> {
    User* const user = data.users.edit(owner.identity->name);
    if (user != nullptr && equal_in_constant_time(user->contact().code(), mail_code))
      user->mutable_contact()->set_confirmed(true);
    return {};
  };
  (void)co_await backend.accounts.change(ctx, root, confirm);  // the password is set, and the address can be confirmed later
  co_return Result<void>();
}

}  // namespace gabion::gateway::iam::api
