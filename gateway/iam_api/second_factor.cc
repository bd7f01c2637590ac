#include "gateway/iam_api/second_factor.h"

#include "gateway/iam_api/totp.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::uint32_t kFailuresMax = 5;
constexpr WallMicros kPause = 5 * 60'000'000ull;

ApiError wrong_code() {
  return ApiError(kAccessDenied, "MultiFactorAuthentication failed with invalid MFA one time pass code.");
}

bool has_to_wait(const MfaDevice& device, WallMicros now) {
  return device.failures() >= kFailuresMax && now < device.failed_us() + kPause;
}

// The names of those that the code is compared with.
std::vector<std::string> asked_devices(const TenantData& data, const Identity& who, const std::optional<std::string>& serial,
                                       WallMicros now) {
  const MfaDevice* const named = serial ? find_device(data, *serial) : nullptr;
  std::vector<std::string> out;
  for (const auto& [name, device] : data.devices.all()) {
    if ((serial && device.get() != named) || device->enabled_us() == 0 || has_to_wait(*device, now)) continue;
    if (device->user() == who.id || who.kind == Identity::Kind::root) out.push_back(device->name());
  }
  return out;
}

// Writes down that a code was used, or that it was wrong: at all of `asked`, as it was a guess at each.
Result<bool> take_code(TenantData& data, const std::vector<std::string>& asked, const SecretBox& secrets, std::string_view code,
                       WallMicros now) {
  for (const std::string& name : asked) {
    const MfaDevice& device = *data.devices.find(name);
    TRY(const std::string seed, secrets.open(device.seed(), device.id()));
    const auto step = check_totp(seed, code, now, device.last_step());
    if (!step) continue;
    MfaDevice& used = *data.devices.edit(name);
    used.set_failures(0);
    used.set_last_step(*step);
    return true;
  }
  for (const std::string& name : asked) {
    MfaDevice& device = *data.devices.edit(name);
    device.set_failures(device.failures() + 1);
    device.set_failed_us(now);
  }
  return false;
}

}  // namespace

const MfaDevice* find_device(const TenantData& data, std::string_view serial) {
  const MfaDevice* const device = data.devices.find(serial.substr(serial.rfind('/') + 1));
  return device != nullptr && device_arn(data.tenant.name(), *device) == serial ? device : nullptr;
}

bool has_second_factor(const TenantData& data, std::string_view user_id) {
  for (const auto& [name, device] : data.devices.all()) {
    if (device->user() == user_id && device->enabled_us() != 0) return true;
  }
  return false;
}

task<Result<bool>> take_second_factor(const Backend& backend, Context ctx, IdentityPtr who, std::optional<std::string> serial,
                                      std::string code) {
  const WallMicros now = backend.clock.wall();
  bool good = false;
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    TRY(good, take_code(data, asked_devices(data, *who, serial, now), backend.directory.secrets(), code, now));
    return {};
  };
  // It is the tenant that keeps the count, whatever the sender may change.
  const IdentityPtr root = root_of(who->tenant, who->account);
  CO_CHECK(co_await backend.accounts.change(ctx, Actor(root), edit));
  co_return good;
}

task<ApiResult<std::optional<WallMicros>>> check_second_factor(const Backend& backend, const Call& call) {
  std::string serial = call.get("SerialNumber"), code = call.get("TokenCode");
  if (serial.empty() && code.empty()) co_return std::optional<WallMicros>();
  const WallMicros now = backend.clock.wall();
  const auto good = co_await take_second_factor(backend, call.context, call.caller, std::move(serial), std::move(code));
  if (!good) co_return to_api(good.error());
  if (!*good) co_return wrong_code();
  co_return std::optional<WallMicros>(now);
}

}  // namespace gabion::gateway::iam::api
