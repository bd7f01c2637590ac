#include "gateway/s3/web/cross_origin.h"

#include <algorithm>

#include "common/log.h"
#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/addressing.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/web/cors.h"

namespace gabion::gateway::s3 {
namespace {

constexpr ErrorCode kBadRequest{"BadRequest", 400, "Insufficient information. Origin request header needed."};
// The same for a bucket that there is not, has no rules, or none that allows this: whoever asks may be anybody.
constexpr ErrorCode kAccessForbidden{"AccessForbidden", 403,
    "CORSResponse: This CORS request is not allowed. This is usually because the evalution of Origin, request method / "
    "Access-Control-Request-Method or Access-Control-Request-Headers are not whitelisted by the resource's CORS spec."};

using CorsRulesPtr = std::shared_ptr<const CorsRules>;

CorsRulesPtr read_rules(std::string_view text) {
  const auto document = XmlDocument::parse(std::string(text), "CORSConfiguration");
  auto rules = document ? parse_cors(*document) : S3Result<CorsRules>(document.error());
  if (rules) return std::make_shared<const CorsRules>(*std::move(rules));
  LOG(warn, "s3", "the CORS rules of a bucket cannot be read, so they allow nothing", field("error", rules.error().message));
  return std::make_shared<const CorsRules>();
}

// The rule names the request's own origin, because browsers reject a wildcard for requests with credentials.
CorsRulesPtr server_cors_rules(const Service& service, const Request& request) {
  std::vector<std::string> origins = service.options.cors_origins.get();
  if (origins.empty()) return nullptr;
  auto rules = std::make_shared<CorsRules>(1);
  CorsRule& rule = rules->front();
  rule.origins = std::move(origins);
  rule.methods = {"GET", "HEAD", "PUT", "POST", "DELETE"};
  rule.headers = {"*"};
  rule.exposed = {"Accept-Ranges", "Content-Disposition", "Content-Encoding", "Content-Range", "Date", "ETag", "Location", "*"};
  const std::string_view origin = request.head.get("origin");
  if (find_rule(*rules, {origin, "GET"}) == nullptr) return nullptr;
  rule.origins = {std::string(origin)};
  return rules;
}

// The bucket's rules, or the server's if it has none. nullptr: there are none, or they cannot be read.
task<CorsRulesPtr> find_cors_rules(const Service& service, const Request& request) {
  metadata::Bucket bucket = request.bucket.record;
  if (request.target.bucket.empty()) co_return server_cors_rules(service, request);
  if (bucket.id() == 0) {
    objects::BucketRef named = objects::BucketRef::parse(request.target.bucket);
    if (named.tenant.empty()) named.tenant = request.identity ? request.identity->tenant : claimed_tenant(service, request);
    auto found = co_await service.buckets.peek(request, named);
    if (!found) co_return CorsRulesPtr();
    if (!*found) co_return server_cors_rules(service, request);
    bucket = std::move((*found)->record);
  }
  auto rules = co_await service.buckets.setting(request, bucket, metadata::DOCUMENT_CORS, &read_rules);
  if (!rules) co_return CorsRulesPtr();
  co_return *rules ? *std::move(rules) : server_cors_rules(service, request);
}

std::string join(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) out.append(out.empty() ? "" : ", ").append(word);
  return out;
}

void set_cors_headers(Request& request, const CorsRule& rule, const CrossOriginRequest& asked) {
  http::Exchange& exchange = request.exchange;
  const bool anybody = std::find(rule.origins.begin(), rule.origins.end(), "*") != rule.origins.end();
  exchange.set_header("Access-Control-Allow-Origin", anybody ? "*" : http::sanitize_header_value(asked.origin));
  exchange.set_header("Access-Control-Allow-Methods", join(rule.methods));
  if (!anybody) exchange.set_header("Access-Control-Allow-Credentials", "true");
  if (!asked.headers.empty()) {
    exchange.set_header("Access-Control-Allow-Headers", http::sanitize_header_value(join(asked.headers)));
  }
  if (!rule.exposed.empty()) {
    exchange.set_header("Access-Control-Expose-Headers", http::sanitize_header_value(join(rule.exposed)));
  }
  if (rule.max_age_seconds) exchange.set_header("Access-Control-Max-Age", std::to_string(*rule.max_age_seconds));
  exchange.set_header("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
}

std::vector<std::string> requested_headers(const Request& request) {
  std::vector<std::string> out;
  for (const std::string_view name : split(request.head.get("access-control-request-headers"), ',')) {
    if (!trim(name).empty()) out.push_back(to_lower(trim(name)));
  }
  return out;
}

S3Error forbidden(const Request& request) {
  return S3Error(kAccessForbidden)
      .with("Method", std::string(request.head.get("access-control-request-method")))
      .with("ResourceType", std::string(resource_type(level_of(request.target))));
}

}  // namespace

task<S3Result<>> answer_preflight(const Service& service, Request& request) {
  const CrossOriginRequest asked{request.head.get("origin"), request.head.get("access-control-request-method"),
                                 requested_headers(request)};
  if (asked.origin.empty()) co_return S3Error(kBadRequest);
  if (asked.method.empty()) co_return S3Error(kBadRequest, "Invalid Access-Control-Request-Method: null");
  const CorsRulesPtr rules = co_await find_cors_rules(service, request);
  const CorsRule* const rule = rules ? find_rule(*rules, asked) : nullptr;
  if (!rule) co_return forbidden(request);
  set_cors_headers(request, *rule, asked);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<void> allow_cross_origin(const Service& service, Request& request) {
  const CorsRulesPtr rules = co_await find_cors_rules(service, request);
  if (!rules) co_return;
  // AWS evaluates the Access-Control-Request-* headers also where it is not a preflight request.
  const std::string* method = request.head.find("access-control-request-method");
  const CrossOriginRequest asked{request.head.get("origin"), method ? *method : request.head.method, requested_headers(request)};
  if (const CorsRule* rule = find_rule(*rules, asked)) set_cors_headers(request, *rule, asked);
}

}  // namespace gabion::gateway::s3
