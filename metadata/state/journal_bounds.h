// Where a bucket's journal begins and ends. Sequences have gaps, so only the mark that trimming leaves tells a reader that it has
// missed entries.
#pragma once

#include <cstdint>
#include <string>

#include "metadata/metadata.h"
#include "metadata/state/kv_store.h"

namespace gabion::metadata {

// What SkipLostNumbers skips: a week of 100,000 commands a second.
inline constexpr std::uint64_t kLostNumbersMax = std::uint64_t{1} << 36;

struct JournalBounds {
  std::uint64_t trimmed = 0;  // the sequence of the last entry that was trimmed
  WallMicros trimmed_at = 0;  // and its time
  std::uint64_t head = 0;     // the sequence of the last entry that was written
};

std::string encode_trim_mark(const JournalEntry& last_trimmed);
// `store` is a snapshot.
Result<JournalBounds> journal_bounds(const KvStore& store, BucketId bucket);

}  // namespace gabion::metadata
