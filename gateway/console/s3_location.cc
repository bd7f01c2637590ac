#include "gateway/console/s3_location.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::gateway::console {
namespace {

Outcome<http::Address> as_browser_writes(const std::string& url) {
  auto address = http::Address::parse(to_lower(url));
  // The host goes into a Content-Security-Policy.
  if (!address || address->host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") != std::string::npos) {
    return Failure(s3::kInvalidArgument, "The Host header is not valid.");
  }
  address->authority = address->host.find(':') == std::string::npos ? address->host : "[" + address->host + "]";
  if (address->port != (address->secure ? 443 : 80)) address->authority += fmt::format(":{}", address->port);
  return *address;
}

// Why the request does not look as if it was made for web.url.
Failure address_mismatch(const http::RequestHead& head, const http::Address& own, const std::string& url) {
  if (head.forwarding_ignored_by != nullptr && !own.secure && url.starts_with("https:")) {
    std::string proxy(head.peer.substr(0, head.peer.rfind(':')));
    std::erase_if(proxy, [](char c) { return c == '[' || c == ']'; });
    if (proxy.starts_with("::ffff:")) proxy.erase(0, proxy.rfind(':') + 1);
    return {kMisconfigured, fmt::format("The request came through a proxy at {}. Add that address to trusted_proxies.", proxy)};
  }
  return {kMisconfigured, fmt::format("The request is for {}://{}, but web.url is {}. Open that address, or correct web.url. A "
                                      "proxy must pass the Host header with its port, and set X-Forwarded-Proto.",
                                      own.scheme, own.authority, url)};
}

}  // namespace

Outcome<S3Location::Found> S3Location::find(const http::RequestHead& head) const {
  TRY(const http::Address own, as_browser_writes(fmt::format("{}://{}", head.encrypted ? "https" : "http", head.get("host"))));
  const std::string& name = host.empty() ? own.host : host;
  const std::string bracketed = name.find(':') == std::string::npos ? name : "[" + name + "]";
  TRY(http::Address out, as_browser_writes(url.empty() ? fmt::format("{}://{}:{}", own.scheme, bracketed, port()) : url));
  const auto shared = as_browser_writes(one_address);
  const bool is_shared = shared && shared->secure == own.secure && shared->authority == own.authority;
  // Without a proxy, the console's port has merely been published under the S3 port's number.
  const bool is_proxied = head.find("x-forwarded-for") || head.find("x-real-ip") || head.find("forwarded");
  if (!is_shared && (on_s3_port || (out.authority == own.authority && (is_proxied || !url.empty())))) {
    if (shared) return address_mismatch(head, own, one_address);
    return Failure(kMisconfigured, std::string(kSharedAddress));
  }
  if (shared && names_bucket(shared->authority)) {
    return Failure(kMisconfigured, fmt::format("'{}' names a bucket. Set web.url to another host name.", shared->host));
  }
  if (names_bucket(out.authority)) {
    return Failure(kMisconfigured, fmt::format("'{}' names a bucket. Set web.s3_url to the address of the S3 port.", out.host));
  }
  return url.empty() ? Found{own, std::move(out)} : Found{std::move(out), {}};
}

std::string policy_sources(const S3Location::Found& found) {
  const http::Address& address = found.guess ? *found.guess : found.content;
  const std::string_view own = found.guess ? "'self' " : "";
  // A policy cannot name an IPv6 address.
  if (address.authority.starts_with('[')) return fmt::format("{}{}://*:{}", own, address.scheme, address.port);
  return fmt::format("{}{}://{}", own, address.scheme, address.authority);
}

}  // namespace gabion::gateway::console
