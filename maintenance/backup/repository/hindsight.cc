#include "maintenance/backup/repository/hindsight.h"

#include <algorithm>

#include "maintenance/backup/repository/catalogue.h"
#include "maintenance/backup/repository/reader.h"

namespace gabion::repository {

task<Result<Whereabouts>> locate(Repository repository, SavedBucket bucket, std::string key, WallMicros before) {
  Whereabouts found;
  if (!bucket.info.disk()) {
    found.stored_keys.insert(std::move(key));
    co_return found;
  }
  if (bucket.points.empty()) co_return Error(Errc::unavailable, "the disk's first full backup has not finished");
  Query query;
  query.prefix = key;
  query.at = bucket.points.front().from_us();
  for (const Interval& point : bucket.points) {
    if (point.from_us() <= before) query.at = std::min<WallMicros>(before, point.to_us());
  }
  CO_TRY(const auto reader, co_await Reader::open(std::move(repository), bucket.id, std::move(query)));
  for (bool more = true; more;) {
    CO_TRY(const Batch batch, co_await reader->next());
    if (!batch.damage.empty()) co_return Error(Errc::corrupt, describe(batch.damage.front()));
    more = !batch.last;
    for (const Entry& entry : batch.entries) {
      more = more && entry.key == key;
      // Without its row, everything below a folder would be lost.
      if (entry.key != key || key.ends_with('/')) break;
      found.stored_keys.insert(entry.row.stored_key());
      if (!entry.row.version().entry().node().empty()) found.nodes.insert(entry.row.version().entry().node());
    }
  }
  co_return found;
}

task<Result<void>> visit_rows(Repository repository, std::string bucket_id, std::string prefix, WallMicros at, VisitRow visit) {
  CO_TRY(const auto shelf, co_await Shelf::load_readable(std::move(repository), std::move(bucket_id)));
  CO_TRY(const Interval interval, interval_at(shelf->summary(), at));
  Cursor cursor(*shelf, runs_of_scan(shelf->head(), interval.scan()), Cursor::OnDamage::skip, Cursor::Caching::no);
  CO_CHECK(co_await cursor.seek(prefix, std::string()));
  while (cursor.valid() && cursor.key().starts_with(prefix)) {
    CO_TRY(const RowKey key, parse_row_key(cursor.key()));
    if (key.scan >= interval.scan() && !cursor.value().empty()) {
      CO_TRY(const Row row, parse_row(cursor.key(), cursor.value()));
      CO_CHECK(visit(row, key.scan > interval.scan() || key.time > at));
    }
    CO_CHECK(co_await cursor.next());
  }
  co_return Result<void>();
}

}  // namespace gabion::repository
