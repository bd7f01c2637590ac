#include "gateway/iam_api/app_requests.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/iam/one_time.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kAppRequestPurpose = "gabion app request";
constexpr std::chrono::minutes kAppRequestLifetime(20);

}  // namespace

std::string client_address(const http::RequestHead& head) {
  std::string address(std::string_view(head.peer).substr(0, head.peer.rfind(':')));
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  return address;
}

std::string seal_app_request(const Backend& backend, const AppRequest& request) {
  const OneTime secret = make_one_time(request.digest, {}, kAppRequestLifetime, backend.clock);
  const std::string plain = fmt::format("{}\n{}\n{}", request.address, request.app, secret.SerializeAsString());
  return hex_encode(as_bytes(backend.directory.secrets().seal(plain, kAppRequestPurpose, backend.rng)));
}

Result<AppRequest> open_app_request(const Backend& backend, std::string_view sealed) {
  Error unusable(Errc::invalid, "This link has expired or is incomplete. Start again in the app.");
  const auto plain = backend.directory.secrets().open(hex_decode(sealed).value_or(""), kAppRequestPurpose);
  if (!plain) return unusable;
  const std::size_t app = plain->find('\n') + 1, rest = plain->find('\n', app) + 1;
  OneTime secret;
  if (!secret.ParseFromString(plain->substr(rest)) || has_expired(secret, backend.clock)) return unusable;
  return AppRequest{secret.digest(), plain->substr(app, rest - app - 1), plain->substr(0, app - 1)};
}

}  // namespace gabion::gateway::iam::api
