#include "chunkserver/extents.h"

#include <algorithm>

namespace gabion::chunkserver {

void Extents::add(std::uint64_t from, std::uint64_t to) {
  if (from >= to || to > UINT32_MAX) return;
  Extent added{static_cast<std::uint32_t>(from), static_cast<std::uint32_t>(to)};
  const auto first = std::ranges::lower_bound(all_, added.from, {}, &Extent::to);
  const auto end = std::ranges::upper_bound(all_, added.to, {}, &Extent::from);
  if (first != end) added = {std::min(added.from, first->from), std::max(added.to, std::prev(end)->to)};
  all_.insert(all_.erase(first, end), added);
}

void Extents::add(const Extents& others) {
  for (const Extent& extent : others.all_) add(extent.from, extent.to);
}

std::uint64_t Extents::bytes() const {
  std::uint64_t sum = 0;
  for (const Extent& extent : all_) sum += extent.to - extent.from;
  return sum;
}

std::uint64_t Extents::skip(std::uint64_t offset) const {
  const auto next = std::ranges::upper_bound(all_, offset, {}, &Extent::to);
  return next != all_.end() && next->from <= offset ? next->to : offset;
}

}  // namespace gabion::chunkserver
