#include "gateway/objects/rules/delegation.h"

#include <fmt/format.h>

#include "gateway/objects/buckets.h"
#include "gateway/objects/container_acl.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {
namespace {

iam::PolicyPtr delegated_policy(const iam::PolicyPtr& policy) { return policy ? policy->for_delegation() : nullptr; }

// The caller with only those rights that do not depend on its request. It is not recorded.
class DelegatingCall final : public Call {
 public:
  explicit DelegatingCall(const Call& call) : Call(call.context) {
    auto who = std::make_shared<iam::Identity>(*call.identity);
    for (iam::PolicyPtr& policy : who->policies) policy = delegated_policy(policy);
    for (iam::PolicyPtr& policy : who->session) policy = delegated_policy(policy);
    who->boundary = delegated_policy(who->boundary);
    identity = std::move(who);
  }
  Transport transport() const override { return {}; }
  Summary summary() const override { return {}; }
  AccessDetails access_details() const override { return {}; }
};

bool is_own_root(const Call& call, std::string_view tenant) { return is_unlimited(call) && call.identity->tenant == tenant; }

Outcome<> explain_delegation(Outcome<> allowed, std::string_view action, std::string_view where) {
  if (allowed) return allowed;
  return Failure(s3::kAccessDenied,
                 fmt::format("To grant access to others, the caller needs {} in all of {}, without a condition or a Deny. The "
                             "tenant's root user can grant it.",
                             action, where));
}

}  // namespace

Outcome<> authorize_delegation(const Backend& backend, const Call& call, const KnownBucket& bucket,
                               std::span<const std::string_view> actions) {
  if (actions.empty() || is_own_root(call, bucket.record.owner())) return {};
  if (!call.identity) return Failure(s3::kAccessDenied);
  const DelegatingCall delegating(call);
  KnownBucket strict = bucket;
  strict.policy = delegated_policy(bucket.policy);
  const std::string where = fmt::format("the container '{}'", name_in_tenant(bucket.record.name()));
  for (const std::string_view action : actions) {
    const bool is_about_keys = action.find("Object") != action.npos || action.find("Multipart") != action.npos;
    TRY_OK(explain_delegation(is_about_keys ? authorize_below(backend, delegating, strict, action, {})
                                            : authorize(backend, delegating, strict, action, {}),
                              action, where));
  }
  return {};
}

Outcome<> Buckets::authorize_delegation(const Call& call, std::span<const std::string_view> actions) const {
  return objects::authorize_delegation(backend_, call, call.bucket, actions);
}

Outcome<> Buckets::authorize_account_owner(const Call& call, std::string_view tenant) const {
  if (!allows(call, tenant, kAccountAdminAction) || call.identity->device) return Failure(s3::kAccessDenied);
  if (is_own_root(call, tenant)) return {};
  const DelegatingCall delegating(call);
  for (const std::string_view action : account_admin_actions()) {
    TRY_OK(explain_delegation(authorize_in_all_buckets(backend_, delegating, tenant, action), action, "the account"));
  }
  return {};
}

task<Outcome<>> Buckets::authorize_account_delegation(const Call& call, const std::string& tenant) const {
  CO_CHECK(authorize_account_owner(call, tenant));
  if (is_own_root(call, tenant)) co_return Outcome<>();
  const std::vector<std::string_view> actions = account_admin_actions();
  const iam::TenantTraits traits = backend_.credentials.traits(tenant);
  BucketQuery query;
  query.tenant = tenant;
  while (true) {
    CO_TRY(const auto page, co_await list(call, query));
    for (const metadata::Bucket& record : page) {
      if (document_revision(record, metadata::DOCUMENT_POLICY) == 0) continue;
      KnownBucket bucket;
      bucket.record = record;
      CO_CHECK(co_await read_settings(backend_, call, bucket, traits));
      CO_CHECK(objects::authorize_delegation(backend_, call, bucket, actions));
    }
    if (page.size() < query.limit) co_return Outcome<>();
    query.after = page.back().name();
  }
}

bool Buckets::allows_below(const Call& call, std::string_view action, std::string_view prefix) const {
  return authorize_below(backend_, call, call.bucket, action, prefix).has_value();
}

Outcome<> Buckets::authorize_export(const Call& call, std::string_view prefix) const {
  if (is_own_root(call, call.bucket.record.owner())) return {};
  TRY_OK(authorize_below(backend_, call, call.bucket, "s3:GetObject", prefix));
  return authorize_below(backend_, call, call.bucket, "s3:GetObjectVersion", prefix);
}

}  // namespace gabion::gateway::objects
