#include "ring/room.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>

#include "ring/mix.h"

namespace gabion::ring {
namespace {

class Filling {
 public:
  Filling(const Ring& ring, Spread spread, std::span<const std::uint64_t> free)
      : spread_(spread),
        nodes_survived_(FailureModel(ring).of_all_partitions(spread).nodes),
        table_(ring.for_width(spread.width).table()),
        free_(free.begin(), free.end()),
        places_(free.size()) {
    std::map<std::vector<std::string>, std::size_t> nodes;
    for (const Drive& drive : ring.drives()) {
      if (drive.weight > 0) open_.push_back(static_cast<DriveIndex>(node_of_.size()));
      node_of_.push_back(nodes.try_emplace(drive.domain, nodes.size()).first->second);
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

  // Gives the place to a drive on the node that has the fewest shards of its row. False: the row loses protection.
  bool hand_off(std::size_t place) {
    const std::span<const DriveIndex> row(&table_[place - place % spread_.width], spread_.width);
    const auto held_beside = [&](DriveIndex drive) {
      return std::ranges::count_if(row, [&](DriveIndex other) { return other != table_[place] && same_node(drive, other); });
    };
    std::optional<std::pair<std::ptrdiff_t, DriveIndex>> best;
    const std::uint64_t start = mix(place << 16 | open_.size()) >> 1;
    for (std::size_t i = 0; i < open_.size() && (!best || best->first != 0); ++i) {
      const DriveIndex drive = open_[(start + i) % open_.size()];
      if (std::ranges::find(row, drive) != row.end()) continue;
      if (const auto held = held_beside(drive); !best || held < best->first) best = {held, drive};
    }
    if (!best) return false;
    const bool is_as_spread = best->first <= held_beside(table_[place]);
    table_[place] = best->second;
    places_[best->second].push_back(place);
    return is_as_spread || nodes_survived(row) >= nodes_survived_;
  }

  int nodes_survived(std::span<const DriveIndex> row) const {
    std::vector<unsigned> held(row.size());  // at the first place of each node
    for (const DriveIndex drive : row) {
      const auto first = std::ranges::find_if(row, [&](DriveIndex other) { return same_node(drive, other); });
      ++held[static_cast<std::size_t>(first - row.begin())];
    }
    return failures_survived(std::move(held), spread_.needed);
  }

  bool same_node(DriveIndex a, DriveIndex b) const { return node_of_[a] == node_of_[b]; }

  const Spread spread_;
  const int nodes_survived_;
  std::vector<DriveIndex> table_;
  std::vector<double> free_;                      // by drive, as the next two
  std::vector<std::vector<std::size_t>> places_;  // in table_
  std::vector<std::size_t> node_of_;
  std::vector<DriveIndex> open_;  // the drives that still take shards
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
