// The feature level: one integer that says which commands and formats a cluster may use. Each group raises it through its log,
// so that all replicas switch at the same command. ClusterState.level follows once every group has it, and gateways offer a
// feature only from then on. Code for old levels is never removed. See docs/operate/upgrade.md.
#pragma once

#include <cstdint>

namespace gabion::metadata {

using Level = std::uint32_t;

// Level 0 is release 0.1.0.
// Level 1 is release 0.2.0: rows are bound to their keys, deep scrub, and re-encoding of old data into a safer class.
inline constexpr Level kLevelBoundRows = 1;
// Also level 1: what the Swift API stores (links, expiry, attributes, documents), counts of buckets, and listings in reverse.
inline constexpr Level kLevelSwift = 1;
// Also level 1: disks, and the mark that trimming leaves in a journal.
inline constexpr Level kLevelDisks = 1;
// Also level 1: followed buckets and their version log.
inline constexpr Level kLevelFollowers = 1;
// Also level 1: versions that keep their time and identity, for import, restore and replication.
inline constexpr Level kLevelImports = 1;
// Also level 1: the checksums from SHA512 on, Lock.hold_off, blocked encryption types, and listening to a bucket's events.
inline constexpr Level kLevelClients = 1;
// Also level 1: compressed leaves.
inline constexpr Level kLevelCompression = 1;
// Also level 1: replicas that move between nodes, and ranges that split by themselves.
inline constexpr Level kLevelPlacement = 1;
// Also level 1: the read of revisions, and hints in heartbeats that spare nodes their polling.
inline constexpr Level kLevelHints = 1;
// Also level 1: rings with more than 1,024 partitions.
inline constexpr Level kLevelRingGrowth = 1;
// Level 2: records and commands that keep rights with the data. An older node would ignore them, and allow too much.
inline constexpr Level kLevelRights = 2;
// Also level 2: the record in which the delivery of events reports its failures, and Notification.start.
inline constexpr Level kLevelEventHealth = 2;
// Also level 2: links between the groups that share a manifest, and garbage collection by the leader of each group.
inline constexpr Level kLevelLinks = 2;
// Also level 2: edge caches, which an older node would leave out of receipts.
inline constexpr Level kLevelEdges = 2;
// Also level 2: ranges that merge.
inline constexpr Level kLevelMerges = 2;
// Also level 2: attached repositories, Object Lock on backups, and restores of a tenant, of one key or against an order.
inline constexpr Level kLevelRestores = 2;
// Also level 2: the block index, and jobs that work by partition.
inline constexpr Level kLevelBlockIndex = 2;

// Also level 2: storage classes on other S3 servers.
inline constexpr Level kLevelTiers = 2;

// Level 3: rings whose rows are right for every code in use, and weights that an operator has set.
inline constexpr Level kLevelRingWidths = 3;
// Also level 3: nodes that return by themselves, maintenance windows, and alarms that outlive a restart.
inline constexpr Level kLevelNodeReturn = 3;
// Also level 3: scrubs that use the block index and keep their position.
inline constexpr Level kLevelIndexedScrub = 3;
// Also level 3: deletions that cover only what their author saw, and folders and trash entries that keep their identity.
inline constexpr Level kLevelSeenDeletions = 3;
// Also level 3: moves between disks, locks that every protocol sees, and a file's named key in the change feed.
inline constexpr Level kLevelDiskMoves = 3;
// Also level 3: disks that are closed while they are restored, and that tell their clients the restore point.
inline constexpr Level kLevelRestorePoints = 3;
// Also level 3: one owner for each remote place, and rehearsals.
inline constexpr Level kLevelPlaces = 3;
// Also level 3: recovery of a cluster that has more data in remote classes than its drives hold, and the records of
// the repositories that a recovery inherits.
inline constexpr Level kLevelTieredRecovery = 3;
// Also level 3: replicas that are stored below newer ones. Each replica leaves so many sequences free for them.
inline constexpr Level kLevelReplicaHistory = 3;
inline constexpr std::uint64_t kSequencesBelowReplica = 4096;
// Also level 3: what MinIO's clients can store, such as its event format and its forms of policies and accounts.
inline constexpr Level kLevelMinio = 3;
// Also level 3: display names, handovers, bound accounts, and marks on what is shared or new.
inline constexpr Level kLevelPeople = 3;
// Also level 3: requests between nodes that save round trips.
inline constexpr Level kLevelRoundTrips = 3;
// Also level 3: the formats that save seeks and flushes, and drives that hold only metadata.
inline constexpr Level kLevelHardDisks = 3;
// Level 4: a tenant's settings for the web application, and upload links that ask for the sender's name.
inline constexpr Level kLevelWeb = 4;
// Also level 4: settings and root credentials that hold for the whole cluster.
inline constexpr Level kLevelSharedSettings = 4;
// Also level 4: duplicates of the metadata on a node's only metadata drive. An older node would leave erased keys in them.
inline constexpr Level kLevelDuplicates = 4;
// Also level 4: backups that are ejected, restores by today's path, and ETags that changed at a remote.
inline constexpr Level kLevelRotation = 4;
// Level 5: the rule that says what the cluster must survive, and codes that follow it by themselves.
inline constexpr Level kLevelSurvival = 5;
// Also level 5: admin keys, read-only tenants, the job that deletes a tenant, default limits, and usage history in backups.
inline constexpr Level kLevelHosting = 5;
// Also level 5: the stamps of folders, which Nextcloud's apps need.
inline constexpr Level kLevelFolderStamps = 5;

inline constexpr Level kOldestServedLevel = 5;
inline constexpr Level kNewestLevel = 5;

}  // namespace gabion::metadata
