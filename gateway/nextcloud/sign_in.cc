// Nextcloud's "login flow v2". The app gets a token and a link to the web application, and polls until its user has approved it
// there. The token is the secret of gateway/iam_api/device_approvals.h.
#include <fmt/format.h>

#include <array>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/http/forwarded.h"
#include "gateway/iam_api/app_requests.h"
#include "gateway/iam_api/device_approvals.h"
#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/webdav/authenticator.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::size_t kSignInTokenBytes = 32, kAppNameBytesMax = 64;

// "Nextcloud (Android)" for "Mozilla/5.0 (Android) Nextcloud-android/3.33.0". Older desktop apps send a readable name.
std::string app_name(std::string_view agent) {
  constexpr std::string_view kStart = "Mozilla/5.0 (";
  std::string name(agent);
  if (agent.starts_with(kStart) && is_nextcloud_app(agent)) {
    agent.remove_prefix(kStart.size());
    name = fmt::format("Nextcloud ({})", agent.substr(0, agent.find(')')));
  }
  std::erase_if(name, [](char c) { return c < ' ' || c > '~'; });
  return name.empty() ? "?" : name.substr(0, kAppNameBytesMax);
}

// The iOS app puts it into the query, and the others into a form.
task<Outcome<std::string>> read_sign_in_token(Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  const auto fields = iam::api::Parameters::parse(body.empty() ? request.head.query() : std::string_view(body));
  std::string token = fields ? fields->get("token") : std::string();
  if (token.size() != 2 * kSignInTokenBytes) co_return webdav::bad_request("Send the token that the sign-in began with.");
  co_return token;
}

Failure sign_in_failure(const Request& request, const Error& error) {
  if (error.code == Errc::denied || error.code == Errc::too_large) return {webdav::kForbidden, error.message};
  return objects::failure(request, error);
}

}  // namespace

task<Outcome<>> begin_sign_in(const Service& service, Request& request) {
  const http::RequestHead& head = request.head;
  if (!webdav::protects_secrets(head)) co_return Failure(webdav::kNeedsTls);
  std::array<std::byte, kSignInTokenBytes> random{};
  service.accounts.rng.fill(random);
  const std::string token = hex_encode(random), origin = http::requested_origin(head);
  const iam::api::AppRequest asking{sha256(as_bytes(token)), app_name(head.get("user-agent")), iam::api::client_address(head)};
  json::object out;
  out["login"] = fmt::format("{}#/app/{}", service.accounts.console_url(origin), seal_app_request(service.accounts, asking));
  out["poll"] = {{"token", token}, {"endpoint", fmt::format("{}{}/index.php/login/v2/poll", origin, kPrefix)}};
  co_return co_await respond_json(request, 200, std::move(out));
}

task<Outcome<>> open_web_application(const Service& service, Request& request) {
  // The desktop app probes this address, and must not take the web application for a proxy's sign-in page.
  if (is_nextcloud_app(request.head.get("user-agent"))) return request.respond_empty(404);
  const std::string console = service.accounts.console_url(http::requested_origin(request.head));
  request.exchange.set_header("Location", http::sanitize_header_value(console));
  return request.respond_empty(302);
}

task<Outcome<>> poll_sign_in(const Service& service, Request& request) {
  const iam::api::Backend& accounts = service.accounts;
  if (!webdav::protects_secrets(request.head)) co_return Failure(webdav::kNeedsTls);
  CO_TRY(const std::string token, co_await read_sign_in_token(request));
  const auto taken = co_await iam::api::take_approval(accounts, request.context, sha256(as_bytes(token)));
  if (!taken) co_return sign_in_failure(request, taken.error());
  // The Android app stops polling at the first response that has a body.
  if (!*taken) co_return co_await request.respond_empty(404);

  const iam::api::DeviceGrant& grant = **taken;
  request.identity = grant.user;
  const auto allowed = iam::api::check_device_allowed(request.head, *grant.user, accounts.clock.wall());
  if (!allowed) co_return sign_in_failure(request, allowed.error());
  CO_CHECK(co_await service.layer.disks.sign_in(request));
  const auto key = co_await accounts.accounts.create_device(request.context, grant.user, grant.name, grant.password_us);
  if (!key) co_return sign_in_failure(request, key.error());
  request.destination = key->id;
  json::object out;
  out["server"] = http::requested_origin(request.head).append(kPrefix);
  out["loginName"] = grant.user->id;
  out["appPassword"] = app_password(key->id, key->secret);
  co_return co_await respond_json(request, 200, std::move(out));
}

task<Outcome<>> revoke_app_password(const Service& service, Request& request) {
  const iam::Identity& who = *request.identity;
  if (!who.device) co_return Failure(webdav::kForbidden, "This access key is no app password.");
  CO_CHECK(co_await service.layer.buckets.admit(request));
  const iam::Actor root(iam::root_of(who.tenant, who.account));
  const auto deleted = co_await service.accounts.accounts.delete_device(request.context, root, request.access_key, who.id);
  if (!deleted && deleted.error().code != Errc::not_found) co_return sign_in_failure(request, deleted.error());
  co_return co_await respond_ocs(request, json::array());
}

}  // namespace gabion::gateway::nextcloud
