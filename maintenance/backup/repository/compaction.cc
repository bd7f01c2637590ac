#include "maintenance/backup/repository/compaction.h"

#include <fmt/format.h>

#include <algorithm>

#include "maintenance/backup/repository/sweep.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kRowsPerStep = 1000;

}  // namespace

Compaction::Compaction(Shelf& shelf, History::Unwanted unwanted, Pace pace, std::uint64_t room)
    : shelf_(shelf),
      unwanted_(std::move(unwanted)),
      pace_(std::move(pace)),
      room_(room),
      live_(shelf, live_runs_, Filters::none),
      index_(shelf, index_runs_, Filters::bloom),
      old_index_(shelf, *shelf.head().mutable_index(), Filters::bloom),
      packs_(shelf) {}

task<Result<std::set<std::string>>> Compaction::run(Removed& removed) {
  CO_TRY(const auto files, co_await shelf_.target().list(shelf_.folder(kPacks), Target::kAll));
  for (const FileInfo& file : files) sizes_.emplace(shelf_.folder(kPacks) + "/" + file.name, file.size);
  Head& head = shelf_.head();
  *head.mutable_catalogue() = runs_of_scan(head, head.intervals().empty() ? head.scan() : head.intervals(0).scan());
  if (shelf_.summary().wants_prune) {
    head.clear_wants_prune();
    head.clear_compact();
  }
  CO_CHECK(co_await mark());
  CO_CHECK(co_await choose_packs());
  // An index that a writer has added to may name packs that no row names, so it is rebuilt even if no row goes.
  if (!shelf_.head().compact() || dropped_ != 0 || has_purged_ || !emptied_.empty()) {
    used_.clear();
    const auto rewritten = co_await rewrite();
    const auto uploaded = co_await packs_.settle();
    CO_CHECK(rewritten);
    CO_CHECK(uploaded);
  }
  head.clear_unfinished();
  auto& damaged = *head.mutable_damaged_packs();
  const auto is_unused = [this](const DamagedPack& one) { return !used_.contains(shelf_.path(kPacks, one.pack())); };
  damaged.erase(std::remove_if(damaged.begin(), damaged.end(), is_unused), damaged.end());
  removed.rows += dropped_;
  removed.rewritten_packs += emptied_.size();
  co_return std::move(used_);
}

task<Result<void>> Compaction::mark() {
  const auto give_up_packs = [this](const Row& row) {
    if (!unwanted_ || !unwanted_(row)) return false;
    for (const Extent& extent : row.extents()) {
      for (const Piece& piece : extent.stored().pieces()) emptied_.insert(piece.pack());
    }
    return true;
  };
  History history(shelf_, Cursor::OnDamage::fail, give_up_packs);
  for (std::uint64_t rows = 0;; ++rows) {
    if (rows % kRowsPerStep == 0) CO_CHECK(co_await pace_by(pace_, 0));
    CO_TRY(const bool more, co_await history.next());
    if (!more) break;
    for (const Extent& extent : history.row().extents()) {
      if (shelf_.is_purged(extent.stored().key())) {
        has_purged_ = has_purged_ || !extent.stored().pieces().empty();
        continue;
      }
      CO_CHECK(co_await shelf_.key(extent.stored().key()));
      for (const Piece& piece : extent.stored().pieces()) {
        const std::string path = shelf_.path(kPacks, piece.pack());
        if (shelf_.damaged(piece) != nullptr) {
          used_.insert(path);
          continue;
        }
        const auto size = sizes_.find(path);
        if (!unwanted_ && (size == sizes_.end() || size->second < std::uint64_t{piece.offset()} + piece.length())) {
          co_return Error(Errc::corrupt,
                          fmt::format("{}, which \"{}\" needs, is missing or cut short", path, history.row().stored_key()));
        }
        if (unwanted_) continue;
        std::string place = piece.pack(), length;
        append_be64(place, piece.offset());
        append_be64(length, piece.length());
        live_.put(std::move(place), std::move(length));
      }
    }
    CO_CHECK(co_await live_.flush_if_full());
  }
  dropped_ = history.dropped();
  if (unwanted_) shelf_.head().clear_compact();
  co_return co_await live_.flush();
}

task<Result<void>> Compaction::choose_packs() {
  Cursor cursor(shelf_, live_runs_, Cursor::OnDamage::fail, Cursor::Caching::no);
  CO_CHECK(co_await cursor.seek(std::string(), std::string()));
  std::multimap<std::uint64_t, std::string> sparse;  // by their live bytes
  while (cursor.valid()) {
    const std::string pack(cursor.key().substr(0, cursor.key().size() - sizeof(std::uint64_t)));
    std::uint64_t live = 0;
    while (cursor.valid() && cursor.key().starts_with(pack)) {
      live += load_be64(cursor.value().data());
      CO_CHECK(co_await cursor.next());
    }
    const std::string path = shelf_.path(kPacks, pack);
    used_.insert(path);
    if (2 * live < sizes_.at(path)) sparse.emplace(live, pack);
  }
  std::uint64_t copied = 0;
  for (const auto& [live, pack] : sparse) {
    copied += live;
    if (copied <= room_) emptied_.insert(pack);
  }
  co_return Result<void>();
}

task<Result<void>> Compaction::rewrite() {
  History history(shelf_, Cursor::OnDamage::fail, unwanted_);
  RunWriter catalogue(shelf_, Filters::none);
  for (bool more = true; more;) {
    std::vector<Pending> batch;
    std::uint64_t bytes = 0;
    while (batch.size() < kRowsPerStep && bytes < Prefetched::kBytes) {
      CO_TRY(more, co_await history.next());
      if (!more) break;
      bytes += history.row().ByteSizeLong() + history.row().version().size();
      batch.push_back({history.key(), std::move(history.row())});
    }
    CO_CHECK(co_await pace_by(pace_, 0));
    CO_CHECK(co_await rewrite_batch(std::move(batch), catalogue));
  }
  Runs catalogue_runs;
  CO_CHECK(co_await packs_.flush());
  CO_CHECK(co_await index_.flush());
  CO_CHECK(co_await catalogue.finish(catalogue_runs));
  *shelf_.head().mutable_catalogue() = std::move(catalogue_runs);
  *shelf_.head().mutable_index() = index_runs_;
  shelf_.head().set_compact(true);
  co_return Result<void>();
}

task<Result<void>> Compaction::rewrite_batch(std::vector<Pending> batch, RunWriter& catalogue) {
  std::vector<const Piece*> pieces;
  for (const Pending& pending : batch) add_small_pieces(shelf_, pending.row, pieces);
  std::erase_if(pieces, [this](const Piece* piece) { return !emptied_.contains(piece->pack()); });
  CO_TRY(const auto prefetched, co_await Prefetched::fetch(shelf_, std::move(pieces)));
  for (Pending& pending : batch) {
    for (Extent& extent : *pending.row.mutable_extents()) {
      auto done = co_await rewrite_extent(extent, *prefetched);
      if (!done && done.error().code == Errc::corrupt) {
        co_return done.error().within(fmt::format("\"{}\" is unreadable", pending.row.stored_key())).as(Errc::corrupt);
      }
      CO_CHECK(std::move(done));
    }
    const std::string value = encode_row(std::move(pending.row));
    CO_CHECK(co_await catalogue.add(pending.key, value));
  }
  co_return Result<void>();
}

task<Result<void>> Compaction::rewrite_extent(Extent& extent, const Prefetched& prefetched) {
  if (extent.stored().pieces().empty()) co_return Result<void>();
  Stored& stored = *extent.mutable_stored();
  if (shelf_.is_purged(stored.key())) {
    stored.clear_pieces();
    stored.clear_salt();
    co_return Result<void>();
  }
  if (shelf_.is_damaged(stored)) {
    CO_TRY(const auto found, co_await old_index_.find(slice_key(extent, stored.key())));
    Stored again;
    if (found && again.ParseFromString(*found) && !shelf_.is_damaged(again)) stored = std::move(again);
  }
  std::string key = slice_key(extent, stored.key()) + stored.salt();
  const auto is_emptied = [this](const Piece& piece) { return emptied_.contains(piece.pack()); };
  if (std::ranges::any_of(stored.pieces(), is_emptied)) {
    // The new index knows the extents that another row has moved already.
    CO_TRY(const auto moved, co_await index_.find(key));
    if (moved && !stored.ParseFromString(*moved)) co_return Error(Errc::corrupt, "a record of the index is malformed");
    if (moved) co_return Result<void>();
    const Stored old = stored;
    stored.clear_pieces();
    for (const Piece& piece : old.pieces()) {
      if (!is_emptied(piece)) {
        *stored.add_pieces() = piece;
        continue;
      }
      // Apart from `stored`, so that the frames never join a piece that is not directly before them in the extent.
      Stored copy;
      for (PieceReader reader(shelf_, old, piece, &prefetched); !reader.done();) {
        CO_TRY(const PieceReader::Frame frame, co_await reader.next());
        CO_CHECK(co_await packs_.add(frame.sealed.text(), frame.number, copy));
        CO_CHECK(co_await pace_by(pace_, frame.sealed.size()));
      }
      stored.mutable_pieces()->MergeFrom(copy.pieces());
    }
  }
  for (const Piece& piece : stored.pieces()) used_.insert(shelf_.path(kPacks, piece.pack()));
  if (!shelf_.is_damaged(stored)) index_.put(std::move(key), stored.SerializeAsString());
  co_return co_await index_.flush_if_full();
}

}  // namespace gabion::repository
