// Reads one file of a small ZIP archive in memory: stored or deflated, without encryption or ZIP64. Pure.
// Source: https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::minio {

// The file of this name in any folder. not_found; too_large above `limit` bytes; invalid if the archive cannot be read.
Result<std::string> unzip(std::string_view archive, std::string_view name, std::size_t limit);

}  // namespace gabion::minio
