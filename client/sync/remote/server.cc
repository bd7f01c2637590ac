#include "client/sync/remote/server.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "client/sync/remote/failure.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

class ParsedUrl {
 public:
  explicit ParsedUrl(const std::string& text) : code_(curl_url_set(url_.get(), CURLUPART_URL, text.c_str(), 0)) {}

  CURLUcode code() const { return code_; }
  // Empty if the URL has no such part.
  std::string get(CURLUPart part, unsigned flags = 0) const {
    char* text = nullptr;
    const CURLUcode code = curl_url_get(url_.get(), part, &text, flags);
    const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);  // also set when Punycode fails
    return code == CURLUE_OK ? text : "";
  }

 private:
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), curl_url_cleanup};
  const CURLUcode code_;
};

Error bad_address(std::string_view cause) {
  return {Errc::invalid, fmt::format("The server's address is not valid: {}. Write it as https://HOST:PORT/DISK.", cause)};
}

}  // namespace

Result<Address> parse_address(std::string_view text) {
  text = trim(text.substr(0, text.find_last_not_of("\r\n") + 1));
  if (text.find('\0') != std::string_view::npos) return bad_address("it has a NUL character");
  // The names of folders may have characters that mean something in a URL.
  const std::size_t scheme_end = text.find("://"), disk_begin = text.find('/', scheme_end == text.npos ? 0 : scheme_end + 3);
  const std::size_t disk_end = std::min(text.find('/', text.find_first_not_of('/', disk_begin)), text.size());
  Address address;
  address.subfolder = text.substr(std::min(text.find_first_not_of('/', disk_end), text.size()));
  text = text.substr(0, disk_end);
  const ParsedUrl url(fmt::format("{}{}", text.find("://") == std::string_view::npos ? "https://" : "", text));
  if (url.code() != CURLUE_OK) return bad_address(to_lower(curl_url_strerror(url.code())));
  const std::string scheme = url.get(CURLUPART_SCHEME);
  if (scheme != "http" && scheme != "https") return bad_address("it begins with neither https:// nor http://");
  if (!url.get(CURLUPART_USER).empty() || !url.get(CURLUPART_PASSWORD).empty()) return bad_address("it has a user or password");
  if (!url.get(CURLUPART_QUERY).empty() || !url.get(CURLUPART_FRAGMENT).empty()) return bad_address("it has a '?' or '#'");
  const std::string host = to_lower(url.get(CURLUPART_HOST, CURLU_PUNYCODE));
  if (host.empty() || host != printable(host)) return bad_address("its host is not a name or an IP address");
  const std::string port = url.get(CURLUPART_PORT, CURLU_NO_DEFAULT_PORT);

  address.origin = fmt::format("{}://{}{}{}", scheme, host, port.empty() ? "" : ":", port);
  const std::string path = to_lower(url.get(CURLUPART_PATH));
  for (const std::string_view segment : split(path, '/')) {
    if (segment.empty()) continue;
    if (!is_disk_name(segment)) return bad_address("no disk can have this name");
    address.disk = segment;
  }
  return address;
}

bool is_disk_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_:";
  constexpr std::size_t kBytesMax = 200;
  return !name.empty() && name.front() != '.' && name.size() <= kBytesMax &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool is_loopback(std::string_view origin) {
  const std::string host = ParsedUrl(std::string(origin)).get(CURLUPART_HOST);
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string::npos && std::ranges::count(host, '.') == 3;
  return host == "localhost" || host == "[::1]" || (is_numeric && host.starts_with("127."));
}

}  // namespace gabion::sync::remote
