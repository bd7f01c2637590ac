#include "metadata/cluster/weights.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"
#include "common/text.h"
#include "metadata/cluster/ring_change.h"

namespace gabion::metadata::cluster {
namespace {

constexpr double kResizeFactor = 1.1;

std::optional<double> due_weight(const DriveInfo& drive, const Facts& facts, Resize resize) {
  if (drive.metadata_only()) return std::nullopt;
  const auto size = facts.sizes.find(DriveId::from_raw(drive.id()).value_or(DriveId{}));
  if (size == facts.sizes.end() || size->second == 0 || drive.fixed_weight() || drive.out()) return std::nullopt;
  const double weight = weight_of_size(size->second);
  const bool has_shrunk = resize == Resize::both_ways && weight * kResizeFactor < drive.weight();
  return has_shrunk || weight > drive.weight() * kResizeFactor ? std::optional(weight) : std::nullopt;
}

}  // namespace

double weight_of_size(std::uint64_t bytes) {
  // Some FUSE file systems report no size.
  return bytes == 0 ? 1 : static_cast<double>(bytes) / static_cast<double>(GiB);
}

std::string follow_sizes(ClusterState& state, const Facts& facts, Resize resize) {
  std::vector<std::string> names;
  for (DriveInfo& drive : *state.mutable_drives()) {
    const auto weight = due_weight(drive, facts, resize);
    if (!weight) continue;
    drive.set_weight(*weight);
    names.push_back(drive_name(drive));
  }
  if (names.empty()) return {};
  return names.size() == 1 ? fmt::format("the weight of {} follows its new size", names.front())
                           : fmt::format("the weights of {} drives follow their new sizes", names.size());
}

Result<bool> follow_growth(ClusterState& state, const Facts& facts) {
  if (!state.previous_rings().empty() || state.has_narrowing()) return false;
  const auto has_grown = [&](const DriveInfo& drive) { return due_weight(drive, facts, Resize::growth).has_value(); };
  // A rebalance cannot end while a drive is down.
  const auto is_awaited = [&](const DriveInfo& drive) {
    return facts.unconfirmed.contains(DriveId::from_raw(drive.id()).value_or(DriveId{})) && in_use(state, drive);
  };
  if (std::ranges::none_of(state.drives(), has_grown) || std::ranges::any_of(state.drives(), is_awaited)) return false;
  ClusterState next = state;
  std::string summary = follow_sizes(next, facts, Resize::growth);
  TRY(Change change, with_ring(state, std::move(next), std::move(summary), facts));
  state = std::move(change.state);
  return true;
}

Result<Change> set_weight(ClusterState state, const DriveId& id, std::uint64_t bytes, const Facts& facts) {
  const ClusterState before = state;
  auto& drives = *state.mutable_drives();
  const auto drive = std::find_if(drives.begin(), drives.end(), [&](const DriveInfo& each) { return each.id() == id.raw(); });
  if (drive == drives.end()) return Error(Errc::not_found, fmt::format("there is no drive {}", id.to_hex()));
  const std::string name = drive_name(*drive);
  if (drive->out()) return Error(Errc::denied, fmt::format("drive {} is out and has no weight", name));
  if (drive->metadata_only()) return Error(Errc::denied, fmt::format("drive {} holds only metadata and has no weight", name));
  const auto size = facts.sizes.find(id);
  if (bytes == 0 && size == facts.sizes.end()) {
    return Error(Errc::denied, fmt::format("drive {} is down, so its size is not known", name));
  }
  drive->set_fixed_weight(bytes != 0);
  drive->set_weight(weight_of_size(bytes != 0 ? bytes : size->second));
  std::string summary = bytes != 0 ? fmt::format("give drive {} the weight of {}", name, format_size(bytes))
                                   : fmt::format("let the weight of {} follow its size", name);
  return with_ring(before, std::move(state), std::move(summary), facts);
}

}  // namespace gabion::metadata::cluster
