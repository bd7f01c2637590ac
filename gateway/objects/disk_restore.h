// The rules of a disk or bucket that is or was restored from a backup. See docs/design/restore.md. Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "gateway/objects/bucket_access.h"
#include "gateway/objects/disk_restore.pb.h"
#include "gateway/objects/stamp.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

// Beside kOriginHeader: DiskRestore.former_origins, separated by commas.
inline constexpr std::string_view kFormerOriginsHeader = "x-gabion-replica-former-origins";
// In a HeadBucket: a stamp, a space and a key in hexadecimal. In its answer: "true" if is_undone_replica().
inline constexpr std::string_view kUndoneHeader = "x-gabion-replica-undone";

// A text that cannot be read gives an open disk that knows no cursor of a former one.
std::shared_ptr<const DiskRestore> decode_disk_restore(std::string_view text);

// kRestoreInProgress while a restore has closed the disk.
Outcome<> check_open(const BucketAccess& disk);
// The same if the command changes files. Settings and members can be changed at all times.
Outcome<> check_open_for(const BucketAccess& disk, const metadata::Command& command);

// What the disk's cursors are signed and masked with.
std::string cursor_key(const OpaqueIds& ids, std::uint64_t disk, const DiskRestore& restore);

// Of the restores that created the disk and its predecessors, the newest first.
std::vector<std::string> restore_ids(const BucketAccess& disk);

// Whether the change gives a node of a disk an earlier state: by a restore, a rewind, or the return of an older version.
bool puts_back(const metadata::JournalEntry& change);
// If there are too many, the oldest two become one of the whole disk.
void add_rewind(DiskRestore& restore, const UndoneSpan& span);

// Whether a restore has left out what was written to the key at that time.
bool is_undone(const DiskRestore& restore, std::string_view key, WallMicros time);
// The same for a time from another server's listing, which may lack the fraction of the second.
bool may_be_undone(const DiskRestore& restore, std::string_view key, WallMicros listed);
// Whether the stamp is of such a write to this bucket, whose Stamp.origin is `origin`, or to a predecessor.
// Another site's write counts up to the backup's last point.
bool is_undone_replica(const DiskRestore& restore, std::string_view origin, std::string_view key, const Stamp& stamp);

}  // namespace gabion::gateway::objects
