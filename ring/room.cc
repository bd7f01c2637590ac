#include "ring/room.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>

#include "ring/mix.h"

namespace gabion::ring {
namespace {

class Filling {
 public:
  Filling(const Ring& ring, Spread spread, std::span<const std::uint64_t> free, std::optional<Height> rule)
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
    std::set<std::size_t> nodes;
    for (const DriveIndex drive : open_) nodes.insert(domains_.of(drive, kNodeHeight));
    nodes_ = nodes.size();
    if (rule && nodes_ > 1 && survived_.meets(*rule)) rule_ = rule;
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
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(place % spread_.width));
    const Domains::Crowding before = domains_.crowding(others, table_[place], spread_.parity(), survived_);
    std::optional<std::pair<Domains::Crowding, DriveIndex>> best;
    const auto is_as_good = [&] { return best && best->first <= before && best->first[1 + kNodeHeight] == 0; };
    const std::uint64_t start = mix(place << 16 | open_.size()) >> 1;
    for (std::size_t i = 0; i < open_.size() && !is_as_good(); ++i) {
      const DriveIndex drive = open_[(start + i) % open_.size()];
      if (!rule_ && std::ranges::find(row, drive) != row.end()) continue;
      const Domains::Crowding crowding = domains_.crowding(others, drive, spread_.parity(), survived_);
      if (!best || crowding < best->first) best = {crowding, drive};
    }
    if (!best) return false;
    table_[place] = best->second;
    places_[best->second].push_back(place);
    return is_protected(row);
  }

  bool is_protected(std::span<const DriveIndex> row) const {
    const Tolerance survived = domains_.survived(row, spread_.needed);
    if (!rule_) return survived.covers(survived_);
    // Whatever the rule, a writer among three nodes or more keeps no block on a single one.
    return survived.meets(*rule_) && (nodes_ < 3 || domains_.survived(row, 1).meets(kNodeHeight));
  }

  const Spread spread_;
  const Domains domains_;
  const Tolerance survived_;
  std::vector<DriveIndex> table_;
  std::vector<double> free_;                      // by drive, as the next
  std::vector<std::vector<std::size_t>> places_;  // in table_
  std::vector<DriveIndex> open_;                  // the drives that still take shards
  std::size_t nodes_ = 0;
  std::optional<Height> rule_;  // none: full protection
};

}  // namespace

Room room(const Ring& ring, Spread spread, std::span<const std::uint64_t> free, std::optional<Height> rule) {
  if (spread.width == 0 || spread.width > ring.width()) return {0, {free.begin(), free.end()}};
  Filling filling(ring, spread, free, rule);
  Room out;
  out.bytes = static_cast<std::uint64_t>(filling.fill() * ring.partitions() * spread.needed);
  for (const double bytes : filling.free()) out.left.push_back(static_cast<std::uint64_t>(bytes));
  return out;
}

}  // namespace gabion::ring
