// The second factor that a request shows: SerialNumber and TokenCode. A code works once, and whoever guesses is soon made to
// wait, at all gateways.
#pragma once

#include <optional>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

inline std::string device_arn(std::string_view tenant, const MfaDevice& device) {
  return std::string("arn:aws:iam::").append(tenant).append(":mfa").append(device.path()).append(device.name());
}
// nullptr: there is none of that ARN in the tenant.
const MfaDevice* find_device(const TenantData& data, std::string_view serial);
bool has_second_factor(const TenantData& data, std::string_view user_id);

// Whether `code` is what the device shows now, and was not used yet. It has to be the sender's own, but for the root of a
// tenant, who has none: any device counts that one of the tenant's users has enabled. Without `serial`, all of these are asked.
task<Result<bool>> take_second_factor(const Backend& backend, Context ctx, IdentityPtr who, std::optional<std::string> serial,
                                      std::string code);

// When it was shown, which is now; nullopt: none was sent. AccessDenied for a wrong code or somebody else's device.
task<ApiResult<std::optional<WallMicros>>> check_second_factor(const Backend& backend, const Call& call);

}  // namespace gabion::gateway::iam::api
