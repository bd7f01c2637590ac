// BlockWalk lists the blocks that one metadata group has in some ranges of ids. It reads the group's block index, and scans the
// manifests if the group has no usable index or the caller wants their order. A block that is there during the whole walk is
// listed at least once. For one task. `metadata` and `ranges` must outlive it.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "maintenance/blocks/block_ranges.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

struct BlockQuery {
  enum class Kind {
    live,        // the blocks of manifests
    estimate,    // only their ids and codes, which is cheaper. Blocks of the GC queue may be among them
    referenced,  // the ids of the blocks of manifests and of the GC queue
  };
  Kind kind = Kind::live;
  metadata::ManifestId after = 0;  // leaves out the manifests up to this one
  std::uint64_t epoch = 0;         // the index must have been rewritten for this epoch
  bool in_order = false;           // of their upload. It reads all manifests, and turns to the index at a damaged one
};

class BlockWalk {
 public:
  // So many successive pages come from different parts of the ranges, and thus from different drives.
  static constexpr std::size_t kLanes = 16;

  struct Found {
    BlockRef block;
    std::uint64_t manifest_size = 0;
    bool has_code = false;  // of an estimate from the index: `block` has its profile
  };
  struct Page {
    std::vector<Found> found;  // may be empty before the end
    std::size_t entries = 0;   // that the group sent for it
  };

  BlockWalk(metadata::Metadata& metadata, metadata::GroupId group, const BlockRanges& ranges, BlockQuery query);

  bool done() const { return source_ == Source::none; }
  task<Result<Page>> next(Context ctx);
  // Once it is done: BlockQuery::after for a walk over what the group has made since.
  metadata::ManifestId covered() const;

 private:
  enum class Source { index, manifests, queue, none };
  struct Lane {
    std::span<const BlockRange> ranges;
    std::string from;
  };

  task<Result<Page>> read_index(Context ctx);
  task<Result<Page>> scan_manifests(Context ctx);
  task<Result<Page>> scan_queue(Context ctx);
  Result<void> add_id(std::string_view raw, Page& page, std::string_view code = {}) const;

  metadata::Metadata& metadata_;
  const metadata::GroupId group_;
  const BlockRanges& ranges_;
  BlockQuery query_;
  Source source_;
  std::deque<Lane> lanes_;
  metadata::ManifestId scanned_;
  std::optional<metadata::ManifestId> covered_;
  std::optional<metadata::ManifestId> newest_;  // of the group's own when a walk in order began. Later ones are left out
};

}  // namespace gabion::gateway::data
