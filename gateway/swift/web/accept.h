// Content negotiation. Pure.
// Source: https://www.rfc-editor.org/rfc/rfc9110#section-12.5.1
#pragma once

#include <span>
#include <string_view>

namespace gabion::gateway::swift::front {

// The offer that an Accept header prefers, the earliest among equals. An empty header accepts all. Empty if none is acceptable.
std::string_view best_media_type(std::string_view accept, std::span<const std::string_view> offers);

}  // namespace gabion::gateway::swift::front
