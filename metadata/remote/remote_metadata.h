// RemoteMetadata is the Metadata of a group's member on another node: every call is one question to it, answered if it leads
// the group. It neither retries nor looks for the leader; ClusterMetadata does. Thread-safe. The channel must outlive it.
#pragma once

#include <atomic>
#include <functional>

#include "common/ids.h"
#include "common/rpc/rpc.h"
#include "metadata/metadata.h"

namespace gabion::metadata {

class ReadRequest;

// All buckets, through bucket_page(). `metadata` must outlive the task.
task<Result<std::vector<Bucket>>> read_bucket_pages(Metadata& metadata, Context ctx);

class RemoteMetadata final : public Metadata {
 public:
  // `local_term` is that of ClusterMetadataOptions.
  RemoteMetadata(rpc::Channel& channel, NodeId node, GroupId group = kRootGroup, std::function<std::uint64_t()> local_term = {})
      : channel_(channel), node_(node), group_(group), local_term_(std::move(local_term)) {}

  NodeId node() const { return node_; }
  // Who leads, as the node said when it last answered not_leader. 0: it did not know.
  NodeId leader_hint() const { return static_cast<NodeId>(leader_.load()); }

  task<Result<CommandResult>> commit(Context ctx, Command command) override;
  task<Result<Bucket>> bucket(Context ctx, std::string name) override;
  task<Result<std::vector<Bucket>>> buckets(Context ctx) override;
  task<Result<BucketPage>> bucket_page(Context ctx, std::string after, std::size_t limit) override;
  task<Result<std::vector<Bucket>>> owned_buckets(Context ctx, OwnedBucketsRequest request) override;
  task<Result<Document>> document(Context ctx, BucketId bucket, DocumentKind kind) override;
  task<Result<Object>> object(Context ctx, BucketId bucket, std::string key, With with) override;
  task<Result<Object>> version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) override;
  task<Result<Manifest>> manifest(Context ctx, GroupId group, ManifestId id) override;
  task<Result<ObjectPage>> list_objects(Context ctx, ListRequest request) override;
  task<Result<VersionPage>> list_versions(Context ctx, ListVersionsRequest request) override;
  task<Result<UploadPage>> list_uploads(Context ctx, ListUploadsRequest request) override;
  task<Result<PartPage>> list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id, std::uint32_t after,
                                    std::size_t limit) override;
  task<Result<std::vector<GroupId>>> groups(Context ctx) override;
  task<Result<JournalPage>> journal(Context ctx, GroupId group, BucketId bucket, std::uint64_t after, std::size_t limit) override;
  task<Result<std::vector<RepairIntent>>> repairs(Context ctx, GroupId group, std::string after_block,
                                                  std::size_t limit) override;
  task<Result<std::vector<Doomed>>> doomed(Context ctx, GroupId group, ManifestId after, std::size_t limit) override;
  task<Result<std::vector<ListedManifest>>> manifests(Context ctx, GroupId group, ManifestId after,
                                                      std::size_t limit) override;
  task<Result<SharingPage>> sharing(Context ctx, GroupId group, SharingRequest request) override;
  task<Result<std::vector<ManifestId>>> live_manifests(Context ctx, GroupId group, std::vector<ManifestId> ids) override;
  task<Result<std::vector<BucketUsage>>> usage(Context ctx, GroupId group, UsagePosition after, std::size_t limit) override;
  task<Result<VersionedClusterState>> cluster_state(Context ctx) override;
  task<Result<RecordPage>> records(Context ctx, RecordPosition since, std::size_t limit) override;
  task<Result<Statistics>> statistics(Context ctx) override;
  task<Result<TreePage>> tree(Context ctx, TreeRequest request) override;
  task<Result<VersionLogPage>> version_log(Context ctx, VersionLogRequest request) override;
  task<Result<TierPage>> tiering(Context ctx, GroupId group, TierRequest request) override;
  task<Result<BlockPage>> blocks(Context ctx, GroupId group, BlockRequest request) override;
  task<Result<ChangedBuckets>> changed_buckets(Context ctx, GroupId group, ChangePosition since) override;
  task<Result<DirectoryChanges>> directory_changes(Context ctx, ChangePosition since) override;
  task<Result<Revisions>> revisions(Context ctx) override;
  task<Result<CountPage>> counts(Context ctx, CountRequest request) override;
  task<Result<ExpiredPage>> expired(Context ctx, GroupId group, ExpiredRequest request) override;

 private:
  task<Result<Bytes>> ask(Context ctx, rpc::Method method, std::string header);
  template <class Value, class Message>
  task<Result<Value>> read(Context ctx, ReadRequest request);

  rpc::Channel& channel_;
  const NodeId node_;
  const GroupId group_;
  const std::function<std::uint64_t()> local_term_;
  std::atomic<std::uint32_t> leader_{0};
  std::atomic<LogicalTime> confirmed_since_{LogicalTime()};  // the member has confirmed its leadership after this moment
};

}  // namespace gabion::metadata
