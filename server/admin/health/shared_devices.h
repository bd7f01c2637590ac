// Drives that have a physical device in common, and what the cluster survives if devices are counted instead of drives. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

struct SharedDevice {
  std::string device;               // "sda", or "sda+sdb" if the drives span several
  std::vector<std::string> drives;  // their names; two or more
};
std::vector<SharedDevice> shared_devices(const ClusterView& view);
bool shares_device(const ClusterView& view, const DriveView& drive);

// How many devices the data and the metadata can lose now. It is a lower bound: a drive fails with any of its devices, and takes
// along all drives that share one. nullopt: no drives share a device.
std::optional<int> devices_survived(const ClusterView& view);

}  // namespace gabion::serve
