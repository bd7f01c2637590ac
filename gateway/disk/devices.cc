// The routes that trade a password or an approval for a device key, and that list and revoke a user's devices.
#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/authenticate.h"
#include "gateway/disk/routes.h"
#include "gateway/http/forwarded.h"
#include "gateway/iam/names.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/device_approvals.h"
#include "gateway/iam_api/password_sign_in.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kLoginBodyMax = 16 * KiB;

constexpr s3::ErrorCode kTlsRequired{
    "TlsRequired", 403, "Signing in needs HTTPS. If a proxy provides that, the operator must add it to trusted_proxies."};
constexpr s3::ErrorCode kPasswordChangeRequired{"PasswordChangeRequired", 403,
                                                "The password is temporary or has expired. Change it in the console first."};
constexpr s3::ErrorCode kTooManyDevices{"TooManyDevices", 409, "The user has too many devices or access keys."};
constexpr s3::ErrorCode kNoSuchDevice{"NoSuchDevice", 404, "The user has no such device."};

Failure account_failure(const Request& request, const Error& error) {
  if (error.is(iam::kDirectoryIsDown)) return {s3::kServiceUnavailable, error.message};
  switch (error.code) {
    case Errc::denied: return {s3::kAccessDenied, error.message};
    case Errc::exhausted: return {s3::kSlowDown, error.message};
    case Errc::conflict: return {s3::kInvalidRequest, error.message};
    case Errc::too_large: return {kTooManyDevices, fmt::format("Revoke a device first: {}.", error.message)};
    case Errc::not_found: return kNoSuchDevice;
    default: return objects::failure(request, error);
  }
}

struct LoginBody {
  LoginBody() = default;

  iam::api::SignInForm form;
  std::string device;
};

Outcome<LoginBody> parse_login(const json::object& body) {
  const Fields fields(body);
  TRY_OK(fields.allow_only({"tenant", "user", "password", "code", "device"}));
  LoginBody out;
  TRY(const auto tenant, fields.text("tenant"));
  TRY(out.form.user, fields.required_text("user"));
  TRY(out.form.password, fields.required_text("password"));
  TRY(const auto code, fields.text("code"));
  TRY(const std::string device, fields.required_text("device"));
  out.form.tenant = tenant.value_or("");
  out.form.code = code.value_or("");
  out.form.tidy();
  if (out.form.tenant.empty()) out.form.tenant = iam::kDefaultTenant;
  out.device = trim(device);
  if (const auto named = iam::check_device_name(out.device); !named) return invalid(named.error().message);
  return out;
}

task<Outcome<iam::api::SignedInUser>> check_login(const iam::api::Backend& accounts, const Request& request,
                                                  iam::api::SignInForm form) {
  const iam::api::SignInAttempt attempt(accounts, request.head.peer);
  if (attempt.is_over_limit()) co_return Failure(s3::kSlowDown, std::string(iam::api::SignInAttempt::kTooMany));
  auto user = co_await iam::api::check_sign_in(accounts, request.context, std::move(form));
  if (!user) co_return account_failure(request, user.error());
  if (user->identity->suspended) co_return Failure(s3::kAccountSuspended);
  co_return *std::move(user);
}

task<Outcome<>> issue_device_key(const Service& service, Request& request, iam::api::DeviceGrant grant) {
  const iam::api::Backend& accounts = service.accounts;
  request.identity = grant.user;
  const auto allowed = iam::api::check_device_allowed(request.head, *grant.user, accounts.clock.wall());
  if (!allowed) co_return account_failure(request, allowed.error());
  // The key comes last, so that a failure leaves none behind.
  CO_CHECK(co_await service.layer.disks.sign_in(request));
  const auto key = co_await accounts.accounts.create_device(request.context, grant.user, grant.name, grant.password_us);
  if (!key) co_return account_failure(request, key.error());

  request.detail = key->id;
  json::object out;
  out["tenant"] = grant.user->tenant;
  out["user"] = grant.user->name;
  out["access_key"] = key->id;
  out["secret_key"] = key->secret;
  out["device"] = grant.name;
  co_return co_await request.respond(std::move(out));
}

// Until the user has approved the secret, the response says where and with which code to do that.
task<Outcome<>> log_in_by_approval(const Service& service, Request& request, json::object body) {
  constexpr std::size_t kSecretBytes = 32;
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"secret", "device"}));
  CO_TRY(const std::string secret, fields.required_text("secret"));
  CO_TRY(const std::string device, fields.required_text("device"));
  if (hex_decode(secret).value_or("").size() != kSecretBytes) co_return invalid("'secret' must have 64 hexadecimal digits.");
  if (const auto named = iam::check_device_name(device); !named) co_return invalid(named.error().message);
  const std::string digest = sha256(as_bytes(secret));
  const auto grant = co_await iam::api::take_approval(service.accounts, request.context, digest);
  if (!grant) co_return account_failure(request, grant.error());
  if (*grant) co_return co_await issue_device_key(service, request, **grant);

  const std::string origin = http::requested_origin(request.head);
  json::object out;
  out["url"] = fmt::format("{}#/device/{}/{}", service.accounts.console_url(origin), hex_encode(as_bytes(digest)),
                           percent_encode(device, Slash::encode));
  out["code"] = iam::api::approval_code(digest);
  co_return co_await request.respond(std::move(out), 202);
}

// Admits a user's own credentials or one of its devices, and returns the user's newest record.
task<Outcome<iam::User>> admit_device_owner(const Service& service, Request& request) {
  const iam::IdentityPtr who = request.identity;
  if (!who || (!who->session.empty() && !who->device)) {
    co_return Failure(s3::kAccessDenied, "A key or session that is restricted by a policy cannot manage devices.");
  }
  CO_CHECK(co_await service.layer.buckets.admit(request));
  const auto tenant = co_await service.accounts.accounts.tenant(request.context, who->tenant);
  if (!tenant && tenant.error().code != Errc::not_found) co_return objects::failure(request, tenant.error());
  const iam::User* const user = tenant ? (*tenant)->user(who->id) : nullptr;
  if (user == nullptr) co_return Failure(s3::kAccessDenied, "Only users have devices.");
  co_return *user;
}

}  // namespace

task<Outcome<>> log_in(const Service& service, Request& request) {
  const iam::api::Backend& accounts = service.accounts;
  if (!iam::api::may_carry_password(request.head)) co_return Failure(kTlsRequired);
  CO_TRY(const json::object body, co_await request.read_json(kLoginBodyMax));
  if (body.contains("secret")) co_return co_await log_in_by_approval(service, request, body);
  CO_TRY(LoginBody login, parse_login(body));
  request.detail = iam::api::claimed_user(accounts, login.form);
  CO_TRY(const iam::api::SignedInUser user, co_await check_login(accounts, request, std::move(login.form)));

  auto identity = std::make_shared<iam::Identity>(*user.identity);
  if (user.mfa_us != 0) identity->mfa_us = user.mfa_us;
  request.identity = identity;
  const WallMicros now = accounts.clock.wall();
  const iam::Password& password = user.tenant->user(identity->id)->password();
  if (!user.by_directory && iam::api::must_change_password(user.tenant->data().tenant, password, now)) {
    co_return Failure(kPasswordChangeRequired);
  }
  iam::api::DeviceGrant grant{identity, login.device, password.changed_us()};
  co_return co_await issue_device_key(service, request, std::move(grant));
}

task<Outcome<>> list_devices(const Service& service, Request& request) {
  CO_TRY(const iam::User user, co_await admit_device_owner(service, request));
  json::object body;
  json::array& devices = body["devices"].emplace_array();
  for (const iam::AccessKey& key : user.keys()) {
    if (!key.device()) continue;
    json::object device;
    device["id"] = key.id();
    device["name"] = key.description();
    device["created"] = iso_date(key.created_us());
    if (const WallMicros used = service.accounts.directory.last_use(key.id()).us; used != 0) device["last_used"] = iso_date(used);
    devices.push_back(std::move(device));
  }
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> delete_device(const Service& service, Request& request) {
  CO_TRY(const std::string given, request.required("id"));
  const std::string id(trim(given));
  request.detail = fmt::format("{:.128}", id);
  CO_TRY(const iam::User user, co_await admit_device_owner(service, request));
  const iam::Identity& who = *request.identity;
  if (who.device && id != request.access_key) co_return Failure(s3::kAccessDenied, "A device can revoke only itself.");
  // A user may always revoke its own devices, whatever its policies allow.
  const iam::Actor root(iam::root_of(who.tenant, who.account));
  const auto deleted = co_await service.accounts.accounts.delete_device(request.context, root, id, user.id());
  if (!deleted) co_return account_failure(request, deleted.error());
  const json::value empty = json::object();
  co_return co_await request.respond(empty);
}

}  // namespace gabion::gateway::disk
