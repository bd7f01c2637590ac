// IdentityProviders checks the tokens of OpenID Connect providers that tenants have registered. Their keys are asked for over the
// web, kept for a while, and asked for again when a token names one that is new. While a provider does not answer, its last
// keys stay good for a day. Thread-safe. `web` and `clock` outlive it.
// Source: https://openid.net/specs/openid-connect-discovery-1_0.html
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/result.h"
#include "common/task.h"
#include "gateway/iam_api/web_fetch.h"
#include "gateway/iam_api/web_token.h"

namespace gabion::gateway::iam::api {

struct IdentityProvider {
  IdentityProvider() = default;
  std::string url;                   // the issuer: "https://accounts.example.com"
  std::vector<std::string> clients;  // whose tokens are taken; a token names its client as audience
  net::Reach reach = net::Reach::internet;
};

// Where the provider of this issuer describes itself.
std::string discovery_url(std::string issuer);

class IdentityProviders {
 public:
  IdentityProviders(WebFetch& web, Clock& clock) : web_(web), clock_(clock) {}

  // The token, once its signature, issuer, audience and times are good. denied or unavailable: the provider has not signed it, as
  // far as is known, so whoever shows it may be anybody and must not be told more. Else the text is for him: deadline when it has
  // expired, invalid when it is for others or for later.
  task<Result<WebToken>> check(std::string token, IdentityProvider provider);

 private:
  struct Known {
    std::shared_ptr<const WebKeys> keys;
    TimePoint fetched;               // of `keys`
    std::optional<TimePoint> asked;  // with or without success
    bool asking = false;
  };
  using Place = std::pair<std::string, net::Reach>;

  task<Result<std::shared_ptr<const WebKeys>>> keys_for(IdentityProvider provider, std::string key_id);
  task<Result<std::shared_ptr<const WebKeys>>> ask(IdentityProvider provider);

  WebFetch& web_;
  Clock& clock_;
  std::mutex mutex_;
  std::map<Place, Known> known_;  // guarded by mutex_
};

}  // namespace gabion::gateway::iam::api
