// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateVirtualMFADevice.html and its kin
#include "common/encoding.h"
#include "gateway/iam/names.h"
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/iam_api/totp.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kDeviceNameMax = 128;

Error no_device(std::string_view serial) {
  return Error(Errc::not_found, fmt::format("MFA device with serial number {} does not exist.", serial));
}

const User* owner_of(const TenantData& data, const MfaDevice& device) {
  for (const auto& [name, user] : data.users.all()) {
    if (user->id() == device.user()) return user.get();
  }
  return nullptr;
}

// Enabling a device and putting its clock right take the same proof: two codes.
struct Proof {
  std::string user, serial, first, second;
  enum class Kind { enable, resync } kind = Kind::enable;
};

ApiResult<Proof> proof_in(const Call& call, Proof::Kind kind) {
  Proof proof;
  TRY(proof.user, call.require("UserName"));
  TRY(proof.serial, call.require("SerialNumber"));
  TRY(proof.first, call.require("AuthenticationCode1"));
  TRY(proof.second, call.require("AuthenticationCode2"));
  proof.kind = kind;
  return proof;
}

Result<void> prove(TenantData& data, const Proof& proof, const SecretBox& secrets, WallMicros now) {
  const User* const user = data.users.find(proof.user);
  if (user == nullptr) return Error(Errc::not_found, no_such("user", proof.user).message);
  const MfaDevice* const found = find_device(data, proof.serial);
  const bool enable = proof.kind == Proof::Kind::enable;
  if (found == nullptr || (!enable && found->user() != user->id())) return no_device(proof.serial);
  if (enable && !found->user().empty()) return Error(Errc::already_exists, "The MFA device is in use already.");
  TRY(const std::string seed, secrets.open(found->seed(), found->id()));
  const auto step = check_totp_pair(seed, proof.first, proof.second, now);
  if (!step || *step <= found->last_step()) return Error(Errc::denied, "Authentication code for device is not valid.");
  MfaDevice& device = *data.devices.edit(found->name());
  device.set_last_step(*step);
  if (!enable) return {};
  device.set_user(user->id());
  device.set_enabled_us(now);
  return {};
}

task<ApiResult<>> prove_device(const Backend& backend, Call& call, Proof proof) {
  const Accounts::Edit edit = [&](TenantData& data) {
    return prove(data, proof, backend.directory.secrets(), backend.clock.wall());
  };
  const auto done = co_await backend.accounts.change(call.context, call.actor(), edit);
  if (!done && done.error().code == Errc::denied) co_return ApiError(kInvalidAuthenticationCode, done.error().message);
  co_return for_api(done);
}

}  // namespace

task<ApiResult<>> create_virtual_mfa_device(const Backend& backend, Call& call) {
  CO_TRY(const NewEntity entity, call.new_entity("VirtualMFADeviceName"));
  CO_CHECK(for_api(check_name(entity.name, kDeviceNameMax, "virtualMFADeviceName")));
  CO_CHECK(for_api(check_path(entity.path)));
  std::string seed(kTotpSeedBytes, '\0');
  backend.rng.fill(std::as_writable_bytes(std::span(seed)));
  MfaDevice device;
  device.set_id(make_id("AMFA", backend.rng));
  device.set_name(entity.name);
  device.set_path(entity.path);
  device.set_created_us(backend.clock.wall());
  device.set_seed(backend.directory.secrets().seal(seed, device.id(), backend.rng));
  device.mutable_tags()->Add(entity.tags.begin(), entity.tags.end());
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    if (data.devices.find(device.name()) != nullptr) return Error(Errc::already_exists, "MFA device already exists.");
    if (data.devices.size() >= kEntitiesMax) return Error(Errc::too_large, "There are too many MFA devices.");
    data.devices.put(device);
    return {};
  };
  CO_CHECK(for_api(co_await backend.accounts.change(call.context, call.actor(), edit)));
  call.out.open("VirtualMFADevice");
  call.out.text("SerialNumber", device_arn(call.tenant->name(), device));
  call.out.text("Base32StringSeed", base64_encode(as_bytes(base32_encode(seed))));
  call.out.close("VirtualMFADevice");
  co_return ApiResult<>();
}

task<ApiResult<>> enable_mfa_device(const Backend& backend, Call& call) {
  CO_TRY(Proof proof, proof_in(call, Proof::Kind::enable));
  co_return co_await prove_device(backend, call, std::move(proof));
}

task<ApiResult<>> resync_mfa_device(const Backend& backend, Call& call) {
  CO_TRY(Proof proof, proof_in(call, Proof::Kind::resync));
  co_return co_await prove_device(backend, call, std::move(proof));
}

task<ApiResult<>> deactivate_mfa_device(const Backend& backend, Call& call) {
  CO_TRY(const std::string serial, call.require("SerialNumber"));
  CO_TRY(const std::string name, call.user());
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const MfaDevice* const device = find_device(data, serial);
    const User* const user = data.users.find(name);
    if (device == nullptr || user == nullptr || device->user() != user->id()) return no_device(serial);
    MfaDevice& free = *data.devices.edit(device->name());
    free.clear_user();
    free.clear_enabled_us();
    if (user->recovery_codes_size() != 0 && !has_second_factor(data, user->id())) data.users.edit(name)->clear_recovery_codes();
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> delete_virtual_mfa_device(const Backend& backend, Call& call) {
  CO_TRY(const std::string serial, call.require("SerialNumber"));
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const MfaDevice* const device = find_device(data, serial);
    if (device == nullptr) return no_device(serial);
    if (owner_of(data, *device) != nullptr) return Error(Errc::conflict, "The MFA device must be deactivated first.");
    data.devices.erase(std::string(device->name()));
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> list_mfa_devices(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.user());
  const TenantData& data = call.tenant->data();
  call.out.open("MFADevices");
  for (const auto& [unused, device] : data.devices.all()) {
    const User* const user = owner_of(data, *device);
    if (user == nullptr || !equals_ignoring_case(user->name(), name)) continue;
    call.out.open("member");
    call.out.text("UserName", user->name());
    call.out.text("SerialNumber", device_arn(call.tenant->name(), *device));
    call.out.date("EnableDate", device->enabled_us());
    call.out.close("member");
  }
  call.out.close("MFADevices");
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

task<ApiResult<>> list_virtual_mfa_devices(const Backend&, Call& call) {
  CO_TRY(Page page, Page::of(call));
  const std::string status = call.get("AssignmentStatus");
  const TenantData& data = call.tenant->data();
  call.out.open("VirtualMFADevices");
  for (const auto& [name, device] : data.devices.all()) {
    const User* const user = owner_of(data, *device);
    const bool wanted = status.empty() || status == "Any" || (status == "Assigned") == (user != nullptr);
    if (!wanted || !page.takes(name)) continue;
    call.out.open("member");
    call.out.text("SerialNumber", device_arn(call.tenant->name(), *device));
    if (user != nullptr) {
      write_entity(call.out, "User", *call.tenant, *user);
      call.out.date("EnableDate", device->enabled_us());
    }
    call.out.close("member");
  }
  call.out.close("VirtualMFADevices");
  page.write_end(call.out);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
