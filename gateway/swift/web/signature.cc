#include "gateway/swift/web/signature.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/http/endpoint.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::uint64_t kLatestExpiry = 253'402'300'799;  // the end of the year 9999

std::string_view algorithm_of(std::size_t digest_bytes) {
  return digest_bytes == 20 ? "sha1" : digest_bytes == 32 ? "sha256" : digest_bytes == 64 ? "sha512" : "";
}

std::string with_filename(std::string_view kind, std::string_view name) {
  const std::string encoded = percent_encode(name, Slash::keep);
  std::string readable = encoded;
  for (auto at = readable.find("%20"); at != std::string::npos; at = readable.find("%20", at)) readable.replace(at, 3, " ");
  return fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}", kind, readable, encoded);
}

Error refused_url(std::string reason) { return {Errc::denied, std::move(reason)}; }

}  // namespace

std::optional<Signature> Signature::parse(std::string_view text) {
  const auto colon = text.find(':');
  std::optional<std::string> digest;
  if (colon == std::string_view::npos) {
    digest = hex_decode(text);
  } else {
    std::string encoded(text.substr(colon + 1));
    for (char& c : encoded) c = c == '-' || c == ' ' ? '+' : c == '_' ? '/' : c;  // a query turns an unescaped + into a space
    encoded.append((4 - encoded.size() % 4) % 4, '=');
    digest = base64_decode(encoded);
    if (digest && algorithm_of(digest->size()) != text.substr(0, colon)) return std::nullopt;
  }
  if (!digest || algorithm_of(digest->size()).empty()) return std::nullopt;
  Signature signature;
  signature.digest_ = *std::move(digest);
  return signature;
}

bool Signature::signs(std::string_view message, std::string_view key) const {
  if (key.empty()) return false;
  const auto hmac = digest_.size() == 20 ? hmac_sha1 : digest_.size() == 32 ? hmac_sha256 : hmac_sha512;
  return equal_in_constant_time(hmac(key, message), digest_);
}

Result<TempUrl> TempUrl::parse(const Query& query) {
  const std::string signature = query.find("temp_url_sig").value_or(""), expires = query.find("temp_url_expires").value_or("");
  const auto parsed = Signature::parse(signature);
  if (!parsed) return refused_url("temp_url_sig is not a SHA-1, SHA-256 or SHA-512 signature");
  auto seconds = parse_u64(expires);
  if (const auto date = parse_iso_date(expires); date && !seconds) seconds = *date / 1'000'000;
  if (!seconds || *seconds > kLatestExpiry) return refused_url("temp_url_expires is not a Unix time or an ISO 8601 time in UTC");
  TempUrl url;
  url.signature = *parsed;
  url.expires = *seconds;
  url.prefix = query.find("temp_url_prefix");
  url.ip_range = query.find("temp_url_ip_range").value_or("");
  url.filename = query.find("filename").value_or("");
  url.show_inline = query.has("inline");
  if (!url.prefix) return url;
  url.link_query = fmt::format("temp_url_prefix={}&temp_url_expires={}&temp_url_sig={}", percent_encode(*url.prefix, Slash::keep),
                               percent_encode(expires, Slash::keep), percent_encode(signature, Slash::encode));
  if (!url.ip_range.empty()) url.link_query += "&temp_url_ip_range=" + percent_encode(url.ip_range, Slash::keep);
  if (url.show_inline) url.link_query += "&inline";
  return url;
}

Result<std::vector<std::string>> TempUrl::messages(std::string_view method, const Path& path, std::string_view peer,
                                                   std::uint64_t now_seconds) const {
  if (now_seconds >= expires) return refused_url("it has expired");
  const bool reads = method == "GET" || method == "HEAD";
  if (!reads && method != "PUT" && method != "POST" && method != "DELETE") return refused_url("the method is not allowed");
  const bool is_web_root = reads && prefix == "";
  if (path.container.empty() || (path.object.find_first_not_of('/') == std::string::npos && !is_web_root)) {
    return refused_url("the path does not name an object");
  }
  if (prefix && !path.object.starts_with(*prefix)) return refused_url("the object is outside temp_url_prefix");
  if (!ip_range.empty()) {
    const auto range = parse_address_range(ip_range);
    const auto client = http::Endpoint::parse(peer);
    if (!range || !client || !range->contains(client->ip)) return refused_url("the client is outside temp_url_ip_range");
  }
  const std::string condition = ip_range.empty() ? "" : fmt::format("ip={}\n", ip_range);
  std::vector<std::string> out;
  for (const std::string_view signed_method : {"GET", "HEAD", "PUT", "POST", "DELETE"}) {
    if (signed_method != method && (method != "HEAD" || signed_method == "DELETE")) continue;
    out.push_back(fmt::format("{}{}\n{}\n{}/v1/{}/{}/{}", condition, signed_method, expires, prefix ? "prefix:" : "",
                              path.account, path.container, prefix.value_or(path.object)));
  }
  return out;
}

std::string TempUrl::disposition(std::string_view object, std::string_view stored) const {
  if (!filename.empty()) return with_filename(show_inline ? "inline" : "attachment", filename);
  if (show_inline) return "inline";
  if (!stored.empty()) return std::string(stored);
  while (object.ends_with('/')) object.remove_suffix(1);
  return with_filename("attachment", object.substr(object.rfind('/') + 1));
}

}  // namespace gabion::gateway::swift::front
