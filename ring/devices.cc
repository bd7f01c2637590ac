#include "ring/devices.h"

#include <algorithm>

namespace gabion::ring {
namespace {

Tolerance tolerance_with_devices(const Ring& ring, const Devices& devices, Spread spread) {
  const Ring deeper = ring.with_drives(with_device_level(ring.drives(), devices));
  return FailureModel(deeper).of_all_partitions(spread);
}

}  // namespace

std::vector<Drive> with_device_level(std::vector<Drive> drives, const Devices& devices) {
  for (Drive& drive : drives) {
    const auto device = devices.find(drive.id);
    drive.domain.push_back(device == devices.end() ? drive.id.to_hex() : std::to_string(device->second));
  }
  return drives;
}

int devices_survived(const Ring& ring, const Devices& devices, Spread spread) {
  return tolerance_with_devices(ring, devices, spread).nodes;
}

int devices_forecast(std::vector<Drive> drives, const Devices& devices, Spread spread) {
  const Goal goal{spread, {.nodes = static_cast<int>(spread.parity())}};
  return forecast(with_device_level(std::move(drives), devices), kNodeHeight, goal).tolerance.nodes;
}

Goals device_goals(const Ring& plain, const Goals& goals) {
  if (goals.devices.empty()) return {};
  Goals out{goals.rule + 1, {}, goals.devices};
  bool falls_short = false;
  for (const Goal& goal : goals.codes) {
    if (goal.spread.width != plain.width()) continue;
    Tolerance kept = tolerance_with_devices(plain, goals.devices, goal.spread);
    falls_short |= kept.nodes < goal.devices;
    kept.nodes = std::max(kept.nodes, goal.devices);
    out.codes.push_back({goal.spread, kept});
  }
  return falls_short ? out : Goals();
}

bool gains_devices(const Ring& spread, const Ring& plain, const Goals& goals) {
  bool gains = false;
  for (const Goal& goal : goals.codes) {
    const Tolerance without = tolerance_with_devices(plain, goals.devices, goal.spread);
    const Tolerance with = tolerance_with_devices(spread, goals.devices, goal.spread);
    if (!with.covers(without)) return false;
    gains |= with.nodes > without.nodes;
  }
  return gains;
}

}  // namespace gabion::ring
