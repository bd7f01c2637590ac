#include "gateway/console/one_address.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/console/content.h"
#include "gateway/console/forms.h"
#include "gateway/console/sandboxed_exchange.h"
#include "gateway/http/address.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kApplicationRoot = "/console/";

std::string host_of_url(const std::string& url) {
  const auto address = http::Address::parse(to_lower(url));
  return address ? address->host : std::string();
}

bool is_signed_request(const http::RequestHead& head) { return !s3::claimed_access_key(head).empty(); }

// Whether a person has typed the address. The same paths list the buckets, and a bucket named "console".
bool opens_start_page(const http::RequestHead& head) {
  const std::string_view path = head.path();
  return (path == "/" || path == "/console" || path == kApplicationRoot) && head.method == "GET" &&
         head.get("accept").starts_with("text/html") && !is_signed_request(head);
}

// Replaces an error document of S3 with a text.
class DirectingExchange final : public RetypingExchange {
 public:
  DirectingExchange(http::Exchange& inner, std::string text) : RetypingExchange(inner), text_(std::move(text)) {}

  task<Result<void>> respond(int status, std::string body) override {
    is_replaced_ = (status == 403 || status == 404) && body.find("<Error>") != std::string::npos;
    return RetypingExchange::respond(status, is_replaced_ ? std::move(text_) : std::move(body));
  }

 private:
  void finish_headers(std::string& type) override {
    if (is_replaced_) type = "text/plain; charset=utf-8";
  }

  std::string text_;
  bool is_replaced_ = false;
};

// A proxy gives the console and S3 one origin, and nothing sandboxes the pages in buckets.
task<void> refuse_shared_address(http::Exchange& exchange) {
  exchange.set_header("Content-Type", "application/xml");
  std::string body = fmt::format("<Error><Code>{}</Code><Message>{}</Message></Error>", kMisconfigured.name, kSharedAddress);
  co_await exchange.respond(kMisconfigured.status, std::move(body));
}

}  // namespace

OneAddress::OneAddress(http::Handler& application, http::Handler& apis, Options options)
    : application_(application), apis_(apis), options_(std::move(options)), host_(host_of_url(options_.url)) {}

task<void> OneAddress::handle(http::Exchange& exchange) {
  const http::RequestHead& head = exchange.head();
  // The port is ignored, so that a proxy which drops it does not remove the sandbox.
  if (!host_.empty() && host_of_url(fmt::format("http://{}", head.get("host"))) == host_) {
    return is_for_application(head) ? application_.handle(exchange) : serve_sandboxed(exchange);
  }
  if (is_for_console_at_own_host(head)) return refuse_shared_address(exchange);
  return opens_start_page(head) && !options_.names_bucket(head.get("host")) ? serve_with_directions(exchange)
                                                                            : apis_.handle(exchange);
}

// A bucket named "console" keeps all signed requests, and the paths that the application does not use. It never gets a preflight
// request for the application's API, which its CORS rules could grant.
bool OneAddress::is_for_application(const http::RequestHead& head) const {
  if (opens_start_page(head)) return true;
  if (!head.path().starts_with(kApplicationRoot) || is_signed_request(head)) return false;
  const std::string_view rest = head.path().substr(kApplicationRoot.size());
  if (rest.empty()) return head.query().empty() && (head.method == "GET" || head.method == "HEAD");
  return rest.starts_with("api/") || rest.starts_with("assets/") || find_form_route(head.path()) != nullptr ||
         std::ranges::find(options_.bundle, rest, &BundleFile::path) != options_.bundle.end();
}

task<void> OneAddress::serve_sandboxed(http::Exchange& exchange) {
  SandboxedExchange sandboxed(exchange);
  co_await apis_.handle(sandboxed);
}

task<void> OneAddress::serve_with_directions(http::Exchange& exchange) {
  std::string text = "This address serves the S3 API.\n\n";
  if (options_.url.empty()) {
    text += "To serve the web application here too, the operator sets web.url (--web-url) to this address.\n";
    text += "Behind a proxy with TLS, trusted_proxies (--trusted-proxies) must also have the proxy's address.\n";
  } else {
    text += fmt::format(
        "The web application is at {} (the setting web.url).\n"
        "If you opened that address, a proxy has changed the Host header. It must pass it unchanged.\n",
        options_.url);
  }
  DirectingExchange directing(exchange, std::move(text));
  co_await apis_.handle(directing);
}

}  // namespace gabion::gateway::console
