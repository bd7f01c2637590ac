// The HMAC signatures of TempURL and FormPost, and the parameters of a temporary URL. Pure.
// Source: https://docs.openstack.org/swift/latest/api/temporary_url_middleware.html
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/swift/web/target.h"

namespace gabion::gateway::swift::front {

class Signature {
 public:
  // SHA-1, SHA-256 or SHA-512, in hexadecimal or as "sha512:BASE64" with either alphabet and optional padding.
  static std::optional<Signature> parse(std::string_view text);
  bool signs(std::string_view message, std::string_view key) const;

 private:
  std::string digest_;  // its length tells the algorithm
};

struct TempUrl {
  static bool is_one(const Query& query) { return query.has("temp_url_sig") || query.has("temp_url_expires"); }
  // denied if a parameter is missing or malformed.
  static Result<TempUrl> parse(const Query& query);

  // The messages of which the signature must sign one. denied if the URL cannot allow this request, whatever its signature.
  Result<std::vector<std::string>> messages(std::string_view method, const Path& path, std::string_view peer,
                                            std::uint64_t now_seconds) const;
  // The Content-Disposition of a download. `stored` is the object's own.
  std::string disposition(std::string_view object, std::string_view stored) const;

  Signature signature;
  std::uint64_t expires = 0;  // seconds since the epoch
  std::optional<std::string> prefix;
  std::string ip_range, filename;
  bool show_inline = false;
  std::string link_query;  // the query for links to other objects below the prefix
};

}  // namespace gabion::gateway::swift::front
