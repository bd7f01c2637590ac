#include "gateway/audit/segment_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/async.h"
#include "common/check.h"
#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::audit {
namespace {

constexpr WallMicros kDay = 86'400'000'000;
constexpr const char* kListPath = "audit/segments";
constexpr const char* kCopyingPath = "audit/copy.tmp";
constexpr std::size_t kListBytesMax = 64 * MiB;
constexpr std::uint64_t kCopySyncBytes = MiB;  // the commits of clients wait behind what is not synced
constexpr Duration kRepairRetry = std::chrono::minutes(1);
constexpr Duration kFewCopiesTime = std::chrono::minutes(10);  // for which the current segment may lack a copy

// The last number that a record before this segment may have.
std::uint64_t last_before(const Segment& segment) { return (segment.opens != 0 ? segment.opens : segment.first) - 1; }

bool has_disk(const std::vector<Disk*>& disks, const Disk* disk) { return std::ranges::count(disks, disk) != 0; }

std::vector<Disk*> joined_disks(std::vector<Disk*> disks, const std::vector<Disk*>& more) {
  disks.insert(disks.end(), more.begin(), more.end());
  return disks;
}

void make_log_folder(Disk& disk) {
  const auto made = disk.make_dir(kFolder);
  const auto synced = made ? disk.sync_dir("") : made;
  if (!synced) LOG(warn, "audit", "a drive has no folder for the audit log", field("error", synced.error().message));
}

Result<void> check_log_space(Disk& disk, std::uint64_t bytes) {
  TRY(const DiskSpace space, disk.space());
  if (space.available_bytes >= bytes) return {};
  return Error(Errc::exhausted, fmt::format("the disk has only {} left", format_size(space.available_bytes)));
}

bool remove_copy(const SegmentCopy& copy) {
  const auto removed = copy.disk->remove(copy.path);
  if (removed) return true;
  LOG(warn, "audit", "an old segment was not removed", field("file", copy.path), field("error", removed.error().message));
  return removed.error().code == Errc::not_found;
}

Result<std::unique_ptr<File>> create_copy(const SegmentCopy& copy, std::uint64_t free_bytes) {
  TRY_OK(check_log_space(*copy.disk, free_bytes));
  return copy.disk->open(copy.path, OpenMode::create);
}

// The copy gets its name when it is durable.
Result<void> write_whole_copy(const Segment& segment, SegmentCopy& copy) {
  TRY(const auto file, copy.disk->open(kCopyingPath, OpenMode::create));
  for (std::uint64_t synced = 0; copy.bytes < segment.bytes;) {
    TRY(const std::string text, read_segment(segment, copy.bytes));
    TRY_OK(write_copy(*file, copy, copy.bytes, text));
    copy.bytes += text.size();
    if (copy.bytes - synced < kCopySyncBytes) continue;
    TRY_OK(file->sync());
    synced = copy.bytes;
  }
  TRY_OK(file->sync());
  TRY_OK(copy.disk->rename(kCopyingPath, copy.path));
  return copy.disk->sync_dir(kFolder);
}

std::vector<SegmentCopy> copy_segment(const Segment& segment, const std::vector<Disk*>& targets, std::size_t count,
                                      const Keeping& keeping) {
  std::vector<SegmentCopy> made;
  for (Disk* disk : targets) {
    if (made.size() == count) break;
    (void)disk->remove(kCopyingPath);  // left by a crash, or not there
    if (!check_log_space(*disk, keeping.free_bytes + segment.bytes)) continue;
    SegmentCopy copy = new_copy(*disk, segment, keeping.key);
    if (const auto written = write_whole_copy(segment, copy); !written) {
      LOG(warn, "audit", "cannot copy a segment, will retry", field("file", copy.path), field("error", written.error().message));
      (void)disk->remove(kCopyingPath);  // the next attempt tries again
      continue;
    }
    made.push_back(std::move(copy));
  }
  return made;
}

}  // namespace

SegmentWriter::SegmentWriter(LogDisks disks, Keeping keeping, Clock& clock) : keeping_(std::move(keeping)), clock_(clock) {
  for (Disk* disk : keeping_.witnesses) make_log_folder(*disk);
  use_disks(std::move(disks));
  load_list();
  remove_expired_again();
}

std::vector<Segment> SegmentWriter::segments() const {
  const std::lock_guard lock(mutex_);
  return segments_;
}

std::uint64_t SegmentWriter::plaintext_bytes() const {
  if (keeping_.is_plaintext) return 0;
  std::uint64_t bytes = 0;
  const std::lock_guard lock(mutex_);
  for (const Segment& segment : segments_) {
    for (const SegmentCopy& copy : segment.copies) bytes += copy.key ? 0 : copy.bytes;
  }
  return bytes;
}

bool SegmentWriter::must_turn(WallMicros time, std::size_t bytes) const {
  if (open_.empty()) return true;
  const Segment& last = segments_.back();
  if (encrypts() && !last.copies.front().key) return true;
  return last.bytes + bytes > keeping_.segment_bytes || last.began / kDay != time / kDay;
}

SegmentCopy& SegmentWriter::current_copy(const Disk* disk) {
  return *std::ranges::find(segments_.back().copies, disk, &SegmentCopy::disk);
}

Result<void> SegmentWriter::append(std::uint64_t behind, std::string_view lines) {
  const auto opening = parse_record(lines.substr(0, lines.find('\n')));
  GABION_CHECK(opening.has_value(), "only records are written to the audit log");
  if (must_turn(opening->place.time, lines.size())) TRY_OK(begin(behind, opening->place));
  const std::uint64_t offset = segments_.back().bytes;
  TRY_OK(on_open_copies([&](OpenCopy& copy) {
    copy.is_synced = false;
    return write_copy(*copy.file, current_copy(copy.disk), offset, lines);
  }));
  TRY_OK(on_open_copies(&OpenCopy::sync, 1));
  {
    const std::lock_guard lock(mutex_);
    segments_.back().bytes += lines.size();
    for (const OpenCopy& copy : open_) current_copy(copy.disk).bytes += lines.size();
  }
  if (offset == 0) save_list();
  return {};
}

// Until the action has succeeded on `most` copies. Closes those on which it fails, and fails if none is left.
Result<void> SegmentWriter::on_open_copies(const std::function<Result<void>(OpenCopy&)>& action, std::size_t most) {
  for (std::size_t i = 0; i < std::min(most, open_.size());) {
    const auto done = action(open_[i]);
    if (done) ++i;
    if (!done) close_failed(i);
    if (open_.empty()) return done;
  }
  return {};
}

void SegmentWriter::sync() { (void)on_open_copies(&OpenCopy::sync); }  // the next append() begins a new segment if need be

void SegmentWriter::close() {
  sync();
  // Readers use the first copy. The others would only push metadata out of the page cache.
  for (std::size_t i = 1; i < open_.size(); ++i) (void)open_[i].file->forget_cached();
  open_.clear();
}

// Its disk is tried last from now on. An empty file is removed, or there would be a new one every second.
void SegmentWriter::close_failed(std::size_t index) {
  Disk* const disk = open_[index].disk;
  open_.erase(open_.begin() + static_cast<std::ptrdiff_t>(index));
  if (std::erase(disks_.staying, disk) != 0) disks_.staying.push_back(disk);
  Segment& last = segments_.back();
  const bool is_removed = last.bytes == 0 && disk->remove(current_copy(disk).path);
  const std::lock_guard lock(mutex_);
  if (is_removed) std::erase_if(last.copies, [&](const SegmentCopy& copy) { return copy.disk == disk; });
  if (last.copies.empty()) segments_.pop_back();
}

Result<void> SegmentWriter::begin(std::uint64_t behind, const Place& opening) {
  close();
  const unsigned attempt = segments_.empty() || segments_.back().first != behind + 1 ? 1 : segments_.back().attempt + 1;
  Segment segment{.first = behind + 1, .attempt = attempt, .opens = opening.sequence, .began = opening.time, .copies = {}};
  Error error(Errc::unavailable, "no disk is available for the audit log");
  for (Disk* disk : joined_disks(disks_.staying, disks_.leaving)) {
    if (open_.size() == wanted_copies()) break;
    SegmentCopy copy = new_copy(*disk, segment, encrypts() ? keeping_.key : NodeKey());
    auto file = create_copy(copy, keeping_.free_bytes);
    if (!file) {
      error = std::move(file).error();
      continue;
    }
    open_.push_back({disk, *std::move(file)});
    segment.copies.push_back(std::move(copy));
  }
  if (open_.empty()) return error;
  opened_at_ = clock_.now();
  {
    const std::lock_guard lock(mutex_);
    segments_.push_back(std::move(segment));
  }
  return on_open_copies([](OpenCopy& copy) { return copy.disk->sync_dir(kFolder); });
}

void SegmentWriter::use_disks(LogDisks disks) {
  if (disks.staying.empty()) disks.staying.swap(disks.leaving);
  const auto before = joined_disks(disks_.staying, disks_.leaving), now = joined_disks(disks.staying, disks.leaving);
  disks_ = std::move(disks);
  next_repair_.clear();
  std::vector<Disk*> written;
  for (const OpenCopy& copy : open_) written.push_back(copy.disk);
  const auto preferred = std::span(disks_.staying).first(std::min(wanted_copies(), disks_.staying.size()));
  const bool has_new = !std::ranges::all_of(now, [&](const Disk* disk) { return has_disk(before, disk); });
  std::erase_if(open_, [&](const OpenCopy& copy) { return !has_disk(now, copy.disk); });
  if (has_new || !std::ranges::is_permutation(written, preferred)) close();
  std::vector<Segment> found = segments_;
  for (Segment& segment : found) {
    std::erase_if(segment.copies, [&](const SegmentCopy& copy) { return !has_disk(now, copy.disk); });
    if (!segment.copies.empty()) segment.bytes = std::ranges::max(segment.copies, {}, &SegmentCopy::bytes).bytes;
  }
  for (Disk* disk : now) {
    if (has_disk(before, disk)) continue;
    make_log_folder(*disk);
    find_segments(*disk, keeping_.key, found);
  }
  {
    const std::lock_guard lock(mutex_);
    segments_ = std::move(found);
  }
  remove_expired_again();
}

std::vector<Disk*> SegmentWriter::holders(const Segment& segment) const {
  std::vector<Disk*> out = disks_.staying;
  std::erase_if(out, [&](const Disk* disk) {
    const auto is_there = [&](const SegmentCopy& copy) { return copy.disk == disk && copy.key && copy.bytes == segment.bytes; };
    return std::ranges::none_of(segment.copies, is_there);
  });
  return out;
}

bool SegmentWriter::needs_repair(const Segment& segment) const {
  const auto retry = next_repair_.find(segment.first);
  if (segment.copies.empty() || (retry != next_repair_.end() && clock_.now() < retry->second)) return false;
  if (&segment == &segments_.back() && !open_.empty()) {
    return !segment.copies.front().key || (open_.size() < wanted_copies() && clock_.now() - opened_at_ >= kFewCopiesTime);
  }
  const auto is_stale = [&](const SegmentCopy& copy) { return !copy.key || copy.bytes < segment.bytes; };
  return std::ranges::any_of(segment.copies, is_stale) || holders(segment).size() < wanted_copies();
}

task<bool> SegmentWriter::repair_one(Executor copier) {
  if (!encrypts()) co_return false;
  const auto found = std::ranges::find_if(segments_, [this](const Segment& each) { return needs_repair(each); });
  if (found == segments_.end()) co_return false;
  const Segment segment = *found;
  if (found + 1 == segments_.end()) close();
  const std::vector<Disk*> held = holders(segment);
  std::vector<Disk*> targets = disks_.staying;
  std::erase_if(targets, [&](const Disk* disk) { return has_disk(held, disk); });
  const std::size_t lacking = wanted_copies() - std::min(wanted_copies(), held.size());
  auto work = [&] { return copy_segment(segment, targets, lacking, keeping_); };
  std::vector<SegmentCopy> made = co_await offload(copier, std::move(work));
  const auto same =
      std::ranges::find_if(segments_, [&](const Segment& each) { return identity_of(each) == identity_of(segment); });
  if (same == segments_.end()) {
    std::ranges::for_each(made, remove_copy);  // it has expired meanwhile
  } else {
    finish_repair(*same, std::move(made));
  }
  co_return true;
}

void SegmentWriter::finish_repair(Segment& segment, std::vector<SegmentCopy> made) {
  std::erase_if(made,
                [&](const SegmentCopy& copy) { return !has_disk(joined_disks(disks_.staying, disks_.leaving), copy.disk); });
  {
    const std::lock_guard lock(mutex_);
    segment.copies.insert(segment.copies.begin(), made.begin(), made.end());
  }
  const std::size_t held = holders(segment).size();
  std::vector<SegmentCopy> kept = segment.copies;
  std::erase_if(kept, [&](const SegmentCopy& copy) {
    const bool is_needless = held != 0 && (!copy.key || (copy.bytes < segment.bytes && held >= wanted_copies()));
    return is_needless && remove_copy(copy) && copy.disk->sync_dir(kFolder);
  });
  {
    const std::lock_guard lock(mutex_);
    segment.copies = std::move(kept);
  }
  if (needs_repair(segment)) next_repair_[segment.first] = clock_.now() + kRepairRetry;
}

// Release 0.6.0 would remove segments without changing the list, so there is none while the node can go back to it.
void SegmentWriter::load_list() {
  if (!keeping_.key.is_set()) return;
  for (Disk* disk : joined_disks(joined_disks(disks_.staying, disks_.leaving), keeping_.witnesses)) {
    const auto text = read_file(*disk, kListPath, kListBytesMax);
    auto list = text ? parse_segment_list(*text) : std::nullopt;
    if (list && list->generation > list_.generation) list_ = *std::move(list);
  }
  std::set<std::uint64_t> lost = list_.firsts;
  for (const Segment& segment : segments_) {
    if (segment.opens != 0) lost.erase(segment.first);
  }
  has_lost_segments_ = !lost.empty();
}

void SegmentWriter::save_list() {
  if (!keeping_.key.is_set()) return;
  ++list_.generation;
  list_.firsts.clear();
  for (const Segment& segment : segments_) {
    if (segment.opens != 0 && segment.bytes != 0) list_.firsts.insert(segment.first);
  }
  std::vector<Disk*> disks = keeping_.witnesses;
  for (const OpenCopy& copy : open_) disks.push_back(copy.disk);
  for (Disk* disk : disks) {
    const auto saved = replace_file(*disk, kListPath, to_text(list_));
    if (!saved) LOG(warn, "audit", "cannot save the list of segments", field("error", saved.error().message));
  }
}

std::uint64_t SegmentWriter::expired(WallMicros now) const {
  std::uint64_t bytes = 0;
  const auto most = static_cast<WallMicros>(keeping_.time / std::chrono::microseconds(1));
  for (std::size_t i = segments_.size(); i-- > 1;) {
    bytes += segments_[i].bytes;
    // All of the one before is of the day on which it began.
    const WallMicros began = segments_[i - 1].began;
    const bool old = began != 0 && (began / kDay + 1) * kDay + most < now;
    if (old || bytes + segments_[i - 1].bytes > keeping_.bytes) return last_before(segments_[i]);
  }
  return 0;
}

void SegmentWriter::remove_through(std::uint64_t sequence) {
  std::vector<SegmentCopy> old;
  {
    const std::lock_guard lock(mutex_);
    for (; segments_.size() > 1 && last_before(segments_[1]) <= sequence; segments_.erase(segments_.begin())) {
      old.insert(old.end(), segments_.front().copies.begin(), segments_.front().copies.end());
      next_repair_.erase(segments_.front().first);
    }
  }
  if (sequence > list_.removed_through) {
    list_.removed_through = sequence;
    save_list();
  }
  std::ranges::for_each(old, remove_copy);
}

// A disk may have been absent when its segments expired.
void SegmentWriter::remove_expired_again() {
  const auto is_kept = [this](const Segment& segment) { return std::max(segment.first, segment.opens) > list_.removed_through; };
  const auto kept = std::ranges::find_if(segments_, is_kept);
  if (kept != segments_.begin() && kept != segments_.end()) remove_through(last_before(*kept));
}

}  // namespace gabion::gateway::audit
