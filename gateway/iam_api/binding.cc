#include "gateway/iam_api/binding.h"

#include <fmt/format.h>

#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/lasting_denials.h"
#include "gateway/iam_api/sign_outs.h"
#include "gateway/ldap/service.h"

namespace gabion::gateway::iam::api {
namespace {

task<Result<ldap::Person>> find_entry_to_bind(const Backend& backend, TenantPtr tenant, std::string name) {
  if (backend.ldap == nullptr || !tenant->data().tenant.has_ldap())
    co_return Error(Errc::not_found, "the tenant has no directory; see `gabion admin ldap set`, or pass --openid");
  CO_TRY(auto person, co_await backend.ldap->find(tenant, name));
  if (!person) co_return Error(Errc::not_found, fmt::format("no entry, or more than one, matches '{}'", name));
  if (person->disabled) co_return Error(Errc::conflict, person->dn + " is disabled or has expired in the directory");
  if (const auto has_id = person->check_id(); !has_id) co_return has_id.error().as(Errc::conflict);
  co_return *std::move(person);
}

const User* other_openid_user(const TenantData& data, const User& user, std::string_view name) {
  for (const auto& [key, other] : data.users.all()) {
    if (other->id() == user.id() || (!other->has_openid() && openid_of(*other).empty())) continue;
    if (equals_ignoring_case(other->has_openid() ? other->openid().name() : other->name(), name)) return other.get();
  }
  return nullptr;
}

Result<User*> unbind(TenantData& data, const std::string& name, WallMicros now) {
  Identity who;
  who.kind = Identity::Kind::user;
  who.name = name;
  who.id = data.users.find(name)->id();
  TRY_OK(count_sign_out(data, who, nullptr, now));
  User* const user = data.users.edit(name);
  user->clear_disabled_by_directory();
  user->clear_external_id();
  user->clear_directory_name();
  user->clear_openid();
  return user;
}

// Takes the identity from the user who has it, if that is another one, and returns that user's name.
Result<std::string> release_identity(TenantData& data, const User& user, const Binding& binding, const ldap::Person& entry,
                                     WallMicros now) {
  const bool is_ldap = binding.source == Binding::Source::ldap;
  const User* const holder = is_ldap ? find_external_user(data, entry.id) : other_openid_user(data, user, binding.name);
  if (holder == nullptr || holder->id() == user.id()) return std::string();
  std::string name = holder->name();
  if (!binding.replace) {
    return Error(
        Errc::conflict,
        fmt::format("{} signs in as the user {}; pass --replace to disable that user, who keeps its files", binding.name, name));
  }
  TRY(User* const replaced, unbind(data, name, now));
  replaced->set_disabled(true);
  if (is_ldap) replaced->set_external_id(std::string(kLdapIdPrefix));  // as a local user, it would hide the entry of its name
  return name;
}

// Takes back the groups and the display name that the user has from its entry, which may be another person's.
void undo_directory_entry(const TenantData& data, User& user) {
  for (const auto& [key, group] : data.groups.all()) {
    const auto record = std::ranges::find(user.mapped_groups(), group->id(), &MappedGroup::group);
    if (record == user.mapped_groups().end()) continue;
    auto& groups = *user.mutable_groups();
    groups.erase(std::remove(groups.begin(), groups.end(), key), groups.end());
    if (record->was_member()) user.add_groups(key);
  }
  user.clear_mapped_groups();
  user.clear_display_name();
}

Result<std::string> apply_binding(TenantData& data, const std::string& name, const Binding& binding, const ldap::Person& entry,
                                  WallMicros now) {
  if (data.users.find(name) == nullptr) return Error(Errc::not_found, fmt::format("there is no user named '{}'", name));
  const bool has_left = data.users.find(name)->disabled_by_directory();
  const bool had_entry = is_directory_user(data.tenant, *data.users.find(name));
  TRY(User* const user, unbind(data, name, now));
  if (had_entry && binding.source != Binding::Source::openid) undo_directory_entry(data, *user);
  if (binding.source == Binding::Source::local) return std::string();
  TRY(std::string replaced, release_identity(data, *user, binding, entry, now));
  if (has_left) user->clear_disabled();
  user->clear_password();
  user->clear_password_link();
  if (binding.source == Binding::Source::openid) {
    user->mutable_openid()->set_name(binding.name);
    return replaced;
  }
  user->set_external_id(entry.id);
  if (const User* const namesake = data.users.find(entry.name);
      namesake != nullptr && !is_directory_user(data.tenant, *namesake)) {
    return Error(Errc::conflict, fmt::format("the local user {} hides that entry; rename or delete it first", namesake->name()));
  }
  ldap::Mirror(data).update(*user, entry);
  return replaced;
}

// A policy can name a person who has not signed in yet, and so has no user to compare with.
Result<void> check_denials_of_newcomer(const TenantData& data, const User& bound, const std::string& name,
                                       const Binding& binding) {
  if (data.users.find(name) != nullptr) return {};
  User newcomer;
  newcomer.set_name(name);
  newcomer.set_path("/");
  newcomer.set_id(bound.id());
  *newcomer.mutable_tags() = bound.tags();
  *newcomer.mutable_groups() = bound.groups();
  TenantData with_newcomer = data;
  with_newcomer.users.put(std::move(newcomer));
  if (check_named_denials(with_newcomer, name, bound.name(), binding.bucket_policies)) return {};
  return Error(Errc::conflict, fmt::format("a Deny on the name {0} would not bind this person; first make it treat {1} like {0}, "
                                           "or run `gabion admin user rename {1} {0}`",
                                           name, bound.name()));
}

// A user must not pass from one person to another while both are in the directory.
task<Result<void>> check_not_bound_to_other(const Backend& backend, TenantPtr tenant, std::string name, std::string entry_id) {
  const User* const user = tenant->data().users.find(name);
  if (user == nullptr || !is_directory_user(tenant->data().tenant, *user) || user->external_id() == entry_id)
    co_return Result<void>();
  std::string owner;
  const ldap::Service::Work search = [&](ldap::Reader& reader) {
    return reader.for_each([&](const ldap::Person& person) {
      if (person.id == user->external_id()) owner = person.dn;
    });
  };
  CO_CHECK(co_await backend.ldap->read(tenant->data(), ldap::Service::kCheckTime, search));
  if (owner.empty()) co_return Result<void>();
  co_return Error(
      Errc::conflict,
      fmt::format("the user {0} belongs to {1}; if that is wrong, first run `gabion admin user bind {0} --local`", name, owner));
}

}  // namespace

task<Result<std::string>> bind_user(const Backend& backend, Context ctx, Actor actor, std::string user, Binding binding) {
  ldap::Person entry;
  if (binding.source == Binding::Source::ldap) {
    CO_TRY(const TenantPtr tenant, co_await backend.accounts.tenant(ctx, actor.tenant));
    CO_TRY(entry, co_await find_entry_to_bind(backend, tenant, binding.name));
    CO_CHECK(co_await check_not_bound_to_other(backend, tenant, user, entry.id));
  }
  std::string replaced;
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const TenantData before = data;
    TRY(replaced, apply_binding(data, user, binding, entry, backend.clock.believed()));
    if (!replaced.empty()) TRY_OK(check_no_deny_ends(before, replaced, data, user));
    if (!replaced.empty()) TRY_OK(check_named_denials(data, replaced, user, binding.bucket_policies));
    if (replaced.empty() && binding.source != Binding::Source::local) {
      const std::string name = user_name_for(binding.source == Binding::Source::ldap ? entry.name : binding.name);
      const User& bound = *data.users.find(user);
      TRY_OK(check_denials_of_newcomer(data, bound, name, binding));
      if (data.users.find(name) != &bound) TRY_OK(check_denials_of_newcomer(data, bound, unused_user_name(data, name), binding));
    }
    return check_no_deny_ends(before, user, data, user);
  };
  CO_CHECK(co_await backend.accounts.change(ctx, actor, edit));
  co_return replaced;
}

}  // namespace gabion::gateway::iam::api
