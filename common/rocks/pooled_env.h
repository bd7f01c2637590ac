// A RocksDB environment whose databases share one allowance of descriptors for their table files. RocksDB's own limit is for each
// database, and it parses a table's footer and properties again whenever that limit has closed the table. Here a table beyond the
// allowance stays parsed and only opens its file for each read. Thread-safe.
#pragma once

#include <cstddef>
#include <memory>

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace gabion {

// For DBOptions::env, on top of retrying_env(). It must outlive its databases, and their directories must not move while they
// are open.
std::shared_ptr<rocksdb::Env> pooled_env(std::size_t descriptors);

}  // namespace gabion
