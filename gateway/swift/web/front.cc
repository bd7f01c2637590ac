#include "gateway/swift/web/front.h"

#include "gateway/http/form_reader.h"
#include "gateway/http/localhost.h"
#include "gateway/swift/auth/tokens.h"
#include "gateway/swift/bulk/bulk.h"
#include "gateway/swift/web/cors.h"
#include "gateway/swift/web/form_post.h"
#include "gateway/swift/web/static_web.h"
#include "gateway/swift/web/temp_url.h"

namespace gabion::gateway::swift::front {
namespace {

// Swift's default allows every domain. Here CORS is the only way to allow one.
constexpr std::string_view kCrossDomainPolicy =
    "<?xml version=\"1.0\"?>\n"
    "<!DOCTYPE cross-domain-policy SYSTEM \"http://www.adobe.com/xml/dtds/cross-domain-policy.dtd\" >\n"
    "<cross-domain-policy>\n<site-control permitted-cross-domain-policies=\"none\" />\n</cross-domain-policy>";

bool only_reads(const http::RequestHead& head) { return head.method == "GET" || head.method == "HEAD"; }

bool is_fixed_page(const http::RequestHead& head) {
  return only_reads(head) && (head.path() == "/healthcheck" || head.path() == "/crossdomain.xml");
}

bool is_signed_for_s3(const http::RequestHead& head) {
  return head.find("authorization") != nullptr || head.query().find("Signature=") != std::string_view::npos;
}

// The common case, which needs no parsing here.
bool is_plain(const http::RequestHead& head) {
  return head.query().empty() && head.method != "POST" && head.method != "OPTIONS" && !token_of(head).empty() &&
         head.find("origin") == nullptr && head.find("x-web-mode") == nullptr;
}

task<void> dispatch(const Request& request) {
  const http::RequestHead& head = request.head();
  if (TempUrl::is_one(request.query)) return serve_temp_url(request);
  if ((head.method == "POST" || head.method == "DELETE") && request.query.has("bulk-delete")) return serve_bulk_delete(request);
  if (head.method == "PUT" && request.query.has("extract-archive")) return serve_extraction(request);
  if (auto boundary = head.method == "POST" ? http::form_boundary(head.get("content-type")) : std::nullopt) {
    return serve_form_post(request, *std::move(boundary));
  }
  if (only_reads(head) && !request.path.container.empty() && (token_of(head).empty() || is_true(head.get("x-web-mode")))) {
    return serve_static_web(request, nullptr);
  }
  return request.send(request.exchange);
}

}  // namespace

bool may_be_s3_key(const http::RequestHead& head) { return http::is_below_localhost(head.get("host")) && is_signed_for_s3(head); }

bool Front::needs_cname_lookup(const http::RequestHead& head) const {
  const Site& site = services_.site;
  if (site.cnames == nullptr || is_signed_for_s3(head)) return false;
  const std::string_view host = head.get("host");
  return !site.remap_name(host) && !site.names_bucket(host) && site.cnames->needs_lookup(host);
}

http::Route::Match Front::match(const http::RequestHead& head) const {
  return needs_cname_lookup(head) ? Match::undecided : match_known_host(head);
}

// "v1" is too short for a bucket name. "info", "healthcheck" and "crossdomain.xml" are legal ones.
http::Route::Match Front::match_known_host(const http::RequestHead& head) const {
  const Site& site = services_.site;
  if (!site.domains.empty()) {
    const std::string_view host = head.get("host");
    if (is_signed_for_s3(head) ? site.remap_name(host) : site.remap(host)) return Match::yes;
  }
  if (may_be_s3_key(head)) return Match::no;
  const std::string_view path = head.path();
  Match match = Match::no;
  if (path.starts_with("/v1/") || path == "/v1" || (token_of(head).starts_with(kTokenPrefix) && !is_signed_for_s3(head))) {
    match = Match::yes;
  } else if ((is_fixed_page(head) || (path == "/info" && (only_reads(head) || head.method == "OPTIONS"))) &&
             !is_signed_for_s3(head)) {
    match = Match::undecided;
  }
  return match == Match::no || site.names_bucket(head.get("host")) ? Match::no : match;
}

task<bool> Front::decide(const http::Exchange& exchange) {
  const Site& site = services_.site;
  const http::RequestHead& head = exchange.head();
  if (needs_cname_lookup(head)) {
    const CnameLookup::IsTarget is_target = [&site](std::string_view host) { return site.remap_name(host).has_value(); };
    co_await site.cnames->look_up(std::string(head.get("host")), is_target);
  }
  if (const Match match = match_known_host(head); match != Match::undecided) co_return match == Match::yes;
  // When in doubt, S3 reports the outage: a page of Swift's must not pass for the listing of a bucket.
  if (!site.ready()) co_return head.path() == "/healthcheck";
  const auto settings = co_await services_.api.settings(site.with_deadline(exchange.context()),
                                                        std::string(kAccountPrefix).append(iam::kDefaultTenant),
                                                        std::string(head.path().substr(1)));
  co_return settings && !settings->container_exists;
}

task<void> Front::handle(http::Exchange& exchange) {
  const http::RequestHead& head = exchange.head();
  if (auto root = services_.site.remap(head.get("host"))) return serve_remapped(exchange, *std::move(root));
  if (is_fixed_page(head)) return serve_fixed_page(exchange);
  return is_plain(head) ? services_.api.handle(exchange) : serve(exchange, head.path());
}

task<void> Front::serve_fixed_page(http::Exchange& exchange) {
  Responder responder(services_.site, exchange, "");
  if (exchange.head().path() == "/crossdomain.xml") {
    co_return co_await responder.respond(200, "application/xml", std::string(kCrossDomainPolicy));
  }
  const bool ready = services_.site.ready();
  exchange.set_header("Cache-Control", "no-store");
  co_await responder.respond(ready ? 200 : 503, "text/plain", ready ? "OK" : "NOT READY");
}

task<void> Front::serve_remapped(http::Exchange& exchange, std::string root) {
  http::RequestHead head = exchange.head();
  head.target.insert(0, root);
  const auto unmap = [&](Reply& reply) {
    for (const std::string_view name : {"Location", "Content-Location"}) {
      const std::string_view location = reply.get(name);
      if (location.starts_with(root + "/") && !location.starts_with(root + "//")) {
        reply.set(name, std::string(location.substr(root.size())));
      } else if (location.starts_with(std::string("/v1/").append(kAccountPrefix))) {
        // At this host, the path would name an object below the root.
        reply.set(name, services_.site.unmapped_url(exchange.head()).append(location));
      }
    }
    return true;
  };
  Subrequest remapped(exchange, std::move(head), unmap, Subrequest::body_of(exchange));
  co_await serve(remapped, exchange.head().path());
}

task<void> Front::serve(http::Exchange& exchange, std::string_view client_path) {
  const http::RequestHead& head = exchange.head();
  const auto path = Path::parse(head.path());
  if (!path) co_return co_await services_.api.handle(exchange);
  const Query query(head.query());
  const Request request{services_, exchange, *path, query, client_path, std::nullopt};
  if (head.method == "OPTIONS") co_return co_await serve_options(request);
  const std::string_view origin = head.get("origin");
  if (origin.empty() || path->container.empty()) co_return co_await dispatch(request);

  const auto settings = co_await request.settings();
  const auto add_cors = [&](Reply& reply) {
    if (settings) allow_origin(reply, settings->container, origin);
    return true;
  };
  Subrequest cross_origin(exchange, head, add_cors, Subrequest::body_of(exchange));
  const Request inner{services_, cross_origin, *path, query, client_path, std::nullopt};
  co_await dispatch(inner);
}

}  // namespace gabion::gateway::swift::front
