#include "maintenance/backup/repository/reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/exact_date.h"
#include "common/text.h"
#include "maintenance/backup/repository/catalogue.h"
#include "maintenance/backup/repository/pack_listing.h"
#include "maintenance/backup/repository/packs.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kBatchEntries = 1000;

// The least text above all that begin with `prefix`; empty if there is none.
std::string end_of_prefix(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

class ShelfReader final : public Reader {
 public:
  ShelfReader(std::shared_ptr<Shelf> shelf, Query query, WallMicros at, std::uint32_t scan)
      : shelf_(std::move(shelf)),
        bucket_(shelf_->summary()),
        query_(std::move(query)),
        at_(at),
        scan_(scan),
        // Keys contain no zero byte, so the key after K is K + "\1".
        least_(std::max(query_.prefix, query_.after.empty() ? std::string() : query_.after + '\1')),
        cursor_(*shelf_, runs_of_scan(shelf_->head(), scan), Cursor::OnDamage::skip,
                is_disk() ? Cursor::Caching::yes : Cursor::Caching::no) {
    enter(std::string(), 0);
    if (!bucket_.problem.empty()) {
      damage_.push_back(shelf_->damage("the newest commit is unreadable, so an older one is used: " + bucket_.problem));
    }
  }

  task<Result<void>> list_packs(Target& target) {
    if (query_.checks_packs) CO_CHECK(co_await packs_.load(target, *shelf_));
    co_return Result<void>();
  }

  const SavedBucket& bucket() const override { return bucket_; }
  WallMicros at() const override { return at_; }

  task<Result<Batch>> next() override {
    Batch batch;
    batch.entries.reserve(kBatchEntries);  // `pieces` points into them
    std::vector<const Piece*> pieces;
    std::size_t bytes = 0;
    while (!folders_.empty() && batch.entries.size() < kBatchEntries && bytes < Prefetched::kBytes) {
      CO_TRY(std::optional<Entry> entry, co_await step());
      if (!entry) continue;
      const Row& row = batch.entries.emplace_back(*std::move(entry)).row;
      bytes += row.ByteSizeLong() + (query_.contents ? add_small_pieces(*shelf_, row, pieces) : 0);
    }
    if (!pieces.empty()) {
      CO_TRY(const auto prefetched, co_await Prefetched::fetch(*shelf_, std::move(pieces)));
      for (Entry& entry : batch.entries) entry.prefetched = prefetched;
    }
    for (const Cursor::Hole& hole : cursor_.take_holes()) damage_.push_back(damage_of(*shelf_, hole));
    batch.damage = std::exchange(damage_, {});
    batch.last = folders_.empty();
    co_return batch;
  }

  std::function<task<Result<Bytes>>()> content(const Entry& entry) const override {
    return content_of(shelf_, entry.row, entry.prefetched);
  }

 private:
  // A folder of a disk that is being listed, or the whole of a flat bucket.
  struct Folder {
    std::string path;
    std::string stem;       // of its children's stored keys
    std::string from, end;  // the records that are left
  };

  bool is_disk() const { return bucket_.info.disk(); }

  // The name in the folder at `path` that `key` leads through; empty if it is not below that folder.
  std::string name_towards(const std::string& path, const std::string& key) const {
    if (!key.starts_with(path)) return {};
    const std::size_t slash = is_disk() ? key.find('/', path.size()) : std::string::npos;
    return key.substr(path.size(), slash == std::string::npos ? slash : slash + 1 - path.size());
  }

  void enter(std::string path, std::uint64_t number) {
    Folder folder;
    if (is_disk()) folder.stem = fmt::format("{:016x}", number);
    if (std::ranges::find(folders_, folder.stem, &Folder::stem) != folders_.end()) {
      damage_.push_back(shelf_->damage("the folder contains itself"));
      damage_.back().key = std::move(path);
      return;
    }
    folder.from = folder.stem + name_towards(path, least_);
    folder.end = end_of_prefix(folder.stem + name_towards(path, query_.prefix));
    folder.path = std::move(path);
    folders_.push_back(std::move(folder));
    positioned_ = false;
  }

  // Moves `ahead_` to the next version that exists at the time.
  task<Result<void>> advance() {
    ahead_.reset();
    while (cursor_.valid() && !ahead_) {
      std::string group, key, value;
      while (cursor_.valid()) {
        CO_TRY(const RowKey record, parse_row_key(cursor_.key()));
        if (group.empty()) group = record.group;
        if (group != record.group) break;
        if (record.scan == scan_ && record.time <= at_) {
          key = cursor_.key();
          value = cursor_.value();
        }
        CO_CHECK(co_await cursor_.next());
      }
      if (value.empty()) continue;
      CO_TRY(ahead_, parse_row(key, value));
    }
    co_return Result<void>();
  }

  std::string damage_in_packs(const Row& row) const {
    for (const Extent& extent : row.extents()) {
      for (const Piece& piece : extent.stored().pieces()) {
        if (const auto there = packs_.check(piece); !there) return there.error().message;
      }
    }
    return {};
  }

  // One step of a depth-first walk, which is in key order because the names of folders end with a slash.
  task<Result<std::optional<Entry>>> step() {
    Folder& folder = folders_.back();
    if (!std::exchange(positioned_, true)) {
      CO_CHECK(co_await cursor_.seek(folder.from, folder.end));
      CO_CHECK(co_await advance());
    }
    if (!ahead_) {
      folders_.pop_back();
      positioned_ = false;
      co_return std::nullopt;
    }
    Entry entry;
    entry.row = *std::move(ahead_);
    CO_CHECK(co_await advance());
    const std::string& stored_key = entry.row.stored_key();
    entry.key = folder.path + stored_key.substr(std::min(folder.stem.size(), stored_key.size()));
    entry.latest = !ahead_ || ahead_->stored_key() != stored_key;
    entry.purged = is_purged(*shelf_, entry.row);
    if (query_.checks_packs) entry.damage = damage_in_packs(entry.row);
    if (is_disk() && entry.latest && entry.key.ends_with('/')) {
      folder.from = stored_key + '\1';
      enter(entry.key, entry.row.version().entry().folder());
    }
    if (entry.key < least_ || !entry.key.starts_with(query_.prefix)) co_return std::nullopt;
    co_return std::optional(std::move(entry));
  }

  const std::shared_ptr<Shelf> shelf_;
  const SavedBucket bucket_;
  const Query query_;
  const WallMicros at_;
  const std::uint32_t scan_;
  const std::string least_;  // no key below it is wanted
  Cursor cursor_;
  PackListing packs_;
  std::vector<Folder> folders_;
  bool positioned_ = false;  // the cursor is within the last folder
  std::optional<Row> ahead_;
  std::vector<Damage> damage_;
};

}  // namespace

Result<Interval> interval_at(const SavedBucket& bucket, WallMicros& at) {
  const std::string& name = bucket.info.bucket().name();
  if (bucket.purged_us != 0) return Error(Errc::invalid, fmt::format("the bucket was purged at {}", iso_date(bucket.purged_us)));
  if (bucket.points.empty()) {
    return Error(Errc::invalid, fmt::format("bucket {} has no point to restore: {}", name,
                                            bucket.info.deleted_us() != 0 ? "it was deleted, and none is kept any more"
                                                                          : "its first full backup has not finished"));
  }
  at = std::min<WallMicros>(at, bucket.points.back().to_us());
  const auto found = std::ranges::find_if(bucket.points, [&](const Interval& point) { return point.to_us() >= at; });
  if (found->from_us() <= at) return *found;
  const std::string later = exact_date(found->from_us());
  const std::string nearest = found == bucket.points.begin()
                                  ? "its earliest point is " + later
                                  : fmt::format("its nearest points are {} and {}", exact_date((found - 1)->to_us()), later);
  return Error(Errc::invalid, fmt::format("bucket {} cannot be restored as of {}: {}", name, exact_date(at), nearest));
}

task<Result<std::unique_ptr<Reader>>> Reader::open(Repository repository, std::string bucket_id, Query query) {
  CO_TRY(auto shelf, co_await Shelf::load_readable(repository, std::move(bucket_id)));
  WallMicros at = query.at.value_or(std::numeric_limits<WallMicros>::max());
  const auto interval = interval_at(shelf->summary(), at);
  if (!interval) co_return shelf->problem().empty() ? interval.error() : Error(Errc::corrupt, shelf->problem());
  auto reader = std::make_unique<ShelfReader>(std::move(shelf), std::move(query), at, interval->scan());
  CO_CHECK(co_await reader->list_packs(repository.target()));
  co_return std::unique_ptr<Reader>(std::move(reader));
}

}  // namespace gabion::repository
