#include "server/admin/health/room_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "common/bytes.h"
#include "common/text.h"
#include "ring/goals.h"
#include "ring/room.h"
#include "server/admin/abridged_list.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kLimitingDrivesNamed = 6;
constexpr std::uint64_t kUnusedSpaceIgnored = 256 * MiB;  // the reserves of equal drives differ by less

std::uint64_t sum_of_space(const std::vector<std::uint64_t>& space) {
  return std::accumulate(space.begin(), space.end(), std::uint64_t{0});
}

std::string limiting_drives(const ClusterView& view, const std::vector<std::uint64_t>& free, const ring::Room& room) {
  const std::uint64_t most_left = std::ranges::max(room.left);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < free.size(); ++i) {
    const ring::Drive& placed = view.stored.rings.front().drives()[i];
    const auto drive = std::ranges::find(view.drives, placed.id, &DriveView::id);
    if (placed.weight > 0 && room.left[i] <= most_left / 10 && drive != view.drives.end()) names.push_back(drive->name);
  }
  std::ranges::sort(names);
  return abridged_list(names, kLimitingDrivesNamed);
}

// Among the codes with as much parity and fewer data shards.
std::string better_code(const StoredView& stored, erasure::Profile code, const std::vector<std::uint64_t>& free,
                        std::uint64_t bytes) {
  const ring::Ring& current = stored.rings.front();
  std::string out;
  for (erasure::Profile other{code.data - 1, code.parity}; other.data > 0; --other.data) {
    const ring::Goals goals{stored.levels.rule, {{{other.data, other.total()}}}};
    const auto table = ring::build({}, current.drives(), other.total(), current.partition_bits(), goals);
    const std::uint64_t fits = table ? ring::room(*table, {other.data, other.total()}, free, stored.levels.rule).bytes : 0;
    if (fits <= bytes + bytes / 10) continue;
    bytes = fits;
    out = fmt::format("; a class with the code {} would have room for {}", erasure::to_string(other), format_size(fits));
  }
  return out;
}

}  // namespace

std::vector<std::uint64_t> space_by_drive(const ClusterView& view, std::uint64_t DriveView::* space) {
  std::map<DriveId, std::uint64_t> known;
  double bytes = 0, weight = 0;
  for (const DriveView& drive : view.drives) {
    if (drive.out || drive.draining || !drive.known() || (!drive.up && drive.*space == 0)) continue;
    if (drive.metadata_only) continue;
    known[drive.id] = drive.*space;
    bytes += static_cast<double>(drive.*space);
    weight += drive.weight;
  }
  std::vector<std::uint64_t> out;
  for (const ring::Drive& drive : view.stored.rings.front().drives()) {
    const auto found = known.find(drive.id);
    out.push_back(found != known.end() ? found->second
                  : weight > 0         ? static_cast<std::uint64_t>(bytes * drive.weight / weight)
                                       : 0);
  }
  return out;
}

std::uint64_t room_for(const ClusterView& view, erasure::Profile code, std::uint64_t DriveView::* space,
                       std::optional<ring::Height> rule) {
  if (view.stored.rings.empty()) return 0;
  const ring::Ring& current = view.stored.rings.front();
  return ring::room(current, {code.data, code.total()}, space_by_drive(view, space), rule.value_or(view.stored.levels.rule))
      .bytes;
}

std::string room_limit(const ClusterView& view, erasure::Profile code) {
  if (view.stored.rings.empty() || code.total() == 0) return {};
  const ring::Ring& current = view.stored.rings.front();
  const std::vector<std::uint64_t> free = space_by_drive(view, &DriveView::available);
  const ring::Room room = ring::room(current, {code.data, code.total()}, free, view.stored.levels.rule);
  const std::uint64_t unused = sum_of_space(room.left);
  if (unused <= std::max(sum_of_space(free) / 10, kUnusedSpaceIgnored)) return {};
  return fmt::format(
      "limited by {}: each block needs {} drives, so {} on the others cannot be used safely. Larger "
      "drives in their place would help, or more drives in their nodes{}",
      limiting_drives(view, free, room), code.total(), format_size(unused), better_code(view.stored, code, free, room.bytes));
}

}  // namespace gabion::serve
