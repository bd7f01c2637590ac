// The values of Metadata's reads as messages of rpc.proto, and back. Pure; a message may be anybody's.
#pragma once

#include "common/bytes.h"
#include "metadata/metadata.h"
#include "metadata/remote/rpc.pb.h"
#include "metadata/tree.pb.h"

namespace gabion::metadata::wire {

// Pages without an end marker of their own are cut to about this many bytes; who asks goes on from the last entry.
inline constexpr std::size_t kPageBytesMax = 8 * MiB;
inline constexpr std::uint64_t kLimitMax = 10'001;  // a page of 10,000, and one that tells of more

Bucket encode(const Bucket& value);
Document encode(const Document& value);
BucketList encode(const std::vector<Bucket>& value);
ObjectAnswer encode(const Object& value);
Manifest encode(const Manifest& value);
ObjectList encode(const ObjectPage& value);
VersionList encode(const VersionPage& value);
UsageList encode(const std::vector<BucketUsage>& value);
UploadList encode(const UploadPage& value);
PartList encode(const PartPage& value);
JournalList encode(const JournalPage& value);
RepairList encode(const std::vector<RepairIntent>& value);
DoomedList encode(const std::vector<Doomed>& value);
IdList encode(const std::vector<ManifestId>& value);
ManifestList encode(const std::vector<Metadata::ListedManifest>& value);
ClusterStateAnswer encode(const Metadata::VersionedClusterState& value);
RecordList encode(const RecordPage& value);
StatisticsAnswer encode(const Statistics& value);
CountList encode(const CountPage& value);
ExpiredList encode(const ExpiredPage& value);
BucketPageAnswer encode(const BucketPage& value);
ChangedBucketsAnswer encode(const ChangedBuckets& value);
DirectoryChangesAnswer encode(const DirectoryChanges& value);
RevisionsAnswer encode(const Revisions& value);
CommandResult encode(const CommandResult& value);

Bucket decode(Bucket message);
Document decode(Document message);
std::vector<Bucket> decode(BucketList message);
Object decode(ObjectAnswer message);
Manifest decode(Manifest message);
ObjectPage decode(ObjectList message);
VersionPage decode(VersionList message);
std::vector<BucketUsage> decode(UsageList message);
UploadPage decode(UploadList message);
PartPage decode(PartList message);
JournalPage decode(JournalList message);
std::vector<RepairIntent> decode(RepairList message);
std::vector<Doomed> decode(DoomedList message);
std::vector<ManifestId> decode(IdList message);
std::vector<Metadata::ListedManifest> decode(ManifestList message);
Metadata::VersionedClusterState decode(ClusterStateAnswer message);
RecordPage decode(RecordList message);
Statistics decode(StatisticsAnswer message);
CountPage decode(CountList message);
ExpiredPage decode(ExpiredList message);
BucketPage decode(BucketPageAnswer message);
ChangedBuckets decode(const ChangedBucketsAnswer& message);
DirectoryChanges decode(DirectoryChangesAnswer message);
Revisions decode(const RevisionsAnswer& message);
TreePage decode(TreePage message);
SharingPage decode(SharingPage message);
TierPage decode(TierPage message);
BlockPage decode(BlockPage message);
VersionLogPage decode(VersionLogPage message);

}  // namespace gabion::metadata::wire
