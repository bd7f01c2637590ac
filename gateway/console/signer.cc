#include "gateway/console/signer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/signing.h"

namespace gabion::gateway::console {

Signer::Signer(const Visitor& visitor, std::string_view region, iam::Service service, WallMicros now)
    : visitor_(visitor),
      region_(region),
      service_(iam::name_of(service)),
      timestamp_(amz_date(now)),
      date_(timestamp_.substr(0, 8)),
      scope_(fmt::format("{}/{}/{}/aws4_request", date_, region_, service_)) {}

Outcome<std::string> Signer::signature(const http::RequestHead& head, std::string_view headers,
                                       std::string_view payload_hash) const {
  TRY(const s3::RequestTarget target, s3::RequestTarget::parse(head.target));
  const std::string text = s3::string_to_sign(timestamp_, scope_, s3::canonical_request(head, target, headers, payload_hash));
  const auto& claims = visitor_.claims;
  return s3::signing_key(claims.access_key(), claims.secret_key(), date_, region_, service_).hmac.sign_hex(text);
}

Outcome<> Signer::sign(http::RequestHead& head, std::string_view body) const {
  const std::string payload_hash = hex_encode(as_bytes(sha256(as_bytes(body))));
  head.headers.push_back({"x-amz-content-sha256", payload_hash});
  head.headers.push_back({"x-amz-date", timestamp_});
  head.headers.push_back({"x-amz-security-token", visitor_.token});
  std::set<std::string> names;
  for (const http::Header& header : head.headers) names.insert(header.name);
  const std::string headers = fmt::format("{}", fmt::join(names, ";"));
  TRY(const std::string hex, signature(head, headers, payload_hash));
  head.headers.push_back({"authorization", fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", s3::kV4Algorithm,
                                                       visitor_.claims.access_key(), scope_, headers, hex)});
  return {};
}

Outcome<> Signer::presign(http::RequestHead& head, std::uint64_t seconds) const {
  head.target += fmt::format(
      "&X-Amz-Algorithm={}&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires={}&X-Amz-SignedHeaders=host&X-Amz-Security-Token={}",
      s3::kV4Algorithm, percent_encode(visitor_.claims.access_key() + "/" + scope_, Slash::encode), timestamp_, seconds,
      percent_encode(visitor_.token, Slash::encode));
  TRY(const std::string hex, signature(head, "host", "UNSIGNED-PAYLOAD"));
  head.target += "&X-Amz-Signature=" + hex;
  return {};
}

}  // namespace gabion::gateway::console
