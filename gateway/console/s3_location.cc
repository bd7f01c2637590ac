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

}  // namespace

Outcome<http::Address> S3Location::find(const http::RequestHead& head) const {
  TRY(const http::Address own, as_browser_writes(fmt::format("{}://{}", head.encrypted ? "https" : "http", head.get("host"))));
  const std::string& name = host.empty() ? own.host : host;
  const std::string bracketed = name.find(':') == std::string::npos ? name : "[" + name + "]";
  TRY(http::Address out, as_browser_writes(url.empty() ? fmt::format("{}://{}:{}", own.scheme, bracketed, port) : url));
  if (out.authority == own.authority) {
    return Failure(kMisconfigured, "The console needs another host name or port than S3, where users can publish pages.");
  }
  if (names_bucket(out.authority)) {
    return Failure(kMisconfigured, fmt::format("'{}' names a bucket. Set web.s3_url to the address of the S3 port.", out.host));
  }
  return out;
}

std::string policy_source(const http::Address& address) {
  // A policy cannot name an IPv6 address.
  if (address.authority.starts_with('[')) return fmt::format("{}://*:{}", address.scheme, address.port);
  return fmt::format("{}://{}", address.scheme, address.authority);
}

}  // namespace gabion::gateway::console
