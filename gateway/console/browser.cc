#include "gateway/console/browser.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::gateway::console {
namespace {

// Browsers keep one set of cookies for all ports of a host, where there may be several consoles.
std::string cookie_name(const http::RequestHead& head) {
  const std::string_view host = head.get("host");
  const std::size_t colon = host.rfind(':');
  return fmt::format("gabion_console_{}", colon == std::string_view::npos ? 0 : parse_u64(host.substr(colon + 1)).value_or(0));
}

}  // namespace

bool is_from_console(const http::RequestHead& head) { return head.find(kKeyHeader) != nullptr && is_same_origin(head); }

bool is_same_origin(const http::RequestHead& head) {
  if (const std::string* site = head.find("sec-fetch-site")) return *site == "same-origin";
  const std::string* const origin = head.find("origin");
  return origin == nullptr || origin->ends_with(fmt::format("://{}", head.get("host")));
}

std::string origin_of(const http::RequestHead& head) {
  const std::string_view origin = head.get("origin");
  if (origin.starts_with("http")) return std::string(origin);
  return fmt::format("{}://{}", head.encrypted ? "https" : "http", head.get("host"));
}

std::vector<std::string_view> session_cookies(const http::RequestHead& head) {
  const std::string prefix = cookie_name(head) + "=";
  std::vector<std::string_view> out;
  for (const std::string_view part : split(head.get("cookie"), ';')) {
    if (trim(part).starts_with(prefix)) out.push_back(trim(part).substr(prefix.size()));
  }
  return out;
}

std::string set_cookie(const http::RequestHead& head, std::string_view value, std::uint64_t seconds) {
  const std::string age = value.empty() || seconds != 0 ? fmt::format("; Max-Age={}", seconds) : "";
  return fmt::format("{}={}; Path=/console{}; HttpOnly; SameSite=Strict{}", cookie_name(head), value,
                     origin_of(head).starts_with("https:") ? "; Secure" : "", age);
}

}  // namespace gabion::gateway::console
