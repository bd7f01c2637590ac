#include "gateway/swift/web/temp_url.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/iam/stand_in.h"
#include "gateway/swift/web/static_web.h"
#include "gateway/swift/web/subrequest.h"

namespace gabion::gateway::swift::front {
namespace {

// With these, the right to write one object would give access to others.
std::string_view reference_header(const http::RequestHead& head) {
  if (head.method == "GET" || head.method == "HEAD") return {};
  for (const std::string_view name : {"X-Object-Manifest", "X-Symlink-Target", "X-Copy-From"}) {
    if (head.find(to_lower(name)) != nullptr) return name;
  }
  return {};
}

// The signature does not cover the query, so none of it reaches the core.
http::RequestHead granted_head(const Request& request) {
  http::RequestHead head = request.head();
  head.target = request.path.encode(request.path.container, request.path.object);
  std::erase_if(head.headers, [](const http::Header& header) {
    return header.name == "x-timestamp" || header.name == "x-open-expired" || header.name == "x-auth-token" ||
           header.name == "x-storage-token";
  });
  return head;
}

bool is_private_metadata(const http::Header& header) {
  const std::string name = to_lower(header.name);
  return name.starts_with("x-object-meta-") && !name.starts_with("x-object-meta-public-");
}

task<Result<void>> serve_if_valid(const Request& request) {
  const http::RequestHead& head = request.head();
  CO_TRY(const TempUrl url, TempUrl::parse(request.query));
  CO_TRY(auto messages, url.messages(head.method, request.path, head.peer, request.services.site.clock.wall() / 1'000'000));
  CO_TRY(Grant grant, co_await verify_signature(request, url.signature, std::move(messages)));
  if (const std::string_view name = reference_header(head); !name.empty()) {
    co_return Error(Errc::invalid, fmt::format("The header '{}' is not allowed in this tempurl", name));
  }
  const bool reads = head.method == "GET" || head.method == "HEAD";
  const auto edit = [&](Reply& reply) {
    std::erase_if(reply.headers, is_private_metadata);
    if (reads && reply.ok()) {
      reply.set("Content-Disposition", url.disposition(request.path.object, reply.get("Content-Disposition")));
      reply.set("Expires", http_date(url.expires * 1'000'000));
    }
    return true;
  };
  Subrequest granted(request.exchange, granted_head(request), edit, Subrequest::body_of(request.exchange));
  const Request inner{request.services, granted, request.path, request.query, request.client_path, std::move(grant)};
  // Index pages and listings reach beyond one object, so they need a signature for a prefix.
  co_await (reads && url.prefix ? serve_static_web(inner, &url) : inner.send(granted));
  co_return Result<void>();
}

}  // namespace

task<Result<Grant>> verify_signature(const Request& request, Signature signature, std::vector<std::string> messages) {
  const Services& services = request.services;
  const Error unavailable(Errc::unavailable, "The keys are temporarily unavailable. Please try again.");
  const Context ctx = services.site.with_deadline(request.exchange.context());
  if (!services.directory.current() && !co_await services.directory.catch_up(ctx)) co_return unavailable;
  const auto settings = co_await request.settings();
  if (!settings) co_return unavailable;
  Grant grant;
  const auto signed_with = [&](const StoredSettings::Values& values, const StoredSettings::Values& creators) {
    for (const std::string_view name : {"temp-url-key", "temp-url-key-2"}) {
      const auto is_signed = [&](const std::string& message) { return signature.signs(message, setting(values, name)); };
      if (std::ranges::none_of(messages, is_signed)) continue;
      grant.creator = setting(creators, name);
      grant.key = setting(values, name);
      return true;
    }
    return false;
  };
  const bool for_account = signed_with(settings->account, settings->account_creators);
  if (for_account || signed_with(settings->container, settings->container_creators)) {
    const std::string tenant = services.authenticator.tenant_of(request.path.account);
    grant.identity = iam::make_stand_in(services.directory, tenant, "tempurl", iam::StandInRights::full);
  }
  if (!grant.identity) co_return Error(Errc::denied, "the signature does not match");
  if (!for_account) grant.container = request.path.container;
  co_return grant;
}

task<void> serve_temp_url(const Request& request) {
  const auto served = co_await serve_if_valid(request);
  if (served) co_return;
  const Error& error = served.error();
  Responder responder = request.responder("TempURL");
  co_await responder.refuse(status_of(error.code),
                            error.code == Errc::denied ? "401 Unauthorized: Temp URL invalid: " + error.message : error.message);
}

}  // namespace gabion::gateway::swift::front
