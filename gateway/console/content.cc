#include "gateway/console/content.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/uri.h"
#include "gateway/console/inert_exchange.h"
#include "gateway/console/sandboxed_exchange.h"
#include "gateway/http/localhost.h"
#include "gateway/links/names.h"
#include "gateway/links/tokens.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kOriginParameter = http::kConsoleOriginParameter;
constexpr std::string_view kProbePath = "/_s/";  // no link has it
constexpr std::size_t kUrlsMax = 200;
constexpr std::int64_t kUrlSeconds = 900, kUrlSecondsMax = 43'200;

Failure bad_url_request(std::string message) { return {s3::kInvalidArgument, std::move(message)}; }

std::string parameter(std::string_view name, std::string_view value) {
  return fmt::format("&{}={}", percent_encode(name, Slash::encode), percent_encode(value, Slash::encode));
}

// A browser resolves "." and ".." between slashes, but not between encoded ones.
std::string object_path(std::string_view bucket, std::string_view key) {
  const std::string path = fmt::format("{}/{}", bucket, key);
  const bool has_dots = std::ranges::any_of(split(path, '/'), [](std::string_view part) { return part == "." || part == ".."; });
  return "/" + percent_encode(path, has_dots ? Slash::encode : Slash::keep);
}

Outcome<std::string> given_query(const json::object& request) {
  const json::value* const query = request.if_contains("query");
  if (query == nullptr) return std::string();
  if (!query->is_object()) return bad_url_request("'query' must be an object.");
  std::string out;
  for (const auto& member : query->get_object()) {
    const std::string_view name = member.key();
    if (name.starts_with("response-") || name.starts_with("X-Amz-")) {
      return bad_url_request(fmt::format("The server sets the parameter '{}'.", name));
    }
    const json::value& value = member.value();
    out += parameter(name, value.is_string() ? std::string(value.get_string()) : json::serialize(value));
  }
  return out;
}

// The server chooses the type by the name, as for share links. The stored type is the uploader's choice.
std::string presentation(const json::object& request, std::string_view key, bool is_preview) {
  std::string name = text_in(request, "name");
  if (name.empty()) name = key.substr(key.rfind('/') + 1);
  const std::string_view type = is_preview ? links::preview_type(name) : std::string_view();
  return parameter("response-content-type", type.empty() ? "application/octet-stream" : type) +
         parameter("response-content-disposition", links::content_disposition(name, !type.empty()));
}

Outcome<http::RequestHead> content_request(const json::object& request, std::string_view origin) {
  const std::string action = text_in(request, "action"), bucket = text_in(request, "bucket"), key = text_in(request, "key");
  const std::string origin_query = fmt::format("?{}={}", kOriginParameter, percent_encode(origin, Slash::encode));
  http::RequestHead head;
  head.method = action == "upload" ? "PUT" : "GET";
  if (action == "probe") {
    head.target = std::string(kProbePath) + origin_query;
    return head;
  }
  const bool is_read = action == "download" || action == "preview";
  const bool is_of_disk = action == "zip" || action == "pdf";
  if (!is_read && !is_of_disk && action != "upload")
    return bad_url_request("'action' is download, preview, upload, zip, pdf or probe.");
  if (bucket.empty() || bucket.front() == '.' || bucket.find('/') != std::string::npos)
    return bad_url_request("'bucket' must name a bucket.");
  if (key.empty() && !is_of_disk) return bad_url_request("'key' is required.");
  TRY(const std::string query, given_query(request));
  head.target =
      is_of_disk ? fmt::format("/_disk/v1/{}/{}", percent_encode(bucket, Slash::encode), action) : object_path(bucket, key);
  head.target += origin_query + query;
  if (is_read) head.target += presentation(request, key, action == "preview");
  return head;
}

Outcome<std::uint64_t> lifetime_in(const json::object& request) {
  const json::value* const given = request.if_contains("seconds");
  const std::int64_t seconds = given == nullptr ? kUrlSeconds : given->is_int64() ? given->get_int64() : 0;
  if (seconds < 1 || seconds > kUrlSecondsMax) return bad_url_request(fmt::format("'seconds' is 1 to {}.", kUrlSecondsMax));
  return static_cast<std::uint64_t>(seconds);
}

}  // namespace

Outcome<json::object> presign_all(const json::object& body, const Signer& signer, const S3Location::Found& location,
                                  std::string_view origin) {
  const json::value* const requests = body.if_contains("requests");
  if (requests == nullptr || !requests->is_array() || requests->get_array().size() > kUrlsMax) {
    return bad_url_request(fmt::format("'requests' must be a list of at most {} objects.", kUrlsMax));
  }
  const http::Address& s3_port = location.guess && flag_in(body, "at_guess") ? *location.guess : location.content;
  json::object out;
  json::array& urls = out["urls"].emplace_array();
  for (const json::value& request : requests->get_array()) {
    if (!request.is_object()) return bad_url_request("Each request must be an object.");
    TRY(http::RequestHead head, content_request(request.get_object(), origin));
    TRY(const std::uint64_t seconds, lifetime_in(request.get_object()));
    head.headers.push_back({"host", s3_port.authority});
    TRY_OK(signer.presign(head, seconds));
    urls.emplace_back(fmt::format("{}://{}{}", s3_port.scheme, s3_port.authority, head.target));
  }
  return out;
}

bool is_for_console_at_own_host(const http::RequestHead& head) {
  if (!head.query().starts_with(kOriginParameter) || head.path() == kProbePath) return false;
  const auto target = s3::RequestTarget::parse(head.target);
  const s3::QueryParameter* const origin = target ? target->find(kOriginParameter) : nullptr;
  return origin != nullptr && origin->value.ends_with(fmt::format("://{}", head.get("host")));
}

ContentFront::ContentFront(http::Handler& next, iam::api::Sessions& sessions, std::string region, Clock& clock)
    : next_(next), sessions_(sessions), clock_(clock) {
  auth_.region = std::move(region);
  auth_.signature_v2 = false;
}

task<void> ContentFront::handle(http::Exchange& exchange) {
  return exchange.head().query().starts_with(kOriginParameter) ? serve(exchange, false) : next_.handle(exchange);
}

// A probe is left out: the guess is wrong if it leads here.
bool ContentFront::is_for_console_port(const http::RequestHead& head) {
  return head.path() != kProbePath && (head.target.starts_with(links::kLinkPrefix) || head.query().starts_with(kOriginParameter));
}

task<void> ContentFront::handle_on_console_port(http::Exchange& exchange) {
  SandboxedExchange sandboxed(exchange);
  const bool is_link = exchange.head().target.starts_with(links::kLinkPrefix);
  co_await (is_link ? next_.handle(sandboxed) : serve(sandboxed, true));
}

std::string ContentFront::signed_origin(const http::RequestHead& head) const {
  const auto target = s3::RequestTarget::parse(head.target);
  const s3::QueryParameter* const origin = target ? target->find(kOriginParameter) : nullptr;
  const s3::QueryParameter* const token = target ? target->find("X-Amz-Security-Token") : nullptr;
  if (origin == nullptr || token == nullptr) return {};
  const auto caller = s3::authenticate(head, sessions_, auth_, clock_.wall());
  const auto session = caller ? sessions_.find(caller->access_key, token->value) : std::nullopt;
  return session && session->signed_in ? origin->value : std::string();
}

task<void> ContentFront::serve(http::Exchange& exchange, bool needs_session) {
  if (!sessions_.current()) co_await sessions_.catch_up(exchange.context());  // if it fails, the next handler refuses
  http::RequestHead intended = exchange.head();
  const bool is_preflight = intended.method == "OPTIONS";
  if (is_preflight) intended.method = intended.get("access-control-request-method");
  const std::string origin = signed_origin(intended);
  InertExchange::protect(exchange, "private, no-cache");
  if (!origin.empty()) {
    exchange.set_header("Access-Control-Allow-Origin", http::sanitize_header_value(origin));
    exchange.set_header(is_preflight ? "Access-Control-Allow-Headers" : "Access-Control-Expose-Headers", "*");
  }
  if (is_preflight && !origin.empty()) {
    exchange.set_header("Access-Control-Allow-Methods", intended.method);
    co_await exchange.respond(204, {});
    co_return;
  }
  if (!origin.empty() && intended.path() == kProbePath) {
    co_await exchange.respond(200, "gabion");
    co_return;
  }
  if (origin.empty() && needs_session) {
    exchange.set_header("Content-Type", "application/xml");
    co_await exchange.respond(403,
                              "<Error><Code>AccessDenied</Code><Message>The URL or its session has expired.</Message></Error>");
    co_return;
  }
  InertExchange inert(exchange);
  co_await next_.handle(inert);
}

}  // namespace gabion::gateway::console
