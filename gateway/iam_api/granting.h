// What the actions of STS have in common: what a request may ask of a session, and how the session is answered.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam_api/call.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam::api {

inline constexpr std::uint64_t kSessionSecondsMin = 900;
inline constexpr std::uint64_t kRoleSecondsMax = 43'200;
inline constexpr std::uint64_t kOwnSecondsMax = 129'600;
inline constexpr std::uint64_t kHour = 3600;

// "arn:aws:iam::TENANT:role/PATH/NAME"
struct RoleName {
  std::string tenant, name, arn;
};
ApiResult<RoleName> role_in(const Call& call);

// Letters, digits and =,.@-_+ as everywhere in IAM; 2 to 64 of them.
ApiResult<std::string> session_name_in(const Call& call, std::string_view parameter);
// Policy and PolicyArns, into `claims`.
ApiResult<> add_policies(const Call& call, SessionClaims& claims);
// NotImplemented, as policies could depend on what would be dropped. The second also refuses a source identity.
ApiResult<> refuse_source_identity(const Call& call);
ApiResult<> refuse_tags(const Call& call);

// The session of `claims` for so many seconds from now, with its <Credentials> written.
ApiResult<Sessions::Issued> grant(const Backend& backend, Call& call, SessionClaims claims, std::uint64_t seconds);

// What grants a role: its policy of trust, and what it says to this caller.
struct TrustedRole {
  TenantPtr tenant;
  Role role;
};
// nullopt: there is no such role, or the caller may not have it, which he cannot tell apart. `own`: the caller, whose policies
// count as well; nullptr for somebody whom a provider vouches for.
std::optional<TrustedRole> find_trusting_role(const Backend& backend, const RoleName& name, const policy::Question& question,
                                              const Identity* own);
SessionClaims role_claims(const TrustedRole& trusted, std::string session_name);
void write_role_user(s3::XmlWriter& out, const Sessions::Issued& session);

}  // namespace gabion::gateway::iam::api
