#include "gateway/s3/web/website_pages.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/aws/uri.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/access.h"
#include "gateway/s3/object_headers.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/web/cross_origin.h"
#include "gateway/s3/web/website.h"

namespace gabion::gateway::s3 {
namespace {

constexpr ErrorCode kNoWebsitePage{"NoSuchWebsiteConfiguration", 404,
                                   "The specified bucket does not have a website configuration"};
using WebsitePtr = std::shared_ptr<const Website>;

WebsitePtr read_website(std::string_view text) {
  const auto document = XmlDocument::parse(std::string(text), "WebsiteConfiguration");
  auto website = document ? parse_website(*document) : S3Result<Website>(document.error());
  if (website) return std::make_shared<const Website>(*std::move(website));
  LOG(warn, "s3", "the website configuration of a bucket cannot be read", field("error", website.error().message));
  Website plain;
  plain.index = "index.html";
  return std::make_shared<const Website>(std::move(plain));
}

// Whether the bucket exists without one is nobody's business.
task<S3Result<WebsitePtr>> find_website(const Service& service, Request& request) {
  const auto named = objects::BucketRef::parse(request.target.bucket);
  CO_TRY(auto bucket, co_await service.buckets.peek(request, named));
  if (!bucket) co_return S3Error(kNoWebsitePage).with("BucketName", named.name);
  request.bucket = *std::move(bucket);
  auto website = co_await service.buckets.setting(request, request.bucket.record, metadata::DOCUMENT_WEBSITE, &read_website);
  if (!website) co_return failure(request, website.error());
  if (!*website) co_return S3Error(kNoWebsitePage).with("BucketName", named.name);
  co_return *std::move(website);
}

std::string_view protocol_of(const Request& request) { return request.head.encrypted ? "https" : "http"; }

task<S3Result<>> redirect(Request& request, int status, std::string address) {
  request.exchange.set_header("Location", http::sanitize_header_value(address));
  co_await request.exchange.respond(status, {});
  co_return S3Result<>();
}

task<S3Result<>> redirect(Request& request, const Redirect& to, std::string_view key, std::string_view prefix) {
  return redirect(request, to.status, location(to, key, prefix, protocol_of(request), request.head.get("host")));
}

// The version that the target names, for who may read it.
task<S3Result<metadata::Version>> find_page(const Service& service, Request& request) {
  CO_CHECK(check_key(request.target.key));
  CO_TRY(request.route, find_route(request));
  CO_CHECK(co_await admit(service, request));
  objects::ReadOptions options;
  options.with_content = false;
  const objects::ObjectRef page(request.target.key);
  CO_TRY(auto object, co_await service.objects.inspect(request, "s3:GetObject", page, options));
  co_return std::move(object.version);
}

task<S3Result<>> send_page(const Service& service, Request& request) {
  CO_TRY(const metadata::Version version, co_await find_page(service, request));
  if (const std::string* address = redirect_location(version)) co_return co_await redirect(request, 301, *address);
  co_return co_await request.route->run(service, request);
}

// Sends another object with the status of an error, and always the whole of it. A redirect keeps its own status.
class ErrorPage final : public http::RelayedExchange {
 public:
  ErrorPage(http::Exchange& inner, int status) : RelayedExchange(inner), status_(status), head_(inner.head()) {
    std::erase_if(head_.headers,
                  [](const http::Header& header) { return header.name == "range" || header.name.starts_with("if-"); });
  }
  const http::RequestHead& head() const override { return head_; }
  edge::EdgeExchange* edge_cache() override { return nullptr; }
  task<Result<void>> begin(int, std::uint64_t content_length) override { return inner_.begin(status_, content_length); }

 private:
  const int status_;
  http::RequestHead head_;
};

void append_error_items(std::string& body, const S3Error& error) {
  body.append("<li>Code: ").append(error.code->name).append("</li>\n<li>Message: ");
  append_xml_text(body, error.message);
  for (const auto& [name, value] : error.details) {
    body.append("</li>\n<li>").append(name).append(": ");
    append_xml_text(body, value);
  }
  body.append("</li>\n");
}

// `of_document` is why the website's error document could not be sent, if it has one.
task<void> respond_html(Request& request, const S3Error& error, std::optional<S3Error> of_document = std::nullopt) {
  const std::string title = fmt::format("{} {}", error.code->status, http::reason_phrase(error.code->status));
  std::string body = fmt::format("<html>\n<head><title>{0}</title></head>\n<body>\n<h1>{0}</h1>\n<ul>\n", title);
  append_error_items(body, error);
  body += fmt::format("<li>RequestId: {}</li>\n<li>HostId: {}</li>\n</ul>\n", request.exchange.request_id(),
                      request.exchange.host_id());
  if (of_document) {
    body.append("<h3>An Error Occurred While Attempting to Retrieve a Custom Error Document</h3>\n<ul>\n");
    append_error_items(body, *of_document);
    body.append("</ul>\n");
  }
  body.append("<hr/>\n</body>\n</html>\n");
  request.exchange.set_header("Content-Type", "text/html; charset=utf-8");
  if (error.code->status == 503) request.exchange.set_header("Retry-After", "1");
  request.exchange.set_header("x-amz-error-code", error.code->name);
  request.exchange.set_header("x-amz-error-message", http::sanitize_header_value(error.message));
  co_await request.exchange.respond(error.code->status, std::move(body));
}

// Whether a key without a '/' at its end is a folder with a page in it.
task<bool> is_folder(const Service& service, Request& request, std::string index) {
  request.target.key.append("/").append(index);
  co_return (co_await find_page(service, request)).has_value();
}

// What is answered in place of the page that cannot be sent.
task<S3Result<>> answer_failure(const Service& service, Request& request, WebsitePtr website, std::string key, S3Error error) {
  const int status = error.code->status;
  const bool absent = status == 404 || status == 403;
  if (absent && !key.empty() && !key.ends_with('/') && co_await is_folder(service, request, website->index)) {
    co_return co_await redirect(request, 302, "/" + percent_encode(key, Slash::keep) + "/");
  }
  const RoutingRule* const rule = find_rule(*website, key, status);
  if (status == 403 && (rule || !website->error.empty())) co_await request.hold_refusal(service.clock);
  if (rule) co_return co_await redirect(request, rule->redirect, key, rule->prefix);
  if (!website->error.empty()) {
    ErrorPage exchange(request.exchange, status);
    Request page(exchange);
    page.target = request.target;
    page.target.key = website->error;
    page.authentication = request.authentication;
    const auto sent = co_await send_page(service, page);
    request.sent_error_document = request.exchange.responded();
    if (!sent && !request.exchange.responded()) {
      co_await request.hold_refusal(service.clock);
      co_await respond_html(request, error, sent.error());
    }
  }
  co_return error;
}

task<S3Result<>> answer(const Service& service, Request& request) {
  CO_TRY(request.uri, RequestTarget::parse(request.head.target));
  request.uri.query.clear();  // a website has no parameters
  request.authentication.anonymous = true;
  const std::string key = request.uri.path.substr(1);
  if (request.head.method == "OPTIONS") co_return co_await answer_preflight(service, request);
  if (request.head.method != "GET" && request.head.method != "HEAD") {
    co_return S3Error(kMethodNotAllowed).with("Method", request.head.method).with("ResourceType", "OBJECT");
  }
  CO_TRY(const WebsitePtr website, co_await find_website(service, request));
  CO_CHECK(co_await service.buckets.admit(request));
  if (request.head.find("origin")) co_await allow_cross_origin(service, request);
  if (website->redirect_all) co_return co_await redirect(request, *website->redirect_all, key, {});
  if (const RoutingRule* rule = find_rule(*website, key, 0)) {
    co_return co_await redirect(request, rule->redirect, key, rule->prefix);
  }
  request.target.key = key.empty() || key.ends_with('/') ? key + website->index : key;
  CO_TRY(request.route, find_route(request));
  auto sent = co_await send_page(service, request);
  if (sent) co_return sent;
  co_return co_await answer_failure(service, request, website, key, sent.error());
}

}  // namespace

WebsiteDomains parse_website_domains(const std::vector<std::string>& entries) {
  WebsiteDomains out;
  for (const std::string& entry : entries) {
    const BucketName name = parse_bucket_name(entry, iam::kDefaultTenant);  // written like a bucket's
    out[std::string(name.tenant)].push_back(to_lower(name.bucket));
  }
  return out;
}

std::optional<std::string> website_bucket(std::string_view host, const WebsiteDomains& domains) {
  // The longest domain decides, as one tenant's may be below another's.
  std::optional<std::string> out;
  std::size_t shortest = host.size();
  for (const auto& [tenant, names] : domains) {
    const auto bucket = bucket_of_host(host, names);
    if (!bucket || bucket->size() >= shortest) continue;
    shortest = bucket->size();
    out = tenant + ":" + *bucket;
  }
  return out;
}

task<S3Result<>> answer_from_website(const Service& service, Request& request, std::string bucket) {
  request.target.bucket = std::move(bucket);
  request.target.virtual_host = true;
  request.website = true;
  auto result = co_await answer(service, request);
  if (result || request.exchange.responded()) co_return result;
  co_await request.hold_refusal(service.clock);
  co_await respond_html(request, result.error());
  co_return result;
}

}  // namespace gabion::gateway::s3
