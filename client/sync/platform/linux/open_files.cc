#include "client/sync/platform/linux/open_files.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <string_view>

namespace gabion::sync {
namespace {

constexpr std::int64_t kWriterPatienceNs = 30'000'000'000;
constexpr Duration kOpenFileInterval = std::chrono::minutes(1);
constexpr std::array<std::string_view, 3> kDatabaseSuffixes = {"-wal", "-shm", "-journal"};

bool is_part_of_database(const OpenFiles::Exists& exists, const std::string& path) {
  return std::ranges::any_of(kDatabaseSuffixes, [&](std::string_view suffix) {
    const std::string other = path.ends_with(suffix) ? path.substr(0, path.size() - suffix.size()) : path + std::string(suffix);
    return exists(other);
  });
}

}  // namespace

Error being_written() { return {Errc::conflict, "Another program is writing the file."}; }

Result<> OpenFiles::admit(const FolderTree& tree, const Seen& file, const FileHandle& opened) {
  if (!tree.has_writer(opened)) {
    FolderTree::end_lease(opened);
    const std::lock_guard lock(mutex_);
    turns_.erase(file.path);
    return {};
  }
  return admit_written(file, [&](const std::string& path) { return tree.open(path, O_PATH).has_value(); });
}

Result<> OpenFiles::admit_written(const Seen& file, const Exists& exists) {
  if (is_part_of_database(exists, file.path)) {
    return Error(Errc::conflict, "It is part of a database that is open. It is uploaded when the program closes it.");
  }
  const bool is_recent = std::abs(static_cast<std::int64_t>(clock_.wall()) * 1000 - file.stamp.ctime_ns) < kWriterPatienceNs;
  if (is_recent && !has_turn(file)) return being_written();
  return {};
}

bool OpenFiles::has_turn(const Seen& file) {
  const TimePoint now = clock_.now();
  const std::lock_guard lock(mutex_);
  std::erase_if(turns_, [&](const auto& entry) { return entry.second.due + kOpenFileInterval < now; });
  Turn& turn = turns_.try_emplace(file.path, Turn{now + kOpenFileInterval}).first->second;
  if (now >= turn.due) turn = {now + kOpenFileInterval, file.stamp.ctime_ns};
  return turn.admitted_ctime_ns == file.stamp.ctime_ns;
}

}  // namespace gabion::sync
