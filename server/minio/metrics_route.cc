#include "server/minio/metrics_route.h"

#include <algorithm>
#include <boost/json.hpp>
#include "common/crypto/digest.h"
#include "common/text.h"
#include "server/admin/json_texts.h"
#include "server/tls/acme/signature.h"

namespace gabion::serve::mc {
namespace {

constexpr std::string_view kMetricsPaths[] = {"/minio/v2/metrics/", "/minio/metrics/", "/minio/prometheus/"};
constexpr std::string_view kBearer = "Bearer ";

}  // namespace

// The token's header is not read, so it cannot choose the algorithm.
bool is_metrics_token(std::string_view token, const gateway::iam::CredentialSource& credentials, WallMicros now) {
  const auto parts = split(token, '.');
  if (parts.size() != 3) return false;
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(acme::base64url_decode(std::string(parts[1])).value_or(""), error);
  if (!parsed.is_object()) return false;
  const boost::json::object& claims = parsed.get_object();
  const auto signer = credentials.find(text_or_none(claims, "sub"), {});
  const std::string signature = hmac_sha512(signer ? signer->secret_key : "none", token.substr(0, token.rfind('.')));
  const auto expires = unsigned_in(claims, "exp", 0);
  return equal_in_constant_time(acme::base64url_encode(as_bytes(signature)), parts[2]) && signer && signer->identity->operates &&
         text_or_none(claims, "iss") == "prometheus" && expires && *expires > now / 1'000'000;
}

MetricsRoute::Match MetricsRoute::match(const gateway::http::RequestHead& head) const {
  const bool has_path = std::ranges::any_of(kMetricsPaths, [&](std::string_view path) { return head.target.starts_with(path); });
  return has_path && head.method == "GET" && !names_bucket_(head.get("host")) ? Match::yes : Match::no;
}

task<void> MetricsRoute::handle(gateway::http::Exchange& exchange) {
  const std::string_view sent = exchange.head().get("authorization");
  const bool allowed =
      is_public_ || (sent.starts_with(kBearer) && is_metrics_token(sent.substr(kBearer.size()), credentials_, clock_.wall()));
  exchange.set_header("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  std::string body =
      allowed ? metrics_.render() : "Send the token that `mc admin prometheus generate` prints for the root user.\n";
  co_await exchange.respond(allowed ? 200 : 403, std::move(body));
}

}  // namespace gabion::serve::mc
