// Whether a caller may have an action of IAM: by the policies of his own tenant, as nobody reaches into another's. Pure.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam_api/actions.h"
#include "gateway/policy/decide.h"

namespace gabion::gateway::iam::api {

// The policies on the caller's side.
policy::Rights rights_of(const Identity& identity);
policy::Caller caller_of(const Identity& identity);

// Lets a user read the usage, bill and limits of its tenant in the admin API.
inline constexpr std::string_view kViewUsageAction = "gabion:ViewUsage";
// Lets a user disable others and pass on their disks and links, on the disks that it may manage.
inline constexpr std::string_view kHandOverAction = "gabion:HandOver";

// What the caller's own policies say about a resource of its tenant.
policy::Decision decide_own(const Identity& identity, const policy::Facts& facts, std::string_view action,
                            std::string_view resource);
// The same as authorize() decides it, with the tags and the boundary that the resource has.
policy::Decision decide_in_tenant(const TenantView& tenant, const Identity& identity, const policy::Facts& facts,
                                  std::string_view action, const std::string& resource);

// Whether a session may call IAM at all, whatever its policies say: a key that was lent for hours must not make one that lasts.
ApiResult<> check_session(const Identity& session);

ApiResult<> authorize(const Action& action, const Call& call);

// "User: ARN is not authorized to perform: sts:AssumeRole on resource: ARN", as AWS says it; without a reason, which could tell
// what exists.
ApiError not_authorized(const Identity& caller, std::string_view action, std::string_view resource);

}  // namespace gabion::gateway::iam::api
