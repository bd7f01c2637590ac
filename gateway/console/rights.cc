#include "gateway/console/rights.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "common/text.h"
#include "gateway/console/web_settings.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"

namespace gabion::gateway::console {

bool policies_allow_new_password(const iam::TenantView& tenant, const http::RequestHead& head, const iam::Identity& who,
                                 std::string_view access_key, WallMicros now) {
  const iam::api::RequestFacts facts(head, &who, access_key, now);
  const policy::Decision decision = iam::api::decide_own(who, facts, "iam:ChangePassword", who.principals.front());
  const bool is_free_to_all = tenant.data().tenant.password_policy().users_may_change();
  return decision == policy::Decision::allowed || (is_free_to_all && decision == policy::Decision::no_identity_policy);
}

bool may_change_password(const iam::api::Backend& backend, const http::RequestHead& head, const Visitor& visitor) {
  const iam::TenantPtr tenant = backend.directory.tenant(visitor.identity->tenant);
  if (visitor.claims.proof() != iam::api::SessionClaims::PASSWORD || !tenant) return false;
  return visitor.must_change_password ||
         policies_allow_new_password(*tenant, head, *visitor.identity, visitor.claims.access_key(), backend.clock.wall());
}

json::object describe_session(const iam::api::Backend& backend, const http::RequestHead& head, const Visitor& visitor) {
  const iam::Identity& who = *visitor.identity;
  const iam::api::RequestFacts facts(head, &who, visitor.claims.access_key(), backend.clock.wall());
  const auto allows = [&](std::string_view action, std::string_view resource) {
    return iam::api::decide_own(who, facts, action, resource) == policy::Decision::allowed;
  };
  json::object may;
  may["list_buckets"] = allows("s3:ListAllMyBuckets", "arn:aws:s3:::*");
  // A policy may allow only some names.
  const policy::Caller caller = iam::api::caller_of(who);
  const auto may_create = [&](const iam::PolicyPtr& each) { return each->may_allow("s3:CreateBucket", caller); };
  may["create_disks"] = allows("s3:CreateBucket", "arn:aws:s3:::*") || std::ranges::any_of(who.policies, may_create);
  may["list_users"] = allows("iam:ListUsers", "*");
  may["view_usage"] = allows(iam::api::kViewUsageAction, "*");
  may["hand_over"] = allows(iam::api::kHandOverAction, "*");
  may["configure_web"] = allows(kConfigureWebAction, "*");
  may["view_health"] = who.is_signed_in_operator;
  may["change_password"] = may_change_password(backend, head, visitor);
  json::object out;
  out["tenant"] = who.tenant;
  out["user"] = who.name;
  const iam::TenantPtr tenant = backend.directory.tenant(who.tenant);
  const iam::User* const user = tenant ? tenant->user(who.id) : nullptr;
  if (user != nullptr && !user->display_name().empty()) out["display_name"] = user->display_name();
  if (user != nullptr && !user->contact().address().empty()) out["mail_language"] = user->contact().language();
  out["tenant_state"] = who.suspended ? "suspended" : tenant && tenant->data().tenant.read_only() ? "read-only" : "active";
  out["arn"] = who.arn;
  out["root"] = who.kind == iam::Identity::Kind::root;
  out["operator"] = who.operates;
  out["method"] = to_lower(iam::api::SessionClaims::Proof_Name(visitor.claims.proof()));
  out["second_factor"] = who.mfa_us.has_value();
  out["must_change_password"] = visitor.must_change_password;
  out["expires"] = iso_date(iam::api::session_end(tenant ? tenant->data().tenant : iam::Tenant::default_instance(),
                                                  visitor.claims.issued_us(), visitor.claims.expires_us()));
  out["may"] = std::move(may);
  return out;
}

}  // namespace gabion::gateway::console
