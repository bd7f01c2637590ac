#include "chunkserver/segment_log.h"

#include <algorithm>

#include "common/check.h"
#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

constexpr std::uint64_t kSlowSyncsMin = 8;
constexpr std::uint64_t kSmallAppendsMin = 2;  // zeros that a large append overwrites are wasted
constexpr std::size_t kAppendsPerPrefillMin = 8;

std::uint64_t total_of(std::span<const ByteView> pieces) {
  std::uint64_t total = 0;
  for (const ByteView piece : pieces) total += piece.size();
  return total;
}

std::vector<ByteView> take_front(std::deque<ByteView>& pieces, std::size_t bytes) {
  std::vector<ByteView> taken;
  while (bytes != 0) {
    ByteView& piece = pieces.front();
    taken.push_back(piece.first(std::min(bytes, piece.size())));
    bytes -= taken.back().size();
    piece = piece.subspan(taken.back().size());
    if (piece.empty()) pieces.pop_front();
  }
  return taken;
}

// Only a write may report a full drive. Anything else that fails means the drive cannot be trusted any more.
Error fatal(Error error) {
  if (error.code == Errc::exhausted) error.code = Errc::unavailable;
  return error;
}

}  // namespace

// A write behind the cut would fill it with zeros, and hide it.
bool SegmentLog::drop_if_cut_short() {
  if (!file_ || gap_.bytes != 0) return false;
  const auto size = file_->size();
  if (!size || *size >= written_end_) return false;
  file_.reset();
  cut_due_ = false;
  return true;
}

// A read-only drive rejects this too. Nothing is appended or sealed until it has succeeded.
Result<void> SegmentLog::cut_failed_write() {
  if (cut_due_) TRY_OK(file_->truncate(offset_));
  if (cut_due_) prefilled_ = 0;
  cut_due_ = false;
  return {};
}

Result<LogPlace> SegmentLog::reserve(std::uint64_t bytes, std::uint64_t next_sequence) {
  if (drop_if_cut_short()) return Error(Errc::corrupt, "the newest segment was cut short");
  TRY_OK(cut_failed_write());
  if (file_ && offset_ != 0 && gap_.bytes == 0 && !has_room_for(bytes)) TRY_OK(seal(next_sequence));
  if (!file_) TRY_OK(start_segment());
  // A direct write would drop zeros around it from the page cache, and the next append would have to read them.
  direct_ = bytes >= options_.direct_bytes && (offset_ + bytes > prefilled_ || bytes >= options_.hole_bytes);
  if (direct_) offset_ = rounded_up(offset_, kAppendAlignment);
  // The header of a new segment goes out with its first records.
  return LogPlace{.segment = name_.number,
                  .offset = offset_ == 0 ? kSegmentHeaderBytes : offset_,
                  .alignment = direct_ ? kAppendAlignment : kRecordAlignment,
                  .started_segment = offset_ == 0,
                  .owns_pages_from = direct_ ? options_.hole_bytes : SIZE_MAX};
}

Result<void> SegmentLog::start_segment() {
  TRY(auto created, disk_.open(segment_path(next_number_), OpenMode::create));
  name_ = SegmentName{drive_, next_number_++};
  header_ = encode_segment_header(name_);
  offset_ = written_end_ = prefilled_ = 0;
  if (!planted(Bug::skip_dir_sync)) {
    if (auto synced = disk_.sync_dir(kSegmentsDir); !synced) return fatal(std::move(synced).error());
  }
  file_ = std::move(created);
  files_.add(name_.number, file_);
  return {};
}

// Writes at the end and moves it. On a full drive what was written in part is cut off again, so that the bytes of a write
// that was answered with an error are not taken for a record later.
Result<void> SegmentLog::write(std::span<const ByteView> pieces, bool direct) {
  auto written = direct ? file_->write_direct(offset_, pieces) : file_->write(offset_, pieces);
  if (!written) {
    if (written.error().code != Errc::exhausted) return written;
    cut_due_ = true;
    TRY_OK(cut_failed_write());
    return written;
  }
  const std::uint64_t bytes = total_of(pieces);
  written_end_ = offset_ + bytes;
  offset_ = rounded_up(offset_ + bytes, direct ? kAppendAlignment : kRecordAlignment);
  metrics_.written_bytes.add(bytes);
  return {};
}

Result<void> SegmentLog::sync() {
  if (planted(Bug::skip_sync)) return {};
  const TimePoint before = clock_.now();
  auto synced = file_->sync();
  if (!synced && planted(Bug::retry_sync)) synced = file_->sync();
  if (!synced) return fatal(std::move(synced).error());
  has_unsynced_ = false;
  metrics_.syncs.add();
  const Duration took = clock_.now() - before;
  metrics_.sync_latency.observe(took);
  slow_syncs_ = took >= options_.slow_sync ? slow_syncs_ + 1 : 0;
  return {};
}

bool SegmentLog::has_slow_syncs() const { return slow_syncs_ >= kSlowSyncsMin; }

// A sync that makes the file longer also commits the file system's journal, which costs a hard disk two more seeks.
Result<void> SegmentLog::prefill() {
  if (offset_ >= segment_bytes_) return {};
  prefilled_ = rounded_up(std::min(offset_ + options_.prefill_bytes, segment_bytes_), kPageBytes);
  const auto filled = file_->prefill(offset_, prefilled_ - offset_);
  if (!filled) return filled.error().code == Errc::exhausted ? Result<void>() : filled.error();
  if (*filled) metrics_.prefilled_bytes.add(prefilled_ - offset_);
  return {};
}

Result<void> SegmentLog::append(std::vector<ByteView> pieces) {
  const std::uint64_t zeros_end = prefilled_;
  TRY_OK(append_unsynced(std::move(pieces)));
  if (planted(Bug::skip_overwrite_sync) && offset_ <= zeros_end) return {};
  return sync();
}

Result<void> SegmentLog::append_unsynced(std::vector<ByteView> pieces) {
  GABION_CHECK(file_ != nullptr, "an append without a reserved place");
  if (offset_ == 0) pieces.insert(pieces.begin(), as_bytes(header_));
  TRY_OK(write(pieces, direct_));
  has_unsynced_ = true;
  small_appends_ = total_of(pieces) <= options_.prefill_bytes / kAppendsPerPrefillMin ? small_appends_ + 1 : 0;
  if (offset_ > prefilled_ && small_appends_ >= kSmallAppendsMin && has_slow_syncs()) TRY_OK(prefill());
  return {};
}

// Its space is taken at once, as it cannot be cut off again when others stand behind it.
bool SegmentLog::begin_sliced(const std::vector<ByteView>& pieces) {
  GABION_CHECK(file_ != nullptr && gap_.bytes == 0, "one append at a time is sliced, at a reserved place");
  const std::size_t bytes = total_of(pieces) + (offset_ == 0 ? header_.size() : 0);
  const std::uint64_t end = rounded_up(offset_ + bytes, kAppendAlignment);
  if (!direct_) return false;
  if (const auto held = file_->reserve(end); !held || !*held) return false;
  gap_ = {offset_, bytes, {pieces.begin(), pieces.end()}};
  if (offset_ == 0) gap_.pieces.push_front(as_bytes(header_));
  offset_ = end;
  return true;
}

Result<void> SegmentLog::write_slice() {
  const std::size_t bytes = slice_.next(gap_.bytes);
  const auto place = file_->wait_for_device();
  const TimePoint began = clock_.now();
  if (auto written = file_->write_direct(gap_.offset, take_front(gap_.pieces, bytes)); !written) return fatal(written.error());
  TRY_OK(sync());
  slice_.took(bytes, clock_.now() - began);
  metrics_.written_bytes.add(bytes);
  gap_.offset += bytes;
  gap_.bytes -= bytes;
  written_end_ = std::max(written_end_, gap_.offset);
  return {};
}

Result<std::uint64_t> SegmentLog::seal(std::uint64_t sequence) {
  GABION_CHECK(gap_.bytes == 0, "a segment with a gap is not sealed");
  if (!file_ || drop_if_cut_short()) return 0;
  TRY_OK(cut_failed_write());
  if (offset_ == 0) {
    file_.reset();
    return 0;
  }
  if (has_unsynced_) TRY_OK(sync());  // the seal vouches for all before it
  std::array<std::byte, kRecordHeadBytes> bytes;
  encode_head(name_, offset_, RecordHead{.kind = RecordKind::seal, .sequence = sequence}, {}, bytes.data());
  const ByteView piece(bytes);
  const auto written = write(std::span(&piece, 1), false);
  if (!written && (cut_due_ || written.error().code != Errc::exhausted)) return written.error();
  if (written) {
    (void)file_->truncate(written_end_);  // the zeros, and what XFS has allocated beyond the end of a growing file
    TRY_OK(sync());
  }
  file_.reset();  // on a full drive the segment stays without its seal, which costs a slower scan and nothing else
  return written ? offset_ : 0;
}

}  // namespace gabion::chunkserver
