#include "gateway/console/sandboxed_exchange.h"

#include <algorithm>

#include "gateway/console/files.h"

namespace gabion::gateway::console {
namespace {

// Parts of the types that browsers accept for code despite nosniff. The parts of a multipart document have types of their own.
constexpr std::string_view kActiveTypes[] = {"javascript", "ecmascript", "jscript", "livescript", "text/css", "multipart/"};

// Searches the whole value, because browsers take the last type of a list.
bool is_active_type(std::string_view type) {
  const std::string lower = to_lower(type);
  return std::ranges::any_of(kActiveTypes, [&](std::string_view part) { return lower.find(part) != std::string::npos; });
}

// No element of a page can send these credentials. A script of another origin can, and would fill the browser's cache with the
// response, but its request has Origin. Sec-Fetch-Dest cannot decide this: browsers omit it on plain HTTP.
bool is_from_api_client(const http::RequestHead& head) {
  const bool has_credentials = head.get("authorization").starts_with("AWS") || head.find("x-auth-token") != nullptr;
  return has_credentials && head.find("origin") == nullptr;
}

}  // namespace

void SandboxedExchange::set_header(std::string_view name, std::string_view value) {
  if (equals_ignoring_case(name, "x-content-type-options")) return;
  if (equals_ignoring_case(name, "content-security-policy")) {
    if (value == "sandbox") return;
    is_link_page_ = head().target.starts_with("/_s/") && value == page_policy("'self'");
  }
  RetypingExchange::set_header(name, value);
}

void SandboxedExchange::finish_headers(std::string& type) {
  inner_.set_header("X-Content-Type-Options", "nosniff");
  if (is_link_page_) return;
  inner_.set_header("Content-Security-Policy", "sandbox");  // browsers enforce it beside any other policy
  const bool has_ranges = type.starts_with("multipart/byteranges") && type.find(',') == std::string::npos &&
                          head().get("range").find(',') != std::string_view::npos;
  const bool is_active = !has_ranges && is_active_type(type);
  // A cache must not give a client's response to a page, nor an object of a bucket named "console" for a file of the application.
  if (is_active || head().target.starts_with("/console/")) inner_.set_header("Vary", "Authorization, X-Auth-Token");
  if (is_active && !is_from_api_client(head())) type = "text/plain; charset=utf-8";
}

}  // namespace gabion::gateway::console
