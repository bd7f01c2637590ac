// Compresses and expands single zstd frames in memory. Each thread keeps its own contexts.
#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace gabion::zstd {

// The length of the frame in `out`, at level 1. nullopt: it does not fit.
std::optional<std::size_t> compress(ByteView plain, MutableBytes out);

// The size that the frame's header states. nullopt: there is no such header.
std::optional<std::uint64_t> stated_size(ByteView frame);

// nullopt: the frame is damaged, or does not expand to exactly `size` bytes.
std::optional<Bytes> expand(ByteView frame, std::size_t size);

}  // namespace gabion::zstd
