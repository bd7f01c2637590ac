// How the blocks of a manifest are coded, and whether the profile of its storage class would protect them better or in
// less space. Pure.
#pragma once

#include <algorithm>

#include "common/bytes.h"
#include "erasure/codec.h"
#include "metadata/records.pb.h"
#include "ring/tolerance.h"

namespace gabion::gateway::data {

// The free bytes that rebuilds and re-encoding leave on a drive of this size.
inline std::uint64_t room_for_uploads(std::uint64_t size) { return std::clamp<std::uint64_t>(16 * MiB, size / 20, size / 10); }

struct Coding {
  erasure::Profile profile;
  bool copies = false;     // parity + 1 full copies instead of data + parity shards
  bool oversized = false;  // copies of more than kCopiesMax, which only stored data has. Re-encoding turns them into shards
  ring::Spread spread() const {
    return copies ? ring::Spread{1, profile.parity + 1, profile.total()} : ring::Spread{profile.data, profile.total()};
  }
};

// Of the manifest's least protected block: `copies` is set only when all its blocks are copies.
Coding coding_of(const metadata::Manifest& manifest);

// Re-encoded with `wanted`, the blocks would be safer on this ring: see Tolerance::improves_on().
bool is_underprotected(const ring::Ring& ring, Coding stored, erasure::Profile wanted, ring::Height rule);
// Oversized copies that would take less space with `wanted`, and survive the loss of as many drives.
bool is_wasteful(Coding stored, erasure::Profile wanted);

}  // namespace gabion::gateway::data
