#include "chunkserver/dense_lookup.h"

#include <algorithm>
#include <memory>

namespace gabion::chunkserver {

Result<std::size_t> find_dense(rocksdb::DB& db, rocksdb::ReadOptions options, std::span<const rocksdb::Slice> keys,
                               const std::function<Result<void>(std::size_t, std::string_view)>& found) {
  constexpr std::size_t kKeysMin = 256;  // a seek reads a page of every level
  constexpr std::size_t kStepsPerKey = 2, kStepsAhead = 64;
  std::size_t decided = 0;
  if (keys.size() < kKeysMin || !std::ranges::is_sorted(keys, {}, &rocksdb::Slice::ToStringView)) return decided;
  options.max_skippable_internal_keys = kStepsAhead;  // a run of tombstones ends the scan
  const std::unique_ptr<rocksdb::Iterator> entry(db.NewIterator(options));
  entry->Seek(keys.front());
  for (std::size_t steps = 0; decided < keys.size() && entry->Valid();) {
    const int order = entry->key().compare(keys[decided]);
    if (order < 0) {
      if (++steps > kStepsPerKey * decided + kStepsAhead) break;
      entry->Next();
      continue;
    }
    if (order == 0) TRY_OK(found(decided, entry->value().ToStringView()));
    ++decided;
  }
  return decided;
}

}  // namespace gabion::chunkserver
