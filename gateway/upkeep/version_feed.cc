#include "gateway/upkeep/version_feed.h"

#include <algorithm>
#include <utility>

#include "metadata/version_log.pb.h"

namespace gabion::gateway::upkeep {
namespace {

using metadata::FollowBucket;

// In the group that has the command's key, until nothing is left to remove there.
task<Result<metadata::CommandResult>> commit_follow(Context ctx, metadata::Metadata& metadata, FollowBucket follow) {
  for (;;) {
    metadata::Command command;
    *command.mutable_follow_bucket() = follow;
    CO_TRY(auto result, co_await metadata.commit(ctx, std::move(command)));
    if (result.outcome() != metadata::APPLIED) {
      co_return Error(Errc::unavailable, "the metadata refused to follow the bucket: " + result.detail());
    }
    if (!result.more() || follow.action() == FollowBucket::START) co_return result;
    if (follow.action() == FollowBucket::DROP_HOLDS) follow.set_released(result.revision());
  }
}

// Gives a span for each group that has keys of the bucket.
task<Result<FeedCursor>> commit_in_all_groups(Context ctx, metadata::Metadata& metadata, FollowBucket follow) {
  FeedCursor cursor;
  for (;;) {
    CO_TRY(const auto result, co_await commit_follow(ctx, metadata, follow));
    FeedCursor::Span& span = *cursor.add_spans();
    span.set_start(follow.key());
    span.set_order(result.revision());
    span.set_sequence(result.version().sequence());
    if (result.detail().empty()) co_return cursor;
    follow.set_key(result.detail());
  }
}

void take_items(metadata::VersionLogPage& page, std::vector<FeedItem>& items) {
  for (metadata::VersionLogEntry& entry : *page.mutable_entries()) {
    for (metadata::VersionChange& change : *entry.mutable_changes()) {
      items.push_back({page.group(), std::move(*change.mutable_stored_key()), std::move(*change.mutable_version()),
                       change.removed(), change.added(), change.current(), entry.order()});
    }
  }
}

// A group that was split off goes on from its parent's position.
void divide_span(FeedCursor& cursor, int place, const std::string& end) {
  if (end.empty() || std::ranges::count(cursor.spans(), end, &FeedCursor::Span::start) != 0) return;
  FeedCursor::Span child = cursor.spans(place);
  child.set_start(end);
  *cursor.add_spans() = std::move(child);
  for (int i = cursor.spans_size() - 1; cursor.spans(i - 1).start() > end; --i) cursor.mutable_spans()->SwapElements(i, i - 1);
}

// The span at `place` has read the log of a group that ends at `end`. Spans that were merged into it stay until it has passed
// their positions.
void join_spans(FeedCursor& cursor, int place, const std::string& end) {
  const FeedCursor::Span& first = cursor.spans(place);
  while (place + 1 < cursor.spans_size()) {
    const FeedCursor::Span& next = cursor.spans(place + 1);
    if (next.start() == end || next.order() > first.order() || next.sequence() > first.sequence()) return;
    cursor.mutable_spans()->DeleteSubrange(place + 1, 1);
  }
}

// The cursor is older than the one that was released in a range which has been merged away since.
bool lacks_merged_changes(const FeedCursor& cursor, const metadata::VersionLogPage& page) {
  return std::ranges::any_of(page.merged(), [&cursor](const metadata::MergedSpan& merged) {
    const auto next = std::ranges::upper_bound(cursor.spans(), merged.start(), {}, &FeedCursor::Span::start);
    return next == cursor.spans().begin() || std::prev(next)->order() < merged.released();
  });
}

}  // namespace

FollowBucket VersionFeed::command(FollowBucket::Action action) const {
  FollowBucket follow;
  follow.set_bucket(bucket_);
  follow.set_follower(follower_);
  follow.set_action(action);
  return follow;
}

task<Result<FeedBatch>> VersionFeed::begin_scan(Context ctx, std::size_t limit, bool gap) const {
  FollowBucket start = command(FollowBucket::START);
  CO_TRY(FeedCursor cursor, co_await commit_in_all_groups(ctx, metadata_, std::move(start)));
  cursor.set_scanning(true);
  CO_TRY(FeedBatch batch, co_await scan(ctx, std::move(cursor), limit));
  batch.scan_began = true;
  batch.gap = gap;
  co_return batch;
}

task<Result<FeedBatch>> VersionFeed::scan(Context ctx, FeedCursor cursor, std::size_t limit) const {
  metadata::VersionLogRequest request;
  request.set_bucket(bucket_);
  request.set_scan(true);
  request.set_key(cursor.scan_key());
  if (cursor.has_scan_below()) request.set_below_sequence(cursor.scan_below());
  request.set_limit(static_cast<std::uint32_t>(limit));
  CO_TRY(auto page, co_await metadata_.version_log(ctx, std::move(request)));
  FeedBatch batch;
  batch.scan = true;
  take_items(page, batch.items);
  if (page.more()) {
    cursor.set_scan_key(batch.items.back().stored_key);
    cursor.set_scan_below(batch.items.back().version.sequence());
  } else {
    cursor.set_scan_key(page.end());
    cursor.clear_scan_below();
    batch.scan_ended = page.end().empty();
    cursor.set_scanning(!batch.scan_ended);
  }
  batch.cursor = std::move(cursor);
  co_return batch;
}

task<Result<FeedBatch>> VersionFeed::next(Context ctx, FeedCursor cursor, std::size_t limit) const {
  if (cursor.spans().empty()) co_return co_await begin_scan(ctx, limit, false);
  if (cursor.scanning()) co_return co_await scan(ctx, std::move(cursor), limit);
  FeedBatch batch;
  batch.caught_up = true;
  for (int place = 0; place < cursor.spans_size(); ++place) {
    metadata::VersionLogRequest request;
    request.set_bucket(bucket_);
    request.set_key(cursor.spans(place).start());
    request.set_follower(follower_);
    request.set_after(cursor.spans(place).order());
    request.set_limit(static_cast<std::uint32_t>(limit));
    CO_TRY(auto page, co_await metadata_.version_log(ctx, std::move(request)));
    if (page.expired() || lacks_merged_changes(cursor, page)) co_return co_await begin_scan(ctx, limit, true);
    divide_span(cursor, place, page.end());
    if (page.entries().empty()) continue;
    FeedCursor::Span& span = *cursor.mutable_spans(place);
    span.set_order(page.entries().rbegin()->order());
    span.set_sequence(page.entries().rbegin()->sequence());
    join_spans(cursor, place, page.end());
    if (page.more()) {
      batch.reached = batch.caught_up ? span.order() : std::min<std::uint64_t>(batch.reached, span.order());
      batch.caught_up = false;
    }
    take_items(page, batch.items);
  }
  if (cursor.spans_size() > 1) std::ranges::stable_sort(batch.items, {}, &FeedItem::order);
  batch.cursor = std::move(cursor);
  co_return batch;
}

// A group ignores the release of a span that was merged into it.
task<Result<void>> VersionFeed::release(Context ctx, FeedCursor cursor) const {
  for (const FeedCursor::Span& span : cursor.spans()) {
    FollowBucket follow = command(FollowBucket::RELEASE);
    follow.set_key(span.start());
    follow.set_released(span.order());
    CO_CHECK(co_await commit_follow(ctx, metadata_, std::move(follow)));
  }
  co_return Result<void>();
}

task<Result<void>> VersionFeed::stop(Context ctx) const {
  FollowBucket follow = command(FollowBucket::STOP);
  CO_CHECK(co_await commit_in_all_groups(ctx, metadata_, std::move(follow)));
  co_return Result<void>();
}

bool has_passed(const FeedCursor& cursor, std::string_view stored_key, std::uint64_t sequence) {
  if (cursor.scanning() && stored_key >= cursor.scan_key()) return false;
  const auto span = std::find_if(cursor.spans().rbegin(), cursor.spans().rend(),
                                 [stored_key](const FeedCursor::Span& known) { return known.start() <= stored_key; });
  return span != cursor.spans().rend() && sequence <= span->sequence();
}

task<Result<void>> drop_holds(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket) {
  FollowBucket follow;
  follow.set_bucket(bucket);
  follow.set_action(FollowBucket::DROP_HOLDS);
  follow.set_released(UINT64_MAX);
  CO_CHECK(co_await commit_in_all_groups(ctx, metadata, std::move(follow)));
  co_return Result<void>();
}

}  // namespace gabion::gateway::upkeep
