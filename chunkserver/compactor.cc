#include "chunkserver/compactor.h"

#include <algorithm>
#include <set>

#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

constexpr std::size_t kMoveBytes = 4 * MiB;  // in memory at a time
constexpr std::size_t kMoveRecords = 1024;
constexpr std::uint64_t kPunchesInARow = 64;
constexpr std::uint64_t kActiveGarbageMin = 1 * MiB;  // less is not worth a new segment
constexpr double kLeastGarbageShare = 0.01;
// Of garbage that is due or was erased, where erasing frees nothing: on btrfs, zeros even take new space.
constexpr double kOldGarbageShare = 0.05;
// How much more garbage makes a second look worth the reading.
constexpr std::uint64_t kLookAgainShare = 16;
// Of the time in which garbage is to be erased, what it may take to do that: very many segments may be due at once.
constexpr int kErasingShare = 4;
// Likewise, before a segment is looked at again that could not be compacted.
constexpr int kDueAgainShare = 64;

}  // namespace

bool Compactor::is_due(const SegmentStats& stats) const {
  const Duration wait = options_.erase_within - options_.erase_within / kErasingShare;
  return stats.garbage_since != 0 &&
         clock_.wall() >= stats.garbage_since + static_cast<WallMicros>(wait / std::chrono::microseconds(1));
}

double Compactor::threshold(const SegmentStats& stats) const {
  if (!stats.has_removals()) return usual_share_;
  const bool is_old = stats.garbage_since == 0 || is_due(stats);
  return stats.holes_take_space && is_old ? std::min(share_, kOldGarbageShare) : share_;
}

void Compactor::choose_shares(bool all) {
  const auto space = disk_.space();
  const std::uint64_t reserve = space ? writer_.reserve_bytes(*space) : 0;
  nearly_full_ = space && space->available_bytes < 2 * reserve;
  const bool full = space && space->available_bytes < reserve + reserve / 2;
  if (!full && std::exchange(lacked_space_, false)) looked_at_.clear();
  usual_share_ = nearly_full_ ? options_.compact_garbage / 2 : options_.compact_garbage;
  share_ = all || full ? std::min(usual_share_, kLeastGarbageShare) : usual_share_;
}

// A small store may never fill its active segment. Tombstones count only when no other segment can need them: a mass deletion
// fills the active segment with tombstones, and ending it would only move them to the next one.
bool Compactor::is_active_segment_worth_ending(bool all) {
  const SegmentNumber active = writer_.newest();
  const SegmentStats stats = table_.get(active);
  if (is_due(stats)) return true;
  const bool alone = !table_.any_between(0, active, active);
  if (stats.garbage_since == 0 && !alone) return false;
  const std::uint64_t garbage = stats.garbage_at_most();
  const std::uint64_t freed = garbage - std::min(garbage, alone ? 0 : stats.tombstone_bytes);
  const bool has_removals = stats.garbage_since != 0 || stats.tombstone_bytes != 0;  // else it is all padding
  return has_removals && (all || freed >= kActiveGarbageMin) &&
         static_cast<double>(freed) >= threshold(stats) * static_cast<double>(stats.occupied());
}

// Segments that are due, and then those that may have enough garbage, the most first. Tombstones count as garbage here: whether
// they are is known only after a look.
std::vector<SegmentNumber> Compactor::candidates() {
  std::vector<std::pair<double, SegmentNumber>> found;
  for (const auto& [number, stats] : table_.snapshot()) {
    const std::uint64_t garbage = stats.garbage_at_most();
    if (number >= writer_.newest()) continue;
    const bool due = is_due(stats);
    if (!due && !stats.dead.empty()) continue;
    const double share = threshold(stats);
    if (!due && static_cast<double>(garbage) < share * static_cast<double>(stats.occupied())) continue;
    const auto look = looked_at_.find(number);
    if (look != looked_at_.end()) {
      const bool more_garbage = garbage >= look->second.garbage + stats.occupied() / kLookAgainShare + 1;
      const bool fewer_segments = look->second.removals != removals_ && stats.tombstone_bytes != 0;
      const bool due_again = due && clock_.now() - look->second.time >= options_.erase_within / kDueAgainShare;
      if (!more_garbage && !fewer_segments && !due_again && share >= look->second.share) continue;
    }
    const double ratio = stats.occupied() == 0 ? 1.0 : static_cast<double>(garbage) / static_cast<double>(stats.occupied());
    found.emplace_back(due ? -2 : -ratio, number);
  }
  std::sort(found.begin(), found.end());
  std::vector<SegmentNumber> numbers;
  for (const auto& [ratio, number] : found) numbers.push_back(number);
  return numbers;
}

// tar, scp and rsync without --sparse write holes as zeros.
std::vector<SegmentNumber> Compactor::with_filled_holes() {
  std::vector<SegmentNumber> found;
  for (const auto& [number, stats] : table_.snapshot()) {
    if (stats.holes.empty()) continue;
    const auto file = disk_.open(segment_path(number), OpenMode::read);
    if (file && (*file)->allocated() + stats.holes.bytes() / 2 > stats.bytes) found.push_back(number);
  }
  return found;
}

task<Result<bool>> Compactor::run_once(bool all) {
  if (!filled_) filled_ = with_filled_holes();
  if (!filled_->empty()) {
    co_await wait_for_pace();
    CO_CHECK(co_await writer_.punch_again(filled_->back()));
    filled_->pop_back();
    co_return true;
  }
  if (const auto segment = table_.with_dead_pages()) {
    co_await wait_for_pace();
    CO_CHECK(co_await writer_.punch(*segment));
    // Deletions that never end must not keep other garbage from being erased.
    if (++punches_ % kPunchesInARow == 0) CO_CHECK(co_await rewrite_one(all));
    co_return true;
  }
  co_return co_await rewrite_one(all);
}

task<Result<bool>> Compactor::rewrite_one(bool all) {
  choose_shares(all);
  if (is_active_segment_worth_ending(all)) CO_CHECK(co_await writer_.end_segment());
  for (const SegmentNumber number : candidates()) {
    metrics_.compacting_segment.set(static_cast<std::int64_t>(number));
    auto compacted = co_await compact(number);
    metrics_.compacting_segment.set(0);
    if (compacted && *compacted) {
      looked_at_.erase(number);
      co_return true;
    }
    looked_at_[number] = {table_.get(number).garbage_at_most(), removals_, clock_.now(), threshold(table_.get(number))};
    if (!compacted && compacted.error().code == Errc::unavailable) co_return std::move(compacted).error();
    if (!compacted) {
      lacked_space_ = lacked_space_ || compacted.error().code == Errc::exhausted;
      LOG(warn, "chunkserver", "cannot compact a segment", field("segment", number), field("why", compacted.error().message));
    }
  }
  co_return false;
}

Result<bool> Compactor::worth_keeping(SegmentNumber number, const ScannedRecord& record) {
  const RecordHead& head = record.head;
  if (head.kind == RecordKind::seal) return false;
  if (head.kind == RecordKind::tombstone) {
    return !planted(Bug::tombstone_dropped_early) && table_.any_between(head.first, head.last, number);
  }
  return index_.points_to(head.key, number, record.offset);
}

Result<std::uint64_t> Compactor::tombstone_bytes_worth_keeping(File& file, SegmentNumber number, std::uint64_t size) {
  std::uint64_t bytes = 0;
  SegmentScanner scanner(file, {drive_, number}, size, 0, Payloads::skip);
  while (true) {
    TRY(const auto record, scanner.next());
    if (!record) return bytes;
    if (record->head.kind != RecordKind::tombstone) continue;
    TRY(const bool keep, worth_keeping(number, *record));
    if (keep) bytes += record_bytes(record->head.length);
  }
}

task<void> Compactor::wait_for_pace() {
  if (options_.pace) co_await options_.pace(nearly_full_);
}

task<Result<bool>> Compactor::erase_in_place(SegmentNumber number) {
  do {
    co_await wait_for_pace();
    const auto erased = co_await writer_.erase(number);
    if (!erased && erased.error().code == Errc::conflict) co_return false;
    CO_CHECK(erased);
  } while (!table_.get(number).unerased.empty());
  co_return true;
}

task<Result<bool>> Compactor::compact(SegmentNumber number) {
  co_await wait_for_pace();
  CO_TRY(const std::shared_ptr<File> file, files_.open(number));
  CO_TRY(const std::uint64_t size, file->size());
  // The index counts the live shards, so a segment that has neither those nor tombstones is removed without being read.
  const SegmentStats stats = table_.get(number);
  std::uint64_t kept = stats.live_bytes;
  const std::uint64_t taken = size - std::min(size, stats.freed_bytes());
  const auto is_enough = [&] {
    return static_cast<double>(taken - std::min(taken, kept)) >= threshold(stats) * static_cast<double>(taken);
  };
  if (stats.tombstone_bytes != 0 && is_enough()) {
    CO_TRY(const std::uint64_t tombstones, tombstone_bytes_worth_keeping(*file, number, size));
    kept += tombstones;
  }
  if (!is_enough()) {
    if (!is_due(table_.get(number))) co_return false;
    CO_TRY(const bool erased, co_await erase_in_place(number));
    if (erased) co_return true;
  }
  if (kept != 0 || stats.tombstone_bytes != 0) CO_CHECK(co_await move_all(file, number, size));
  CO_CHECK(co_await writer_.retire(number, stats.tombstone_bytes));
  ++removals_;
  co_return true;
}

// The record as it stands, whether its payload verifies or not: a bad shard stays what it is, for repair to find.
Result<MovedRecord> Compactor::read_record(File& file, SegmentNumber number, const ScannedRecord& record) {
  const std::size_t head = head_bytes(record.head.length);
  const Buffer buffer(head + record.head.length);
  TRY(const std::size_t got, file.read(record.offset, buffer.span(), ReadMode::wait));
  if (got != buffer.size()) return Error(Errc::corrupt, "a record became shorter");
  const Bytes all(buffer);
  if (!decode_head({drive_, number}, record.offset, all.view())) return Error(Errc::corrupt, "a record changed");
  MovedRecord moved{.head = record.head, .offset = record.offset};
  moved.table = all.slice(kRecordHeadBytes, head - kRecordHeadBytes);
  moved.payload = all.slice(head, record.head.length);
  return moved;
}

task<Result<void>> Compactor::move_all(std::shared_ptr<File> file, SegmentNumber number, std::uint64_t size) {
  SegmentScanner scanner(*file, {drive_, number}, size, 0, Payloads::skip);
  std::set<ShardKey> seen;  // of a test's deliberate fault
  std::vector<MovedRecord> records;
  std::uint64_t bytes = 0;
  for (bool at_end = false; !at_end;) {
    CO_TRY(const auto record, scanner.next());
    at_end = !record;
    if (record) {
      CO_TRY(bool keep, worth_keeping(number, *record));
      if (planted(Bug::compaction_drops_newest)) keep = keep && seen.insert(record->head.key).second;
      if (!keep) continue;
      CO_TRY(auto moved, read_record(*file, number, *record));
      bytes += record_bytes(record->head.length);
      records.push_back(std::move(moved));
    }
    if (records.empty() || (!at_end && bytes < kMoveBytes && records.size() < kMoveRecords)) continue;
    CO_CHECK(co_await writer_.move(number, std::exchange(records, {})));
    metrics_.compacted_bytes.add(bytes);
    const auto nanoseconds = static_cast<double>(bytes) * 1e9 / static_cast<double>(options_.compact_bytes_per_second);
    bytes = 0;
    co_await clock_.sleep(Duration(static_cast<std::int64_t>(nanoseconds)));
    co_await wait_for_pace();
  }
  co_return Result<void>();
}

}  // namespace gabion::chunkserver
