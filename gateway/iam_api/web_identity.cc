// Source: https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html
#include <set>

#include "common/log.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/granting.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/providers.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kWebIdentityAction = "sts:AssumeRoleWithWebIdentity";
constexpr std::size_t kLoggedMax = 255;  // of what a stranger has written

ApiError not_trusted() { return ApiError(kAccessDenied, fmt::format("Not authorized to perform {}", kWebIdentityAction)); }

// Whoever shows a token that no provider is known to have signed may be anybody: he does not learn which ones there are.
ApiError to_token_error(const Error& error) {
  if (error.code == Errc::denied || error.code == Errc::unavailable) return not_trusted();
  if (error.code == Errc::deadline) return ApiError(kExpiredIdentityToken, error.message);
  return ApiError(kInvalidIdentityToken, error.message);
}

IdentityProvider to_check(const std::string& tenant, const OpenIdProvider& provider) {
  IdentityProvider out;
  out.url = provider.url();
  out.clients.assign(provider.clients().begin(), provider.clients().end());
  // The operators' own provider may stand beside the server; others must not explore its network.
  out.reach = tenant == kDefaultTenant ? net::Reach::everywhere : net::Reach::internet;
  return out;
}

// The token that the request shows, checked by the provider that the role's tenant has registered.
task<ApiResult<WebToken>> token_in(const Backend& backend, const Call& call, std::string tenant_name) {
  CO_TRY(const std::string text, call.require("WebIdentityToken"));
  const auto claimed = WebToken::parse(text);
  if (!claimed) co_return to_token_error(claimed.error());
  const TenantPtr tenant = backend.directory.tenant(tenant_name);
  const OpenIdProvider* const provider =
      tenant ? tenant->data().providers.find(provider_name(claimed->issuer)) : nullptr;
  Result<WebToken> token = Error(Errc::denied, "the tenant has no provider for this issuer");
  if (provider != nullptr) token = co_await backend.providers.check(text, to_check(tenant_name, *provider));
  if (token) co_return *std::move(token);
  LOG(info, "iam", "refused a web identity token", field("tenant", tenant_name.substr(0, kLoggedMax)),
      field("issuer", claimed->issuer.substr(0, kLoggedMax)), field("reason", token.error().message));
  co_return to_token_error(token.error());
}

// Its condition keys (see kWebClaims), for the trust policy and for the session.
void add_web_facts(const WebToken& token, const std::string& tenant, SessionClaims& claims) {
  const auto add = [&claims](std::string_view key, std::string_view value) {
    SessionClaims::Pair& fact = *claims.add_web_facts();
    fact.set_key(to_lower(key));
    fact.set_value(std::string(value));
  };
  for (const std::string& provider : std::set{provider_name(token.issuer), std::string(written_name(token.issuer))}) {
    add("aws:FederatedProvider", written_arn(tenant, provider));
    add(provider + ":sub", token.subject);
    add(provider + ":aud", token.client);
    for (const std::string& audience : token.audiences) add(provider + ":oaud", audience);
    for (const std::string& method : token.methods) add(provider + ":amr", method);
    if (!token.email.empty()) add(provider + ":email", token.email);
    if (!token.email_verified.empty()) add(provider + ":email_verified", token.email_verified);
  }
}

}  // namespace

task<ApiResult<>> assume_role_with_web_identity(const Backend& backend, Call& call) {
  CO_TRY(const RoleName name, role_in(call));
  CO_TRY(const std::string session_name, session_name_in(call, "RoleSessionName"));
  CO_TRY(const std::uint64_t seconds, call.number("DurationSeconds", kSessionSecondsMin, kRoleSecondsMax, kHour));
  if (!call.get("ProviderId").empty()) co_return ApiError(kNotImplemented, "Only OpenID Connect providers are supported.");
  CO_TRY(const WebToken token, co_await token_in(backend, call, name.tenant));

  SessionClaims claims;
  add_web_facts(token, name.tenant, claims);
  MoreFacts facts(call.facts);
  facts.add("sts:RoleSessionName", session_name);
  for (const SessionClaims::Pair& fact : claims.web_facts()) facts.add(fact.key(), fact.value());
  const std::string provider_text = provider_arn(name.tenant, token.issuer);
  policy::Caller caller;
  caller.federated = provider_text;
  const policy::Question question{kWebIdentityAction, name.arn, caller, facts};
  const auto trusted = find_trusting_role(backend, name, question, nullptr);
  if (!trusted) co_return not_trusted();
  if (seconds > std::max<std::uint64_t>(trusted->role.session_seconds_max(), kHour)) {
    co_return ApiError(kValidationError, "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.");
  }
  claims.MergeFrom(role_claims(*trusted, session_name));
  CO_CHECK(add_policies(call, claims));
  CO_TRY(const Sessions::Issued session, grant(backend, call, std::move(claims), seconds));
  write_role_user(call.out, session);
  call.out.text("SubjectFromWebIdentityToken", token.subject);
  call.out.text("Provider", written_arn(name.tenant, token.issuer));
  call.out.text("Audience", token.client);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
