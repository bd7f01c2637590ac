#include "metadata/remote/rpc_values.h"

namespace gabion::metadata::wire {
namespace {

// The entries that fit into a page, one at least.
template <class Entries, class Add>
void add_while_they_fit(const Entries& entries, Add add) {
  std::size_t bytes = 0;
  for (const auto& entry : entries) {
    bytes += add(entry);
    if (bytes >= kPageBytesMax) return;
  }
}

template <class Message, class Repeated>
std::vector<Message> take(Repeated& repeated) {
  return {std::make_move_iterator(repeated.begin()), std::make_move_iterator(repeated.end())};
}

void encode(const ListedObject& object, ObjectList::Listed& listed) {
  listed.set_key(object.key);
  listed.set_size(object.size);
  listed.set_modified(object.modified);
  listed.set_etag(object.etag);
  listed.set_etag_parts(object.etag_parts);
  listed.set_storage_class(object.storage_class);
  listed.set_checksum_algorithm(object.checksum_algorithm);
  listed.set_checksum_composite(object.checksum_composite);
  listed.set_owner(object.owner);
  if (!object.content_type.empty()) listed.set_content_type(object.content_type);
  listed.set_posted(object.posted);
  listed.set_delete_at(object.delete_at);
  listed.set_locked_until(object.locked_until);
  if (object.link) *listed.mutable_link() = *object.link;
}

void decode(ObjectList::Listed& listed, ListedObject& object) {
  object.key = std::move(*listed.mutable_key());
  object.size = listed.size();
  object.modified = listed.modified();
  object.etag = std::move(*listed.mutable_etag());
  object.etag_parts = listed.etag_parts();
  object.storage_class = std::move(*listed.mutable_storage_class());
  object.checksum_algorithm = listed.checksum_algorithm();
  object.checksum_composite = listed.checksum_composite();
  object.owner = std::move(*listed.mutable_owner());
  if (!listed.content_type().empty()) object.content_type = std::move(*listed.mutable_content_type());
  object.posted = listed.posted();
  object.delete_at = listed.delete_at();
  object.locked_until = listed.locked_until();
  if (listed.has_link()) object.link = std::make_shared<const ObjectLink>(std::move(*listed.mutable_link()));
}

}  // namespace

Bucket encode(const Bucket& value) { return value; }
Document encode(const Document& value) { return value; }
Manifest encode(const Manifest& value) { return value; }
CommandResult encode(const CommandResult& value) { return value; }
Bucket decode(Bucket message) { return message; }
Document decode(Document message) { return message; }
Manifest decode(Manifest message) { return message; }

BucketList encode(const std::vector<Bucket>& value) {
  BucketList message;
  for (const Bucket& bucket : value) *message.add_buckets() = bucket;
  return message;
}
std::vector<Bucket> decode(BucketList message) { return take<Bucket>(*message.mutable_buckets()); }

BucketPageAnswer encode(const BucketPage& value) {
  BucketPageAnswer message;
  add_while_they_fit(value.buckets, [&](const Bucket& bucket) {
    *message.add_buckets() = bucket;
    return bucket.ByteSizeLong();
  });
  message.set_more(value.more || static_cast<std::size_t>(message.buckets_size()) < value.buckets.size());
  return message;
}
BucketPage decode(BucketPageAnswer message) { return {take<Bucket>(*message.mutable_buckets()), message.more()}; }

ChangedBucketsAnswer encode(const ChangedBuckets& value) {
  ChangedBucketsAnswer message;
  message.set_position(value.position);
  message.set_known(value.known);
  message.mutable_buckets()->Add(value.buckets.begin(), value.buckets.end());
  return message;
}
ChangedBuckets decode(const ChangedBucketsAnswer& message) {
  return {message.position(), message.known(), {message.buckets().begin(), message.buckets().end()}};
}

RevisionsAnswer encode(const Revisions& value) {
  RevisionsAnswer message;
  message.set_cluster_state(value.cluster_state);
  message.set_records(value.records);
  message.set_directory(value.directory);
  return message;
}
Revisions decode(const RevisionsAnswer& message) { return {message.cluster_state(), message.records(), message.directory()}; }

DirectoryChangesAnswer encode(const DirectoryChanges& value) {
  DirectoryChangesAnswer message;
  message.set_position(value.position);
  message.set_known(value.known);
  for (const Bucket& bucket : value.changed) *message.add_changed() = bucket;
  for (const std::string& name : value.removed) message.add_removed(name);
  return message;
}
DirectoryChanges decode(DirectoryChangesAnswer message) {
  return {message.position(), message.known(), take<Bucket>(*message.mutable_changed()),
          take<std::string>(*message.mutable_removed())};
}

ObjectAnswer encode(const Object& value) {
  ObjectAnswer message;
  *message.mutable_version() = value.version;
  *message.mutable_manifest() = value.manifest;
  message.set_group(value.group);
  return message;
}
Object decode(ObjectAnswer message) {
  return {std::move(*message.mutable_version()), message.group(), std::move(*message.mutable_manifest())};
}

ObjectList encode(const ObjectPage& value) {
  ObjectList message;
  for (const ListedObject& object : value.objects) encode(object, *message.add_objects());
  for (const std::string& prefix : value.common_prefixes) message.add_common_prefixes(prefix);
  message.set_truncated(value.truncated);
  message.set_last(value.last);
  message.set_broken_off(value.broken_off);
  return message;
}
ObjectPage decode(ObjectList message) {
  ObjectPage page;
  for (ObjectList::Listed& listed : *message.mutable_objects()) decode(listed, page.objects.emplace_back());
  page.common_prefixes = take<std::string>(*message.mutable_common_prefixes());
  page.truncated = message.truncated();
  page.last = message.last();
  page.broken_off = message.broken_off();
  return page;
}

VersionList encode(const VersionPage& value) {
  VersionList message;
  for (const ListedVersion& version : value.versions) {
    VersionList::Listed& listed = *message.add_versions();
    encode(version, *listed.mutable_object());
    listed.set_version_id(version.version_id);
    listed.set_current(version.current);
    listed.set_delete_marker(version.delete_marker);
    listed.set_superseded(version.superseded);
  }
  for (const std::string& prefix : value.common_prefixes) message.add_common_prefixes(prefix);
  message.set_truncated(value.truncated);
  message.set_next_key_marker(value.next_key_marker);
  if (value.next_version_marker) message.set_next_version_marker(*value.next_version_marker);
  return message;
}
VersionPage decode(VersionList message) {
  VersionPage page;
  for (VersionList::Listed& listed : *message.mutable_versions()) {
    ListedVersion& version = page.versions.emplace_back();
    decode(*listed.mutable_object(), version);
    version.version_id = std::move(*listed.mutable_version_id());
    version.current = listed.current();
    version.delete_marker = listed.delete_marker();
    version.superseded = listed.superseded();
  }
  page.common_prefixes = take<std::string>(*message.mutable_common_prefixes());
  page.truncated = message.truncated();
  page.next_key_marker = message.next_key_marker();
  if (message.has_next_version_marker()) page.next_version_marker = message.next_version_marker();
  return page;
}

UsageList encode(const std::vector<BucketUsage>& value) {
  UsageList message;
  for (const BucketUsage& bucket : value) *message.add_buckets() = bucket;
  return message;
}
std::vector<BucketUsage> decode(UsageList message) { return take<BucketUsage>(*message.mutable_buckets()); }

UploadList encode(const UploadPage& value) {
  UploadList message;
  for (const Upload& upload : value.uploads) *message.add_uploads() = upload;
  for (const std::string& prefix : value.common_prefixes) message.add_common_prefixes(prefix);
  message.set_truncated(value.truncated);
  message.set_next_key_marker(value.next_key_marker);
  message.set_next_upload_id_marker(value.next_upload_id_marker);
  return message;
}
UploadPage decode(UploadList message) {
  UploadPage page;
  page.uploads = take<Upload>(*message.mutable_uploads());
  page.common_prefixes = take<std::string>(*message.mutable_common_prefixes());
  page.truncated = message.truncated();
  page.next_key_marker = message.next_key_marker();
  page.next_upload_id_marker = message.next_upload_id_marker();
  return page;
}

PartList encode(const PartPage& value) {
  PartList message;
  *message.mutable_upload() = value.upload;
  for (const Part& part : value.parts) *message.add_parts() = part;
  message.set_truncated(value.truncated);
  return message;
}
PartPage decode(PartList message) {
  PartPage page;
  page.upload = std::move(*message.mutable_upload());
  page.parts = take<Part>(*message.mutable_parts());
  page.truncated = message.truncated();
  return page;
}

JournalList encode(const JournalPage& value) {
  JournalList message;
  message.set_trimmed(value.trimmed);
  message.set_head(value.head);
  add_while_they_fit(value.entries, [&](const JournalEntry& entry) {
    *message.add_entries() = entry;
    return entry.ByteSizeLong();
  });
  return message;
}
JournalPage decode(JournalList message) {
  return {take<JournalEntry>(*message.mutable_entries()), message.trimmed(), message.head()};
}

TreePage decode(TreePage message) { return message; }
SharingPage decode(SharingPage message) { return message; }
TierPage decode(TierPage message) { return message; }
BlockPage decode(BlockPage message) { return message; }
VersionLogPage decode(VersionLogPage message) { return message; }

RepairList encode(const std::vector<RepairIntent>& value) {
  RepairList message;
  add_while_they_fit(value, [&](const RepairIntent& intent) {
    *message.add_intents() = intent;
    return intent.ByteSizeLong();
  });
  return message;
}
std::vector<RepairIntent> decode(RepairList message) { return take<RepairIntent>(*message.mutable_intents()); }

DoomedList encode(const std::vector<Doomed>& value) {
  DoomedList message;
  add_while_they_fit(value, [&](const Doomed& entry) {
    *message.add_entries() = entry;
    return entry.ByteSizeLong();
  });
  return message;
}
std::vector<Doomed> decode(DoomedList message) { return take<Doomed>(*message.mutable_entries()); }

IdList encode(const std::vector<ManifestId>& value) {
  IdList message;
  message.mutable_ids()->Add(value.begin(), value.end());
  return message;
}
std::vector<ManifestId> decode(IdList message) { return {message.ids().begin(), message.ids().end()}; }

ManifestList encode(const std::vector<Metadata::ListedManifest>& value) {
  ManifestList message;
  add_while_they_fit(value, [&](const Metadata::ListedManifest& entry) {
    ManifestList::Listed& listed = *message.add_manifests();
    listed.set_id(entry.id);
    *listed.mutable_manifest() = entry.manifest;
    return listed.ByteSizeLong();
  });
  return message;
}
std::vector<Metadata::ListedManifest> decode(ManifestList message) {
  std::vector<Metadata::ListedManifest> value;
  for (ManifestList::Listed& listed : *message.mutable_manifests()) {
    value.push_back({listed.id(), std::move(*listed.mutable_manifest())});
  }
  return value;
}

ClusterStateAnswer encode(const Metadata::VersionedClusterState& value) {
  ClusterStateAnswer message;
  *message.mutable_state() = value.state;
  message.set_version(value.version);
  return message;
}
Metadata::VersionedClusterState decode(ClusterStateAnswer message) {
  return {std::move(*message.mutable_state()), message.version()};
}

RecordList encode(const RecordPage& value) {
  RecordList message;
  for (const Record& record : value.records) *message.add_records() = record;
  message.set_after(value.next.after);
  message.set_began(value.next.began);
  message.set_more(value.more);
  message.set_anew(value.anew);
  return message;
}
RecordPage decode(RecordList message) {
  return {take<Record>(*message.mutable_records()), {message.after(), message.began()}, message.more(), message.anew()};
}

StatisticsAnswer encode(const Statistics& value) {
  StatisticsAnswer message;
  message.set_buckets(value.buckets);
  message.set_objects(value.objects);
  message.set_repairs_pending(value.repairs_pending);
  message.set_doomed_pending(value.doomed_pending);
  message.set_slices_pending(value.slices_pending);
  for (const DeduplicatedBytes& bytes : value.deduplicated) *message.add_deduplicated() = bytes;
  for (const DeduplicatedBytes& bytes : value.compressed) *message.add_compressed() = bytes;
  return message;
}
Statistics decode(StatisticsAnswer message) {
  return {message.buckets(), message.objects(), message.repairs_pending(), message.doomed_pending(), message.slices_pending(),
          take<DeduplicatedBytes>(*message.mutable_deduplicated()), take<DeduplicatedBytes>(*message.mutable_compressed())};
}

CountList encode(const CountPage& value) {
  CountList message;
  for (const BucketCount& count : value.counts) {
    CountList::Count& listed = *message.add_counts();
    listed.set_objects(count.objects);
    listed.set_bytes(count.bytes);
    listed.set_complete(count.complete);
  }
  message.set_range_to(value.range_to);
  return message;
}
CountPage decode(CountList message) {
  CountPage page;
  for (const auto& listed : message.counts()) page.counts.push_back({listed.objects(), listed.bytes(), listed.complete()});
  page.range_to = message.range_to();
  return page;
}

ExpiredList encode(const ExpiredPage& value) {
  ExpiredList message;
  for (const ExpiredObject& object : value.objects) {
    ExpiredList::Expired& listed = *message.add_objects();
    listed.set_bucket(object.bucket);
    listed.set_key(object.key);
    listed.set_delete_at(object.delete_at);
  }
  message.set_next_row(value.next.row);
  message.set_next_order(value.next.order);
  message.set_more(value.more);
  message.set_counting(value.counting);
  return message;
}
ExpiredPage decode(ExpiredList message) {
  ExpiredPage page{{}, {message.next_row(), message.next_order()}, message.more(), message.counting()};
  for (const auto& listed : message.objects()) page.objects.push_back({listed.bucket(), listed.key(), listed.delete_at()});
  return page;
}

}  // namespace gabion::metadata::wire
