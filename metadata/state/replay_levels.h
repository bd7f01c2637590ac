// The levels at which the state machine's behaviour changed. A log may have commands from any of them, and every replica must
// apply those as the release did that wrote them: level 0 is release 0.1.0, and each release adds one. Only this folder and the
// migration may use these names; all other code runs at kOldestServedLevel or above.
#pragma once

#include "metadata/level.h"

namespace gabion::metadata {

// Rows are bound to their keys.
inline constexpr Level kLevelBoundRows = 1;
// What the Swift API stores (links, expiry, attributes, documents), and counts of buckets.
inline constexpr Level kLevelSwift = 1;
// Disks, and the mark that trimming leaves in a journal.
inline constexpr Level kLevelDisks = 1;
// Followed buckets and their version log.
inline constexpr Level kLevelFollowers = 1;
// Versions that keep their time and identity, for import, restore and replication.
inline constexpr Level kLevelImports = 1;
// The checksums from SHA512 on, Lock.hold_off, and blocked encryption types.
inline constexpr Level kLevelClients = 1;
// Compressed leaves.
inline constexpr Level kLevelCompression = 1;
// Replicas that move between nodes, and ranges that split by themselves.
inline constexpr Level kLevelPlacement = 1;

// Records and commands that keep rights with the data.
inline constexpr Level kLevelRights = 2;
// Links between the groups that share a manifest, and garbage collection by the leader of each group.
inline constexpr Level kLevelLinks = 2;
// Ranges that merge.
inline constexpr Level kLevelMerges = 2;
// The block index.
inline constexpr Level kLevelBlockIndex = 2;
// Storage classes on other S3 servers.
inline constexpr Level kLevelTiers = 2;

// Rows of the block index that have their code.
inline constexpr Level kLevelIndexedScrub = 3;
// Deletions that cover only what their author saw, and folders and trash entries that keep their identity.
inline constexpr Level kLevelSeenDeletions = 3;
// Moves between disks, locks that every protocol sees, and a file's named key in the change feed.
inline constexpr Level kLevelDiskMoves = 3;
// Disks that are closed while they are restored, and that tell their clients the restore point.
inline constexpr Level kLevelRestorePoints = 3;
// Replicas that are stored below newer ones.
inline constexpr Level kLevelReplicaHistory = 3;
// Marks on what is shared or new.
inline constexpr Level kLevelPeople = 3;

// ETags that changed at a remote.
inline constexpr Level kLevelRotation = 4;

// The rule that says what the cluster must survive, and codes that follow it by themselves.
inline constexpr Level kLevelSurvival = 5;
// The stamps of folders, which Nextcloud's apps need.
inline constexpr Level kLevelFolderStamps = 5;

}  // namespace gabion::metadata
