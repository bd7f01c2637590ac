#include "maintenance/blocks/block_ranges.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/planted_bugs.h"

namespace gabion::gateway::data {

BlockId BlockRange::first_block() const {
  BlockId block;
  store_le(block.bytes.data(), __builtin_bswap64(first));
  return block;
}

bool is_in_ranges(const BlockRanges& ranges, const BlockId& block) {
  const std::uint64_t prefix = load_be64(block.bytes.data());
  const auto range = std::ranges::lower_bound(ranges, prefix, {}, &BlockRange::last);
  return range != ranges.end() && range->first <= prefix;
}

BlockRanges all_partitions(const ring::Ring& ring) {
  const std::uint64_t span = UINT64_MAX >> ring.partition_bits();
  BlockRanges ranges(ring.partitions());
  for (std::size_t i = 0; i < ranges.size(); ++i) ranges[i] = {i * (span + 1), i * (span + 1) + span};
  return ranges;
}

BlockRanges partitions_on(const ring::Ring& ring, const std::set<DriveId>& drives) {
  BlockRanges ranges = all_partitions(ring);
  const ring::Widths widths = ring.widths();
  const auto is_listed = [&](ring::DriveIndex drive) { return drives.contains(ring.drives()[drive].id); };
  std::erase_if(ranges, [&](const BlockRange& range) {
    const std::uint32_t partition = ring.partition_of(range.first_block());
    const auto has_drive = [&](unsigned width) { return std::ranges::any_of(ring.row(partition, width), is_listed); };
    return std::ranges::none_of(widths, has_drive);
  });
  return ranges;
}

BlockRanges moved_partitions(const Placement::View& view) {
  BlockRanges ranges = all_partitions(*view.ring);
  std::erase_if(ranges, [&](const BlockRange& range) {
    const std::uint32_t partition = view.ring->partition_of(range.first_block());
    const auto is_same = [&](const auto& before) { return ring::same_drives(*before, *view.ring, partition); };
    if (planted(Bug::rebalance_last_ring_only) && !view.previous.empty()) return is_same(view.previous.front());
    return std::ranges::all_of(view.previous, is_same);
  });
  return ranges;
}

BlockRanges share_of_ranges(const BlockRanges& ranges, Share share) {
  if (share.count == 0) return {};
  if (share.count == 1) return ranges;
  const std::uint64_t slice = kSmallestPartition / share.count;
  const std::uint64_t begin = slice * share.index;
  const std::uint64_t end = share.index + 1 == share.count ? kSmallestPartition : begin + slice;
  BlockRanges own;
  for (const BlockRange& range : ranges) {
    for (std::uint64_t i = range.first / kSmallestPartition; i <= range.last / kSmallestPartition; ++i) {
      const std::uint64_t base = i * kSmallestPartition;
      const BlockRange part{std::max(range.first, base + begin), std::min(range.last, base + (end - 1))};
      if (part.first <= part.last) own.push_back(part);
    }
  }
  return own;
}

}  // namespace gabion::gateway::data
