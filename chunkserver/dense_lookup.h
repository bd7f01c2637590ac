// Looks up sorted keys with one scan of the index. That costs a fraction of single lookups where the keys are about as many as
// the entries between them, as after a mass deletion. Thread-safe.
#pragma once

#include <rocksdb/db.h>

#include <functional>
#include <span>

#include "common/result.h"

namespace gabion::chunkserver {

// Calls `found` with the position and value of each key that exists, and returns how many of the first keys it has decided. It
// leaves the rest to the caller when they are too few or too far apart, and when the scan fails.
Result<std::size_t> find_dense(rocksdb::DB& db, rocksdb::ReadOptions options, std::span<const rocksdb::Slice> keys,
                               const std::function<Result<void>(std::size_t, std::string_view)>& found);

}  // namespace gabion::chunkserver
