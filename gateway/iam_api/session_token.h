// Session tokens: all that is known of a session, sealed by a key that only the gateways have. Nothing about a session is stored,
// so any gateway of the cluster understands it and issuing one costs no write. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "common/crypto/aead.h"
#include "common/result.h"
#include "common/rng.h"
#include "gateway/iam_api/session.pb.h"

namespace gabion::gateway::iam::api {

// What still fits into a header with the rest of a request, and into a presigned URL.
inline constexpr std::size_t kSessionTokenBytesMax = 8 * KiB;

SecretKey session_key(const SecretKey& master);

// Text that may stand in headers and forms. too_large when the policies of the session are.
Result<std::string> seal_session(const SecretKey& key, const SessionClaims& claims, Rng& rng);
// denied for what seal_session() did not make with this key.
Result<SessionClaims> open_session(const SecretKey& key, std::string_view token);

}  // namespace gabion::gateway::iam::api
