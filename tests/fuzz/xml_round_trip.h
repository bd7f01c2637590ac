// For fuzz targets that compare a configuration with what is parsed from its XML.
#pragma once

#include <string_view>

#include "common/characters.h"

namespace gabion {

// Requests may contain control characters that XML 1.0 forbids. They are stored exactly, but responses have U+FFFD for them.
inline bool has_replacements(std::string_view xml) { return xml.find(kReplacementCharacter) != std::string_view::npos; }

}  // namespace gabion
