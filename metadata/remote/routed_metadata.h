// RoutedMetadata is the Metadata that gateways use: it knows from the cluster's state which group has which keys, asks that
// group, and when the keys have moved meanwhile, the one that has them now. Callers see `moved` only when they name a group
// that is being merged away, or has been; otherwise what ClusterMetadata leaves to them.
// What goes over several groups is put together here: listings, the deletion of many objects or of a bucket, copies from one
// group to another. With one group it costs nothing but the look at the table.
// Thread-safe. Everything in the options outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "common/backoff.h"
#include "metadata/cluster/hints.h"
#include "metadata/cluster/ranges.h"
#include "metadata/remote/cluster_metadata.h"
#include "metadata/remote/directory_cache.h"

namespace gabion::metadata {

struct RoutedMetadataOptions {
  std::function<ClusterMetadata&(GroupId)> group;  // the way to a group; it stays. Called from any thread
  Clock* clock = nullptr;
  Rng* rng = nullptr;  // thread-safe
  Duration patience = std::chrono::seconds(10);  // while keys move
};

class RoutedMetadata final : public Metadata {
 public:
  explicit RoutedMetadata(RoutedMetadataOptions options);
  ~RoutedMetadata() override;

  // A state of the cluster that this node has heard of. Older ones than the newest are not looked at.
  void follow(const VersionedClusterState& current);
  // For the agent to fill. Lagging reads (common/context.h) are answered from them.
  cluster::Hints& hints() { return hints_; }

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
  task<Result<std::vector<GroupId>>> groups_of(Context ctx, std::vector<BucketId> buckets) override;
  bool may_have_repairs() const override { return hints_.may_have_repairs(); }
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
  using Table = cluster::RangeTable;
  // For how long one call has been trying. It begins with the first wait.
  struct Attempts {
    std::optional<TimePoint> give_up;
    Backoff backoff{std::chrono::milliseconds(5), std::chrono::milliseconds(200)};
  };
  struct Loan {
    GroupId group = kRootGroup;
    std::string id;
    ManifestId manifest = 0;
  };
  // A part of a bucket, and who may have it.
  struct Closing {
    std::vector<GroupId> owners;
    CloseBucket part;
  };
  using Adopted = google::protobuf::RepeatedPtrField<AdoptedManifest>;
  using Slices = google::protobuf::RepeatedPtrField<Slice>;

  ClusterMetadata& group(GroupId id) const { return options_.group(id); }
  std::shared_ptr<const Table> table() const { return table_.load(); }
  // The cluster's state and its table. They are read again only when the version has changed.
  struct Current {
    VersionedClusterState versioned;
    Result<Table> table;
  };
  task<Result<std::shared_ptr<const Current>>> current(Context ctx);
  task<Result<CommandResult>> commit_to_root(Context ctx, Command command);
  task<Result<void>> pause(Context ctx, Attempts& attempts);
  // What is newer than a table by which a group was asked in vain; it may take a while until there is something newer.
  task<Result<void>> look_again(Context ctx, const Table& stale, Attempts& attempts);
  // `ask` gives the answer of one group, given the way to it and the key.
  template <class Value, class Ask>
  task<Result<Value>> ask_by_key(Context ctx, BucketId bucket, std::string key, Ask ask);

  // The group of the key that the command has, also when the bucket has to be opened there.
  task<Result<CommandResult>> commit_by_key(Context ctx, Command command);
  // The groups in order, until one does not answer that the keys have moved.
  task<Result<CommandResult>> commit_to_owner(Context ctx, std::vector<GroupId> owners, Command& command, GroupId& asked);
  // A writer found the bucket closed, or not known, in a group. False: there is no such bucket.
  task<Result<bool>> open_bucket(Context ctx, GroupId group, BucketId bucket);
  task<Result<CommandResult>> delete_objects(Context ctx, Command command);
  // Those of the objects at `places`, which one range has; takes out of `places` what is done.
  task<Result<void>> delete_some(Context ctx, const std::vector<GroupId>& owners, const Command& whole,
                                 std::vector<int>& places, CommandResult& results);

  task<Result<CommandResult>> delete_bucket(Context ctx, Command command);
  // `split_off`: what is being split off from group 0 has left it. moved and STALE: look again.
  task<Result<CommandResult>> delete_bucket_by(Context ctx, const Table& known, Command command, bool split_off);
  task<Result<CommandResult>> close_bucket(Context ctx, std::vector<Closing> parts, std::uint64_t generation);
  task<void> finish_deletion(Context ctx, BucketId bucket);

  // A copy, whose source another group may have.
  task<Result<CommandResult>> commit_copy(Context ctx, Command command);
  task<Result<CommandResult>> commit_copy_by(Context ctx, const Table& known, Command command);
  // What keeps the copy from being made, or APPLIED. `loans` are to be given back in any case.
  task<Result<Outcome>> borrow_sources(Context ctx, const Table& known, Command& command, std::vector<Loan>& loans);
  task<Result<Outcome>> borrow_parts(Context ctx, const std::vector<GroupId>& owners, PutPart& put, std::vector<Loan>& loans);
  // nullopt: it is gone.
  task<Result<std::optional<Manifest>>> borrow(Context ctx, const Slice& share, std::vector<Loan>& loans);
  task<Result<void>> adopt(Context ctx, GroupId from, std::vector<ManifestId> ids, Adopted& adopted);
  // Records in the lending groups which groups may adopt the contents. APPLIED, or what keeps the copy from being made.
  task<Result<Outcome>> link_copy(Context ctx, const Table& known, Command& command, const std::vector<Loan>& loans);
  task<void> give_back(Context ctx, std::vector<Loan> loans);

  // One page of the entries of a request out of those of the ranges. `ask` gives a group's.
  template <class Page, class Request, class Ask>
  task<Result<Page>> list(Context ctx, Request request, Ask ask);

  const RoutedMetadataOptions options_;
  DirectoryCache directory_;
  cluster::Hints hints_;
  std::atomic<std::shared_ptr<const Table>> table_;
  std::atomic<std::shared_ptr<const Current>> current_;  // nullptr: not read yet
  std::mutex mutex_;
  std::uint64_t version_ = 0;  // of the state that the table is from; guarded by mutex_
};

}  // namespace gabion::metadata
