// TierStore is what the data path needs of the remotes that hold tiers. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "gateway/data/layout.h"

namespace gabion::gateway::data {

// Errors: corrupt if the remote lacks the block, or a part of it; unavailable if it cannot be asked.
class TierStore {
 public:
  struct Listed {
    std::string name;  // of a block, its id in hexadecimal
    std::uint64_t size = 0;
    std::uint32_t etag_crc = 0;
  };
  struct Page {
    std::vector<Listed> entries;  // ascending; not empty if there are more
    bool more = false;
  };

  virtual ~TierStore() = default;

  // Bytes [begin, end) of the sealed block, in pieces and not verified.
  virtual task<Result<std::vector<Bytes>>> read(Context ctx, BlockRef block, std::size_t begin, std::size_t end) = 0;
  // Block.etag_crc as it would be now.
  virtual task<Result<std::uint32_t>> stat(Context ctx, BlockRef block) = 0;
  // The objects in the tier's folder whose names follow `after`.
  virtual task<Result<Page>> list(Context ctx, std::uint64_t tier, std::string after) = 0;
};

}  // namespace gabion::gateway::data
