#include "gateway/swift/ownership.h"

#include <algorithm>

#include "gateway/iam/directory.h"
#include "gateway/objects/creator.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/policy.h"
#include "gateway/swift/auth/authenticator.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::string_view kTempUrlActions[] = {"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"};

bool has_deny_statement(const iam::Identity& who) {
  const auto denies = [](const iam::PolicyPtr& policy) { return policy && policy->has_deny(); };
  return std::ranges::any_of(who.policies, denies) || std::ranges::any_of(who.session, denies) || denies(who.boundary);
}

// Tenants that share their names find each other's containers.
bool is_in_named_account(const Request& request) {
  const std::string& owner = request.bucket.record.owner();
  return request.has_token && (owner.empty() || owner == request.tenant);
}

std::string_view home_tenant(const iam::Identity& who) { return policy::account_in(who.arn).value_or(who.tenant); }

Outcome<> require_owner(const Service& service, const Request& request) {
  const iam::Identity* const who = request.identity.get();
  // Unlike the cluster's root, a reseller admin of Keystone has no other way to the objects of an account.
  const bool is_keystone_reseller =
      who != nullptr && who->operates && who->kind == iam::Identity::Kind::federated && home_tenant(*who) != request.tenant;
  if (who == nullptr || !is_in_named_account(request) || is_keystone_reseller || has_deny_statement(*who)) {
    return Failure(s3::kAccessDenied, "Only an owner of the account may do this: one with full access and no Deny statement");
  }
  return service.layer.buckets.authorize_account_owner(request, request.tenant);
}

// A key of somebody else would pass the caller's own quota and rate limits.
bool may_hold_any_key(const Service& service, const Request& request) {
  if (!require_owner(service, request)) return false;
  const iam::TenantPtr home = service.authenticator.directory().tenant(home_tenant(*request.identity));
  const iam::User* const user = home ? home->user(request.identity->id) : nullptr;
  return user == nullptr || user->limits().ByteSizeLong() == 0;
}

// The users who could have seen a key that has no creator. Any of them may have set it, or may be signing with it.
std::vector<iam::IdentityPtr> possible_key_holders(const Service& service, const Request& request,
                                                   const iam::TenantView& tenant) {
  std::vector<iam::IdentityPtr> holders;
  if (iam::IdentityPtr root = tenant.identity(tenant.data().tenant.id())) holders.push_back(std::move(root));
  UnrecordedCall trial(request.context);
  const auto allows = [&](std::string_view action) { return service.layer.buckets.allows(trial, tenant.name(), action); };
  for (const auto& [name, user] : tenant.data().users.all()) {
    trial.identity = tenant.identity(user->id());
    if (trial.identity && !has_deny_statement(*trial.identity) && allows(objects::kAccountAdminAction) &&
        std::ranges::all_of(kTempUrlActions, allows)) {
      holders.push_back(trial.identity);
    }
  }
  return holders;
}

}  // namespace

bool owns_account(const Service& service, const Request& request) { return require_owner(service, request).has_value(); }

task<Outcome<>> require_account_control(const Service& service, const Request& request) {
  CO_CHECK(require_owner(service, request));
  co_return co_await service.layer.buckets.authorize_account_delegation(request, request.tenant);
}

bool opens_expired(const Service& service, const Request& request) {
  return service.keeps_expired && is_true(request.head.get("x-open-expired")) && owns_account(service, request);
}

Outcome<> require_container_control(const Service& service, const Request& request) {
  if (!is_in_named_account(request)) return Failure(s3::kAccessDenied);
  return service.layer.buckets.authorize_delegation(request, kTempUrlActions);
}

void note_key_creators(const Request& request, const MetadataChanges& changes, Pairs& creators) {
  for (const auto& change : changes) {
    if (!is_temp_url_key(change.first)) continue;
    const auto old = std::ranges::find(creators, change.first, &metadata::Pair::name);
    if (old != creators.end()) creators.erase(old);
    if (!change.second) continue;
    metadata::Pair& creator = *creators.Add();
    creator.set_name(change.first);
    creator.set_value(objects::creator_record(request, request.tenant));
  }
}

void hide_foreign_keys(const Service& service, const Request& request, bool has_control, const Pairs& creators, Pairs& items) {
  if (has_control && may_hold_any_key(service, request)) return;
  const auto is_hidden = [&](const metadata::Pair& item) {
    if (!is_temp_url_key(item.name())) return false;
    const auto creator = std::ranges::find(creators, item.name(), &metadata::Pair::name);
    return !has_control || creator == creators.end() || creator->value() != objects::creator_record(request, request.tenant);
  };
  items.erase(std::remove_if(items.begin(), items.end(), is_hidden), items.end());
}

Outcome<> act_for_key(const Service& service, const Grant& grant, Request& request) {
  const iam::Directory& directory = service.authenticator.directory();
  const std::string& tenant = grant.identity->tenant;
  request.scope.emplace(tenant, grant.container);
  if (grant.creator.empty()) {
    const iam::TenantPtr view = directory.tenant(tenant);
    if (!view) return Failure(s3::kAccessDenied);
    request.identity = grant.identity;
    request.limited_by = possible_key_holders(service, request, *view);
    return {};
  }
  request.identity = objects::find_creator(directory, grant.creator, tenant);
  if (!request.identity) return Failure(kUnauthorized, "The user who set the TempURL key has no access any more");
  request.limited_by = {grant.identity};
  return {};
}

}  // namespace gabion::gateway::swift
