#include "metadata/remote/remote_metadata.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "common/reasons.h"
#include "metadata/block_index.pb.h"
#include "metadata/remote/rpc_values.h"
#include "metadata/tiering.pb.h"

namespace gabion::metadata {

task<Result<Bytes>> RemoteMetadata::ask(Context ctx, rpc::Method method, std::string header) {
  if (header.size() > rpc::kHeaderMax) co_return Error(Errc::too_large, "a metadata command is too large to be sent");
  auto got = co_await channel_.call(ctx, method, std::move(header), {});
  if (!got) co_return got.error();
  AnswerStatus status;
  if (!status.ParseFromString(got->header)) {
    co_return Error(Errc::corrupt, fmt::format("node {} sent a response that cannot be decoded", to_string(node_)));
  }
  if (status.error() == 0) co_return std::move(got->payload);
  const bool known = status.error() <= static_cast<std::uint32_t>(Errc::moved);
  const Errc code = known ? static_cast<Errc>(status.error()) : Errc::internal;
  if (code == Errc::not_leader) leader_.store(status.leader());
  co_return error_of_peer(code, status.message(), status.reason());
}

template <class Value, class Message>
task<Result<Value>> RemoteMetadata::read(Context ctx, ReadRequest request) {
  request.set_group(group_);
  // Only in group 0, whose one state has both the bucket's rights and the object. Another group could answer with an object
  // from before the rights that the request has read.
  request.set_is_confirmed(group_ == kRootGroup && ctx.reads_since.precedes(confirmed_since_.load()));
  const LogicalTime asked = LogicalTime::next();  // before the witness, which is a part of the confirmation
  if (local_term_) request.set_witness_term(local_term_());
  CO_TRY(const Bytes payload, co_await ask(ctx, rpc::Method::metadata_read, request.SerializeAsString()));
  if (!request.is_confirmed()) confirmed_since_.store(asked);
  Message message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    co_return Error(Errc::corrupt, fmt::format("node {} sent metadata that cannot be decoded", to_string(node_)));
  }
  co_return wire::decode(std::move(message));
}

task<Result<CommandResult>> RemoteMetadata::commit(Context ctx, Command command) {
  command.set_group(group_);
  CO_TRY(const Bytes payload, co_await ask(ctx, rpc::Method::metadata_commit, command.SerializeAsString()));
  CommandResult result;
  if (!result.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    co_return Error(Errc::unknown_outcome, fmt::format("node {} sent a result that cannot be decoded", to_string(node_)));
  }
  co_return result;
}

task<Result<Bucket>> RemoteMetadata::bucket(Context ctx, std::string name) {
  ReadRequest request;
  request.set_bucket(std::move(name));
  return read<Bucket, Bucket>(ctx, std::move(request));
}

task<Result<std::vector<Bucket>>> read_bucket_pages(Metadata& metadata, Context ctx) {
  constexpr std::size_t kBucketsPerPage = 5000;
  std::vector<Bucket> all;
  for (std::string after;;) {
    CO_TRY(BucketPage page, co_await metadata.bucket_page(ctx, after, kBucketsPerPage));
    std::move(page.buckets.begin(), page.buckets.end(), std::back_inserter(all));
    if (!page.more) co_return all;
    if (all.empty() || all.back().name() <= after) co_return Error(Errc::corrupt, "a page of buckets does not advance");
    after = all.back().name();
  }
}

task<Result<std::vector<Bucket>>> RemoteMetadata::buckets(Context ctx) { return read_bucket_pages(*this, ctx); }

task<Result<BucketPage>> RemoteMetadata::bucket_page(Context ctx, std::string after, std::size_t limit) {
  ReadRequest request;
  request.set_buckets(true);
  request.mutable_bucket_page()->set_after(std::move(after));
  request.mutable_bucket_page()->set_limit(limit);
  return read<BucketPage, BucketPageAnswer>(ctx, std::move(request));
}

task<Result<std::vector<Bucket>>> RemoteMetadata::owned_buckets(Context ctx, OwnedBucketsRequest owned) {
  ReadRequest request;
  ReadRequest::OfOwned& buckets = *request.mutable_owned_buckets();
  buckets.set_owner(std::move(owned.owner));
  buckets.set_prefix(std::move(owned.prefix));
  buckets.set_after(std::move(owned.after));
  buckets.set_limit(owned.limit);
  return read<std::vector<Bucket>, BucketList>(ctx, std::move(request));
}

task<Result<Document>> RemoteMetadata::document(Context ctx, BucketId bucket, DocumentKind kind) {
  ReadRequest request;
  request.mutable_document()->set_bucket(bucket);
  request.mutable_document()->set_kind(kind);
  return read<Document, Document>(ctx, std::move(request));
}

task<Result<Object>> RemoteMetadata::object(Context ctx, BucketId bucket, std::string key, With with) {
  ReadRequest request;
  request.mutable_object()->set_bucket(bucket);
  request.mutable_object()->set_key(std::move(key));
  request.mutable_object()->set_with_manifest(with == With::manifest);
  return read<Object, ObjectAnswer>(ctx, std::move(request));
}

task<Result<Object>> RemoteMetadata::version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) {
  ReadRequest request;
  request.mutable_object()->set_bucket(bucket);
  request.mutable_object()->set_key(std::move(key));
  request.mutable_object()->set_version_id(std::move(version_id));
  request.mutable_object()->set_with_manifest(with == With::manifest);
  return read<Object, ObjectAnswer>(ctx, std::move(request));
}

task<Result<Manifest>> RemoteMetadata::manifest(Context ctx, GroupId, ManifestId id) {
  ReadRequest request;
  request.set_manifest(id);
  return read<Manifest, Manifest>(ctx, std::move(request));
}

task<Result<ObjectPage>> RemoteMetadata::list_objects(Context ctx, ListRequest list) {
  ReadRequest request;
  ReadRequest::OfObjects& objects = *request.mutable_objects();
  objects.set_bucket(list.bucket);
  objects.set_prefix(std::move(list.prefix));
  objects.set_delimiter(std::move(list.delimiter));
  objects.set_after(std::move(list.after));
  objects.set_limit(list.limit);
  objects.set_range_from(std::move(list.range_from));
  objects.set_range_to(std::move(list.range_to));
  objects.set_broken_off(list.broken_off);
  objects.set_before(std::move(list.before));
  objects.set_reverse(list.reverse);
  objects.set_exact_after(list.exact_after);
  objects.set_attributes(list.attributes);
  return read<ObjectPage, ObjectList>(ctx, std::move(request));
}

task<Result<VersionPage>> RemoteMetadata::list_versions(Context ctx, ListVersionsRequest list) {
  ReadRequest request;
  ReadRequest::OfVersions& versions = *request.mutable_versions();
  versions.set_bucket(list.bucket);
  versions.set_prefix(std::move(list.prefix));
  versions.set_delimiter(std::move(list.delimiter));
  versions.set_key_marker(std::move(list.key_marker));
  if (list.version_marker) versions.set_version_marker(*std::move(list.version_marker));
  versions.set_limit(list.limit);
  versions.set_range_from(std::move(list.range_from));
  versions.set_range_to(std::move(list.range_to));
  versions.set_before(std::move(list.before));
  versions.set_reverse(list.reverse);
  versions.set_attributes(list.attributes);
  return read<VersionPage, VersionList>(ctx, std::move(request));
}

task<Result<UploadPage>> RemoteMetadata::list_uploads(Context ctx, ListUploadsRequest list) {
  ReadRequest request;
  ReadRequest::OfUploads& uploads = *request.mutable_uploads();
  uploads.set_bucket(list.bucket);
  uploads.set_prefix(std::move(list.prefix));
  uploads.set_delimiter(std::move(list.delimiter));
  uploads.set_key_marker(std::move(list.key_marker));
  uploads.set_upload_id_marker(std::move(list.upload_id_marker));
  uploads.set_limit(list.limit);
  uploads.set_range_from(std::move(list.range_from));
  uploads.set_range_to(std::move(list.range_to));
  return read<UploadPage, UploadList>(ctx, std::move(request));
}

task<Result<PartPage>> RemoteMetadata::list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id,
                                                  std::uint32_t after, std::size_t limit) {
  ReadRequest request;
  ReadRequest::OfParts& parts = *request.mutable_parts();
  parts.set_bucket(bucket);
  parts.set_key(std::move(key));
  parts.set_upload_id(std::move(upload_id));
  parts.set_after(after);
  parts.set_limit(limit);
  return read<PartPage, PartList>(ctx, std::move(request));
}

task<Result<std::vector<GroupId>>> RemoteMetadata::groups(Context) { co_return std::vector<GroupId>{group_}; }

task<Result<JournalPage>> RemoteMetadata::journal(Context ctx, GroupId, BucketId bucket, std::uint64_t after, std::size_t limit) {
  ReadRequest request;
  request.mutable_journal()->set_bucket(bucket);
  request.mutable_journal()->set_after(after);
  request.mutable_journal()->set_limit(limit);
  return read<JournalPage, JournalList>(ctx, std::move(request));
}

task<Result<std::vector<RepairIntent>>> RemoteMetadata::repairs(Context ctx, GroupId, std::string after_block,
                                                                std::size_t limit) {
  ReadRequest request;
  request.mutable_repairs()->set_after_block(std::move(after_block));
  request.mutable_repairs()->set_limit(limit);
  return read<std::vector<RepairIntent>, RepairList>(ctx, std::move(request));
}

task<Result<std::vector<Doomed>>> RemoteMetadata::doomed(Context ctx, GroupId, ManifestId after, std::size_t limit) {
  ReadRequest request;
  request.mutable_doomed()->set_after(after);
  request.mutable_doomed()->set_limit(limit);
  return read<std::vector<Doomed>, DoomedList>(ctx, std::move(request));
}

task<Result<std::vector<Metadata::ListedManifest>>> RemoteMetadata::manifests(Context ctx, GroupId, ManifestId after,
                                                                              std::size_t limit) {
  ReadRequest request;
  request.mutable_manifests()->set_after(after);
  request.mutable_manifests()->set_limit(limit);
  return read<std::vector<ListedManifest>, ManifestList>(ctx, std::move(request));
}

task<Result<SharingPage>> RemoteMetadata::sharing(Context ctx, GroupId, SharingRequest wanted) {
  ReadRequest request;
  *request.mutable_sharing() = std::move(wanted);
  return read<SharingPage, SharingPage>(ctx, std::move(request));
}

task<Result<std::vector<ManifestId>>> RemoteMetadata::live_manifests(Context ctx, GroupId, std::vector<ManifestId> ids) {
  ReadRequest request;
  request.mutable_live()->mutable_ids()->Add(ids.begin(), ids.end());
  return read<std::vector<ManifestId>, IdList>(ctx, std::move(request));
}

task<Result<std::vector<BucketUsage>>> RemoteMetadata::usage(Context ctx, GroupId, UsagePosition after, std::size_t limit) {
  ReadRequest request;
  request.mutable_usage()->set_bucket(after.bucket);
  request.mutable_usage()->set_writer(std::move(after.writer));
  request.mutable_usage()->set_limit(limit);
  return read<std::vector<BucketUsage>, UsageList>(ctx, std::move(request));
}

task<Result<Metadata::VersionedClusterState>> RemoteMetadata::cluster_state(Context ctx) {
  ReadRequest request;
  request.set_cluster_state(true);
  return read<VersionedClusterState, ClusterStateAnswer>(ctx, std::move(request));
}

task<Result<RecordPage>> RemoteMetadata::records(Context ctx, RecordPosition since, std::size_t limit) {
  ReadRequest request;
  request.mutable_records()->set_after(since.after);
  request.mutable_records()->set_began(since.began);
  request.mutable_records()->set_limit(limit);
  return read<RecordPage, RecordList>(ctx, std::move(request));
}

task<Result<Statistics>> RemoteMetadata::statistics(Context ctx) {
  ReadRequest request;
  request.set_statistics(true);
  return read<Statistics, StatisticsAnswer>(ctx, std::move(request));
}

task<Result<TreePage>> RemoteMetadata::tree(Context ctx, TreeRequest wanted) {
  ReadRequest request;
  *request.mutable_tree() = std::move(wanted);
  return read<TreePage, TreePage>(ctx, std::move(request));
}

task<Result<TierPage>> RemoteMetadata::tiering(Context ctx, GroupId, TierRequest wanted) {
  ReadRequest request;
  *request.mutable_tiering() = std::move(wanted);
  return read<TierPage, TierPage>(ctx, std::move(request));
}

task<Result<BlockPage>> RemoteMetadata::blocks(Context ctx, GroupId, BlockRequest wanted) {
  ReadRequest request;
  *request.mutable_blocks() = std::move(wanted);
  return read<BlockPage, BlockPage>(ctx, std::move(request));
}

task<Result<VersionLogPage>> RemoteMetadata::version_log(Context ctx, VersionLogRequest wanted) {
  ReadRequest request;
  *request.mutable_version_log() = std::move(wanted);
  return read<VersionLogPage, VersionLogPage>(ctx, std::move(request));
}

task<Result<ChangedBuckets>> RemoteMetadata::changed_buckets(Context ctx, GroupId, ChangePosition since) {
  ReadRequest request;
  ReadRequest::OfChanges& of = *request.mutable_changed_buckets();
  if (since) of.set_since(*since);
  return read<ChangedBuckets, ChangedBucketsAnswer>(ctx, std::move(request));
}

task<Result<DirectoryChanges>> RemoteMetadata::directory_changes(Context ctx, ChangePosition since) {
  ReadRequest request;
  ReadRequest::OfChanges& of = *request.mutable_directory_changes();
  if (since) of.set_since(*since);
  return read<DirectoryChanges, DirectoryChangesAnswer>(ctx, std::move(request));
}

task<Result<Revisions>> RemoteMetadata::revisions(Context ctx) {
  ReadRequest request;
  request.set_revisions(true);
  return read<Revisions, RevisionsAnswer>(ctx, std::move(request));
}

task<Result<CountPage>> RemoteMetadata::counts(Context ctx, CountRequest wanted) {
  ReadRequest request;
  request.mutable_counts()->mutable_buckets()->Add(wanted.buckets.begin(), wanted.buckets.end());
  request.mutable_counts()->set_range_from(std::move(wanted.range_from));
  return read<CountPage, CountList>(ctx, std::move(request));
}

task<Result<ExpiredPage>> RemoteMetadata::expired(Context ctx, GroupId, ExpiredRequest wanted) {
  ReadRequest request;
  ReadRequest::OfExpired& of = *request.mutable_expired();
  of.set_after_row(std::move(wanted.after.row));
  of.set_after_order(wanted.after.order);
  of.set_until(wanted.until);
  of.set_limit(wanted.limit);
  return read<ExpiredPage, ExpiredList>(ctx, std::move(request));
}

}  // namespace gabion::metadata
