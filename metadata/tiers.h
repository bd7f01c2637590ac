// Facts about tiers that the metadata and its clients share. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/bytes.h"
#include "metadata/records.pb.h"

namespace gabion::metadata {

// The tier of a storage class; nullptr if the class is not a remote one.
template <class Tiers>
const Tier* tier_of_class(const Tiers& tiers, std::string_view storage_class) {
  for (const Tier& tier : tiers) {
    if (!tier.removed() && tier.storage_class() == storage_class) return &tier;
  }
  return nullptr;
}

// REMOTE/BUCKET[/PREFIX].
inline std::string location_of(const Tier& tier) {
  return tier.remote() + "/" + tier.bucket() + (tier.prefix().empty() ? "" : "/") + tier.prefix();
}

// The id of a block of ReserveBlocks: the first half of the random one in the command, and the reservation.
inline std::string reserved_block_id(std::string_view proposed, std::uint64_t reservation) {
  std::string out(proposed.substr(0, sizeof reservation));
  append_be64(out, reservation);
  return out;
}

}  // namespace gabion::metadata
