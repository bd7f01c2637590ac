#include "gateway/console/openid.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "gateway/http/exchange.h"
#include "gateway/iam/people.h"

namespace gabion::gateway::console {
namespace {

constexpr s3::ErrorCode kProviderFailed{"ProviderFailed", 502,
                                        "The identity provider did not confirm the sign-in. The server's log has the reason."};
constexpr std::size_t kSecretBytes = 32, kRefreshTokenBytesMax = 8 * KiB;
// The operator has chosen the provider, so it may be on a private network.
constexpr net::Reach kProviderReach = net::Reach::everywhere;

Outcome<> check_secret(std::string_view secret) {
  if (hex_decode(secret).value_or("").size() == kSecretBytes) return {};
  return Failure(s3::kInvalidArgument, "The secret must have 64 hexadecimal digits.");
}

// In base64url without padding.
std::string url_safe(const std::string& bytes) {
  std::string out = base64_encode(as_bytes(bytes));
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  std::erase(out, '=');
  return out;
}

std::string nonce_of(const OpenId::Flow& flow) { return url_safe(hmac_sha256(flow.secret, "nonce")); }

std::string form_of(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::string out;
  for (const auto& [name, value] : fields) {
    out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, percent_encode(value, Slash::encode));
  }
  return out;
}

curl::Request token_request(const OpenId::Settings& settings, std::string form) {
  curl::Request request;
  request.method = "POST";
  request.headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  request.body = std::move(form);
  const std::string client = percent_encode(settings.client_id, Slash::encode);
  if (settings.client_secret.empty()) {
    request.body += "&client_id=" + client;
  } else {
    const std::string credentials = client + ":" + percent_encode(settings.client_secret, Slash::encode);
    request.headers.push_back({"Authorization", "Basic " + base64_encode(as_bytes(credentials))});
  }
  return request;
}

// Entra ID has its own claim. Some providers send the flag as a text.
bool has_verified_email(const json::object& claims) {
  const json::value* const flag = claims.if_contains(claims.contains("email_verified") ? "email_verified" : "xms_edov");
  return flag != nullptr && (*flag == true || *flag == "true" || *flag == "1");
}

// The end of an authorization request. A refresh token takes a scope and a consent: OpenID Connect Core, section 11.
std::string scope_parameters(const json::object& discovery, bool wants_refresh_token) {
  std::string out = form_of({{"scope", "openid email profile"}});
  if (!wants_refresh_token) return out;
  const json::value* const scopes = discovery.if_contains("scopes_supported");
  const bool lacks_scope =
      scopes != nullptr && scopes->is_array() && std::ranges::count(scopes->get_array(), json::value("offline_access")) == 0;
  out += lacks_scope ? "&access_type=offline" : "%20offline_access";  // the first is Google's
  // Entra ID needs no prompt, and with one turns away the users who may not consent for themselves.
  return discovery.contains("cloud_instance_name") ? out : out + "&prompt=consent";
}

Result<std::string> refresh_token_in(const json::object& tokens) {
  std::string token = text_in(tokens, "refresh_token");
  if (token.size() > kRefreshTokenBytesMax) return Error(Errc::too_large, "the refresh token is longer than 8 KiB");
  return token;
}

}  // namespace

Failure OpenId::provider_failure(const Error& error) const {
  LOG(warn, "console", "a sign-in with OpenID Connect failed", field("provider", settings_.issuer),
      field("error", error.message));
  return kProviderFailed;
}

task<Result<json::object>> OpenId::ask(std::string url, curl::Request request) const {
  CO_TRY(const std::string body, co_await web_.ask(url, std::move(request), kProviderReach));
  auto object = parse_json_object(body);
  if (!object) co_return Error(Errc::invalid, url + " did not answer with a JSON object");
  co_return *std::move(object);
}

task<Result<json::object>> OpenId::discover() const {
  std::string url = iam::api::discovery_url(settings_.issuer);
  curl::Request request;
  CO_TRY(json::object document, co_await ask(std::move(url), std::move(request)));
  const std::string issuer = text_in(document, "issuer");
  if (issuer != settings_.issuer) co_return Error(Errc::invalid, fmt::format("the provider's issuer is '{}'", issuer));
  co_return document;
}

task<Outcome<json::object>> OpenId::begin(Flow flow) const {
  CO_CHECK(check_secret(flow.secret));
  const auto document = co_await discover();
  if (!document) co_return provider_failure(document.error());
  const std::string endpoint = text_in(*document, "authorization_endpoint");
  if (const auto address = iam::api::WebAddress::parse(endpoint); !address) co_return provider_failure(address.error());
  const std::string state = url_safe(hmac_sha256(flow.secret, "state"));
  const std::string query = form_of({{"response_type", "code"},
                                     {"client_id", settings_.client_id},
                                     {"redirect_uri", flow.redirect_uri},
                                     {"state", state},
                                     {"nonce", nonce_of(flow)},
                                     {"code_challenge", url_safe(sha256(as_bytes(flow.secret)))},
                                     {"code_challenge_method", "S256"}});
  json::object out;
  out["url"] = fmt::format("{}{}{}&{}", endpoint, endpoint.find('?') == std::string::npos ? '?' : '&', query,
                           scope_parameters(*document, !settings_.token_holder.empty()));
  out["state"] = state;
  co_return out;
}

task<Result<json::object>> OpenId::claims_for(Flow flow, std::string code, std::string& refresh_token) const {
  CO_TRY(const json::object document, co_await discover());
  std::string endpoint = text_in(document, "token_endpoint");
  curl::Request redemption = token_request(settings_, form_of({{"grant_type", "authorization_code"},
                                                               {"code", code},
                                                               {"redirect_uri", flow.redirect_uri},
                                                               {"code_verifier", flow.secret}}));
  CO_TRY(const json::object tokens, co_await ask(endpoint, std::move(redemption)));
  if (!settings_.token_holder.empty()) {
    CO_TRY(refresh_token, refresh_token_in(tokens));
    if (refresh_token.empty())
      co_return Error(Errc::invalid, "no refresh token: allow the client offline_access, or set openid.check_interval to 0");
  }
  iam::api::IdentityProvider provider;
  provider.url = settings_.issuer;
  provider.clients = {settings_.client_id};
  provider.reach = kProviderReach;
  std::string id_token = text_in(tokens, "id_token");
  CO_TRY(const iam::api::WebToken token, co_await providers_.check(std::move(id_token), std::move(provider)));
  // STS takes `azp` in place of `aud`, as AWS does. A sign-in needs both: OpenID Connect Core, section 3.1.3.7.
  if (std::ranges::count(token.audiences, settings_.client_id) == 0) {
    co_return Error(Errc::denied, "the ID token is for another audience");
  }
  json::object claims = parse_json_object(token.claims).value_or(json::object());
  if (text_in(claims, "nonce") != nonce_of(flow)) co_return Error(Errc::denied, "the ID token belongs to another sign-in");
  endpoint = text_in(document, "userinfo_endpoint");
  if (claims.contains(settings_.user_claim) || endpoint.empty()) co_return claims;

  curl::Request request;
  request.headers.push_back({"Authorization", "Bearer " + http::sanitize_header_value(text_in(tokens, "access_token"))});
  CO_TRY(claims, co_await ask(endpoint, std::move(request)));
  if (text_in(claims, "sub") != token.subject) co_return Error(Errc::denied, "the user information is about another subject");
  co_return claims;
}

task<Outcome<OpenId::Person>> OpenId::finish(Flow flow, std::string code) const {
  CO_CHECK(check_secret(flow.secret));
  Person person;
  const auto claims = co_await claims_for(std::move(flow), std::move(code), person.refresh_token);
  if (!claims) co_return provider_failure(claims.error());
  person.name = text_in(*claims, settings_.user_claim);
  if (person.name.empty() || person.name.size() > iam::kDisplayNameMax) {
    co_return Failure(s3::kAccessDenied, fmt::format("The identity provider sent no usable claim '{}'. See openid.user_claim.",
                                                     settings_.user_claim));
  }
  if (settings_.user_claim == "email" && !has_verified_email(*claims)) {
    co_return Failure(s3::kAccessDenied,
                      "The identity provider has not verified your email address. An administrator can make it "
                      "send email_verified or xms_edov, or choose another openid.user_claim.");
  }
  person.subject = text_in(*claims, "sub");
  person.display_name = iam::clean_display_name(text_in(*claims, "name"));
  // A private Google account can have a company's address, and outlasts the job.
  person.is_private =
      settings_.issuer == "https://accounts.google.com" && !claims->contains("hd") && !person.name.ends_with("@gmail.com");
  co_return person;
}

task<Result<std::optional<std::string>>> OpenId::refresh(std::string token) const {
  CO_TRY(const json::object document, co_await discover());
  curl::Request request = token_request(settings_, form_of({{"grant_type", "refresh_token"}, {"refresh_token", token}}));
  const auto tokens = co_await ask(text_in(document, "token_endpoint"), std::move(request));
  if (!tokens && tokens.error().code == Errc::not_found) co_return std::optional<std::string>();
  if (!tokens) co_return tokens.error();
  if (!tokens->contains("access_token")) co_return Error(Errc::invalid, "the provider sent no access token");
  CO_TRY(const std::string next, refresh_token_in(*tokens));
  co_return std::optional(next.empty() ? token : next);
}

}  // namespace gabion::gateway::console
