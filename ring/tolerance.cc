#include "ring/tolerance.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <map>

#include "ring/limits.h"

namespace gabion::ring {

static_assert(kHeightsMax == kLevelsMax + 1);

Tolerance Tolerance::unlimited() {
  Tolerance out;
  for (Height height = 0; height < kHeightsMax; ++height) out.at(height) = std::numeric_limits<int>::max();
  return out;
}

bool Tolerance::covers(const Tolerance& other) const { return weakest(*this, other) == other; }

bool Tolerance::improves_on(const Tolerance& other, Height rule) const {
  if (meets(rule) && !other.meets(rule)) return true;
  return covers(other) && (nodes > other.nodes || drives > other.drives);
}

Tolerance weakest(Tolerance a, const Tolerance& b) {
  for (Height height = 0; height < kHeightsMax; ++height) a.at(height) = std::min(a.at(height), b.at(height));
  return a;
}

Domains::Domains(std::span<const Drive> drives) : numbers_(drives.size()) {
  std::map<std::pair<DriveIndex, std::string_view>, DriveIndex> known;  // by the number of the parent, and the name
  for (std::size_t drive = 0; drive < drives.size(); ++drive) {
    const std::vector<std::string>& path = drives[drive].domain;
    const std::size_t levels = std::min(path.size(), kLevelsMax);
    heights_ = std::max(heights_, static_cast<Height>(levels + 1));
    DriveIndex parent = 0;
    for (std::size_t level = 0; level < levels; ++level) {
      parent = known.try_emplace({parent, path[level]}, static_cast<DriveIndex>(known.size() + 1)).first->second;
      numbers_[drive][levels - level] = parent;
    }
  }
}

std::size_t Domains::of(std::size_t drive, Height height) const {
  if (height == kDriveHeight) return drive;
  return drive < numbers_.size() ? numbers_[drive][height] : std::numeric_limits<std::size_t>::max();
}

Tolerance Domains::survived(Holders holders, unsigned needed) const {
  holders = holders.first(std::min<std::size_t>(holders.size(), kWidthMax));
  Tolerance out;
  for (Height height = 0; height < heights_; ++height) {
    std::array<unsigned, kWidthMax> counts{};  // at the first holder of each domain
    for (const DriveIndex holder : holders) {
      std::size_t first = 0;
      while (of(holders[first], height) != of(holder, height)) ++first;
      ++counts[first];
    }
    const auto held = std::span(counts).first(holders.size());
    std::ranges::sort(held, std::greater<>());  // in the worst case, those with the most shards fail
    int& failures = out.at(height) = -1;
    for (std::size_t left = holders.size(); left >= std::max(needed, 1U);) left -= held[static_cast<std::size_t>(++failures)];
  }
  return out;
}

Domains::Crowding Domains::crowding(Holders holders, std::size_t drive, unsigned parity, const Tolerance& at_home) const {
  Crowding out{};
  for (Height height = 0; height < heights_; ++height) {
    for (const DriveIndex other : holders) out[height + 1] += of(other, height) == of(drive, height) ? 1 : 0;
    if (at_home.meets(height) && out[height + 1] >= parity) ++out[0];
  }
  return out;
}

FailureModel::FailureModel(const Ring& ring, std::vector<bool> down)
    : ring_(ring), down_(std::move(down)), domains_(ring.drives()) {
  down_.resize(ring.drives().size(), false);
}

Tolerance FailureModel::of_partition(std::uint32_t partition, Spread spread, std::uint64_t missing) const {
  const auto row = ring_.row(partition, spread.width);
  std::array<DriveIndex, kWidthMax> holders{};
  std::size_t count = 0;
  for (std::size_t shard = 0; shard < std::min<std::size_t>(spread.shards, row.size()); ++shard) {
    if (!down_[row[shard]] && (missing >> shard & 1) == 0) holders[count++] = row[shard];
  }
  return domains_.survived(std::span(holders).first(count), spread.needed);
}

Tolerance FailureModel::of_all_partitions(Spread spread) const {
  Tolerance out = of_partition(0, spread);
  for (std::uint32_t partition = 1; partition < ring_.partitions(); ++partition) {
    out = weakest(out, of_partition(partition, spread));
  }
  return out;
}

}  // namespace gabion::ring
