// Api is the core of the Swift API (accounts, containers, objects and /info) as the front sees it. The front (front.h) owns the
// routes on the S3 port. It passes ordinary requests to handle() unchanged, and implements sign-in, TempURL, FormPost, bulk
// operations, static web, CORS with OPTIONS, and domain remapping as subrequests. Each subrequest is an ordinary Swift request,
// so the core authorizes, limits, audits and meters it. Implementations are thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "gateway/http/exchange.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::swift {

// The access that a verified TempURL or FormPost signature gives. Anything outside its scope, such as the target of a symlink or
// a segment in another account, gets 401.
struct Grant {
  iam::IdentityPtr identity;  // a stand-in with full access to the buckets of the account's tenant
  std::string container;      // if not empty, the scope is this container instead of the account
  std::string creator = {};   // the record of who set the key, whose rights also apply; empty: there is none
  std::string key = {};       // that made the signature. A request that has waited continues only if it is still set
};

// User metadata by lower-case name without its prefix: "temp-url-key", "web-index". Secrets are decrypted.
struct StoredSettings {
  using Values = std::map<std::string, std::string, std::less<>>;
  Values account, container;
  Values account_creators, container_creators;  // for Grant::creator, by the name of the key
  bool container_exists = false;
};

class Api : public http::Handler {
 public:
  // Like handle(), but acts as the grant's identity and ignores tokens.
  virtual task<void> handle_granted(http::Exchange& exchange, Grant grant) = 0;
  // Reads without authorization. The names are decoded path segments ("AUTH_acme", "photos"). An unknown or invalid account or
  // container has no settings; an error means that the metadata is unavailable.
  virtual task<Result<StoredSettings>> settings(Context ctx, std::string account, std::string container) = 0;
};

}  // namespace gabion::gateway::swift
