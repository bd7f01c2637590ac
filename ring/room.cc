#include "ring/room.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "ring/mix.h"

namespace gabion::ring {
namespace {

class Filling {
 public:
  Filling(const Ring& ring, Spread spread, std::span<const std::uint64_t> free)
      : spread_(spread),
        domains_(ring.drives()),
        survived_(FailureModel(ring).of_all_partitions(spread)),
        table_(ring.for_width(spread.width).table()),
        free_(free.begin(), free.end()),
        places_(free.size()) {
    for (std::size_t drive = 0; drive < ring.drives().size(); ++drive) {
      if (ring.drives()[drive].weight > 0) open_.push_back(static_cast<DriveIndex>(drive));
    }
    for (std::size_t place = 0; place < table_.size(); ++place) places_[table_[place]].push_back(place);
  }

  // Returns the bytes that every place of the table has taken.
  double fill() {
    double taken = 0;
    while (!open_.empty()) {
      const auto next = std::ranges::min_element(open_, {}, [this](DriveIndex drive) { return free_per_place(drive); });
      const DriveIndex full = *next;
      if (places_[full].empty()) break;
      const double step = free_per_place(full);
      taken += step;
      for (const DriveIndex drive : open_) {
        free_[drive] = std::max(0.0, free_[drive] - step * static_cast<double>(places_[drive].size()));
      }
      open_.erase(next);
      if (!std::ranges::all_of(places_[full], [this](std::size_t place) { return hand_off(place); })) break;
    }
    return taken;
  }

  const std::vector<double>& free() const { return free_; }

 private:
  double free_per_place(DriveIndex drive) const {
    if (places_[drive].empty()) return std::numeric_limits<double>::infinity();
    return free_[drive] / static_cast<double>(places_[drive].size());
  }

  // Gives the place to the drive that a writer would choose. False: the row loses protection.
  bool hand_off(std::size_t place) {
    const std::span<const DriveIndex> row(&table_[place - place % spread_.width], spread_.width);
    std::vector<DriveIndex> others(row.begin(), row.end());
    std::erase(others, table_[place]);
    const Domains::Crowding before = domains_.crowding(others, table_[place], spread_.parity(), survived_);
    std::optional<std::pair<Domains::Crowding, DriveIndex>> best;
    const auto is_as_good = [&] { return best && best->first <= before && best->first[1 + kNodeHeight] == 0; };
    const std::uint64_t start = mix(place << 16 | open_.size()) >> 1;
    for (std::size_t i = 0; i < open_.size() && !is_as_good(); ++i) {
      const DriveIndex drive = open_[(start + i) % open_.size()];
      if (std::ranges::find(row, drive) != row.end()) continue;
      const Domains::Crowding crowding = domains_.crowding(others, drive, spread_.parity(), survived_);
      if (!best || crowding < best->first) best = {crowding, drive};
    }
    if (!best) return false;
    table_[place] = best->second;
    places_[best->second].push_back(place);
    return domains_.survived(row, spread_.needed).covers(survived_);
  }

  const Spread spread_;
  const Domains domains_;
  const Tolerance survived_;
  std::vector<DriveIndex> table_;
  std::vector<double> free_;                      // by drive, as the next
  std::vector<std::vector<std::size_t>> places_;  // in table_
  std::vector<DriveIndex> open_;                  // the drives that still take shards
};

}  // namespace

Room room(const Ring& ring, Spread spread, std::span<const std::uint64_t> free) {
  if (spread.width == 0 || spread.width > ring.width()) return {0, {free.begin(), free.end()}};
  Filling filling(ring, spread, free);
  Room out;
  out.bytes = static_cast<std::uint64_t>(filling.fill() * ring.partitions() * spread.needed);
  for (const double bytes : filling.free()) out.left.push_back(static_cast<std::uint64_t>(bytes));
  return out;
}

}  // namespace gabion::ring
