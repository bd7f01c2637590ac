// What a request tells about the browser that sent it, and the cookie of its session. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

// Carries the session's key, or any text before a sign-in.
inline constexpr std::string_view kKeyHeader = "x-gabion-console";

// Whether a script of the console's own origin sent the request. Another origin cannot add kKeyHeader without a preflight
// request, which the console never grants. SameSite is not enough: the pages in buckets belong to the same site.
bool is_from_console(const http::RequestHead& head);
// As far as the browser says.
bool is_same_origin(const http::RequestHead& head);

// "https://example.com:8443", as the browser sees the console.
std::string origin_of(const http::RequestHead& head);

// All values of the session's cookie. Any port of the host can set further ones.
std::vector<std::string_view> session_cookies(const http::RequestHead& head);
// The value of Set-Cookie. An empty `value` deletes the cookie. Without `seconds`, it ends when the browser is closed.
std::string set_cookie(const http::RequestHead& head, std::string_view value, std::uint64_t seconds = 0);

}  // namespace gabion::gateway::console
