#include <algorithm>
#include <limits>

#include "maintenance/backup/repository/compaction.h"
#include "maintenance/backup/repository/hindsight.h"
#include "maintenance/backup/repository/keep.h"
#include "maintenance/backup/repository/sweep.h"

namespace gabion::repository {
namespace {

// An older head does not name all files that are needed, so nothing may be deleted by it.
task<Result<std::shared_ptr<Shelf>>> load_newest(Repository repository, std::string id) {
  CO_TRY(auto shelf, co_await Shelf::load_readable(std::move(repository), std::move(id)));
  if (!shelf->problem().empty()) co_return Error(Errc::corrupt, shelf->problem());
  co_return shelf;
}

// Loads the bucket with only the points that are kept. nullptr: it was purged.
task<Result<std::shared_ptr<Shelf>>> load_kept(Repository repository, std::string id, Keep keep) {
  CO_TRY(auto shelf, co_await load_newest(repository, std::move(id)));
  Head& head = shelf->head();
  if (head.purged_us() != 0) co_return std::shared_ptr<Shelf>();
  const WallMicros now = repository.environment().clock->believed();
  const std::vector<Interval> kept = kept_points(shelf->summary(), keep, now);
  head.mutable_intervals()->Assign(kept.begin(), kept.end());
  if (head.info().deleted_us() != 0 && head.info().deleted_us() < window_start(keep, now)) {
    // No points will follow, so the last scan keeps only what the points need.
    head.set_scan(head.scan() + 1);
    head.clear_scan_ended_us();
  }
  co_return shelf;
}

task<Result<Removed>> prune_with_room(Repository repository, std::string id, Keep keep, Pace pace, std::uint64_t room) {
  constexpr WallMicros kProgressKeptUs = 86'400'000'000ULL;
  Removed removed;
  CO_TRY(const auto shelf, co_await load_kept(repository, std::move(id), keep));
  if (!shelf) co_return removed;
  // It would drop the contents that an interrupted write has stored.
  const bool is_resumed = shelf->head().committed_us() + kProgressKeptUs > repository.environment().clock->wall();
  if (shelf->head().unfinished() && is_resumed && !shelf->head().wants_prune()) co_return removed;
  Compaction compaction(*shelf, History::Unwanted(), pace, room);
  CO_TRY(auto packs, co_await compaction.run(removed));
  CO_CHECK(co_await sweep_later(*shelf, std::move(packs), pace, removed));
  co_return removed;
}

}  // namespace

bool is_full(const Error& error) {
  const Cause& cause = error.cause();
  return error.code == Errc::exhausted && (cause.status == 0 || cause.status == 507 || cause.reason.ends_with("QuotaExceeded"));
}

// The first round only deletes, and each further one copies as much as there is room for.
task<Result<Removed>> prune_when_full(Repository repository, std::string bucket_id, Keep keep, Pace pace) {
  Removed removed;
  for (std::uint64_t room = 0, round = 0;; ++round) {
    CO_TRY(const auto shelf, co_await load_kept(repository, bucket_id, keep));
    if (!shelf) break;
    if (round == 0) CO_CHECK(co_await sweep_recorded(*shelf, pace, removed));
    const std::uint64_t rewritten = removed.rewritten_packs;
    Compaction compaction(*shelf, History::Unwanted(), pace, room);
    CO_TRY(auto packs, co_await compaction.run(removed));
    CO_CHECK(co_await sweep_now(*shelf, std::move(packs), pace, removed));
    if (round != 0 && removed.rewritten_packs == rewritten) break;
    const auto left = co_await repository.target().room();
    room = (left ? left->free : removed.bytes) / 2;
  }
  co_return removed;
}

task<Result<Removed>> prune_bucket(Repository repository, std::string bucket_id, Keep keep, Pace pace) {
  const auto room = co_await repository.target().room();
  if (!room || room->free >= 2 * room->reserve) {
    auto pruned = co_await prune_with_room(repository, bucket_id, keep, pace, room ? room->free - 2 * room->reserve : UINT64_MAX);
    if (pruned || !is_full(pruned.error()) || repository.target().locks_for() != 0) co_return pruned;
  }
  co_return co_await prune_when_full(std::move(repository), std::move(bucket_id), keep, std::move(pace));
}

task<Result<Removed>> prune_config(Repository repository, Keep keep, Pace pace) {
  Removed removed;
  const auto loaded = co_await load_newest(repository, kConfigShelf);
  if (!loaded && loaded.error().code == Errc::not_found) co_return removed;
  CO_TRY(const auto shelf, loaded);

  const WallMicros now = repository.environment().clock->believed();
  constexpr WallMicros kNever = std::numeric_limits<WallMicros>::max();
  std::set<std::pair<WallMicros, WallMicros>> needed = {{window_start(keep, now), kNever}};
  for (const WallMicros time : anniversaries(keep, now)) needed.emplace(time, time);
  CO_TRY(const auto buckets, co_await repository.buckets());
  for (const SavedBucket& bucket : buckets) {
    if (!bucket.problem.empty()) co_return Error(Errc::corrupt, bucket.problem);
    for (const Interval& point : bucket.points) needed.emplace(point.from_us(), point.to_us());
  }

  Cursor cursor(*shelf, shelf->head().catalogue(), Cursor::OnDamage::fail, Cursor::Caching::no);
  RunWriter writer(*shelf, Filters::none);
  CO_CHECK(co_await cursor.seek(std::string(), std::string()));
  for (WallMicros until = kNever; cursor.valid();) {
    if (cursor.key().size() != sizeof until) co_return Error(Errc::corrupt, "a configuration snapshot has no time");
    const WallMicros time = ~load_be64(cursor.key().data());
    if (std::ranges::any_of(needed, [&](const auto& span) { return span.first < until && span.second >= time; })) {
      CO_CHECK(co_await writer.add(cursor.key(), cursor.value()));
    } else {
      ++removed.rows;
    }
    until = time;
    CO_CHECK(co_await pace_by(pace, cursor.value().size()));
    CO_CHECK(co_await cursor.next());
  }
  shelf->head().clear_catalogue();
  shelf->head().clear_wants_prune();
  CO_CHECK(co_await writer.finish(*shelf->head().mutable_catalogue()));
  CO_CHECK(co_await sweep_later(*shelf, std::set<std::string>(), std::move(pace), removed));
  co_return removed;
}

task<Result<Removed>> purge_config(Repository repository, EditConfig edit, Pace pace) {
  CO_TRY(const auto shelf, co_await load_newest(std::move(repository), kConfigShelf));
  Cursor cursor(*shelf, shelf->head().catalogue(), Cursor::OnDamage::fail, Cursor::Caching::no);
  RunWriter writer(*shelf, Filters::none);
  CO_CHECK(co_await cursor.seek(std::string(), std::string()));
  while (cursor.valid()) {
    CO_TRY(const std::string content, edit(cursor.value()));
    CO_CHECK(co_await writer.add(cursor.key(), content));
    CO_CHECK(co_await pace_by(pace, content.size()));
    CO_CHECK(co_await cursor.next());
  }
  shelf->head().clear_catalogue();
  CO_CHECK(co_await writer.finish(*shelf->head().mutable_catalogue()));
  Removed removed;
  CO_CHECK(co_await sweep_now(*shelf, std::set<std::string>(), std::move(pace), removed));
  co_return removed;
}

task<Result<Removed>> purge_bucket(Repository repository, std::string bucket_id, Pace pace) {
  Removed removed;
  CO_TRY(const auto shelf, co_await Shelf::load(repository, std::move(bucket_id)));
  if (!shelf->exists()) co_return removed;
  const Head old = std::exchange(shelf->head(), Head());
  BucketInfo& info = *shelf->head().mutable_info();
  info.set_cluster(old.info().cluster());
  info.mutable_bucket()->set_id(old.info().bucket().id());
  info.mutable_bucket()->set_owner(old.info().bucket().owner());
  shelf->head().set_purged_us(old.purged_us() != 0 ? old.purged_us() : repository.environment().clock->wall());
  CO_CHECK(co_await sweep_now(*shelf, std::set<std::string>(), std::move(pace), removed));
  co_return removed;
}

task<Result<Removed>> purge_key(Repository repository, std::string bucket_id, std::string kms_key) {
  if (kms_key.empty()) co_return Error(Errc::invalid, "a purge needs the id of a KMS key");
  CO_TRY(const auto shelf, co_await load_newest(std::move(repository), std::move(bucket_id)));
  for (DataKey& key : *shelf->head().mutable_keys()) {
    if (key.kms_key() == kms_key) key.set_purged(true);
  }
  Removed removed;
  CO_CHECK(co_await sweep_keys_now(*shelf, removed));
  co_return removed;
}

task<Result<Removed>> purge_object(Repository repository, std::string bucket_id, std::string key, WallMicros before, Pace pace) {
  CO_TRY(const auto shelf, co_await load_newest(repository, std::move(bucket_id)));
  if (shelf->head().purged_us() != 0) co_return co_await purge_bucket(repository, shelf->summary().id, std::move(pace));
  Whereabouts found;
  if (!shelf->head().catalogue().empty()) {
    CO_TRY(found, co_await locate(repository, shelf->summary(), std::move(key), before));
  }
  const auto unwanted = [&](const Row& row) {
    return row.version().modified_us() <= before &&
           (found.stored_keys.contains(row.stored_key()) || found.nodes.contains(row.version().entry().node()));
  };
  Removed removed;
  Compaction compaction(*shelf, unwanted, pace);
  CO_TRY(auto packs, co_await compaction.run(removed));
  CO_CHECK(co_await sweep_now(*shelf, std::move(packs), std::move(pace), removed));
  co_return removed;
}

}  // namespace gabion::repository
