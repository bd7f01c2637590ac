// OpenId is the console's client of an OpenID Connect provider: the authorization code flow with PKCE. The browser draws a secret
// and keeps it during the flow. The verifier, the state and the nonce all come from that secret, so any node can finish a
// sign-in that another began. Thread-safe; the references must outlive it.
// Sources: OpenID Connect Core section 3.1, RFC 7636.
#pragma once

#include <string>
#include <utility>

#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"
#include "gateway/iam_api/identity_providers.h"
#include "gateway/iam_api/web_fetch.h"

namespace gabion::gateway::console {

class OpenId {
 public:
  struct Settings {
    Settings() = default;
    std::string issuer, client_id;
    std::string client_secret;  // empty for a public client
    std::string tenant;
    std::string user_claim;    // its value is the name of a user of the tenant
    std::string name;          // shown on the sign-in page
    std::string create_users;  // at their first sign-in: "yes", "no", or "@DOMAIN" for the names that end so
    std::string token_holder;  // as in iam::OpenIdAccount; empty: no refresh tokens are requested
  };
  struct Person {
    std::string name, subject, display_name, refresh_token;
    bool is_private = false;  // the owner of the address's domain does not manage the account
  };
  struct Flow {
    std::string secret, redirect_uri;
  };

  OpenId(Settings settings, iam::api::WebFetch& web, iam::api::IdentityProviders& providers)
      : settings_(std::move(settings)), web_(web), providers_(providers) {}

  const Settings& settings() const { return settings_; }

  // {"url", "state"}: where the browser goes, and what it must come back with.
  task<Outcome<json::object>> begin(Flow flow) const;
  // Redeems the code that the browser came back with.
  task<Outcome<Person>> finish(Flow flow, std::string code) const;
  // Redeems a refresh token, and returns the one to use next; nullopt if the provider rejects it.
  task<Result<std::optional<std::string>>> refresh(std::string token) const;

 private:
  task<Result<json::object>> ask(std::string url, curl::Request request) const;
  task<Result<json::object>> discover() const;
  task<Result<json::object>> claims_for(Flow flow, std::string code, std::string& refresh_token) const;
  Failure provider_failure(const Error& error) const;

  const Settings settings_;
  iam::api::WebFetch& web_;
  iam::api::IdentityProviders& providers_;
};

}  // namespace gabion::gateway::console
