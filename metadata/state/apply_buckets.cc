#include <algorithm>

#include "metadata/state/apply.h"
#include "metadata/state/counts.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree_rows.h"
#include "ring/ring.h"

namespace gabion::metadata::apply {
namespace {

constexpr int kToldAtOnce = 100;  // buckets that were deleted

bool drops_ring(const ClusterState& before, const ClusterState& after) {
  const auto& kept = after.previous_rings();
  return std::any_of(before.previous_rings().begin(), before.previous_rings().end(), [&](const std::string& ring) {
    return std::find(kept.begin(), kept.end(), ring) == kept.end();
  });
}

std::uint64_t oldest_ring(const ClusterState& state) {
  std::uint64_t oldest = state.ring_epoch();
  for (const std::string& encoded : state.previous_rings()) {
    const auto ring = ring::Ring::decode(encoded);
    if (ring) oldest = std::min(oldest, ring->epoch());
  }
  return oldest;
}

// Nothing of the bucket that lies before `to` is another group's.
bool has_bucket_up_to(const GroupRange& range, BucketId id, const std::string& to) {
  const std::string from = keys::rows_from(id, {});
  std::string end = keys::successor(from);
  if (!to.empty() && (end.empty() || to < end)) end = to;
  return (!end.empty() && end <= from) || range.covers(from, end);
}

// Of what the group owns: a split may have left more.
Result<bool> has_no_objects(Transaction& tx, BucketId id) {
  const GroupRange& range = *tx.range();
  const std::string from = keys::rows_from(id, {});
  TRY(const auto rows, tx.scan(Table::objects, std::max(from, range.from), keys::successor(from)));
  return !rows->valid() || !range.owns(rows->key());
}

// Uploads that were not completed do not keep a bucket: they go with it.
Result<void> discard_uploads(Transaction& tx, const Step& step, BucketId id) {
  std::vector<WholeUpload> uploads;
  TRY(const auto rows, tx.scan(Table::other, keys::uploads_of_bucket(id)));
  for (; rows->valid(); rows->next()) {
    TRY(auto stored, decode_upload(rows->value()));
    TRY(auto whole, load_parts(tx, std::move(stored)));
    uploads.push_back(std::move(whole));
  }
  TRY_OK(rows->status());
  for (const WholeUpload& upload : uploads) {
    TRY_OK(discount_parts(tx, step, id, upload));
    TRY_OK(discard_upload(tx, step, id, upload));
  }
  return {};
}

void erase_trim_mark(Transaction& tx, BucketId id) {
  if (tx.totals().level >= kLevelDisks) tx.erase(Table::other, keys::trim_mark(id));
}

void erase_disk_rows(Transaction& tx, BucketId id) {
  if (is_disk(id) && tx.totals().level >= kLevelDiskMoves) tx.erase(Table::other, keys::lock_fences(id));
  if (!is_disk(id) || tx.totals().level < kLevelFolderStamps) return;
  tx.erase(Table::other, keys::change_stamp(id, tree::kRootFolder));
  tx.erase(Table::other, keys::rename_stamp(id, tree::kRootFolder));
}

Result<bool> is_within_quotas(Transaction& tx, const CreateBucket& command) {
  if (!command.has_owner_quota() && !command.has_maker_quota()) return true;
  const std::string prefix = keys::owned_buckets(command.owner());
  std::vector<std::string> names;
  TRY(const auto rows, tx.scan(Table::other, prefix));
  for (; rows->valid(); rows->next()) names.emplace_back(rows->key().substr(prefix.size()));
  TRY_OK(rows->status());
  if (command.has_owner_quota() && names.size() >= command.owner_quota()) return false;
  if (!command.has_maker_quota() || names.size() < command.maker_quota()) return true;
  std::uint64_t made = 0;
  for (const std::string& name : names) {
    Bucket bucket;
    TRY(const bool found, tx.read(Table::other, keys::bucket_by_name(name), bucket));
    if (found && bucket.maker() == command.maker()) ++made;
  }
  return made < command.maker_quota();
}

bool has_same_classes(const ClusterState& a, const ClusterState& b) {
  const auto same_code = [](const auto& x, const auto& y) {
    return x.data_shards() == y.data_shards() && x.parity_shards() == y.parity_shards();
  };
  const auto same_class = [&](const StorageClass& x, const StorageClass& y) { return x.name() == y.name() && same_code(x, y); };
  return same_code(a, b) && std::ranges::equal(a.classes(), b.classes(), same_class);
}

}  // namespace

Result<bool> takes_bucket(Transaction& tx, BucketId id) {
  if (tx.known_buckets().contains(id)) return true;
  bool takes = false;
  if (tx.range()->group == kRootGroup) {
    TRY(takes, tx.exists(Table::other, keys::bucket_by_id(id)));
  } else {
    BucketAccess access;
    TRY(const bool heard, tx.read(Table::other, keys::access(id), access));
    takes = heard && !access.closed();
  }
  if (takes) tx.known_buckets().insert(id);
  return takes;
}

Result<CommandResult> create_bucket(Transaction& tx, const Step& step, CreateBucket& command) {
  CommandResult result;
  std::string row = keys::bucket_by_name(command.name());
  Bucket bucket;
  TRY(const bool found, tx.read(Table::other, row, bucket));
  if (found) {
    result.set_outcome(BUCKET_EXISTS);
    *result.mutable_bucket() = std::move(bucket);
    return result;
  }
  if (!command.account().empty()) {
    TRY(const bool has_owner, tx.exists(Table::other, keys::record_revision(command.account())));
    if (!has_owner) return refuse(STALE, "account");
  }
  TRY(const bool has_room, is_within_quotas(tx, command));
  if (!has_room) return refuse(TOO_MANY_BUCKETS);
  bucket.set_id(step.index | (command.disk() ? kDiskBit : 0));
  bucket.set_home_of(command.home_of());
  bucket.set_name(command.name());
  bucket.set_created_us(step.time_us);
  bucket.set_owner(command.owner());
  bucket.set_maker(command.maker());
  bucket.set_versioning(command.object_lock() || command.disk() ? VERSIONING_ENABLED : command.versioning());
  bucket.set_object_lock(command.object_lock());
  for (Document& document : *command.mutable_documents()) {
    put_document(tx, step, bucket, document.kind(), std::move(*document.mutable_content()));
  }
  tx.write(Table::other, std::move(row), bucket);
  tx.put(Table::other, keys::owned_bucket(bucket.owner(), bucket.name()), {});
  tx.put(Table::other, keys::bucket_by_id(bucket.id()), command.name());
  ++tx.totals().buckets;
  *result.mutable_bucket() = std::move(bucket);
  return result;
}

Result<CommandResult> delete_bucket(Transaction& tx, const Step& step, DeleteBucket& command) {
  Bucket bucket;
  TRY(const bool found, tx.read(Table::other, keys::bucket_by_name(command.name()), bucket));
  if (!found) return refuse(NO_SUCH_BUCKET);
  const BucketId id = bucket.id();
  if (!has_bucket_up_to(*tx.range(), id, command.to())) return refuse(MOVED, "where the keys of group 0 end");
  const bool closed_elsewhere = !command.to().empty();
  if (closed_elsewhere && command.generation() != bucket.generation()) return refuse(STALE, "generation");
  TRY(const bool empty, has_no_objects(tx, id));
  if (!empty) return refuse(BUCKET_NOT_EMPTY);
  TRY(auto expired, find_expired_usage(tx, step));
  TRY_OK(discard_uploads(tx, step, id));
  retire_usage(tx, step, id, std::move(expired));
  tx.erase(Table::other, keys::bucket_by_name(command.name()));
  tx.erase(Table::other, keys::bucket_by_id(id));
  tx.erase(Table::other, keys::owned_bucket(bucket.owner(), bucket.name()));
  erase_documents(tx, bucket);
  erase_count(tx, id);
  erase_trim_mark(tx, id);
  erase_disk_rows(tx, id);
  if (closed_elsewhere) tx.put(Table::other, keys::deleted_bucket(id), {});
  tx.known_buckets().erase(id);
  --tx.totals().buckets;
  CommandResult result;
  *result.mutable_bucket() = std::move(bucket);
  return result;
}

Result<CommandResult> forget_buckets(Transaction& tx, const Step& step, ForgetBuckets& command) {
  const std::unordered_set<BucketId> done(command.buckets().begin(), command.buckets().end());
  CommandResult result;
  TRY(const auto rows, tx.scan_queue(Table::other, keys::all_deleted_buckets()));
  for (; rows->valid() && result.deleted_size() < kToldAtOnce; rows->next()) {
    const BucketId id = load_be64(rows->key().data() + 1);
    if (!done.contains(id)) result.add_deleted(id);
  }
  TRY_OK(rows->status());
  for (const BucketId id : done) tx.erase(Table::other, keys::deleted_bucket(id));
  return result;
}

Result<CommandResult> close_bucket(Transaction& tx, const Step& step, CloseBucket& command) {
  const BucketId id = command.bucket();
  BucketAccess access;
  TRY_OK(tx.read(Table::other, keys::access(id), access));
  if (command.gone()) {
    TRY(auto expired, find_expired_usage(tx, step));
    TRY_OK(discard_uploads(tx, step, id));
    if (!access.gone()) retire_usage(tx, step, id, std::move(expired));
    access.set_gone(true);
    erase_count(tx, id);
    erase_trim_mark(tx, id);
    erase_disk_rows(tx, id);
  } else {
    if (!tx.range()->covers(command.from(), command.to())) return refuse(MOVED);
    if (!access.closed() && access.generation() > command.generation()) return refuse(STALE, "generation");
    TRY(const bool empty, has_no_objects(tx, id));
    if (!empty) return refuse(BUCKET_NOT_EMPTY);
    // Also where it is closed already: who was to open it with a generation before this one is too late now.
    access.set_generation(std::max(access.generation(), command.generation()));
  }
  access.set_closed(true);
  tx.write(Table::other, keys::access(id), access);
  tx.known_buckets().erase(id);
  return CommandResult();
}

Result<CommandResult> raise_bucket(Transaction& tx, const Step& step, RaiseBucket& command) {
  std::string name;
  TRY(const bool found, tx.get(Table::other, keys::bucket_by_id(command.bucket()), name));
  if (!found) return refuse(NO_SUCH_BUCKET);
  CommandResult result;
  Bucket& bucket = *result.mutable_bucket();
  std::string row = keys::bucket_by_name(name);
  TRY(const bool complete, tx.read(Table::other, row, bucket));
  if (!complete) return Error(Errc::corrupt, "a bucket has an id and no record");
  bucket.set_generation(bucket.generation() + 1);
  tx.write(Table::other, std::move(row), bucket);
  return result;
}

// A deletion that closed the group with the same generation may have won in group 0 already.
Result<CommandResult> open_bucket(Transaction& tx, const Step& step, OpenBucket& command) {
  BucketAccess access;
  std::string row = keys::access(command.bucket());
  TRY_OK(tx.read(Table::other, row, access));
  if (access.gone()) return refuse(NO_SUCH_BUCKET);
  if (access.closed() && access.generation() >= command.generation()) return refuse(STALE, "generation");
  access.set_closed(false);
  access.set_generation(std::max(access.generation(), command.generation()));
  tx.write(Table::other, std::move(row), access);
  return CommandResult();
}

Result<CommandResult> set_cluster_state(Transaction& tx, const Step& step, SetClusterState& command) {
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::cluster_state(), row));
  const std::uint64_t version = found && row.size() >= 8 ? load_le<std::uint64_t>(row.data()) : 0;
  if (version != command.expected_version()) return refuse(STALE);
  ClusterState before;
  if (version != 0 && !before.ParseFromArray(row.data() + 8, static_cast<int>(row.size()) - 8)) {
    return Error(Errc::corrupt, "the cluster's state is damaged");
  }
  // A ring that changes without moving anything is not kept, and what was placed by the one before is still in place.
  if (drops_ring(before, command.state())) tx.totals().oldest_ring = oldest_ring(command.state());
  if (version != 0 && command.state().level() >= kLevelBlockIndex) {
    const bool same = before.level() == command.state().level() && has_same_classes(before, command.state());
    command.mutable_state()->set_classes_epoch(same ? before.classes_epoch() : command.state().ring_epoch());
  }
  row.assign(8, '\0');
  store_le(row.data(), step.index);
  tx.put(Table::other, keys::cluster_state(), row + command.state().SerializeAsString());
  tx.totals().ring_epoch = command.state().ring_epoch();
  return CommandResult();
}

}  // namespace gabion::metadata::apply
