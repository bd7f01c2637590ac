#include "gateway/s3/s3_handler.h"

#include "common/log.h"
#include "gateway/http/localhost.h"
#include "gateway/s3/access.h"
#include "gateway/s3/addressing.h"
#include "gateway/s3/control.h"
#include "gateway/s3/header_rules.h"
#include "gateway/s3/health.h"
#include "gateway/s3/locations.h"
#include "gateway/s3/presigned_exchange.h"
#include "gateway/s3/request_payment.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/web/cross_origin.h"
#include "gateway/s3/web/form_upload.h"
#include "gateway/s3/web/website_pages.h"

namespace gabion::gateway::s3 {
namespace {

// For copies that take longer than SDKs wait for a first byte, which is a minute. The SDK for JavaScript looks for the end of an
// error in the first 3,000 bytes.
constexpr objects::EarlyResponse kSlowCopy{200, "application/xml", R"(<?xml version="1.0" encoding="UTF-8"?>)", 2900,
                                           std::chrono::seconds(20)};

AuthConfig auth_config(const Options& options) {
  AuthConfig out;
  out.region = options.region;
  out.any_region = options.any_region;
  out.max_skew = options.max_skew;
  out.domains = options.domains;
  out.optional_payload_hash = true;
  out.signature_v2 = options.signature_v2;
  return out;
}

S3Error refuse_operation(const Request& request) {
  const Route& route = *request.route;
  const std::string what = route.query.empty() ? std::string(route.name) : "?" + std::string(route.query);
  const std::string message = std::string(route.name).append(" is not supported.");
  return S3Error(kNotImplemented, message).with("Header", what).with("additionalMessage", message);
}

void set_caller(Request& request) {
  Authentication& caller = request.authentication;
  request.set_caller(std::move(caller.identity), caller.access_key, std::move(caller.session_token));
}

}  // namespace

S3Handler::S3Handler(Options options, const objects::Layer& layer, S3Metrics& metrics, Health health)
    : options_(std::move(options)),
      service_{options_, layer, layer.buckets, layer.objects, layer.uploads, layer.credentials(), layer.clock(), layer.rng(),
               std::move(health)},
      auth_(auth_config(options_)),
      metrics_(metrics) {}

S3Result<> S3Handler::locate(Request& request, const std::vector<std::string>& domains) const {
  TRY(request.uri, RequestTarget::parse(request.head.target));
  if (options_.minio_policies) {
    std::erase_if(request.uri.query, [](const QueryParameter& each) { return each.name == "versionId" && each.value.empty(); });
  }
  if (is_control_request(request.head)) {
    TRY(request.target, find_control_target(request.uri.path));
    return {};
  }
  TRY(request.target, find_target(request.uri.path, request.head.get("host"), domains));
  request.drops_leading_slash = options_.drops_leading_slash;
  request.target.key = request.stored_key(std::move(request.target.key));
  return {};
}

S3Result<> S3Handler::identify(Request& request, const AuthConfig& auth, FormUpload* form, PresignedExchange* presigned) const {
  if (form) {
    request.route = &route_of(&post_object);
    TRY(request.authentication, form->authenticate(service_.credentials, auth, service_.clock.wall()));
    set_caller(request);
    return check_headers(request, options_.minio_policies);
  }
  if (!is_known_method(request.head.method)) {
    return S3Error(kMethodNotAllowed)
        .with("Method", request.head.method)
        .with("ResourceType", std::string(resource_type(level_of(request.target))));
  }
  // Web pages send their own token to every host. MinIO takes that for no credentials.
  std::optional<http::RequestHead> without_token;
  if (options_.minio_policies && request.head.get("authorization").starts_with("Bearer ")) {
    without_token.emplace(request.head);
    std::erase_if(without_token->headers, [](const http::Header& each) { return each.name == "authorization"; });
  }
  const http::RequestHead& head = without_token ? *without_token : request.head;
  TRY(request.authentication, authenticate(head, service_.credentials, auth, service_.clock.wall()));
  set_caller(request);
  if (request.identity) request.exchange.set_tenant(request.identity->tenant);
  if (request.authentication.presigned) TRY_OK(presigned->hoist_headers(request.uri, request.authentication));
  const auto route = find_route(request);
  // Who has no credentials hears of nothing but what a policy could open to him.
  if (request.authentication.anonymous && (!route || !(*route)->run)) return S3Error(kAccessDenied);
  TRY(request.route, route);
  if (!request.route->run) return refuse_operation(request);
  return check_headers(request, options_.minio_policies);
}

task<S3Result<>> S3Handler::serve(Request& request, FormUpload* form, PresignedExchange* presigned) {
  if (auto bucket = website_bucket(request.head.get("host"), options_.website_domains)) {
    co_return co_await answer_from_website(service_, request, *std::move(bucket));
  }
  const bool is_probe = is_health_check(request.head, options_.domains);
  if (is_probe && !may_name_object(request.head)) co_return co_await answer_health_check(request, service_);
  if (!service_.credentials.current()) CO_CHECK(co_await service_.layer.catch_up(request.context));
  if (form) {
    CO_CHECK(co_await form->read_fields());
    request.received = service_.clock.now();
  }
  std::unique_ptr<AuthConfig> implied;
  if (http::is_below_localhost(request.head.get("host"))) {
    CO_TRY(const std::string domain, co_await find_implied_domain(service_, request, form ? &form->sent_fields() : nullptr));
    if (!domain.empty()) {
      implied = std::make_unique<AuthConfig>(auth_);
      implied->domains.assign(1, domain);
    }
  }
  const AuthConfig& auth = implied ? *implied : auth_;
  if (form) CO_CHECK(form->take_fields(auth.domains));
  CO_CHECK(locate(request, auth.domains));
  if (request.head.method == "OPTIONS") co_return co_await answer_preflight(service_, request);
  auto admitted = identify(request, auth, form, presigned);
  if (admitted) admitted = co_await admit(service_, request);
  if (is_probe && !admitted && admitted.error().code == &kNoSuchBucket) co_return co_await answer_health_check(request, service_);
  if (request.head.find("origin")) co_await allow_cross_origin(service_, request);
  CO_CHECK(admitted);
  set_payer_header(request);
  if (form) form->set_location(object_location(request));
  co_return co_await request.route->run(service_, request);
}

task<void> S3Handler::handle(http::Exchange& exchange) {
  objects::Envelope envelope(service_.layer, exchange);
  const auto form = FormUpload::is_one(exchange.head()) ? std::make_unique<FormUpload>(envelope.exchange()) : nullptr;
  const auto presigned =
      PresignedExchange::may_be_one(exchange.head()) ? std::make_unique<PresignedExchange>(envelope.exchange()) : nullptr;
  http::Exchange& plain = presigned ? *presigned : envelope.exchange();
  Request request(form ? *form : plain);
  request.early = &kSlowCopy;
  envelope.attach(request);
  auto result = co_await serve(request, form.get(), presigned.get());
  if (!result && form && form->failure()) result = *form->failure();
  if (!result) result = co_await explain_addressing(service_, request, result.error());
  const Duration latency = co_await envelope.finish(result);
  account(request, latency);
}

void S3Handler::account(const Request& request, Duration latency) const {
  const http::Exchange& exchange = request.exchange;
  metrics_.record(request.route, exchange.status(), latency, exchange.bytes_in(), exchange.bytes_out());
  LOG(debug, "s3", "request", field("request_id", exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.access_key), field("method", request.head.method),
      field("operation", request.route ? request.route->name : std::string_view("-")),
      field("bucket", request.target.bucket), field("key", request.target.key), field("status", exchange.status()),
      field("bytes_in", exchange.bytes_in()), field("bytes_out", exchange.bytes_out()),
      field("microseconds", std::chrono::duration_cast<std::chrono::microseconds>(latency).count()));
}

}  // namespace gabion::gateway::s3
