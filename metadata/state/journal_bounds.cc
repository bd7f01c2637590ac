#include "metadata/state/journal_bounds.h"

#include <algorithm>

#include "common/bytes.h"
#include "metadata/state/keys.h"

namespace gabion::metadata {

std::string encode_trim_mark(const JournalEntry& last_trimmed) {
  std::string mark;
  append_be64(mark, last_trimmed.sequence());
  append_be64(mark, last_trimmed.time_us());
  return mark;
}

Result<JournalBounds> journal_bounds(const KvStore& store, BucketId bucket) {
  JournalBounds bounds;
  const auto rows = store.iterate_backward(Table::journal, keys::journal(bucket, 0));
  rows->seek(keys::journal(bucket, UINT64_MAX));
  TRY_OK(rows->status());
  if (rows->valid()) bounds.head = load_be64(rows->key().data() + keys::kBucketSize);
  TRY(const Row mark, store.get(Table::other, keys::trim_mark(bucket), ReadMode::wait));
  if (!mark) return bounds;
  if (mark->size() != 2 * sizeof(std::uint64_t)) return Error(Errc::corrupt, "the trim mark of a journal is damaged");
  bounds.trimmed = load_be64(mark->data());
  bounds.trimmed_at = load_be64(mark->data() + sizeof(std::uint64_t));
  bounds.head = std::max(bounds.head, bounds.trimmed);
  return bounds;
}

}  // namespace gabion::metadata
