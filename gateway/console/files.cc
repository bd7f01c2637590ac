#include "gateway/console/files.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kLinkAssets = "/_s/assets";
constexpr std::string_view kAssetsPlaceholder = "{{assets}}";

const BundleFile* find_file(Bundle bundle, std::string_view path) {
  const auto found = std::ranges::find(bundle, path, &BundleFile::path);
  return found == bundle.end() ? nullptr : &*found;
}

std::string_view media_type(std::string_view path) {
  if (path.ends_with(".html")) return "text/html; charset=utf-8";
  if (path.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  if (path.ends_with(".svg")) return "image/svg+xml";
  if (path.ends_with(".png")) return "image/png";
  if (path.ends_with(".webmanifest")) return "application/manifest+json";
  return "text/plain; charset=utf-8";
}

bool accepts_gzip(const http::RequestHead& head) {
  return std::ranges::any_of(split(head.get("accept-encoding"), ','), [](std::string_view item) {
    const std::size_t weight = item.find('=');
    const bool is_refused = weight != std::string_view::npos && item.find_first_of("123456789", weight) == std::string_view::npos;
    return equals_ignoring_case(trim(item.substr(0, item.find(';'))), "gzip") && !is_refused;
  });
}

}  // namespace

std::string page_policy(std::string_view content_source) {
  return fmt::format(
      "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; worker-src 'self'; manifest-src 'self'; "
      "img-src 'self' data: blob: {0}; media-src blob: {0}; connect-src 'self' {0}; frame-src {0}; "
      "form-action 'none'; base-uri 'none'; frame-ancestors 'none'",
      content_source);
}

task<void> send_file(http::Exchange& exchange, Bundle bundle, std::string_view path, std::string policy) {
  const http::RequestHead& head = exchange.head();
  const BundleFile* const file = find_file(bundle, path);
  exchange.set_header("Content-Type", media_type(file != nullptr ? path : ""));
  exchange.set_header("Content-Security-Policy", policy);
  exchange.set_header("Cross-Origin-Opener-Policy", "same-origin");
  exchange.set_header("Referrer-Policy", "same-origin");
  exchange.set_header("X-Content-Type-Options", "nosniff");
  if (file == nullptr) {
    co_await exchange.respond(404, "not found\n");
  } else if (head.method != "GET" && head.method != "HEAD") {
    exchange.set_header("Allow", "GET, HEAD");
    co_await exchange.respond(405, {});
  } else {
    // The name of an asset contains a hash of its content.
    exchange.set_header("Cache-Control", path.starts_with("assets/") ? "max-age=31536000, immutable" : "no-store");
    exchange.set_header("Vary", "Accept-Encoding");
    const bool is_gzipped = accepts_gzip(head);
    if (is_gzipped) exchange.set_header("Content-Encoding", "gzip");
    // Without a copy, it needs nothing of the memory budget.
    const std::string_view body = is_gzipped ? file->gzipped : file->content;
    if (co_await exchange.begin(200, body.size())) co_await exchange.write(Bytes::unowned(as_bytes(body)));
  }
}

std::string link_page(Bundle bundle) {
  const BundleFile* const file = find_file(bundle, "link.html");
  std::string html(file != nullptr ? file->content : "");
  for (std::size_t at = html.find(kAssetsPlaceholder); at != std::string::npos; at = html.find(kAssetsPlaceholder, at)) {
    html.replace(at, kAssetsPlaceholder.size(), kLinkAssets);
  }
  return html;
}

http::Route::Match LinkAssets::match(const http::RequestHead& head) const {
  const bool is_asset = head.target.starts_with(kLinkAssets) && head.target[kLinkAssets.size()] == '/';
  return is_asset && !names_bucket_(head.get("host")) ? Match::yes : Match::no;
}

task<void> LinkAssets::handle(http::Exchange& exchange) {
  return send_file(exchange, bundle_, exchange.head().path().substr(kLinkAssets.rfind('/') + 1), page_policy("'self'"));
}

}  // namespace gabion::gateway::console
