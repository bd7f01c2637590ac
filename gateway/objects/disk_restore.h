// The rules of a disk that is or was restored from a backup. See docs/design/restore.md. Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "common/crypto/opaque_ids.h"
#include "gateway/objects/bucket_access.h"
#include "gateway/objects/disk_restore.pb.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

// A text that cannot be read gives an open disk that knows no cursor of a former one.
std::shared_ptr<const DiskRestore> decode_disk_restore(std::string_view text);

// kRestoreInProgress while a restore has closed the disk.
Outcome<> check_open(const BucketAccess& disk);
// The same if the command changes files. Settings and members can be changed at all times.
Outcome<> check_open_for(const BucketAccess& disk, const metadata::Command& command);

// What the disk's cursors are signed and masked with.
std::string cursor_key(const OpaqueIds& ids, std::uint64_t disk, const DiskRestore& restore);

}  // namespace gabion::gateway::objects
