// How empty directories become drives of a node that exists: for metadata only at its start, and for data while it serves.
#pragma once

#include "server/admin/admin_api.h"
#include "server/local/drive_watch.h"
#include "server/local/node_base.h"

namespace gabion::serve {

// Before the metadata is opened, which gives them copies. Blocks.
Result<void> format_dedicated_drives(NodeBase& node, std::vector<OpenDrive> empty, const GetEnv& getenv);
// As ClusterControl::local_drive(). For the background executor.
task<Result<LocalDriveView>> local_drive(NodeBase& node, DriveWatch& watch, std::string path, ClusterControl::Drive what);

}  // namespace gabion::serve
