// What a host remembers outside the drives, so that drives that failed to mount are not taken for a new installation. The file of
// `cluster.marker` says that the machine has a node. Without that setting, many nodes and trials may share the host's folder, and
// a file for each drive's path says what was mounted there. Functions block.
#pragma once

#include <optional>

#include "common/disk/disk.h"
#include "common/ids.h"
#include "common/result.h"
#include "server/config/config.h"

namespace gabion::serve {

// The folder outside the drives where this host keeps what it knows: that of `cluster.marker`, or else `gabion` in
// $XDG_STATE_HOME or ~/.local/state. Empty if there is none, or if that is on a drive. It may not exist yet, and other nodes may
// use it too.
std::string host_state_folder(const Config& config);
// Creates the folder, unless it is that of `cluster.marker`.
Result<std::unique_ptr<PosixDisk>> open_host_folder(const Config& config);
// Of the file there with the node's run mark. A copy of the node that runs at other paths has its own.
std::string host_mark_name(const Config& config);
std::string name_beside_marker(const Config& config, std::string_view suffix);
// An error if the file exists and the drives are empty (nullopt) or belong to another cluster. Without the setting: if the
// drives are empty, and one of them was on another file system.
Result<void> check_node_marker(const Config& config, const std::optional<ClusterId>& of_drives);
// Also lists the paths of the drives beside it.
Result<void> write_node_marker(const Config& config, const ClusterId& cluster);
// Sets the default of `cluster.marker` for the systemd service, and for any server with that service's configuration file or one
// of its drives. `config_file` is empty if the command line names the drives.
void adopt_service_marker(Config& config, const std::string& config_file);
// Whether a start with empty mount points would create a cluster.
bool could_create_cluster(const Config& config);

}  // namespace gabion::serve
