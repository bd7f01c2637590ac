// TierStore is what the data path needs of the remotes that hold tiers. Thread-safe.
#pragma once

#include <vector>

#include "gateway/data/layout.h"

namespace gabion::gateway::data {

// Errors: corrupt if the remote lacks the block, or a part of it; unavailable if it cannot be asked.
class TierStore {
 public:
  virtual ~TierStore() = default;

  // Bytes [begin, end) of the sealed block, in pieces and not verified.
  virtual task<Result<std::vector<Bytes>>> read(Context ctx, BlockRef block, std::size_t begin, std::size_t end) = 0;
  // Block.etag_crc as it would be now.
  virtual task<Result<std::uint32_t>> stat(Context ctx, BlockRef block) = 0;
};

}  // namespace gabion::gateway::data
