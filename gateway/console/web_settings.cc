#include "gateway/console/web_settings.h"

#include "gateway/iam/brand.h"
#include "gateway/iam/people.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"

namespace gabion::gateway::console {
namespace {

Result<void> apply_web_settings(const json::object& body, iam::WebSettings& settings, WallMicros now) {
  for (const auto& member : body) {
    const json::value& value = member.value();
    if (member.key() == "name" && value.is_string()) {
      TRY(*settings.mutable_display_name(), iam::parse_display_name(value.get_string()));
    } else if (member.key() == "logo" && value.is_string()) {
      TRY(*settings.mutable_logo(), iam::parse_logo(value.get_string()));
    } else if (member.key() == "stay_signed_in" && value.is_bool()) {
      if (!value.get_bool() && !settings.short_sessions()) settings.set_forbidden_us(now);
      settings.set_short_sessions(!value.get_bool());
    } else {
      return Error(Errc::invalid, "The settings are the texts 'name' and 'logo', and 'stay_signed_in', which is true or false.");
    }
  }
  return {};
}

}  // namespace

json::object describe_organization(const iam::Tenant& tenant) {
  json::object out = iam::brand_json(tenant);
  out["stay_signed_in"] = !tenant.web().short_sessions();
  if (!tenant.has_password_policy()) return out;
  const iam::PasswordPolicy& policy = tenant.password_policy();
  json::object& rule = out["password_rule"].emplace_object();
  rule["length"] = policy.length_min();
  rule["lower_case"] = policy.lower_case();
  rule["upper_case"] = policy.upper_case();
  rule["numbers"] = policy.numbers();
  rule["symbols"] = policy.symbols();
  return out;
}

task<Result<void>> change_web_settings(OwnCall call) {
  const Context ctx = call.exchange.context();
  // The rights may have changed while the request's body was on its way.
  const auto session = call.backend.sessions.find(call.visitor.claims.access_key(), call.visitor.token);
  if (!session) co_return Error(Errc::denied, "The session has ended.");
  const iam::Identity& who = *session->identity;
  const iam::api::RequestFacts facts(call.exchange.head(), &who, session->access_key, call.backend.clock.wall());
  if (iam::api::decide_own(who, facts, kConfigureWebAction, "*") != policy::Decision::allowed) {
    co_return Error(Errc::denied, "These settings need the permission gabion:ConfigureWeb.");
  }
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) {
    return apply_web_settings(call.body, *data.tenant.mutable_web(), call.backend.clock.wall());
  };
  const iam::Actor root(iam::root_of(who.tenant, who.account));
  co_return co_await call.backend.accounts.change(ctx, root, edit);
}

}  // namespace gabion::gateway::console
