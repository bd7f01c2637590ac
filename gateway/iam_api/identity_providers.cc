#include "gateway/iam_api/identity_providers.h"

#include <algorithm>
#include <boost/json.hpp>

#include "common/log.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr Duration kKeysLast = std::chrono::hours(1);
constexpr Duration kKeysLastUnanswered = std::chrono::hours(24);
// A stranger who invents names of keys must not make us ask for every request.
constexpr Duration kAskAgain = std::chrono::seconds(10);
// How long a provider that did not answer is left alone.
constexpr Duration kLeaveAlone = std::chrono::seconds(2);
constexpr Duration kLookAgain = std::chrono::milliseconds(20);
constexpr WallMicros kSkew = 60'000'000;
constexpr std::size_t kKnownProvidersMax = 1000;

// Where the provider's keys are, by its discovery document.
Result<std::string> keys_address(const std::string& document, const std::string& issuer) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(document, error);
  const auto text = [&](std::string_view name) {
    const auto* member = !error && value.is_object() ? value.get_object().if_contains(name) : nullptr;
    return member != nullptr && member->is_string() ? std::string(member->get_string()) : std::string();
  };
  if (text("issuer") != issuer) {
    return Error(Errc::unavailable, "the provider's configuration is for another issuer: " + text("issuer").substr(0, 255));
  }
  std::string address = text("jwks_uri");
  if (address.empty()) return Error(Errc::unavailable, "the provider's configuration names no keys");
  return address;
}

Error not_reached() { return Error(Errc::unavailable, "the identity provider is unreachable or sent an invalid response"); }

}  // namespace

std::string discovery_url(std::string issuer) {
  while (issuer.ends_with('/')) issuer.pop_back();
  return issuer + "/.well-known/openid-configuration";
}

task<Result<std::shared_ptr<const WebKeys>>> IdentityProviders::ask(IdentityProvider provider) {
  CO_TRY(const std::string document, co_await web_.get(discovery_url(provider.url), provider.reach));
  CO_TRY(std::string address, keys_address(document, provider.url));
  CO_TRY(const std::string keys, co_await web_.get(std::move(address), provider.reach));
  CO_TRY(WebKeys parsed, WebKeys::parse(keys));
  co_return std::make_shared<const WebKeys>(std::move(parsed));
}

task<Result<std::shared_ptr<const WebKeys>>> IdentityProviders::keys_for(IdentityProvider provider, std::string key_id) {
  const Place place(provider.url, provider.reach);
  for (;;) {
    {
      const std::lock_guard lock(mutex_);
      if (known_.size() > kKnownProvidersMax) std::erase_if(known_, [](const auto& entry) { return !entry.second.asking; });
      Known& known = known_[place];
      const Duration age = known.asked ? clock_.now() - *known.asked : Duration::max();
      const Duration keys_age = clock_.now() - known.fetched;
      if (keys_age >= kKeysLastUnanswered) known.keys = nullptr;
      // While another request asks, one whose key is known does not wait for a provider that may be silent.
      const bool fits = known.keys && (key_id.empty() || known.keys->has(key_id)) && (keys_age < kKeysLast || known.asking);
      if (fits || (known.keys && age < kAskAgain)) co_return known.keys;
      if (!known.keys && !known.asking && age < kLeaveAlone) co_return not_reached();
      if (!known.asking) {
        known.asking = true;
        break;
      }
    }
    co_await clock_.sleep(kLookAgain);  // somebody asks already
  }
  const auto answer = co_await ask(std::move(provider));
  // What the other side said is for those who run this server: a tenant could explore its network with it.
  if (!answer) {
    LOG(warn, "iam", "cannot fetch the keys of an identity provider", field("provider", place.first),
        field("error", answer.error().message));
  }
  const std::lock_guard lock(mutex_);
  Known& known = known_[place];
  known.asking = false;
  known.asked = clock_.now();
  if (answer) {
    known.keys = *answer;
    known.fetched = clock_.now();
  }
  if (!known.keys) co_return not_reached();
  co_return known.keys;
}

task<Result<WebToken>> IdentityProviders::check(std::string text, IdentityProvider provider) {
  CO_TRY(WebToken token, WebToken::parse(text));
  if (token.issuer != provider.url) {
    co_return Error(Errc::denied, "the token's issuer is not exactly the provider's registered URL, " + provider.url);
  }
  CO_TRY(const auto keys, co_await keys_for(provider, token.key_id));
  CO_CHECK(keys->verify(token));
  const WallMicros now = clock_.wall();
  if (token.expires_us <= now) co_return Error(Errc::deadline, "the token has expired");
  if (token.not_before_us && *token.not_before_us > now + kSkew) co_return Error(Errc::invalid, "the token is not valid yet");
  const auto is_client = [&](const std::string& name) {
    return std::find(provider.clients.begin(), provider.clients.end(), name) != provider.clients.end();
  };
  // Who asked for the token counts before those it may be shown to.
  std::vector<std::string> wanted = token.audiences;
  if (!token.authorized_party.empty()) wanted = {token.authorized_party};
  const auto client = std::find_if(wanted.begin(), wanted.end(), is_client);
  if (client == wanted.end()) co_return Error(Errc::invalid, "the token is for a client that is not registered");
  token.client = *client;
  co_return token;
}

}  // namespace gabion::gateway::iam::api
