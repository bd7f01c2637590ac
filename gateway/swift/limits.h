// The limits that the Swift API enforces and /info reports. They are Swift's defaults.
#pragma once

#include <cstddef>

#include "common/bytes.h"

namespace gabion::gateway::swift {

inline constexpr std::uint64_t kObjectBytesMax = 5 * GiB + 2;  // in one request
inline constexpr std::size_t kAccountNameBytesMax = 256;
inline constexpr std::size_t kContainerNameBytesMax = 256;
inline constexpr std::size_t kListingEntriesMax = 10'000;
inline constexpr std::size_t kHeaderValueBytesMax = 8192;
inline constexpr std::size_t kMetaNameBytesMax = 128;
inline constexpr std::size_t kMetaValueBytesMax = 256;
inline constexpr std::size_t kMetaItemsMax = 90;
inline constexpr std::size_t kMetaBytesMax = 4096;
inline constexpr std::size_t kManifestBytesMax = 8 * MiB;
inline constexpr std::size_t kManifestObjectsMax = 1000;    // segments that are objects
inline constexpr std::size_t kManifestEntriesMax = 10'000;  // including inline data
inline constexpr int kHeartbeatSeconds = 10;

}  // namespace gabion::gateway::swift
