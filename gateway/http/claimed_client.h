// The client that a sender outside of the trusted proxies claims to act for. It may be forged, so it can only take rights away.
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

// The key under which a dialect passes it to the object layer.
inline constexpr std::string_view kClaimedClientFact = "gabion:claimedclient";

// The client and the proxies on its way, in the form of RequestHead::peer. The unspecified address stands for a claim that cannot
// be read. Empty: there is no claim.
std::vector<std::string> claimed_client(const RequestHead& head);

// The client that an edge cache names, in the same form. Empty: the request names none.
std::string edge_client(const RequestHead& head);

}  // namespace gabion::gateway::http
