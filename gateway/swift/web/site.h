// Site holds the settings and services that all parts of the front share. Immutable once the server runs.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "gateway/audit/trail.h"
#include "gateway/http/exchange.h"
#include "gateway/swift/web/cname_lookup.h"

namespace gabion::gateway::swift::front {

struct Site {
  explicit Site(Clock& site_clock) : clock(site_clock) {}

  // "https://s3.example.com": `url`, or else where the client sent this request.
  std::string base_url(const http::RequestHead& head) const;
  // For a request to a remapped host, where whole paths of the API are served: `url`, or else the host's domain.
  std::string unmapped_url(const http::RequestHead& head) const;
  // The encoded path that a host below one of `domains` stands for: "/v1/AUTH_acme/photos" for photos.acme.DOMAIN, and
  // "/v1/AUTH_acme" for acme.DOMAIN. The account may also be written AUTH_acme or auth-acme.
  std::optional<std::string> remap_name(std::string_view host) const;
  // The same, also for a host that `cnames` knows as an alias of such a name.
  std::optional<std::string> remap(std::string_view host) const;
  // Bounds a metadata read of the front's own.
  Context with_deadline(Context ctx) const;

  Clock& clock;
  audit::Trail* audit = nullptr;  // nullptr: there is no audit log
  CnameLookup* cnames = nullptr;  // nullptr: aliases are not looked up
  std::string url;                // without a final slash; may be empty
  std::string region;
  std::vector<std::string> domains;
  std::function<bool(std::string_view host)> names_bucket = [](std::string_view) { return false; };  // for S3 or a website
  std::function<bool()> ready = [] { return true; };
};

}  // namespace gabion::gateway::swift::front
