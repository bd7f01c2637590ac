#include "metadata/log/log_replica.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <set>

#include "common/check.h"
#include "common/log.h"
#include "common/planted_bugs.h"

namespace gabion::metadata {
namespace {

const std::string kDirectory = "metadata/log";
const std::string kMembers[LogReplica::kMembersCopies] = {kDirectory + "/members", kDirectory + "/members.copy"};
const std::string kOthers = kDirectory + "/left-behind";
const std::string kSpare = kDirectory + "/spare";
constexpr std::string_view kSegmentSuffix = ".log", kDuplicateSuffix = ".dup";
constexpr std::size_t kNameDigits = 16;
constexpr std::size_t kMembersFileMax = 64 * KiB;
constexpr std::size_t kSegmentFileMax = 256 * MiB;
constexpr std::uint64_t kPrefillsPerSegment = 8;
constexpr std::size_t kPrefilledAppendMax = 64 * KiB;  // for larger ones, writing twice costs more than it saves

std::string segment_path(std::uint64_t first_index, std::string_view suffix = kSegmentSuffix) {
  return fmt::format("{}/{:016x}{}", kDirectory, first_index, suffix);
}

std::optional<std::uint64_t> segment_index(std::string_view name, std::string_view suffix = kSegmentSuffix) {
  if (name.size() != kNameDigits + suffix.size() || !name.ends_with(suffix)) return std::nullopt;
  std::uint64_t index = 0;
  const char* end = name.data() + kNameDigits;
  const auto parsed = std::from_chars(name.data(), end, index, 16);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return index;
}

// Sectors that cannot be read come back as zeros.
Result<std::string> read_sound_sectors(Disk& disk, const std::string& path) {
  TRY(const auto file, disk.open(path, OpenMode::read));
  TRY(const std::uint64_t size, file->size());
  std::string content(std::min<std::uint64_t>(size, kSegmentFileMax), '\0');
  const MutableBytes bytes = std::as_writable_bytes(std::span(content));
  for (std::size_t at = 0; at < bytes.size(); at += kDirectAlignment) {
    (void)file->read(at, bytes.subspan(at, std::min(kDirectAlignment, bytes.size() - at)), ReadMode::wait);
  }
  return content;
}

}  // namespace

Result<void> LogReplica::inspect_members(Inventory& inventory) {
  inventory.agreed = true;
  std::optional<Error> unreadable;
  for (const std::string& path : kMembers) {
    auto content = read_file(disk_, path, kMembersFileMax);
    if (!content && content.error().code == Errc::not_found) {
      inventory.agreed = false;
      continue;
    }
    if (!content && content.error().code != Errc::too_large) {
      if (content.error().cause().error_number != EIO) return content.error();
      unreadable = content.error();
    }
    auto members = content ? decode_members(*content) : Result<Members>(content.error());
    if (!members && members.error().code == Errc::invalid) return members.error();
    if (!members) {
      inventory.members_damaged = true;
      continue;
    }
    if (!inventory.members) {
      inventory.members = std::move(*members);
    } else if (inventory.members->epoch != members->epoch) {
      inventory.agreed = false;
      if (inventory.members->epoch < members->epoch) std::swap(*inventory.members, *members);
      inventory.before = std::move(*members);
    }
  }
  if (inventory.members) inventory.members_damaged = false;
  else if (unreadable) return *unreadable;
  return {};
}

Result<LogReplica::Inventory> LogReplica::inspect() {
  spare_ = false;
  TRY_OK(disk_.make_dir("metadata"));
  TRY_OK(disk_.sync_dir(""));
  TRY_OK(disk_.make_dir(kDirectory));
  TRY_OK(disk_.sync_dir("metadata"));
  Inventory inventory;
  TRY_OK(inspect_members(inventory));
  auto others = read_file(disk_, kOthers, kMembersFileMax);
  if (!others && others.error().code != Errc::not_found) return others.error();
  if (others) {
    auto decoded = decode_members(*others);
    if (decoded) inventory.others = std::move(*decoded);
    else inventory.others_damaged = true;
  }
  TRY(const auto names, disk_.list(kDirectory));
  for (const std::string& name : names) {
    const auto index = segment_index(name);
    if (!index) continue;
    if (inventory.members && std::ranges::binary_search(names, name.substr(0, kNameDigits).append(kDuplicateSuffix))) {
      TRY_OK(restore_segment(inventory.members->log, *index));
    }
    TRY(auto file, disk_.open(kDirectory + "/" + name, OpenMode::read));
    TRY(const std::uint64_t size, file->size());
    inventory.segments.emplace(*index, size);
  }
  for (const std::string& name : names) {  // a power cut can undo their removal
    const auto index = segment_index(name, kDuplicateSuffix);
    if (index && !inventory.segments.empty() && *index < inventory.segments.begin()->first) (void)drop_duplicate(*index);
  }
  return inventory;
}

Result<void> LogReplica::restore_segment(const LogId& log, std::uint64_t first_index) {
  const auto duplicate = read_file(disk_, segment_path(first_index, kDuplicateSuffix), kSegmentFileMax);
  if (!duplicate) return {};
  auto read = read_segment(first_index);
  bool is_damaged = !read;
  TRY(std::string content, read ? std::move(read) : read_sound_sectors(disk_, segment_path(first_index)));
  std::set<std::uint64_t> sound;
  for (const ScannedRecord& record : scan_segment(content, log, first_index)) sound.insert(record.header.index);
  for (const ScannedRecord& record : scan_segment(*duplicate, log, first_index)) {
    if (sound.contains(record.header.index)) continue;
    content.resize(std::max(content.size(), record.offset + record.size));
    content.replace(record.offset, record.size, *duplicate, record.offset, record.size);
    is_damaged = true;
  }
  if (!is_damaged) return {};
  LOG(warn, "metadata", "a damaged file of the log was restored from its duplicate; check the drive's SMART data",
      field("file", segment_path(first_index)));
  return replace(segment_path(first_index), content);
}

Result<void> LogReplica::drop_duplicate(std::uint64_t first_index) {
  if (first_index == tail_first_) duplicate_.reset();
  auto removed = disk_.remove(segment_path(first_index, kDuplicateSuffix));
  if (!removed && removed.error().code == Errc::not_found) return {};
  return removed;
}

Result<void> LogReplica::write_duplicate(std::uint64_t offset, std::string_view bytes) {
  if (duplicate_ == nullptr || duplicated_ != offset) {
    std::string earlier(offset, '\0');
    TRY_OK(tail_->read(0, std::as_writable_bytes(std::span(earlier)), ReadMode::wait));
    TRY_OK(drop_duplicate(tail_first_));
    TRY(duplicate_, disk_.open(segment_path(tail_first_, kDuplicateSuffix), OpenMode::create));
    TRY_OK(duplicate_->write(0, as_bytes(earlier)));
  }
  return duplicate_->write(offset, as_bytes(bytes));
}

void LogReplica::duplicate(std::uint64_t offset, std::string_view bytes) {
  if (duplicated_ != UINT64_MAX) duplicated_ = write_duplicate(offset, bytes) ? offset + bytes.size() : UINT64_MAX;
}

Result<void> LogReplica::write_members(const Members& members, std::size_t copy) {
  return replace(kMembers[copy], encode_members(members));
}

Result<void> LogReplica::leave_behind(const Members& others) {
  tail_.reset();
  return replace(kOthers, encode_members(others));
}

Result<void> LogReplica::take_along() {
  if (auto removed = disk_.remove(kOthers); !removed && removed.error().code != Errc::not_found) return removed;
  return disk_.sync_dir(kDirectory);
}

// The lists of members go first, so that an interruption leaves nothing that could pass for a whole log.
Result<void> LogReplica::remove_all() {
  for (const std::string& path : kMembers) {
    if (auto removed = disk_.remove(path); !removed && removed.error().code != Errc::not_found) return removed;
  }
  TRY_OK(disk_.sync_dir(kDirectory));
  TRY(const auto names, disk_.list(kDirectory));
  for (const std::string& name : names) TRY_OK(disk_.remove(fmt::format("{}/{}", kDirectory, name)));
  return disk_.sync_dir(kDirectory);
}

Result<std::string> LogReplica::read_segment(std::uint64_t first_index) {
  return read_file(disk_, segment_path(first_index), kSegmentFileMax);
}

Result<void> LogReplica::replace_segment(std::uint64_t first_index, std::string_view content) {
  TRY_OK(drop_duplicate(first_index));  // the new content may lack records that it has
  return replace(segment_path(first_index), content);
}

Result<void> LogReplica::replace(const std::string& path, std::string_view content) {
  auto replaced = replace_file(disk_, path, content);
  if (replaced || replaced.error().code != Errc::exhausted) return replaced;
  TRY_OK(drop_spare());
  return replace_file(disk_, path, content);
}

Result<void> LogReplica::hold_spare() {
  if (spare_ || segment_bytes_ == 0) return {};
  auto file = disk_.open(kSpare, OpenMode::update);
  if (!file && file.error().code == Errc::not_found) file = disk_.open(kSpare, OpenMode::create);
  if (!file) return file.error();
  if (auto reserved = (*file)->reserve(segment_bytes_); !reserved) {
    TRY_OK(drop_spare());  // a part of the space helps nobody
    return reserved.error();
  }
  spare_ = true;
  return {};
}

Result<void> LogReplica::drop_spare() {
  spare_ = false;
  auto removed = disk_.remove(kSpare);
  if (!removed && removed.error().code == Errc::not_found) return {};
  return removed;
}

Result<void> LogReplica::reserve_tail() {
  auto reserved = tail_->reserve(segment_bytes_);
  if (reserved || reserved.error().code == Errc::exhausted) return {};  // appending finds out
  return reserved.error();
}

Result<void> LogReplica::remove_segment(std::uint64_t first_index) {
  TRY_OK(drop_duplicate(first_index));
  auto removed = disk_.remove(segment_path(first_index));
  if (!removed && removed.error().code == Errc::not_found) return {};
  return removed;
}

Result<void> LogReplica::open_tail(std::uint64_t first_index) {
  TRY(auto opened, disk_.open(segment_path(first_index), OpenMode::update));
  tail_ = std::move(opened);
  tail_first_ = first_index;
  duplicate_.reset();
  duplicated_ = 0;
  TRY(end_, tail_->size());
  prefilled_ = 0;
  TRY_OK(tail_->sync());
  TRY_OK(reserve_tail());
  return disk_.sync_dir(kDirectory);
}

Result<void> LogReplica::roll(std::uint64_t first_index, std::string_view content) {
  TRY_OK(trim_tail());
  const std::string path = segment_path(first_index);
  const OpenMode mode = spare_ ? OpenMode::update : OpenMode::create;
  if (std::exchange(spare_, false)) TRY_OK(disk_.rename(kSpare, path));
  TRY(auto opened, disk_.open(path, mode));
  tail_ = std::move(opened);
  tail_first_ = first_index;
  duplicate_.reset();
  duplicated_ = 0;
  end_ = content.size();
  prefilled_ = 0;
  TRY_OK(reserve_tail());
  TRY_OK(tail_->write(0, as_bytes(content)));
  if (planted(Bug::skip_log_sync)) return {};
  TRY_OK(tail_->sync());
  return disk_.sync_dir(kDirectory);
}

Result<void> LogReplica::unroll(std::uint64_t first_index, std::uint64_t previous) {
  if (prefilled_ > end_) return {};  // the roll did not get past the old tail
  TRY_OK(remove_segment(first_index));
  TRY_OK(disk_.sync_dir(kDirectory));
  return open_tail(previous);
}

Result<void> LogReplica::append(std::uint64_t offset, std::string_view bytes) {
  GABION_CHECK(tail_ != nullptr, "a log without a tail is appended to");
  TRY_OK(tail_->write(offset, as_bytes(bytes)));
  end_ = offset + bytes.size();
  if (planted(Bug::skip_log_sync) || (planted(Bug::skip_prefilled_sync) && end_ <= prefilled_)) return {};
  if (end_ > prefilled_ && bytes.size() <= kPrefilledAppendMax) TRY_OK(prefill_tail());
  return tail_->sync();
}

Result<void> LogReplica::prefill_tail() {
  if (end_ >= segment_bytes_) return {};
  prefilled_ = std::min(segment_bytes_, end_ + segment_bytes_ / kPrefillsPerSegment);
  const auto filled = tail_->prefill(end_, prefilled_ - end_);
  if (filled || filled.error().code == Errc::exhausted) return {};  // appending finds out
  return filled.error();
}

Result<void> LogReplica::trim_tail() {
  if (prefilled_ <= end_) return {};
  TRY(const std::uint64_t size, tail_->size());
  if (size > end_) {
    TRY_OK(tail_->truncate(end_));
    TRY_OK(tail_->sync());
  }
  prefilled_ = 0;
  return {};
}

// The reserved space stays, for a start on a full drive.
Result<void> LogReplica::close_tail() {
  TRY_OK(trim_tail());
  return reserve_tail();
}

bool LogReplica::has_only_zeros_from(std::uint64_t offset) {
  const auto size = tail_->size();
  if (!size || *size < offset || *size > std::max(offset, prefilled_)) return false;
  std::string rest(*size - offset, 'x');
  return rest.empty() || (tail_->read(offset, std::as_writable_bytes(std::span(rest)), ReadMode::wait) &&
                          rest.find_first_not_of('\0') == std::string::npos);
}

Result<void> LogReplica::cut_tail(std::uint64_t size) {
  end_ = size;
  if (has_only_zeros_from(size)) return {};  // a read-only drive would reject the truncation
  TRY_OK(tail_->truncate(size));
  prefilled_ = 0;
  TRY_OK(reserve_tail());
  return tail_->sync();
}

}  // namespace gabion::metadata
