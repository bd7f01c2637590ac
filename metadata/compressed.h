// What a manifest says about compression. The format is in gateway/data/frame_codec.h. Pure.
#pragma once

#include <cstdint>

#include "metadata/metadata.h"

namespace gabion::metadata {

// By any of its fields, so that a manifest that has lost one is found damaged and is not read as it is stored.
inline bool is_compressed(const Manifest& leaf) {
  return leaf.stored_size() != 0 || leaf.frames_size() != 0 || !leaf.frames_tag().empty();
}

// What its blocks add up to.
inline std::uint64_t stored_bytes_of(const Manifest& leaf) { return is_compressed(leaf) ? leaf.stored_size() : leaf.size(); }

}  // namespace gabion::metadata
