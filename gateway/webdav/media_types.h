// The media type of a file that a client writes. Many clients send one label for all files, so a label does not always count.
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace gabion::gateway::webdav {

// `label` is what the client says, and `former` the type of the file that is replaced. Both may be empty.
std::string choose_media_type(std::string_view path, std::string_view label, std::string_view former);

}  // namespace gabion::gateway::webdav
