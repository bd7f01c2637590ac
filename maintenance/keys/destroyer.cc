#include "maintenance/keys/destroyer.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/data/keys/key_edits.h"
#include "gateway/upkeep/version_feed.h"
#include "gateway/data/group_walk.h"

namespace gabion::gateway::data {
namespace {

constexpr Duration kDestroyInterval = std::chrono::seconds(2);
constexpr std::size_t kObjectsAtOnce = 1000;
constexpr Duration kFollowInterval = std::chrono::seconds(15);
// The change feed (gateway/objects/disks/feed.cc) ends at a change by this author, so that sync clients keep their files.
constexpr const char* kDestructionAuthor = "(destruction)";

metadata::DeleteObject& add(metadata::Command& command, const metadata::Bucket& bucket, const std::string& key) {
  metadata::DeleteObject& object = *command.mutable_delete_objects()->add_objects();
  object.set_bucket(bucket.id());
  object.set_key(key);
  object.set_versioning(bucket.versioning());
  return object;
}

void add(google::protobuf::RepeatedPtrField<KeyUpTo>& keys, const KnownKey& key) {
  KeyUpTo& up_to = *keys.Add();
  up_to.set_id(std::string(key.id.raw()));
  up_to.set_version(key.newest());
}

// Those of its buckets go with them.
void add_keys_of_tenant(Destruction& what, const KnownKeys& known) {
  for (const auto& [id, key] : known.keys) {
    const KeyRecord& record = key->record;
    const bool its_own = record.tenant() == what.tenant() && record.bucket() == 0;
    if (its_own && record.state() != KEY_DESTROYED) add(*what.mutable_keys(), *key);
  }
}

void add_keys_of_bucket(Destruction& what, const KnownKeys& known) {
  for (const auto& [id, key] : known.keys) {
    const KeyRecord& record = key->record;
    if (record.bucket() == what.bucket_number() && record.state() != KEY_DESTROYED) add(*what.mutable_own(), *key);
  }
}

Result<void> check_removed(const metadata::CommandResult& result) {
  for (const metadata::CommandResult& each : result.each()) {
    if (each.outcome() == metadata::LOCKED) return Error(Errc::denied, "an object lock keeps a version: " + each.detail());
  }
  return {};
}

Result<void> check_lock(const metadata::Bucket& bucket) {
  if (!bucket.object_lock()) return {};
  return Error(Errc::denied, fmt::format("the bucket '{}' has object lock: its objects may be under retention", bucket.name()));
}

// The other side of a split has the deleted objects until it is trimmed, and only then queues their blocks.
task<Result<void>> check_trimmed(Context ctx, metadata::Metadata& metadata) {
  for (GroupWalk groups(metadata);;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group || !groups.several()) co_return Result<void>();
    metadata::Command trim;
    trim.set_group(*group);
    trim.mutable_trim_range();
    CO_TRY(const auto result, co_await metadata.commit(ctx, std::move(trim)));
    if (result.outcome() != metadata::APPLIED || result.more()) {
      co_return Error(Errc::unavailable, fmt::format("metadata group {} is still removing the rows that a split left", *group));
    }
  }
}

// The pieces of a large object are there, with their blocks, until the collector has dropped its slices.
task<Result<void>> check_taken_apart(Context ctx, metadata::Metadata& metadata) {
  CO_CHECK(co_await check_trimmed(ctx, metadata));
  CO_TRY(const auto statistics, co_await metadata.statistics(ctx));
  if (statistics.slices_pending != 0) co_return Error(Errc::unavailable, "a large object is still being deleted");
  co_return Result<void>();
}

}  // namespace

task<Result<void>> check_locks(Context ctx, metadata::Metadata& metadata, std::string tenant) {
  CO_TRY(const auto buckets, co_await metadata.buckets(ctx));
  for (const metadata::Bucket& bucket : buckets) {
    if (bucket.owner() == tenant) CO_CHECK(check_lock(bucket));
  }
  co_return Result<void>();
}

Destroyer::Destroyer(metadata::Metadata& metadata, KeyStore& keys, Clock& clock, Rng& rng, DestroyerOptions options)
    : Periodic(clock, {"destruction", "cannot finish destroying data, will retry", kDestroyInterval,
                       on_leader(options.works_here)}),
      metadata_(metadata), keys_(keys), clock_(clock), rng_(rng), options_(std::move(options)) {}

// --- Orders ---

task<Result<void>> Destroyer::check(Context ctx, Destruction what) {
  for (const KeyUpTo& up_to : what.keys()) {
    const auto id = KeyId::from_raw(up_to.id());
    const KnownKeyPtr key = id ? keys_.known()->find(*id) : nullptr;
    if (!key) co_return Error(Errc::not_found, "there is no such key");
    CO_CHECK(co_await check_locks(ctx, metadata_, key->record.tenant()));
  }
  if (what.keys_size() != 0) co_return Result<void>();
  if (what.bucket().empty()) co_return co_await check_locks(ctx, metadata_, what.tenant());
  CO_TRY(const metadata::Bucket bucket, co_await metadata_.bucket(ctx, what.bucket()));
  if (bucket.owner() != what.tenant()) co_return Error(Errc::not_found, "the tenant has no such bucket");
  CO_CHECK(check_lock(bucket));
  if (what.object().empty()) co_return Result<void>();
  Place start;
  CO_TRY(const Page page, co_await list(ctx, what, bucket, start));
  if (page.command.delete_objects().objects_size() != 0) co_return Result<void>();
  co_return Error(Errc::not_found, "there is no such object");
}

task<Result<KeyId>> Destroyer::order(Context ctx, Destruction what) {
  CO_CHECK(co_await keys_.catch_up(ctx));
  CO_CHECK(co_await check(ctx, what));
  const KeyId id = KeyId::random(rng_);
  what.set_id(std::string(id.raw()));
  CO_CHECK(co_await place(ctx, std::move(what)));
  co_return id;
}

task<Result<void>> Destroyer::place(Context ctx, Destruction what) {
  what.set_ordered_us(clock_.wall());
  if (what.keys_size() != 0) {
    what.set_removed_us(what.ordered_us());
  } else if (what.bucket().empty()) {
    add_keys_of_tenant(what, *keys_.known());
  } else {
    CO_TRY(const metadata::Bucket bucket, co_await metadata_.bucket(ctx, what.bucket()));
    what.set_bucket_number(bucket.id());
    if (what.object().empty()) add_keys_of_bucket(what, *keys_.known());
  }
  CO_CHECK(co_await save(ctx, what));
  if (what.deletes_tenant() || (what.keys_size() == 0 && what.own_size() == 0)) co_return Result<void>();
  CO_CHECK(co_await destroy_keys(ctx, what.keys()));
  CO_CHECK(co_await destroy_keys(ctx, what.own()));
  // Gateways that have not heard of it by then do not serve.
  co_await clock_.sleep(KeyStore::kLease + KeyStore::kLease / 4);
  co_return Result<void>();
}

task<Result<void>> Destroyer::destroy_keys(Context ctx, google::protobuf::RepeatedPtrField<KeyUpTo> keys) {
  for (const KeyUpTo& key : keys) {
    const auto id = KeyId::from_raw(key.id());
    if (!id) continue;
    CO_CHECK(co_await keys_.change(ctx, *id, [this](KeyRecord& record) { return destroy(record, clock_.wall()); }));
  }
  co_return co_await keys_.align_bucket_keys(ctx);
}

task<Result<void>> Destroyer::save(Context ctx, const Destruction& what, KeyStore::Traces traces) {
  co_return co_await keys_.write(ctx, destruction_record(*KeyId::from_raw(what.id())), what.SerializeAsString(), traces);
}

// --- Removal ---

task<Result<void>> Destroyer::step(Context ctx) {
  const auto begun = co_await begin_deletions(ctx);
  CO_CHECK(co_await run_once(ctx));
  CO_CHECK(co_await end_deletions(ctx));
  co_return begun;
}

task<Result<bool>> Destroyer::run_once(Context ctx) {
  CO_CHECK(co_await keys_.catch_up(ctx));
  const auto known = keys_.known();
  const bool follows = followed_ == TimePoint() || clock_.now() - followed_ >= kFollowInterval;
  if (follows) followed_ = clock_.now();
  bool all = true;
  for (const auto& [id, order] : known->destructions) {
    if (order->removed_us() != 0) {
      if (order->master_keys().empty()) {
        if (Destruction what = *order; note_master_keys(what)) {
          CO_CHECK(co_await save(ctx, what));
          continue;
        }
      }
      if (follows && order->erased_us() == 0 && !order->tenant().empty()) CO_CHECK(co_await follow_blocks(ctx, *order));
      continue;
    }
    Destruction what = *order;
    const auto done = co_await carry_out(ctx, what);
    if (!done) {
      all = false;
      if (stopping() || done.error().message == what.problem()) continue;
      what.set_problem(done.error().message);
    } else {
      what.clear_problem();
      what.set_removed_us(clock_.wall());
      note_master_keys(what);
    }
    CO_CHECK(co_await save(ctx, what));
  }
  co_return all;
}

task<Result<void>> Destroyer::carry_out(Context ctx, Destruction& what) {
  if (what.bucket().empty()) {
    if (!what.deletes_tenant()) CO_CHECK(co_await destroy_keys(ctx, what.keys()));
    CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
    for (const metadata::Bucket& bucket : buckets) {
      if (bucket.owner() == what.tenant()) CO_CHECK(co_await remove_bucket(ctx, what, bucket));
    }
    if (what.deletes_tenant()) CO_CHECK(co_await destroy_keys(ctx, what.keys()));
    co_return co_await check_taken_apart(ctx, metadata_);
  }
  CO_CHECK(co_await destroy_keys(ctx, what.own()));
  if (!what.emptied() && what.keys_size() == 0) {
    CO_CHECK(co_await empty(ctx, what));
    what.set_emptied(true);
    CO_CHECK(co_await save(ctx, what));
  }
  CO_CHECK(co_await check_taken_apart(ctx, metadata_));
  CO_CHECK(co_await find_erased_manifests(ctx, what));
  co_return co_await rotate_keys(ctx, what);
}

// The bucket, or the object. What has its name by now may be another one, of another tenant even.
task<Result<void>> Destroyer::empty(Context ctx, Destruction& what) {
  const auto bucket = co_await metadata_.bucket(ctx, what.bucket());
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  if (!bucket || bucket->owner() != what.tenant()) co_return Result<void>();
  if (what.bucket_number() != 0 && bucket->id() != what.bucket_number()) co_return Result<void>();
  // A locked version would have this tried for years, and all that is written meanwhile be removed.
  CO_CHECK(check_lock(*bucket));
  if (what.object().empty()) co_return co_await remove_bucket(ctx, what, *bucket);
  co_return co_await remove_objects(ctx, what, *bucket);
}

task<Result<void>> Destroyer::remove_bucket(Context ctx, Destruction& what, metadata::Bucket bucket) {
  CO_CHECK(co_await remove_objects(ctx, what, bucket));
  CO_CHECK(co_await abort_uploads(ctx, bucket.id()));
  metadata::Command command;
  command.mutable_delete_bucket()->set_name(bucket.name());
  CO_TRY(const auto result, co_await metadata_.commit(ctx, std::move(command)));
  if (result.outcome() == metadata::APPLIED || result.outcome() == metadata::NO_SUCH_BUCKET) co_return Result<void>();
  co_return Error(Errc::conflict, fmt::format("the bucket '{}' is still written to", bucket.name()));
}

task<Result<void>> Destroyer::remove_objects(Context ctx, Destruction& what, const metadata::Bucket& bucket) {
  Place after;
  for (bool more = true; more;) {
    if (stopping()) co_return Error(Errc::cancelled, "the node is stopping");
    CO_TRY(Page page, co_await list(ctx, what, bucket, after));
    more = page.more;
    if (page.command.delete_objects().objects_size() == 0) continue;
    if (!what.bucket().empty()) CO_CHECK(co_await note_keys(ctx, what, page.command.delete_objects()));
    if (what.object().empty() && metadata::is_disk(bucket.id())) page.command.mutable_origin()->set_author(kDestructionAuthor);
    CO_TRY(const auto result, co_await metadata_.commit(ctx, std::move(page.command)));
    CO_CHECK(check_removed(result));
    what.set_objects(what.objects() + page.objects);
    what.set_bytes(what.bytes() + page.bytes);
    CO_CHECK(co_await save(ctx, what));
  }
  co_return co_await upkeep::drop_holds(ctx, metadata_, bucket.id());
}

task<Result<Destroyer::Page>> Destroyer::list(Context ctx, const Destruction& what, const metadata::Bucket& bucket,
                                               Place& after) {
  Page out;
  const auto take = [&](const metadata::ListedObject& object) -> metadata::DeleteObject& {
    ++out.objects;
    out.bytes += object.size;
    return add(out.command, bucket, object.key);
  };
  if (bucket.versioning() == metadata::VERSIONING_NEVER) {
    metadata::ListRequest request;
    request.bucket = bucket.id();
    request.prefix = what.object();
    request.after = after.key;
    request.limit = kObjectsAtOnce;
    CO_TRY(const auto page, co_await metadata_.list_objects(ctx, std::move(request)));
    for (const auto& object : page.objects) {
      if (what.object().empty() || object.key == what.object()) take(object);
    }
    after.key = page.last;
    out.more = page.truncated && what.object().empty();
    co_return out;
  }
  metadata::ListVersionsRequest request;
  request.bucket = bucket.id();
  request.prefix = what.object();
  request.key_marker = after.key;
  request.version_marker = after.version;
  request.limit = kObjectsAtOnce;
  CO_TRY(const auto page, co_await metadata_.list_versions(ctx, std::move(request)));
  bool other_key = false;  // names that the object's begins come behind it
  for (const auto& version : page.versions) {
    other_key = !what.object().empty() && version.key != what.object();
    if (other_key) break;
    take(version).set_version_id(version.version_id);
  }
  after = {page.next_key_marker, page.next_version_marker};
  out.more = page.truncated && !other_key;
  co_return out;
}

task<Result<void>> Destroyer::abort_uploads(Context ctx, metadata::BucketId bucket) {
  for (;;) {
    metadata::ListUploadsRequest request;
    request.bucket = bucket;
    request.limit = kObjectsAtOnce;
    CO_TRY(const auto page, co_await metadata_.list_uploads(ctx, std::move(request)));
    if (page.uploads.empty()) co_return Result<void>();
    for (const metadata::Upload& upload : page.uploads) {
      metadata::Command command;
      command.mutable_abort_upload()->set_bucket(bucket);
      command.mutable_abort_upload()->set_key(upload.key());
      command.mutable_abort_upload()->set_upload_id(upload.id());
      CO_CHECK(co_await metadata_.commit(ctx, std::move(command)));
    }
  }
}

}  // namespace gabion::gateway::data
