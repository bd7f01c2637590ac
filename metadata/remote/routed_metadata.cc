#include "metadata/remote/routed_metadata.h"

#include <set>

#include "common/async.h"
#include "common/check.h"
#include "common/log.h"
#include "metadata/block_index.pb.h"
#include "metadata/cluster/splits.h"
#include "metadata/deduplicated.h"
#include "metadata/remote/routed_asking.h"
#include "metadata/tiering.pb.h"
#include "metadata/tree.pb.h"
#include "metadata/version_log.pb.h"

namespace gabion::metadata {
namespace {


}  // namespace

RoutedMetadata::RoutedMetadata(RoutedMetadataOptions options)
    : options_(std::move(options)), directory_(options_.clock), hints_(*options_.clock), table_(std::make_shared<const Table>()) {
  GABION_CHECK(options_.group && options_.clock != nullptr && options_.rng != nullptr, "an option is missing");
}

RoutedMetadata::~RoutedMetadata() = default;

void RoutedMetadata::follow(const VersionedClusterState& current) {
  const std::lock_guard lock(mutex_);
  if (current.version <= version_) return;
  version_ = current.version;
  auto table = Table::of(current.state);
  if (!table) {
    LOG(error, "metadata", "cannot load the new key range table, keeping the previous one",
        field("error", table.error().message));
    return;
  }
  const auto before = table_.load();
  if (*table == *before) return;
  const auto after = std::make_shared<const Table>(*std::move(table));
  table_.store(after);
  for (const GroupId id : before->groups()) {
    if (after->heir(id) != id) group(id).retire();
  }
}

task<Result<void>> RoutedMetadata::pause(Context ctx, Attempts& attempts) {
  const TimePoint now = options_.clock->now();
  if (!attempts.give_up) attempts.give_up = std::min(ctx.deadline, now + options_.patience);
  const Duration pause = attempts.backoff.next(now);
  if (now + pause >= *attempts.give_up) {
    co_return Error(Errc::unavailable, "the keys are moving from one metadata group to another");
  }
  co_await options_.clock->sleep(pause);
  co_return Result<void>();
}

task<Result<void>> RoutedMetadata::look_again(Context ctx, const Table& stale, Attempts& attempts) {
  if (table().get() != &stale) co_return Result<void>();
  ctx.may_lag = false;
  const auto now = co_await current(ctx);
  if (!now && now.error().code != Errc::not_found) co_return now.error();
  if (table().get() != &stale) co_return Result<void>();
  co_return co_await pause(ctx, attempts);
}

// At the leader, a read of the store costs no more than a check of the cache.
task<Result<Bucket>> RoutedMetadata::bucket(Context ctx, std::string name) {
  ClusterMetadata& root = group(kRootGroup);
  return root.is_led_here() ? root.bucket(ctx, std::move(name)) : directory_.bucket(ctx, root, std::move(name));
}

task<Result<std::vector<Bucket>>> RoutedMetadata::buckets(Context ctx) {
  ClusterMetadata& root = group(kRootGroup);
  return root.is_led_here() ? root.buckets(ctx) : directory_.buckets(ctx, root);
}

task<Result<BucketPage>> RoutedMetadata::bucket_page(Context ctx, std::string after, std::size_t limit) {
  return group(kRootGroup).bucket_page(ctx, std::move(after), limit);
}

task<Result<DirectoryChanges>> RoutedMetadata::directory_changes(Context ctx, ChangePosition since) {
  if (ctx.may_lag && since && hints_.is_directory_quiet(*since)) co_return DirectoryChanges{*since, true, {}, {}};
  auto changes = co_await group(kRootGroup).directory_changes(ctx, since);
  if (changes) hints_.confirm_directory(changes->position);
  co_return changes;
}

task<Result<Revisions>> RoutedMetadata::revisions(Context ctx) {
  if (const auto hinted = ctx.may_lag ? hints_.revisions() : std::nullopt) co_return *hinted;
  co_return co_await group(kRootGroup).revisions(ctx);
}

task<Result<std::vector<Bucket>>> RoutedMetadata::owned_buckets(Context ctx, OwnedBucketsRequest request) {
  return group(kRootGroup).owned_buckets(ctx, std::move(request));
}

task<Result<Document>> RoutedMetadata::document(Context ctx, BucketId bucket, DocumentKind kind) {
  return group(kRootGroup).document(ctx, bucket, kind);
}

task<Result<Object>> RoutedMetadata::object(Context ctx, BucketId bucket, std::string key, With with) {
  return ask_by_key<Object>(ctx, bucket, std::move(key), [bucket, with](ClusterMetadata& to, Context c, const std::string& k) {
    return to.object(c, bucket, k, with);
  });
}

task<Result<Object>> RoutedMetadata::version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) {
  return ask_by_key<Object>(ctx, bucket, std::move(key),
                            [bucket, id = std::move(version_id), with](ClusterMetadata& to, Context c, const std::string& k) {
                              return to.version(c, bucket, k, id, with);
                            });
}

task<Result<PartPage>> RoutedMetadata::list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id,
                                                  std::uint32_t after, std::size_t limit) {
  return ask_by_key<PartPage>(ctx, bucket, std::move(key),
                              [bucket, upload = std::move(upload_id), after, limit](ClusterMetadata& to, Context c,
                                                                                    const std::string& k) {
                                return to.list_parts(c, bucket, k, upload, after, limit);
                              });
}

task<Result<std::vector<GroupId>>> RoutedMetadata::groups(Context ctx) {
  const auto now = co_await current(ctx);
  if (!now && now.error().code == Errc::not_found) co_return std::vector<GroupId>{kRootGroup};
  if (!now) co_return now.error();
  if (!(*now)->table) co_return (*now)->table.error();
  co_return (*now)->table->groups();
}

task<Result<std::vector<GroupId>>> RoutedMetadata::groups_of(Context ctx, std::vector<BucketId> buckets) {
  const auto now = co_await current(ctx);
  if (!now && now.error().code == Errc::not_found) co_return std::vector<GroupId>{kRootGroup};
  if (!now) co_return now.error();
  const Result<Table>& known = (*now)->table;
  if (!known) co_return known.error();
  std::set<GroupId> found;
  const cluster::OwnedRange* const last = &known->ranges().back();
  for (const BucketId bucket : buckets) {
    const std::string end = cluster::end_of_rows(bucket, {});
    for (const auto* range = &known->find(cluster::boundary_at(bucket, {})); range <= last && range->start < end; ++range) {
      found.insert(range->owners.begin(), range->owners.end());
    }
  }
  co_return std::vector<GroupId>(found.begin(), found.end());
}

task<Result<Manifest>> RoutedMetadata::manifest(Context ctx, GroupId group_id, ManifestId id) {
  Attempts attempts;
  for (;;) {
    const auto held = table();
    const GroupId heir = held->heir(group_id);
    auto found = co_await group(heir).manifest(ctx, heir, id);
    if (!has_moved(found)) co_return found;
    CO_CHECK(co_await look_again(ctx, *held, attempts));
  }
}

// No range begins inside a disk, so the group of its first key has all of it.
task<Result<TreePage>> RoutedMetadata::tree(Context ctx, TreeRequest request) {
  const BucketId disk = request.bucket();
  return ask_by_key<TreePage>(ctx, disk, {}, [request = std::move(request)](ClusterMetadata& to, Context c, const std::string&) {
    return to.tree(c, request);
  });
}

task<Result<TierPage>> RoutedMetadata::tiering(Context ctx, GroupId group_id, TierRequest wanted) {
  return group(group_id).tiering(ctx, group_id, std::move(wanted));
}

task<Result<BlockPage>> RoutedMetadata::blocks(Context ctx, GroupId group_id, BlockRequest wanted) {
  return group(group_id).blocks(ctx, group_id, std::move(wanted));
}

task<Result<VersionLogPage>> RoutedMetadata::version_log(Context ctx, VersionLogRequest request) {
  return ask_by_key<VersionLogPage>(ctx, request.bucket(), request.key(),
                                    [request](ClusterMetadata& to, Context c, const std::string&) {
                                      return to.version_log(c, request);
                                    });
}

task<Result<ChangedBuckets>> RoutedMetadata::changed_buckets(Context ctx, GroupId group_id, ChangePosition since) {
  if (ctx.may_lag && since && hints_.is_quiet(group_id, *since)) co_return ChangedBuckets{*since, true, {}};
  auto changed = co_await group(group_id).changed_buckets(ctx, group_id, since);
  if (changed) hints_.confirm(group_id, changed->position);
  co_return changed;
}

task<Result<JournalPage>> RoutedMetadata::journal(Context ctx, GroupId group_id, BucketId bucket, std::uint64_t after,
                                                  std::size_t limit) {
  return group(group_id).journal(ctx, group_id, bucket, after, limit);
}

task<Result<std::vector<RepairIntent>>> RoutedMetadata::repairs(Context ctx, GroupId group_id, std::string after_block,
                                                                std::size_t limit) {
  return group(group_id).repairs(ctx, group_id, std::move(after_block), limit);
}

task<Result<std::vector<Doomed>>> RoutedMetadata::doomed(Context ctx, GroupId group_id, ManifestId after, std::size_t limit) {
  return group(group_id).doomed(ctx, group_id, after, limit);
}

task<Result<std::vector<Metadata::ListedManifest>>> RoutedMetadata::manifests(Context ctx, GroupId group_id, ManifestId after,
                                                                              std::size_t limit) {
  return group(group_id).manifests(ctx, group_id, after, limit);
}

task<Result<SharingPage>> RoutedMetadata::sharing(Context ctx, GroupId group_id, SharingRequest wanted) {
  return group(group_id).sharing(ctx, group_id, std::move(wanted));
}

task<Result<std::vector<ManifestId>>> RoutedMetadata::live_manifests(Context ctx, GroupId group_id,
                                                                     std::vector<ManifestId> ids) {
  return group(group_id).live_manifests(ctx, group_id, std::move(ids));
}

task<Result<std::vector<BucketUsage>>> RoutedMetadata::usage(Context ctx, GroupId group_id, UsagePosition after,
                                                             std::size_t limit) {
  return group(group_id).usage(ctx, group_id, std::move(after), limit);
}

task<Result<ExpiredPage>> RoutedMetadata::expired(Context ctx, GroupId group_id, ExpiredRequest request) {
  return group(group_id).expired(ctx, group_id, std::move(request));
}

task<Result<std::shared_ptr<const RoutedMetadata::Current>>> RoutedMetadata::current(Context ctx) {
  auto known = current_.load();
  if (known != nullptr) {
    CO_TRY(const Revisions now, co_await revisions(ctx));
    if (now.cluster_state == known->versioned.version) co_return known;
  }
  CO_TRY(VersionedClusterState read, co_await group(kRootGroup).cluster_state(ctx));
  follow(read);
  auto ranges = Table::of(read.state);
  known = std::make_shared<const Current>(Current{std::move(read), std::move(ranges)});
  current_.store(known);
  co_return known;
}

task<Result<Metadata::VersionedClusterState>> RoutedMetadata::cluster_state(Context ctx) {
  CO_TRY(const auto now, co_await current(ctx));
  co_return now->versioned;
}

task<Result<RecordPage>> RoutedMetadata::records(Context ctx, RecordPosition since, std::size_t limit) {
  const auto hinted = ctx.may_lag && since.after != 0 ? hints_.revisions() : std::nullopt;
  if (hinted && hinted->records == since.after) co_return RecordPage{{}, since, false, false};
  co_return co_await group(kRootGroup).records(ctx, since, limit);
}

task<Result<Statistics>> RoutedMetadata::statistics(Context ctx) {
  std::set<GroupId> all{kRootGroup};
  const auto known = table();
  for (const cluster::OwnedRange& range : known->ranges()) all.insert(range.owners.front());
  std::vector<task<Result<Statistics>>> asked;
  for (const GroupId id : all) asked.push_back(group(id).statistics(ctx));
  Statistics sum;
  for (const auto& one : co_await gather(std::move(asked))) {
    if (!one) co_return one.error();
    sum.buckets += one->buckets;  // group 0 alone has any
    sum.objects += one->objects;
    sum.repairs_pending += one->repairs_pending;
    sum.doomed_pending += one->doomed_pending;
    sum.slices_pending += one->slices_pending;
    add_deduplicated(sum.deduplicated, one->deduplicated);
    add_deduplicated(sum.compressed, one->compressed);
  }
  co_return sum;
}

}  // namespace gabion::metadata
