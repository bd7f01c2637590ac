#include "gateway/swift/web/cors.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

// The value of Access-Control-Allow-Origin; empty if the origin is not allowed.
std::string_view allowed_origin(const StoredSettings::Values& container, std::string_view origin) {
  const std::string_view allowed = setting(container, "access-control-allow-origin");
  if (allowed == "*") return allowed;
  const auto matches = [&](std::string_view item) { return item == origin || item == "*"; };
  return std::ranges::any_of(split(allowed, ' '), matches) ? origin : std::string_view();
}

}  // namespace

task<void> serve_options(const Request& request) {
  http::Exchange& exchange = request.exchange;
  const std::string_view methods =
      request.path.object.empty() ? "HEAD, GET, PUT, POST, DELETE, OPTIONS" : "HEAD, GET, PUT, POST, DELETE, OPTIONS, COPY";
  const std::string_view origin = request.head().get("origin");
  Responder responder = request.responder("Options");
  exchange.set_header("Allow", methods);
  if (origin.empty() || request.path.container.empty()) co_return co_await responder.respond(200, kHtmlText, "");

  const auto settings = co_await request.settings();
  if (!settings)
    co_return co_await responder.refuse(503, "The container's settings are temporarily unavailable. Please try again.");
  const std::string_view allowed = allowed_origin(settings->container, origin);
  const std::string_view method = request.head().get("access-control-request-method");
  if (allowed.empty() || std::ranges::none_of(split(methods, ','), [&](std::string_view item) { return trim(item) == method; })) {
    co_return co_await responder.refuse(401, "The container does not allow this origin and method.");
  }
  exchange.set_header("Access-Control-Allow-Origin", allowed);
  exchange.set_header("Access-Control-Allow-Methods", methods);
  if (const std::string_view age = setting(settings->container, "access-control-max-age"); !age.empty()) {
    exchange.set_header("Access-Control-Max-Age", age);
  }
  if (const std::string_view headers = request.head().get("access-control-request-headers"); !headers.empty()) {
    exchange.set_header("Access-Control-Allow-Headers", headers);
  }
  exchange.set_header("Vary", "Origin, Access-Control-Request-Headers");
  co_await responder.respond(200, kHtmlText, "");
}

void allow_origin(Reply& reply, const StoredSettings::Values& container, std::string_view origin) {
  const std::string_view allowed = allowed_origin(container, origin);
  if (allowed.empty()) return;
  std::string exposed =
      "cache-control, content-language, content-type, expires, last-modified, pragma, etag, x-timestamp, x-trans-id, "
      "x-openstack-request-id";
  for (const http::Header& header : reply.headers) {
    const std::string name = to_lower(header.name);
    if (name.starts_with("x-container-meta-") || name.starts_with("x-object-meta-")) exposed.append(", ").append(name);
  }
  for (const std::string_view name : split(setting(container, "access-control-expose-headers"), ' ')) {
    if (!name.empty()) exposed.append(", ").append(to_lower(name));
  }
  reply.set("Access-Control-Expose-Headers", std::move(exposed));
  reply.set("Access-Control-Allow-Origin", std::string(allowed));
  if (allowed != "*") reply.headers.push_back({"Vary", "Origin"});
}

}  // namespace gabion::gateway::swift::front
