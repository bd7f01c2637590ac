#include "common/curl/url.h"

#include <fmt/format.h>

#include <memory>

#include "common/curl/library.h"
#include "common/text.h"

namespace gabion::curl {

Result<Url> Url::parse(const std::string& base, const std::string& reference) {
  TRY(const Library* const lib, library());
  const std::unique_ptr<CURLU, decltype(lib->url_cleanup)> url(lib->url(), lib->url_cleanup);
  if (!url) return Error(Errc::exhausted, "out of memory for a URL");
  for (const std::string* const text : {&base, &reference}) {
    if (text == &reference && reference.empty()) break;
    const CURLUcode code = text->find('\0') != std::string::npos
                               ? CURLUE_MALFORMED_INPUT
                               : lib->url_set(url.get(), CURLUPART_URL, text->c_str(), CURLU_PATH_AS_IS | CURLU_DISALLOW_USER);
    // The URL is not quoted, as it may hold a secret.
    if (code != CURLUE_OK) return Error(Errc::invalid, fmt::format("the URL is not valid: {}", lib->url_strerror(code)));
  }
  const auto part = [&](CURLUPart which, unsigned flags) {
    char* text = nullptr;
    std::string out = lib->url_get(url.get(), which, &text, flags) == CURLUE_OK ? text : "";
    lib->free(text);
    return out;
  };
  const std::string scheme = part(CURLUPART_SCHEME, 0);
  if (scheme != "http" && scheme != "https") {
    return Error(Errc::invalid, fmt::format("the URL must begin with http:// or https://, not {}://", scheme));
  }
  Url out;
  out.text = reference.empty() ? base : part(CURLUPART_URL, 0);
  out.secure = scheme == "https";
  out.host = to_lower(part(CURLUPART_HOST, 0));
  out.port = part(CURLUPART_PORT, CURLU_DEFAULT_PORT);
  return out;
}

bool Url::is_loopback() const {
  const bool is_ipv4 = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host.ends_with(".localhost") || host == "[::1]" || (is_ipv4 && host.starts_with("127."));
}

}  // namespace gabion::curl
