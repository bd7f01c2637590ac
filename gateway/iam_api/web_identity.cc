// Source: https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/granting.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/providers.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kWebIdentityAction = "sts:AssumeRoleWithWebIdentity";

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
  if (provider == nullptr) co_return not_trusted();
  auto token = co_await backend.providers.check(text, to_check(tenant_name, *provider));
  if (!token) co_return to_token_error(token.error());
  co_return *std::move(token);
}

}  // namespace

task<ApiResult<>> assume_role_with_web_identity(const Backend& backend, Call& call) {
  CO_TRY(const RoleName name, role_in(call));
  CO_TRY(const std::string session_name, session_name_in(call, "RoleSessionName"));
  CO_TRY(const std::uint64_t seconds, call.number("DurationSeconds", kSessionSecondsMin, kRoleSecondsMax, kHour));
  if (!call.get("ProviderId").empty()) co_return ApiError(kNotImplemented, "Only OpenID Connect providers are supported.");
  CO_TRY(const WebToken token, co_await token_in(backend, call, name.tenant));

  const std::string provider = provider_name(token.issuer);
  MoreFacts facts(call.facts);
  facts.add("sts:RoleSessionName", session_name);
  facts.add(provider + ":sub", token.subject);
  facts.add(provider + ":aud", token.client);
  const std::string provider_text = provider_arn(name.tenant, token.issuer);
  facts.add("aws:FederatedProvider", provider_text);
  policy::Caller caller;
  caller.federated = provider_text;
  const policy::Question question{kWebIdentityAction, name.arn, caller, facts};
  const auto trusted = find_trusting_role(backend, name, question, nullptr);
  if (!trusted) co_return not_trusted();
  if (seconds > std::max<std::uint64_t>(trusted->role.session_seconds_max(), kHour)) {
    co_return ApiError(kValidationError, "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.");
  }
  SessionClaims claims = role_claims(*trusted, session_name);
  CO_CHECK(add_policies(call, claims));
  CO_TRY(const Sessions::Issued session, grant(backend, call, std::move(claims), seconds));
  write_role_user(call.out, session);
  call.out.text("SubjectFromWebIdentityToken", token.subject);
  call.out.text("Provider", provider_text);
  call.out.text("Audience", token.client);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
