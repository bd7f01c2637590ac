#include "maintenance/backup/bucket_pass.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "gateway/usage/stock.h"
#include "maintenance/backup/row_writer.h"

namespace gabion::backup {
namespace {

using gateway::upkeep::FeedBatch;
using gateway::upkeep::FeedCursor;
using gateway::upkeep::FeedItem;
using gateway::upkeep::VersionFeed;

constexpr std::size_t kUnreadableListed = 100;
constexpr std::uint64_t kBatchBytes = 256 * MiB;
constexpr std::size_t kReasonBytesMax = 200;
constexpr std::size_t kFolderDigits = 16;
constexpr Duration kDrivePatience = std::chrono::seconds(30);  // long enough for a node to restart
// Drives may be gone for good, and what is deleted meanwhile takes space. Well below the week after which a feed expires.
constexpr WallMicros kHeldMaxUs = 4 * 86'400'000'000ULL;

VersionFeed feed_of(const Work& work, const Definition& definition, metadata::BucketId bucket) {
  return {work.metadata, bucket, "backup/" + definition.id()};
}

// Without the versions that a later item removes. The removals stay, as a scan may have written such a version.
std::vector<FeedItem> without_replaced(const std::vector<FeedItem>& items) {
  std::set<std::pair<std::string_view, std::uint64_t>> removed;
  for (const FeedItem& item : items) {
    if (item.removed) removed.emplace(item.stored_key, item.version.sequence());
  }
  std::vector<FeedItem> out;
  for (const FeedItem& item : items) {
    if (item.removed || !removed.contains({item.stored_key, item.version.sequence()})) out.push_back(item);
  }
  return out;
}

class BucketPass {
 public:
  BucketPass(const Work& work, const Definition& definition, repository::Writer& writer, const PassOrder& order);
  task<Result<Passed>> run();

 private:
  task<Result<FeedBatch>> next_batch();
  task<Result<void>> take_batch();
  task<Result<void>> write(const std::vector<FeedItem>& items, Duration patience);
  void note_unreadable(const std::vector<FeedItem>& items, const std::vector<repository::Damage>& missing);
  task<Result<std::optional<FeedItem>>> find_stored(const Unreadable& version);
  task<Result<void>> try_unreadable();
  void hold_changes(WallMicros through);
  task<Result<void>> try_held();
  task<Result<void>> catch_up(TimePoint end);
  task<void> note_stock();
  task<Result<void>> commit(bool in_any_case);
  bool is_usage() const { return repository::is_usage_history(order_.info.bucket()); }
  bool needs_scan() const;
  RowWriter::Options row_options();

  const Work& work_;
  repository::Writer& writer_;
  const PassOrder& order_;
  const VersionFeed feed_;
  RowWriter rows_;
  BucketCursor cursor_;
  FeedCursor position_;
  WallMicros through_ = 0;
  bool caught_up_ = false;
};

BucketPass::BucketPass(const Work& work, const Definition& definition, repository::Writer& writer, const PassOrder& order)
    : work_(work),
      writer_(writer),
      order_(order),
      feed_(feed_of(work, definition, order.info.bucket().id())),
      rows_(work, writer, row_options()) {
  // The cursor of an earlier backup into this repository belongs to another follower.
  if (cursor_.ParseFromString(writer.cursor()) && cursor_.id() == definition.id() && position_.ParseFromString(cursor_.feed())) {
    if (cursor_.writer() == order.writer || cursor_.epoch() <= order.first_epoch) return;
    order.progress({.gap = true});
  }
  cursor_.Clear();
  position_.Clear();
  cursor_.set_id(definition.id());
}

RowWriter::Options BucketPass::row_options() {
  RowWriter::Options options;
  options.stopping = order_.stopping;
  options.count_bytes = [this](std::uint64_t bytes) {
    if (!is_usage()) work_.bytes.add(bytes);
    order_.progress({.bytes = bytes, .scanning = cursor_.scanning()});
  };
  return options;
}

// The list has the versions whose latest row lacks its content.
void BucketPass::note_unreadable(const std::vector<FeedItem>& items, const std::vector<repository::Damage>& missing) {
  if (missing.empty() && cursor_.unreadable().empty()) return;
  using Identity = std::pair<std::string_view, std::uint64_t>;
  std::map<Identity, const FeedItem*> latest;
  for (const FeedItem& item : items) latest[Identity(item.stored_key, item.version.sequence())] = &item;
  auto& listed = *cursor_.mutable_unreadable();
  const auto is_written = [&latest](const Unreadable& one) {
    return latest.contains(Identity(one.stored_key(), one.sequence()));
  };
  // A scanned version is not held, so its deletion takes the content from the points that have it.
  const auto is_lost = [&](const Unreadable& one) {
    return is_written(one) && one.time_us() == 0 && latest.at(Identity(one.stored_key(), one.sequence()))->removed;
  };
  if (std::ranges::any_of(listed, is_lost)) order_.progress({.gap = true});
  listed.erase(std::remove_if(listed.begin(), listed.end(), is_written), listed.end());
  for (const repository::Damage& damage : missing) {
    const auto found = latest.find(Identity(damage.key, damage.sequence));
    if (found == latest.end() || found->second->removed) continue;
    if (static_cast<std::size_t>(listed.size()) < kUnreadableListed) {
      Unreadable& one = *listed.Add();
      one.set_stored_key(damage.key);
      one.set_sequence(damage.sequence);
      one.set_time_us(found->second->order);
      one.set_key(order_.info.disk() ? ".../" + damage.key.substr(std::min(kFolderDigits, damage.key.size())) : damage.key);
      one.set_reason(damage.problem.substr(0, kReasonBytesMax));
    } else {
      cursor_.set_unlisted(cursor_.unlisted() + 1);
    }
    latest.erase(found);
  }
}

task<Result<void>> BucketPass::write(const std::vector<FeedItem>& items, Duration patience) {
  if (items.empty()) co_return Result<void>();
  CO_TRY(const auto missing, co_await rows_.write(items, patience));
  note_unreadable(items, missing);
  co_return Result<void>();
}

// Commits lie between batches, so a batch of large objects is asked for again with fewer of them.
task<Result<FeedBatch>> BucketPass::next_batch() {
  CO_TRY(FeedBatch batch, co_await feed_.next(work_.soon(), position_));
  std::size_t fitting = 0;
  for (std::uint64_t bytes = 0; fitting < batch.items.size() && bytes < kBatchBytes; ++fitting) {
    bytes += batch.items[fitting].version.size();
  }
  if (fitting == batch.items.size()) co_return batch;
  CO_TRY(FeedBatch shorter, co_await feed_.next(work_.soon(), position_, fitting));
  shorter.gap = shorter.gap || batch.gap;
  co_return shorter;
}

task<Result<void>> BucketPass::take_batch() {
  const WallMicros asked = work_.clock.wall();
  CO_TRY(FeedBatch batch, co_await next_batch());
  const WallMicros answered = work_.clock.wall();
  // A scan of a bucket that is gone, as after the cluster was put back, would make its latest point an empty one.
  if (batch.scan_began && order_.info.deleted_us() != 0) {
    order_.progress({.scanning = true, .gap = batch.gap});
    caught_up_ = true;
    co_return Result<void>();
  }
  if (batch.scan_began) {
    writer_.begin_scan();
    cursor_.clear_unreadable();
    cursor_.clear_unlisted();
    batch.gap = batch.gap || cursor_.has_held();
    cursor_.clear_held();
    through_ = 0;
  }
  cursor_.set_scanning(batch.scan);
  // A page of the usage history is rewritten every few seconds, and only its last version is ever restored.
  if (is_usage()) batch.items = without_replaced(batch.items);
  CO_CHECK(co_await write(batch.items, kDrivePatience));
  if (!batch.scan && !batch.items.empty() && rows_.met_absent_drives()) hold_changes(batch.items.back().order);
  if (batch.scan_ended) writer_.end_scan(answered);
  const auto versions =
      static_cast<std::uint64_t>(std::ranges::count_if(batch.items, [](const FeedItem& item) { return !item.removed; }));
  if (!is_usage()) work_.versions.add(versions);
  order_.progress({.versions = versions, .scanning = batch.scan, .gap = batch.gap});
  position_ = std::move(batch.cursor);
  if (batch.scan) co_return Result<void>();
  if (!batch.items.empty()) cursor_.set_time_us(std::max<WallMicros>(cursor_.time_us(), batch.items.back().order));
  caught_up_ = batch.caught_up;
  // The last point has every change that was delivered, even if another node's clock is ahead.
  through_ = std::max<WallMicros>(through_, caught_up_ ? std::max<WallMicros>(asked, cursor_.time_us()) : batch.reached);
  co_return Result<void>();
}

// It is either the current version of its key, or the first older one from its sequence on.
task<Result<std::optional<FeedItem>>> BucketPass::find_stored(const Unreadable& version) {
  FeedCursor there = position_;
  there.set_scanning(true);
  there.set_scan_key(version.stored_key());
  for (const bool older : {false, true}) {
    if (older) there.set_scan_below(version.sequence() + 1);
    CO_TRY(FeedBatch batch, co_await feed_.next(work_.soon(), there, 1));
    for (FeedItem& item : batch.items) {
      if (item.stored_key == version.stored_key() && item.version.sequence() == version.sequence()) {
        co_return std::optional(std::move(item));
      }
    }
  }
  co_return std::optional<FeedItem>();
}

// A row is written again with the time that it had, so that earlier points get the content too.
task<Result<void>> BucketPass::try_unreadable() {
  std::vector<FeedItem> items;
  for (const Unreadable& one : cursor_.unreadable()) {
    CO_TRY(std::optional<FeedItem> item, co_await find_stored(one));
    if (!item) continue;  // a change will remove it from the list
    item->order = one.time_us();
    items.push_back(*std::move(item));
  }
  co_return co_await write(items, Duration());
}

void BucketPass::hold_changes(WallMicros through) {
  HeldChanges& held = *cursor_.mutable_held();
  held.set_through_us(std::max<WallMicros>(held.through_us(), through));
  if (!held.feed().empty()) return;
  held.set_feed(position_.SerializeAsString());
  held.set_since_us(work_.clock.wall());
}

// The repository reads only the contents that it lacks.
task<Result<void>> BucketPass::try_held() {
  HeldChanges& held = *cursor_.mutable_held();
  FeedCursor from;
  bool is_given_up = !from.ParseFromString(held.feed());
  for (bool more = !is_given_up; more;) {
    CO_TRY(FeedBatch batch, co_await feed_.next(work_.soon(), from));
    is_given_up = is_given_up || batch.scan;
    if (batch.scan) break;
    std::erase_if(batch.items, [&held](const FeedItem& item) { return item.order > held.through_us(); });
    CO_CHECK(co_await rows_.write_again(std::move(batch.items)));
    if (rows_.met_absent_drives() && work_.clock.believed() < held.since_us() + kHeldMaxUs) co_return Result<void>();
    is_given_up = is_given_up || rows_.met_absent_drives();
    from = std::move(batch.cursor);
    held.set_feed(from.SerializeAsString());
    more = !batch.caught_up && batch.reached < held.through_us();
  }
  cursor_.clear_held();
  order_.progress({.gap = is_given_up});
  co_return Result<void>();
}

// The pages record storage only at full hours. It cannot be summed during a split or while a group has no leader; the cursor then
// keeps the earlier figures.
task<void> BucketPass::note_stock() {
  const auto stock = co_await gateway::usage::take_stock(work_.metadata, work_.soon(), work_.clock.wall());
  if (stock) cursor_.set_stock(stock->SerializeAsString());
}

task<Result<void>> BucketPass::commit(bool in_any_case) {
  cursor_.set_feed(position_.SerializeAsString());
  repository::Commit commit;
  commit.through_us = through_;
  const bool deleted = order_.info.deleted_us() != 0;
  if (!in_any_case && !deleted && cursor_.SerializeAsString() == writer_.cursor()) co_return Result<void>();
  cursor_.set_epoch(order_.epoch);
  cursor_.set_writer(order_.writer);
  commit.cursor = cursor_.SerializeAsString();
  CO_CHECK(co_await writer_.commit(std::move(commit)));
  if (deleted) co_return co_await feed_.stop(work_.soon());
  if (position_.scanning() || cursor_.has_held()) co_return Result<void>();
  co_return co_await feed_.release(work_.soon(), position_);
}

// Some listed versions have become readable or are gone, so the unlisted ones may be too.
bool BucketPass::needs_scan() const {
  return order_.info.deleted_us() == 0 && cursor_.unlisted() != 0 && !cursor_.has_held() &&
         static_cast<std::size_t>(cursor_.unreadable_size()) < kUnreadableListed;
}

task<Result<void>> BucketPass::catch_up(TimePoint end) {
  while (!caught_up_ && work_.clock.now() < end) {
    if (order_.stopping->is_set()) co_return Error(Errc::cancelled, "the backup is stopping");
    CO_CHECK(co_await take_batch());
  }
  co_return Result<void>();
}

task<Result<Passed>> BucketPass::run() {
  // The commit that says that the bucket is deleted must be its last one.
  const bool deleted = order_.info.deleted_us() != 0;
  const auto end = [&] { return deleted ? TimePoint::max() : work_.clock.now() + work_.interval; };
  Passed out;
  out.found = writer_.cursor();
  if (needs_scan() || (writer_.wants_scan() && !deleted)) {
    // The points go on until the scan begins.
    if (!position_.spans().empty() && !position_.scanning()) {
      CO_CHECK(co_await catch_up(end()));
      CO_CHECK(co_await commit(true));
    }
    position_.Clear();
  }
  caught_up_ = deleted && position_.spans().empty();
  CO_CHECK(co_await catch_up(end()));
  if (caught_up_ && order_.thorough && !deleted) CO_CHECK(co_await try_unreadable());
  if (caught_up_ && (order_.thorough || deleted) && cursor_.has_held()) CO_CHECK(co_await try_held());
  if (deleted && cursor_.has_held()) order_.progress({.gap = true});
  if (is_usage() && caught_up_) co_await note_stock();
  CO_CHECK(co_await commit(order_.thorough));
  out.commit = writer_.commit_name();
  out.cursor = cursor_;
  out.caught_up = caught_up_ && !needs_scan();
  co_return out;
}

}  // namespace

task<Result<Passed>> pass_bucket(const Work& work, Definition definition, repository::Repository repository, PassOrder order) {
  CO_TRY(const auto writer, co_await repository::Writer::open(std::move(repository), order.info));
  BucketPass pass(work, definition, *writer, order);
  co_return co_await pass.run();
}

task<Result<std::optional<std::uint64_t>>> count_unsaved(const Work& work, Definition definition, metadata::BucketId bucket,
                                                         std::string saved_cursor) {
  constexpr std::uint64_t kCountedMax = 100'000;
  BucketCursor cursor;
  FeedCursor position;
  if (!cursor.ParseFromString(saved_cursor) || cursor.id() != definition.id() || !position.ParseFromString(cursor.feed()) ||
      position.spans().empty() || position.scanning()) {
    co_return std::nullopt;
  }
  const VersionFeed feed = feed_of(work, definition, bucket);
  for (std::uint64_t count = 0; count < kCountedMax;) {
    CO_TRY(FeedBatch batch, co_await feed.next(work.soon(), std::move(position)));
    if (batch.scan) break;
    count += batch.items.size();
    if (batch.caught_up) co_return std::optional(count);
    position = std::move(batch.cursor);
  }
  co_return std::nullopt;
}

task<Result<void>> stop_following(const Work& work, Definition definition, metadata::BucketId bucket) {
  const VersionFeed feed = feed_of(work, definition, bucket);
  co_return co_await feed.stop(work.soon());
}

}  // namespace gabion::backup
