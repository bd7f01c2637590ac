#include "gateway/swift/web/static_web.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/swift/web/listing_page.h"
#include "gateway/swift/web/subrequest.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kListingPageEntries = 1000;

class WebVisit {
 public:
  WebVisit(const Request& request, const TempUrl* url) : request_(request), path_(request.path), url_(url) {}
  task<void> serve_container();
  task<void> serve_object();

 private:
  std::string_view web(std::string_view name) const { return setting(settings_, name); }
  bool is_site() const { return !web("web-index").empty() || !web("web-listings").empty(); }
  task<bool> load_settings();
  task<Reply> ask(std::string method, std::string target);
  task<Reply> list(std::string prefix, std::size_t limit, std::string marker);
  task<void> serve_folder(std::string prefix);
  task<void> serve_listing(std::string prefix);
  task<void> redirect_to_folder();
  task<void> not_found(std::string message);
  task<bool> serve_error_page(int status, std::string challenge);
  task<void> fail(Reply reply);

  const Request& request_;
  const Path& path_;
  const TempUrl* const url_;
  StoredSettings::Values settings_;
};

// False if it has responded with an error.
task<bool> WebVisit::load_settings() {
  auto settings = co_await request_.settings();
  if (settings) {
    settings_ = std::move(settings->container);
    co_return true;
  }
  Responder responder = request_.responder("StaticWeb");
  co_await responder.refuse(503, "The container's settings are temporarily unavailable. Please try again.");
  co_return false;
}

task<Reply> WebVisit::ask(std::string method, std::string target) {
  Subrequest subrequest(request_.exchange, derive_head(request_.head(), std::move(method), std::move(target)));
  co_await request_.send(subrequest);
  co_return std::move(subrequest.reply());
}

task<Reply> WebVisit::list(std::string prefix, std::size_t limit, std::string marker) {
  return ask("GET", fmt::format("{}?format=json&delimiter=/&limit={}&prefix={}&marker={}", path_.encode(path_.container, ""),
                                limit, percent_encode(prefix, Slash::encode), percent_encode(marker, Slash::encode)));
}

task<void> WebVisit::serve_container() {
  if (!co_await load_settings()) co_return;
  if (!is_site() && url_ != nullptr) {
    Responder responder = request_.responder("TempURL");
    co_return co_await responder.refuse(401, "401 Unauthorized: Temp URL invalid: the container is not a web site");
  }
  if (!is_site() && web("web-error").empty() && !is_true(request_.head().get("x-web-mode"))) {
    co_return co_await request_.send(request_.exchange);
  }
  if (Reply allowed = co_await list("", 1, ""); !allowed.ok()) co_return co_await fail(std::move(allowed));
  if (!is_site()) {
    if (is_true(request_.head().get("x-web-mode"))) co_return co_await not_found("The container is not a web site.");
    co_return co_await request_.send(request_.exchange);
  }
  co_await (path_.decoded.ends_with('/') ? serve_folder("") : redirect_to_folder());
}

// The settings are read only if the object is missing or small enough to be a folder marker.
task<void> WebVisit::serve_object() {
  Subrequest get(request_.exchange, request_.head(),
                 [](Reply& reply) { return reply.status != 404 && (reply.status != 200 || reply.length.value_or(2) > 1); });
  co_await request_.send(get);
  if (get.relayed() || !co_await load_settings()) co_return;
  Reply& reply = get.reply();
  const std::string_view marker_type = web("web-directory-type").empty() ? "application/directory" : web("web-directory-type");
  if (reply.status != 404 && (!is_site() || reply.get("Content-Type") != marker_type)) {
    co_return co_await send_reply(request_.exchange, std::move(reply));
  }
  if (!is_site()) co_return co_await fail(std::move(reply));
  if (path_.object.ends_with('/')) co_return co_await serve_folder(path_.object);

  const std::string prefix = path_.object + "/";
  if (!web("web-index").empty()) {
    const Reply index = co_await ask("HEAD", path_.encode(path_.container, prefix + std::string(web("web-index"))));
    if (index.ok()) co_return co_await redirect_to_folder();
  }
  const Reply listing = co_await list(prefix, 1, "");
  if (listing.status >= 500) co_return co_await fail(listing);
  const auto entries = parse_listing(listing.body);
  co_await (listing.ok() && entries && !entries->empty() ? redirect_to_folder() : not_found("The page does not exist."));
}

task<void> WebVisit::serve_folder(std::string prefix) {
  if (!web("web-index").empty()) {
    http::RequestHead head = request_.head();
    head.target = path_.encode(path_.container, prefix + std::string(web("web-index")));
    Subrequest get(request_.exchange, std::move(head), [](Reply& reply) { return reply.status < 400; });
    co_await request_.send(get);
    if (get.relayed()) co_return;
    if (get.reply().status != 404) co_return co_await fail(std::move(get.reply()));
  }
  if (!is_true(web("web-listings"))) co_return co_await not_found("The folder has no index page, and listings are disabled.");
  co_await serve_listing(std::move(prefix));
}

task<void> WebVisit::serve_listing(std::string prefix) {
  Reply listing = co_await list(prefix, kListingPageEntries + 1, request_.query.find("marker").value_or(""));
  if (!listing.ok()) co_return co_await fail(std::move(listing));
  Responder responder = request_.responder("");  // the core has audited the listing
  auto entries = parse_listing(listing.body);
  if (!entries) co_return co_await responder.refuse(500, "The folder cannot be listed.");
  if (entries->empty() && !prefix.empty()) co_return co_await not_found("The folder does not exist.");
  ListingPage page;
  page.title = web("web-listings-label").empty() ? path_.decoded : fmt::format("{}/{}", web("web-listings-label"), prefix);
  page.prefix = prefix;
  page.style_sheet = web("web-listings-css");
  if (url_ != nullptr) page.link_query = url_->link_query;
  page.has_parent = prefix.size() > (url_ != nullptr ? url_->prefix->size() : 0);
  page.entries = *std::move(entries);
  page.has_more = page.entries.size() > kListingPageEntries;
  if (page.has_more) page.entries.resize(kListingPageEntries);
  request_.exchange.set_header("Content-Security-Policy",
                               "default-src 'none'; style-src * 'unsafe-inline'; img-src * data:; font-src *");
  if (url_ != nullptr) request_.exchange.set_header("Content-Disposition", "inline");
  co_await responder.respond(200, kHtmlText, page.render());
}

task<void> WebVisit::redirect_to_folder() {
  std::string location = request_.services.site.base_url(request_.head()).append(request_.client_path).append("/");
  if (url_ != nullptr) location.append("?").append(url_->link_query);
  request_.exchange.set_header("Location", location);
  Responder responder = request_.responder("");
  co_await responder.respond(301, kPlainText, "");
}

task<bool> WebVisit::serve_error_page(int status, std::string challenge) {
  const std::string name = fmt::format("{}{}", status, web("web-error"));
  if (web("web-error").empty() || (url_ != nullptr && !name.starts_with(*url_->prefix))) co_return false;
  const auto as_error = [&](Reply& reply) {
    if (reply.status != 200) return false;
    reply.status = status;
    if (!challenge.empty()) reply.set("Www-Authenticate", challenge);
    return true;
  };
  Subrequest get(request_.exchange, derive_head(request_.head(), request_.head().method, path_.encode(path_.container, name)),
                 as_error);
  co_await request_.send(get);
  co_return get.relayed();
}

task<void> WebVisit::not_found(std::string message) {
  if (co_await serve_error_page(404, "")) co_return;
  Responder responder = request_.responder("");
  co_await responder.refuse(404, std::move(message));
}

task<void> WebVisit::fail(Reply reply) {
  if (co_await serve_error_page(reply.status, std::string(reply.get("Www-Authenticate")))) co_return;
  co_await send_reply(request_.exchange, std::move(reply));
}

}  // namespace

task<void> serve_static_web(const Request& request, const TempUrl* url) {
  WebVisit visit(request, url);
  co_await (request.path.object.empty() ? visit.serve_container() : visit.serve_object());
}

}  // namespace gabion::gateway::swift::front
