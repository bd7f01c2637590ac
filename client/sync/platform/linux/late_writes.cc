#include "client/sync/platform/linux/late_writes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/linux/trash.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::string_view kJournalsPath = ".gabion/replaced";
constexpr Duration kWatchTime = std::chrono::seconds(60);
constexpr Duration kFirstCheckAfter = std::chrono::seconds(1);
constexpr std::size_t kJournalFullAt = 256 * KiB;
constexpr std::size_t kJournalBytesMax = 4 * MiB;
constexpr int kConflictNamesMax = 100;

// A record is a line: + SIZE MTIME SIZE MTIME PATH TRASH_PATH. The second pair is that of the replacement, or else the first one
// again. Paths are percent-encoded. The '+' becomes '-' when the file has left the trash, as another one may then take its name.
constexpr std::string_view kOpenRecord = "+";
constexpr std::string_view kSettledRecord = "-";

std::optional<Stamp> decode_stamp(std::string_view size, std::string_view mtime) {
  Stamp stamp;
  const std::optional<std::uint64_t> bytes = parse_u64(size);
  const char* end = mtime.data() + mtime.size();
  const std::from_chars_result parsed = std::from_chars(std::to_address(mtime.begin()), end, stamp.attributes.mtime_ns);
  if (!bytes || parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  stamp.size = *bytes;
  return stamp;
}

std::optional<Displaced> decode_displaced(std::string_view line) {
  const std::vector<std::string_view> fields = split(line, ' ');
  if (fields.size() != 7 || fields[0] != kOpenRecord) return std::nullopt;
  const std::optional<Stamp> stamp = decode_stamp(fields[1], fields[2]);
  const std::optional<Stamp> replacement = decode_stamp(fields[3], fields[4]);
  std::optional<std::string> path = percent_decode(fields[5], Plus::literal);
  std::optional<std::string> trash_path = percent_decode(fields[6], Plus::literal);
  if (!stamp || !replacement || !path || !is_user_path(*path) || !trash_path || !is_in_trash(*trash_path)) return std::nullopt;
  return Displaced{*std::move(path), *std::move(trash_path), *stamp, replacement};
}

// A stamp from a journal has no identity, as the folder may have been copied since.
bool still_holds(const Stamp& found, Stamp expected) {
  if (expected.identity == Identity{}) expected.identity = found.identity;
  return same_contents(found, expected);
}

void settle_record(const FolderTree& tree, const std::string& journal, std::uint64_t offset) {
  // A record that stays open costs at most a needless conflict copy.
  if (const Result<FileHandle> file = tree.open(join_path(kJournalsPath, journal), O_WRONLY)) {
    (void)write_exactly(file->get(), offset, as_bytes(kSettledRecord));
  }
}

}  // namespace

std::string encode_displaced(const Displaced& file) {
  const Stamp replacement = file.replacement.value_or(file.stamp);
  return fmt::format("{} {} {} {} {} {} {}\n", kOpenRecord, file.stamp.size, file.stamp.attributes.mtime_ns, replacement.size,
                     replacement.attributes.mtime_ns, percent_encode(file.path, Slash::keep),
                     percent_encode(file.trash_path, Slash::keep));
}

std::vector<JournalRecord> decode_journal(std::string_view bytes) {
  std::vector<JournalRecord> records;
  for (std::size_t at = 0, end = 0; (end = bytes.find('\n', at)) != std::string_view::npos; at = end + 1) {
    if (std::optional<Displaced> file = decode_displaced(bytes.substr(at, end - at))) records.push_back({at, *std::move(file)});
  }
  return records;
}

Result<LateWrites::Ticket> LateWrites::announce(const FolderTree& tree, const Displaced& file) {
  const TimePoint now = clock_.now();
  // The name is free, so a file that had it was deleted from the trash. Its record would take this file for a late write.
  const std::size_t place = std::hash<std::string>()(file.trash_path);
  for (const auto& [name, earlier] : journals_) {
    if (earlier.watched.contains(place)) check(tree, name, false);
  }
  std::vector<std::string> changed;
  TRY(const FileHandle folder, tree.make_folders(kJournalsPath, changed));
  if (!journals_.contains(current_) || now - current_since_ >= kFirstCheckAfter || current_size_ >= kJournalFullAt) {
    WallMicros number = clock_.wall();
    while (journals_.contains(std::to_string(number))) ++number;
    current_ = std::to_string(number);
    current_since_ = now;
    current_size_ = 0;
    changed.emplace_back(kJournalsPath);
  }
  Journal& state = journals_[current_];
  state.last_record = now;
  state.due = current_since_ + kFirstCheckAfter;
  state.watched.insert(place);
  const FileHandle journal(::openat(folder.get(), current_.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!journal) return file_error(errno, "write to .gabion");
  const std::string line = encode_displaced(file);
  TRY_OK(write_exactly(journal.get(), current_size_, as_bytes(line)));
  changed.push_back(join_path(kJournalsPath, current_));
  for (const std::string& path : changed) flusher_.changed(path);
  return Ticket{current_, {std::exchange(current_size_, current_size_ + line.size()), file}};
}

void LateWrites::review(const FolderTree& tree, const Ticket& ticket) {
  if (examine(tree, ticket.record.file, false) == Finding::settled) settle_record(tree, ticket.journal, ticket.record.offset);
}

LateWrites::Finding LateWrites::examine(const FolderTree& tree, const Displaced& file, bool is_final) {
  const auto failed = [](const Error& error) { return error.code == Errc::conflict ? Finding::settled : Finding::undecided; };
  const Result<FileHandle> folder = tree.open_folder(parent_path(file.trash_path));
  if (!folder) return failed(folder.error());
  const Slot slot{folder->get(), last_name(file.trash_path)};
  Result<Inode> inode = tree.stat(slot);
  bool is_open = false;
  if (is_final && inode && inode->kind == Kind::file) {
    const Result<FileHandle> opened = tree.open_below(slot.folder, slot.name, O_RDONLY);
    is_open = opened && tree.has_writer(*opened);
    inode = tree.stat(slot);  // the writer may have just finished
  }
  if (!inode) return failed(inode.error());
  if (still_holds(inode->stamp, file.stamp) || (file.replacement && still_holds(inode->stamp, *file.replacement))) {
    return is_open ? Finding::undecided : Finding::unchanged;
  }
  return bring_back(tree, file, inode->kind == Kind::folder) ? Finding::settled : Finding::undecided;
}

bool LateWrites::bring_back(const FolderTree& tree, const Displaced& file, bool is_folder) {
  const Result<FileHandle> trash = tree.open_folder(parent_path(file.trash_path));
  if (!trash) return false;
  // Into the nearest folder that still exists and takes it.
  for (std::string_view path = file.path; !path.empty();) {
    path = parent_path(path);
    const Result<FileHandle> folder = tree.open_folder(path);
    for (int attempt = 0; folder && attempt < kConflictNamesMax; ++attempt) {
      const std::string label = conflict_label(clock_.wall() + static_cast<WallMicros>(attempt) * 1'000'000, device_);
      const Result<> moved = tree.rename({trash->get(), last_name(file.trash_path)},
                                         {folder->get(), labelled_name(last_name(file.path), is_folder, label)});
      if (moved) {
        flusher_.changed(path);
        return true;
      }
      if (moved.error().code != Errc::conflict) break;
    }
  }
  return false;
}

bool LateWrites::check(const FolderTree& tree, const std::string& name, bool is_final) {
  const Result<FileHandle> folder = tree.open_folder(kJournalsPath);
  if (!folder) return folder.error().code != Errc::conflict;
  const Result<std::string> bytes = read_small_file(folder->get(), name.c_str(), kJournalBytesMax, "a journal");
  if (!bytes) return bytes.error().code == Errc::unavailable;
  bool is_needed = !is_final;
  auto& watched = journals_.at(name).watched;
  watched.clear();
  for (const JournalRecord& record : decode_journal(*bytes)) {
    const Finding finding = examine(tree, record.file, is_final);
    if (finding == Finding::settled) settle_record(tree, name, record.offset);
    if (finding != Finding::settled) watched.insert(std::hash<std::string>()(record.file.trash_path));
    is_needed = is_needed || finding == Finding::undecided;
  }
  if (!is_needed) ::unlinkat(folder->get(), name.c_str(), 0);
  return is_needed;
}

void LateWrites::check_due(const FolderTree& tree) {
  const TimePoint now = clock_.now();
  for (auto at = journals_.begin(); at != journals_.end();) {
    auto& [name, journal] = *at;
    const Duration age = now - journal.last_record;
    if (journal.due <= now) {
      if (!check(tree, name, age >= kWatchTime)) {
        at = journals_.erase(at);
        continue;
      }
      // After 1, 4, 16 and 60 seconds, and then every minute.
      journal.due =
          age >= kWatchTime ? now + kWatchTime : journal.last_record + std::clamp(4 * age, kFirstCheckAfter, kWatchTime);
    }
    ++at;
  }
}

void LateWrites::recover(const FolderTree& tree) {
  current_.clear();
  const Result<std::vector<std::string>> names = read_names(tree, kJournalsPath);
  if (!names) return;
  const TimePoint now = clock_.now();
  const WallMicros wall = clock_.wall();
  for (const std::string& name : *names) {
    const std::optional<WallMicros> created = parse_u64(name);
    if (!created) continue;
    const WallMicros age = std::min<WallMicros>(wall - std::min(wall, *created), 3'600'000'000);
    journals_[name] = {std::min(now, now - std::chrono::microseconds(static_cast<std::int64_t>(age)) + kFirstCheckAfter), now};
  }
  check_due(tree);
}

std::optional<TimePoint> LateWrites::next_due() const {
  std::optional<TimePoint> next;
  for (const auto& [name, journal] : journals_) next = std::min(next.value_or(journal.due), journal.due);
  return next;
}

}  // namespace gabion::sync
