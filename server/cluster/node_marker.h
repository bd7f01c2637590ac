// The file of `cluster.marker`, which remembers outside the drives that this machine has a node. With it, drives that failed to
// mount are not taken for a new installation. Functions block.
#pragma once

#include <optional>

#include "common/ids.h"
#include "common/result.h"
#include "server/config/config.h"

namespace gabion::serve {

// An error if the file exists and the drives are empty (nullopt) or belong to another cluster.
Result<void> check_node_marker(const Config& config, const std::optional<ClusterId>& of_drives);
Result<void> write_node_marker(const Config& config, const ClusterId& cluster);
// `count` is that of a run mark which the metadata drives have. It exposes stale drives that start without the others.
Result<void> update_node_marker(const Config& config, const ClusterId& cluster, std::uint64_t count);
std::uint64_t count_in_node_marker(const Config& config);  // 0: not known
// Whether a start with empty mount points would create a cluster.
bool could_create_cluster(const Config& config);

}  // namespace gabion::serve
