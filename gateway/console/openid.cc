#include "gateway/console/openid.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"

namespace gabion::gateway::console {
namespace {

constexpr s3::ErrorCode kProviderFailed{"ProviderFailed", 502,
                                        "The identity provider did not confirm the sign-in. The server's log has the reason."};
constexpr std::size_t kSecretBytes = 32;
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

curl::Request token_request(const OpenId::Settings& settings, const OpenId::Flow& flow, std::string_view code) {
  curl::Request request;
  request.method = "POST";
  request.headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  request.body = form_of({{"grant_type", "authorization_code"},
                          {"code", code},
                          {"redirect_uri", flow.redirect_uri},
                          {"code_verifier", flow.secret}});
  const std::string client = percent_encode(settings.client_id, Slash::encode);
  if (settings.client_secret.empty()) {
    request.body += "&client_id=" + client;
  } else {
    const std::string credentials = client + ":" + percent_encode(settings.client_secret, Slash::encode);
    request.headers.push_back({"Authorization", "Basic " + base64_encode(as_bytes(credentials))});
  }
  return request;
}

// Some providers send the flag as a text.
bool has_verified_email(const json::object& claims) {
  const json::value* const flag = claims.if_contains("email_verified");
  return flag != nullptr && (*flag == true || *flag == "true");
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
                                     {"scope", "openid email profile"},
                                     {"state", state},
                                     {"nonce", nonce_of(flow)},
                                     {"code_challenge", url_safe(sha256(as_bytes(flow.secret)))},
                                     {"code_challenge_method", "S256"}});
  json::object out;
  out["url"] = fmt::format("{}{}{}", endpoint, endpoint.find('?') == std::string::npos ? '?' : '&', query);
  out["state"] = state;
  co_return out;
}

task<Result<json::object>> OpenId::claims_for(Flow flow, std::string code) const {
  CO_TRY(const json::object document, co_await discover());
  std::string endpoint = text_in(document, "token_endpoint");
  curl::Request redemption = token_request(settings_, flow, code);
  CO_TRY(const json::object tokens, co_await ask(endpoint, std::move(redemption)));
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
  const auto claims = co_await claims_for(std::move(flow), std::move(code));
  if (!claims) co_return provider_failure(claims.error());
  std::string name = text_in(*claims, settings_.user_claim);
  if (name.empty()) {
    co_return Failure(s3::kAccessDenied, fmt::format("The identity provider sent no claim '{}'.", settings_.user_claim));
  }
  if (settings_.user_claim == "email" && !has_verified_email(*claims)) {
    co_return Failure(s3::kAccessDenied, "The identity provider has not verified your email address.");
  }
  co_return Person{std::move(name), text_in(*claims, "sub")};
}

}  // namespace gabion::gateway::console
