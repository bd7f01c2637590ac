// The client that a sender outside of the trusted proxies claims to act for. It may be forged, so it can only take rights away.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

// The key under which a dialect passes it to the object layer.
inline constexpr std::string_view kClaimedClientFact = "gabion:claimedclient";

// In the form of RequestHead::peer; the unspecified address if the claim cannot be read. nullopt: there is none.
std::optional<std::string> claimed_client(const RequestHead& head);

}  // namespace gabion::gateway::http
