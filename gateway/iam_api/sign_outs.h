// How often a user or a tenant's root has signed out of the console. A session holds the count that it began with, and ends when
// that changes. Sessions that began with a password use Password.sign_outs instead. Sessions are listed as ended
// one by one, and the count rises only when that list is full. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/result.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/iam_api/session.pb.h"

namespace gabion::gateway::iam::api {

// `id` is that of a user; any other stands for the root.
std::uint64_t sign_outs_of(const TenantView& tenant, std::string_view id);

bool has_signed_out(const TenantView& tenant, const SessionClaims& session);

// Ends one session, or without one all of them. not_found if the user no longer exists.
Result<void> count_sign_out(TenantData& data, const Identity& who, const SessionClaims* session, WallMicros now);

}  // namespace gabion::gateway::iam::api
