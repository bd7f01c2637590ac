// What entities of a tenant are called: the rules for names and paths, AWS's limits, ARNs, and ids that are never given twice.
// Pure.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/result.h"
#include "common/rng.h"

namespace gabion::gateway::iam {

inline constexpr std::size_t kEntitiesMax = 10'000;     // of each kind in a tenant
inline constexpr std::size_t kKeysMax = 55;             // of a user, devices included, and of root
inline constexpr std::size_t kDevicesMax = 50;          // of a user
inline constexpr std::size_t kDeviceNameMax = 128;      // bytes
inline constexpr std::size_t kGroupsOfUserMax = 10;
inline constexpr std::size_t kAttachedMax = 10;
inline constexpr std::size_t kMinioListMax = 100;  // replaces those two for `mc admin` and imports, as MinIO has no limit
inline constexpr std::size_t kPolicyVersionsMax = 5;
inline constexpr std::size_t kManagedPolicyMax = 6144;  // characters, as the next
inline constexpr std::size_t kUserPoliciesMax = 2048;   // all inline policies together
inline constexpr std::size_t kGroupPoliciesMax = 5120;
inline constexpr std::size_t kRolePoliciesMax = 10240;

inline constexpr std::size_t kUserNameMax = 64;  // and of roles
inline constexpr std::size_t kGroupNameMax = 128;  // and of policies

// 3 to 63 of [a-z0-9-], with a letter or digit at both ends.
Result<void> check_tenant_name(std::string_view name);
// Letters, digits and +=,.@_-. `what` begins the error's text: "userName".
Result<void> check_name(std::string_view name, std::size_t length_max, std::string_view what);
// "/" or "/division/team/".
Result<void> check_path(std::string_view path);
// UTF-8 without control characters.
Result<void> check_device_name(std::string_view name);

// "arn:aws:iam::acme:user/division/team/Bob". `kind`: user, group, role, policy.
std::string make_arn(std::string_view tenant, std::string_view kind, std::string_view path, std::string_view name);

// AWS's prefix of four letters and as many random ones that none comes twice. Access keys have 16, others 17.
std::string make_id(std::string_view prefix, Rng& rng);
// 40 characters of base64 without '/' and '+', which tools get wrong.
std::string make_secret(Rng& rng);

}  // namespace gabion::gateway::iam
