// Guesses the media type of an object that is uploaded without one. Pure.
#pragma once

#include <string_view>

namespace gabion::gateway::http {

inline constexpr std::string_view kUnknownContentType = "application/octet-stream";

// By the extension of the name.
std::string_view guess_content_type(std::string_view name);

}  // namespace gabion::gateway::http
