#include "gateway/iam/authority.h"

#include <algorithm>
#include <optional>

#include "gateway/iam/changed_entities.h"
#include "gateway/iam/names.h"

namespace gabion::gateway::iam {
namespace {

Error denied(std::string text) { return {Errc::denied, std::move(text)}; }

template <class Repeated>
bool contains(const Repeated& list, const std::string& text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

// Calls `check` for each name whose entity is another one in `after`, or in one of them alone; nullptr stands for none.
template <class T, class Check>
Result<void> for_each_changed(const Named<T>& before, const Named<T>& after, Check check) {
  for (const auto& [name, old, now] : changed_entities(before, after)) TRY_OK(check(old, now));
  return {};
}

// Of the user or role himself, as it is now: the identity may be older. nullopt: he is gone.
std::optional<std::string> boundary_of(const Identity& by, const TenantData& data) {
  const std::string id = by.id.substr(0, by.id.find(':'));
  for (const auto& [name, user] : data.users.all()) {
    if (user->id() == id) return user->boundary();
  }
  for (const auto& [name, role] : data.roles.all()) {
    if (role->id() == id) return role->boundary();
  }
  return std::nullopt;
}

class BoundActor {
 public:
  BoundActor(std::string boundary, const TenantData& before) : boundary_(std::move(boundary)), before_(before) {}

  Result<void> check(const TenantData& after) const {
    const auto same = [this](const auto* old, const auto* now) { return check_bound(old, now); };
    TRY_OK(for_each_changed(before_.users, after.users, same));
    TRY_OK(for_each_changed(before_.roles, after.roles, same));
    TRY_OK(for_each_changed(before_.groups, after.groups, [this](const Group* old, const Group*) {
      return old == nullptr ? Result<void>() : check_affected({}, to_lower(old->name()));
    }));
    TRY_OK(for_each_changed(before_.devices, after.devices, [this](const MfaDevice* old, const MfaDevice* now) -> Result<void> {
      TRY_OK(check_device(old));
      return check_device(now);
    }));
    TRY_OK(for_each_changed(before_.providers, after.providers, [](const OpenIdProvider*, const OpenIdProvider*) {
      return Result<void>(denied("a caller with a permissions boundary cannot change identity providers: roles may trust them"));
    }));
    return for_each_changed(before_.policies, after.policies, [this](const ManagedPolicy* old, const ManagedPolicy*) {
      return old == nullptr ? Result<void>()
                            : check_affected(make_arn(before_.tenant.name(), "policy", old->path(), old->name()), {});
    });
  }

 private:
  template <class T>
  Result<void> check_bound(const T* old, const T* now) const {
    const bool bound = (old == nullptr || old->boundary() == boundary_) && (now == nullptr || now->boundary() == boundary_);
    if (bound) return {};
    return denied("a caller with a permissions boundary can change only users and roles with the same boundary");
  }
  // A second factor may be changed whose owner may be.
  Result<void> check_device(const MfaDevice* device) const {
    if (device == nullptr) return {};
    for (const auto& [name, user] : before_.users.all()) {
      if (user->id() == device->user()) return check_bound(user.get(), user.get());
    }
    return {};
  }
  // A change of this policy or group is felt by nobody whom the boundary does not bind, and by no boundary.
  Result<void> check_affected(const std::string& policy, const std::string& group) const {
    for (const auto& [name, user] : before_.users.all()) {
      const auto through = [&](const std::string& of) {
        const Group* const in = before_.groups.find(of);
        return of == group || (in != nullptr && contains(in->attached(), policy));
      };
      const auto& groups = user->groups();
      const bool felt = contains(user->attached(), policy) || std::any_of(groups.begin(), groups.end(), through);
      TRY_OK(check_felt(*user, felt, policy));
    }
    for (const auto& [name, role] : before_.roles.all()) {
      TRY_OK(check_felt(*role, contains(role->attached(), policy), policy));
    }
    return {};
  }
  template <class T>
  Result<void> check_felt(const T& entity, bool felt, const std::string& policy) const {
    if (!policy.empty() && entity.boundary() == policy) return denied(
        "a caller with a permissions boundary cannot change a boundary policy");
    if (felt && entity.boundary() != boundary_) {
      return denied("the change would affect principals outside your permissions boundary");
    }
    return {};
  }

  const std::string boundary_;
  const TenantData& before_;
};

std::string limits_of(const User* user) { return user == nullptr ? std::string() : user->limits().SerializeAsString(); }

Result<void> check_limits(const Identity& by, const TenantData& before, const TenantData& after) {
  if (by.operates) return {};
  if (before.tenant.limits().SerializeAsString() != after.tenant.limits().SerializeAsString()) {
    return denied("only a cluster operator may set the limits of a tenant");
  }
  if (by.kind == Identity::Kind::root) return {};
  const Error reason = denied("only the root user may set the limits of users and buckets");
  TRY_OK(for_each_changed(before.users, after.users, [&](const User* old, const User* now) {
    // A deleted user takes his with him, and whoever may make users may make them without.
    return old != nullptr && now != nullptr && limits_of(old) != limits_of(now) ? Result<void>(reason) : Result<void>();
  }));
  return for_each_changed(before.buckets, after.buckets,
                          [&](const BucketLimits*, const BucketLimits*) { return Result<void>(reason); });
}

// The record without what the tenant's administrators may change. Policies and access keys do not operate the cluster.
std::string guarded_part(User user) {
  user.clear_keys();
  user.clear_groups();
  user.clear_policies();
  user.clear_attached();
  user.clear_boundary();
  user.clear_tags();
  user.clear_limits();
  user.clear_display_name();
  return user.SerializeAsString();
}

// Disabling is allowed, with all that it ends, and so is taking a disabled user's password away, which deleting needs.
bool could_take_over(const User* old, User now) {
  if (old == nullptr) return true;
  User was = *old;
  for (User* const user : {&was, &now}) {
    if (!now.disabled() || now.has_password_link()) break;
    user->set_disabled(true);
    user->clear_disabled_by_directory();
    user->clear_password_link();
    if (!now.has_password()) user->clear_password();
    if (now.sessions().empty()) user->clear_sessions();
    if (now.recovery_codes().empty()) user->clear_recovery_codes();
  }
  return guarded_part(was) != guarded_part(now);
}

Result<void> check_operators(const Identity& by, const TenantData& before, const TenantData& after) {
  if (by.operates) return {};
  const auto is_guarded = [&](const User& user) {
    return user.is_operator() && !(by.is_signed_in_operator && by.id == user.id());
  };
  const Error reason = denied("the user is an operator, whose sign-in is changed only by that user in the console, or by root or "
                              "an operator on the admin port");
  TRY_OK(for_each_changed(before.users, after.users, [&](const User* old, const User* now) {
    return now != nullptr && is_guarded(*now) && could_take_over(old, *now) ? Result<void>(reason) : Result<void>();
  }));
  return for_each_changed(before.devices, after.devices, [&](const MfaDevice* old, const MfaDevice* now) {
    const auto has_device = [&](const auto& named) {
      const User& user = *named.second;
      return is_guarded(user) && ((old != nullptr && old->user() == user.id()) || (now != nullptr && now->user() == user.id()));
    };
    return std::ranges::any_of(after.users.all(), has_device) ? Result<void>(reason) : Result<void>();
  });
}

}  // namespace

Result<void> check_authority(const Identity& by, const TenantData& before, const TenantData& after) {
  if (by.account != before.tenant.id() && !by.operates) return denied("the resource belongs to another tenant");
  if (!by.session.empty() || by.kind == Identity::Kind::federated || by.kind == Identity::Kind::service) {
    return denied("a key or session that is restricted by a policy cannot change accounts");
  }
  TRY_OK(check_limits(by, before, after));
  TRY_OK(check_operators(by, before, after));
  if (by.kind == Identity::Kind::root) return {};
  Tenant tenant = after.tenant;
  tenant.clear_password_policy();
  if (before.tenant.has_password_policy()) *tenant.mutable_password_policy() = before.tenant.password_policy();
  if (before.tenant.SerializeAsString() != tenant.SerializeAsString()) {
    return denied("only the root user may change the keys of root");
  }
  TRY_OK(for_each_changed(before.devices, after.devices, [&before](const MfaDevice* old, const MfaDevice* now) {
    const std::string& root = before.tenant.id();
    const bool of_root = (old != nullptr && old->user() == root) || (now != nullptr && now->user() == root);
    return of_root ? Result<void>(denied("only the root user may change the MFA devices of root")) : Result<void>();
  }));
  const auto boundary = boundary_of(by, before);
  if (!boundary) return denied("the caller no longer exists");
  if (boundary->empty()) return {};
  if (before.tenant.password_policy().SerializeAsString() != after.tenant.password_policy().SerializeAsString()) {
    return denied("a caller with a permissions boundary cannot change the password policy");
  }
  return BoundActor(*boundary, before).check(after);
}

}  // namespace gabion::gateway::iam
