#include "metadata/store/rocks_calls.h"

#include <rocksdb/env.h>
#include <rocksdb/metadata.h>

#include <algorithm>

namespace gabion::metadata {
namespace {

constexpr int kRetryMicros = 20'000;
constexpr int kVanishedRetries = 100;

struct Rewrite {
  std::vector<std::string> files;
  int output_level = 0;
};

// What to compact at one level. Files of the last level that were written after `newest_old` have been rewritten already.
Rewrite plan_level(const rocksdb::ColumnFamilyMetaData& meta, int level, std::string_view from, std::string_view to,
                   std::uint64_t newest_old) {
  const auto below = std::find_if(meta.levels.begin() + level + 1, meta.levels.end(),
                                  [](const rocksdb::LevelMetaData& other) { return !other.files.empty(); });
  Rewrite rewrite;
  rewrite.output_level = below != meta.levels.end() ? below->level : meta.levels.back().level;
  for (const rocksdb::SstFileMetaData& file : meta.levels[level].files) {
    const bool overlaps = file.largestkey >= from && (to.empty() || file.smallestkey <= to);
    const bool done = rewrite.output_level == level && file.file_number > newest_old && file.num_deletions == 0;
    if (overlaps && !done) rewrite.files.push_back(file.name);
  }
  return rewrite;
}

}  // namespace

rocksdb::ReadOptions scan_options() {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;  // none is ever written; the defect is in the code that handles them
  return options;
}

rocksdb::Status compact_files(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::string_view from, std::string_view to) {
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kNoCompression;
  options.output_file_size_limit = db.GetOptions(family).target_file_size_base;
  rocksdb::ColumnFamilyMetaData meta;
  db.GetColumnFamilyMetaData(family, &meta);
  std::uint64_t newest_old = 0;
  for (const rocksdb::LevelMetaData& level : meta.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) newest_old = std::max(newest_old, file.file_number);
  }
  // Rows only ever move down, so one pass from the top meets them all, whatever RocksDB compacts meanwhile.
  for (int level = 0, vanished = 0; level < static_cast<int>(meta.levels.size());) {
    const Rewrite rewrite = plan_level(meta, level, from, to, newest_old);
    const rocksdb::Status status =
        rewrite.files.empty() ? rocksdb::Status::OK() : db.CompactFiles(options, family, rewrite.files, rewrite.output_level);
    if (status.ok()) {
      ++level;
    } else if (status.IsAborted() || (status.IsInvalidArgument() && ++vanished < kVanishedRetries)) {
      db.GetEnv()->SleepForMicroseconds(kRetryMicros);  // another compaction has, or had, one of the files
    } else {
      return status;
    }
    db.GetColumnFamilyMetaData(family, &meta);
  }
  return rocksdb::Status::OK();
}

bool are_close(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::string_view from, std::string_view to) {
  const rocksdb::Range between(from, to);
  std::uint64_t size = 0;
  return db.GetApproximateSizes({}, family, &between, 1, &size).ok() && size <= db.GetOptions(family).target_file_size_base;
}

}  // namespace gabion::metadata
