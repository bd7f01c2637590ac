#include "chunkserver/recovery.h"

#include <algorithm>
#include <utility>

#include "chunkserver/segment_scanner.h"
#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

constexpr std::size_t kChangesPerBatch = 1024;
constexpr Duration kRecoveryStepTime = std::chrono::seconds(2);
constexpr std::size_t kSegmentsAfterCrash = 2;  // the index is flushed whenever a segment begins

}  // namespace

Result<std::vector<SegmentNumber>> Recovery::find_segments() {
  TRY(const auto names, disk_.list(kSegmentsDir));
  std::vector<SegmentNumber> segments;
  for (const std::string& name : names) {
    if (const auto number = parse_segment_file(name)) {
      segments.push_back(*number);
    } else {
      LOG(warn, "chunkserver", "ignoring an unknown file among the segments", field("name", name));
    }
  }
  std::sort(segments.begin(), segments.end());
  return segments;
}

// Whether what the index claims can be true of these segments. If not, it is another drive's, or older or newer than they.
Result<bool> Recovery::fits(const IndexState& state, const std::vector<SegmentNumber>& segments) {
  for (const auto& [number, stats] : state.segments) {
    const bool exists = std::binary_search(segments.begin(), segments.end(), number);
    if (!exists && stats.live_shards != 0) return false;
  }
  if (!std::binary_search(segments.begin(), segments.end(), state.position.segment)) return true;
  TRY(auto file, disk_.open(segment_path(state.position.segment), OpenMode::read));
  TRY(const std::uint64_t size, file->size());
  return state.position.offset <= size;
}

Result<void> Recovery::start_over() {
  TRY_OK(index_.clear());
  result_.rebuilt = true;
  result_.position = {};
  return {};
}

Result<void> Recovery::load_index(const std::vector<SegmentNumber>& segments) {
  auto loaded = index_.load();
  if (!loaded && loaded.error().code != Errc::corrupt) return std::move(loaded).error();
  std::map<SegmentNumber, SegmentStats> known;
  if (loaded && *loaded) {
    TRY(const bool usable, fits(**loaded, segments));
    if (usable) {
      result_.position = (*loaded)->position;
      known = std::move((*loaded)->segments);
    } else {
      LOG(warn, "chunkserver", "the index does not match the segments, rebuilding it");
      TRY_OK(start_over());
    }
  } else {
    TRY_OK(start_over());
  }
  return fill_table(segments, std::move(known));
}

Result<void> Recovery::fill_table(const std::vector<SegmentNumber>& segments, std::map<SegmentNumber, SegmentStats> known) {
  std::map<SegmentNumber, SegmentStats> table;
  for (const SegmentNumber number : segments) {
    const auto it = known.find(number);
    if (it != known.end()) {
      table[number] = it->second;
      continue;
    }
    SegmentStats& stats = table[number];
    if (number > result_.position.segment) continue;  // it gets its size when it is read
    TRY(auto file, disk_.open(segment_path(number), OpenMode::read));
    TRY(stats.bytes, file->size());
  }
  table_.replace(std::move(table));
  return {};
}

Result<void> Recovery::read_segment(SegmentNumber number, std::uint64_t from) {
  auto opened = disk_.open(segment_path(number), OpenMode::update);
  if (!opened && opened.error().code == Errc::exhausted) opened = disk_.open(segment_path(number), OpenMode::read);
  TRY(auto file, std::move(opened));
  // What the last run wrote and did not live to sync is still only in memory. It must be on the drive before it counts,
  // and where that run's sync failed the memory is not to be believed.
  TRY_OK(file->sync());
  TRY_OK(file->forget_cached());
  TRY(const std::uint64_t size, file->size());
  const SegmentName name{drive_, number};
  std::array<std::byte, kSegmentHeaderBytes> header;
  TRY(const std::size_t got, file->read(0, header, ReadMode::wait));
  const HeaderCheck check = check_segment_header(name, ByteView(header).first(got));
  if (check == HeaderCheck::newer) return Error(Errc::invalid, segment_path(number) + " has a newer format: use a newer gabion");
  if (check == HeaderCheck::damaged) {
    LOG(warn, "chunkserver", "a segment has a damaged header; reading its records anyway", field("segment", number));
  }
  TRY(const bool sealed, is_sealed(*file, name, size));
  SegmentScanner scanner(*file, name, size, from, sealed ? Payloads::skip : Payloads::verify);
  while (true) {
    TRY(const auto record, scanner.next());
    if (!record) break;
    TRY_OK(apply(number, *record));
    const std::uint64_t end = record->offset + record_bytes(record->head.length);
    update_->set_segment_bytes(number, end);
    move_to(number, end);
    if (update_->changes() >= kChangesPerBatch) TRY_OK(commit());
  }
  update_->set_segment_bytes(number, size);
  move_to(number, size);
  result_.damaged_bytes += scanner.damaged_bytes();
  if (!scanner.zero_pages().empty()) {
    update_->count_zeros(number, scanner.zero_pages());
    // A power cut may have left a part of a hole unpunched, and that must still be erased.
    if (scanner.damaged_bytes() != 0) update_->count_garbage(number);
  }
  return commit();
}

Result<void> Recovery::apply(SegmentNumber number, const ScannedRecord& record) {
  const RecordHead& head = record.head;
  ++result_.records;
  result_.position.next_sequence = std::max(result_.position.next_sequence, head.sequence + 1);
  if (!record.payload_valid) update_->count_garbage(number);  // it may be half erased
  if (!record.payload_valid && !planted(Bug::skip_checksum)) return {};
  if (head.kind == RecordKind::seal) return {};
  TRY(const auto known, update_->find(head.key));
  if (head.kind == RecordKind::tombstone) {
    update_->count_tombstone(number);
    if (known && known->sequence < head.sequence) update_->remove(head.key, *known);
    return {};
  }
  // Of equal sequences the later one is a copy that compaction made: the earlier is about to go.
  if (known && known->sequence > head.sequence) {
    update_->count_garbage(number);
    return {};
  }
  return update_->place(head.key, {.segment = number,
                                  .sequence = head.sequence,
                                  .offset = static_cast<std::uint32_t>(record.offset),
                                  .length = head.length,
                                  .owns_pages = head.owns_pages});
}

Result<void> Recovery::commit() {
  const IndexBatch& batch = update_->finish(result_.position);
  TRY_OK(index_.apply(batch));
  table_.update(batch.segments);
  update_->clear();
  return {};
}

Result<void> Recovery::begin() {
  TRY(segments_, find_segments());
  TRY_OK(load_index(segments_));
  // The names found must be durable before a flush of the index relies on them.
  if (!segments_.empty() && !planted(Bug::skip_dir_sync)) TRY_OK(disk_.sync_dir(kSegmentsDir));
  const LogPosition& start = result_.position;
  update_.emplace(index_, table_, start.time);
  result_.next_segment = std::max(segments_.empty() ? 0 : segments_.back(), start.segment) + 1;
  next_ = static_cast<std::size_t>(std::ranges::lower_bound(segments_, start.segment) - segments_.begin());
  if (is_done() || segments_[next_] != start.segment) return {};
  TRY(auto file, disk_.open(segment_path(start.segment), OpenMode::read));
  TRY(const std::uint64_t size, file->size());
  if (size == start.offset) ++next_;
  return {};
}

Result<void> Recovery::step(Clock& clock) {
  if (!update_) TRY_OK(begin());
  for (const TimePoint end = clock.now() + kRecoveryStepTime; !is_done();) {
    const SegmentNumber number = segments_[next_++];
    TRY_OK(read_segment(number, number == result_.position.segment ? result_.position.offset : 0));
    has_read_ = true;
    if (segments_.size() - next_ > kSegmentsAfterCrash && clock.now() >= end) return {};
  }
  return has_read_ || result_.rebuilt ? index_.flush_if_writable() : Result<void>();
}

}  // namespace gabion::chunkserver
