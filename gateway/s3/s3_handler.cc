#include "gateway/s3/s3_handler.h"

#include "common/log.h"
#include "gateway/s3/access.h"
#include "gateway/s3/audited_exchange.h"
#include "gateway/s3/charged.h"
#include "gateway/s3/header_rules.h"
#include "gateway/s3/health.h"
#include "gateway/s3/held_exchange.h"
#include "gateway/s3/limited_exchange.h"
#include "gateway/s3/limits.h"
#include "gateway/s3/request_payment.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/slow_exchange.h"
#include "gateway/s3/timed_exchange.h"
#include "gateway/s3/web/cross_origin.h"
#include "gateway/s3/web/form_upload.h"
#include "gateway/s3/web/website_pages.h"

namespace gabion::gateway::s3 {
namespace {

AuthConfig auth_config(const Options& options) {
  AuthConfig out;
  out.region = options.region;
  out.max_skew = options.max_skew;
  out.domains = options.domains;
  out.signature_v2 = options.signature_v2;
  return out;
}

S3Error refuse_operation(const Request& request) {
  const Route& route = *request.route;
  const std::string what = route.query.empty() ? std::string(route.name) : "?" + std::string(route.query);
  return S3Error(kNotImplemented)
      .with("Header", what)
      .with("additionalMessage", std::string(route.name).append(" is not supported."));
}

}  // namespace

S3Handler::S3Handler(Options options, metadata::Metadata& metadata, data::DataStore& data,
                     CredentialSource& credentials, Clock& clock, Rng& rng,
                     std::function<Md5Lanes*()> md5_lanes, std::function<bool()> ready, S3Metrics& metrics,
                     Companions companions)
    : options_(std::move(options)),
      documents_(metadata),
      service_{options_, metadata, data, credentials, documents_, clock, rng, std::move(md5_lanes), std::move(ready),
               std::move(companions.second_factor), std::move(companions.failure)},
      auth_(auth_config(options_)),
      metrics_(metrics),
      audit_(companions.audit),
      meter_(companions.meter),
      limiter_(companions.limiter),
      access_log_(companions.access_log),
      settle_usage_(std::move(companions.settle_usage)) {}

S3Result<> S3Handler::locate(Request& request) const {
  request.version_ids = options_.version_ids;
  TRY(request.uri, RequestTarget::parse(request.head.target));
  TRY(request.target, find_target(request.uri.path, request.head.get("host"), options_.domains));
  return {};
}

S3Result<> S3Handler::identify(Request& request, FormUpload* form) const {
  if (form) {
    request.route = &route_of(&post_object);
    TRY(request.authentication, form->authenticate(service_.credentials, auth_, service_.clock.wall()));
    return check_headers(request);
  }
  if (request.service) {
    TRY(request.route, find_route(request));
    return check_headers(request);
  }
  if (!is_known_method(request.head.method)) {
    return S3Error(kMethodNotAllowed)
        .with("Method", request.head.method)
        .with("ResourceType", std::string(resource_type(level_of(request.target))));
  }
  TRY(request.authentication, authenticate(request.head, service_.credentials, auth_, service_.clock.wall()));
  if (!request.authentication.anonymous) request.exchange.set_tenant(request.authentication.identity->tenant);
  request.hoist_headers();
  const auto route = find_route(request);
  // Who has no credentials hears of nothing but what a policy could open to him.
  if (request.authentication.anonymous && (!route || !(*route)->run)) return S3Error(kAccessDenied);
  TRY(request.route, route);
  if (!request.route->run) return refuse_operation(request);
  return check_headers(request);
}

task<S3Result<>> S3Handler::serve(Request& request, FormUpload* form) {
  if (auto bucket = website_bucket(request.head.get("host"), options_.website_domains)) {
    co_return co_await answer_from_website(service_, request, *std::move(bucket));
  }
  if (is_health_check(request.head, options_.domains)) {
    co_await answer_health_check(request, service_);
    co_return S3Result<>();
  }
  if (!service_.credentials.current() && !co_await service_.credentials.catch_up(request.context)) {
    co_return S3Error(kServiceUnavailable, "Account data is temporarily unavailable. Please try again.");
  }
  if (form) {
    CO_CHECK(co_await form->open(options_.domains));
    request.received = service_.clock.now();
  }
  CO_CHECK(locate(request));
  if (request.head.method == "OPTIONS") co_return co_await answer_preflight(service_, request);
  auto admitted = identify(request, form);
  if (admitted) admitted = co_await admit(service_, request);
  if (request.head.find("origin")) co_await allow_cross_origin(service_, request);
  CO_CHECK(admitted);
  set_payer_header(request);
  CO_CHECK(check_audit(audit_, request));
  CO_CHECK(co_await begin_within_limits(request));
  co_return co_await request.route->run(service_, request);
}

task<void> S3Handler::handle(http::Exchange& exchange) { co_await answer(exchange, std::nullopt); }

task<S3Result<>> S3Handler::deliver(Context ctx, Delivery delivery) {
  ServiceCaller sender = delivery.sender;
  DeliveryExchange exchange(ctx, std::move(delivery), service_.rng);
  co_return co_await answer(exchange, std::move(sender));
}

task<S3Result<>> S3Handler::answer(http::Exchange& exchange, std::optional<ServiceCaller> service) {
  const TimePoint start = service_.clock.now();
  const WallMicros began = service_.clock.wall();
  limits::Permit permit(limiter_);
  LimitedExchange limited(exchange, permit);
  TimedExchange timed(limited, service_.clock);
  const auto held = settle_usage_ ? std::make_unique<HeldExchange>(timed) : nullptr;
  SlowExchange slow(held ? static_cast<http::Exchange&>(*held) : timed, service_.clock, start);
  AuditedExchange audited(slow, audit_);
  const auto form = FormUpload::is_one(exchange.head()) ? std::make_unique<FormUpload>(audited) : nullptr;
  Request request(form ? static_cast<http::Exchange&>(*form) : audited);
  request.received = start;
  request.permit = &permit;
  request.slow = &slow;
  request.service = std::move(service);
  audited.follow(request);
  auto result = co_await serve(request, form.get());
  if (!result && form && form->failure()) result = *form->failure();
  if (!result && !slow.responded()) {
    permit.rest();
    if (result.error().code->status == 403) co_await hold_refusal(service_, request);
    co_await respond_error(request, result.error());
  }
  const bool charged = meter_ != nullptr && count_charged(request, *meter_);
  if (held) {
    permit.rest();
    // A server that fails, or sheds load, says so at once.
    if (charged && slow.status() < 500) co_await settle_usage_();
    co_await held->release();
  }
  audited.finish(result);
  const Duration latency = service_.clock.now() - start;
  account(request, latency);
  if (access_log_ != nullptr) log_access(*access_log_, request, result, {began, latency, timed.turnaround()});
  co_return result;
}

void S3Handler::account(const Request& request, Duration latency) const {
  const http::Exchange& exchange = request.exchange;
  metrics_.record(request.route, exchange.status(), latency, exchange.bytes_in(), exchange.bytes_out());
  LOG(debug, "s3", "request", field("request_id", exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.authentication.access_key), field("method", request.head.method),
      field("operation", request.route ? request.route->name : std::string_view("-")),
      field("bucket", request.target.bucket), field("key", request.target.key), field("status", exchange.status()),
      field("bytes_in", exchange.bytes_in()), field("bytes_out", exchange.bytes_out()),
      field("microseconds", std::chrono::duration_cast<std::chrono::microseconds>(latency).count()));
}

}  // namespace gabion::gateway::s3
