// The RocksDB environment of all databases. RocksDB treats EMFILE, ENFILE and ENOMEM in a flush, a compaction or a manifest write
// like any other I/O error: fatal, and the database stays read-only until it is reopened. This file system waits and retries
// instead (common/disk/shortage.h), so RocksDB never sees those errors. Syncs are passed through and never retried. Thread-safe.
#pragma once

#include <memory>

namespace rocksdb {
class Env;
class FileSystem;
}  // namespace rocksdb

namespace gabion {

// `base` must behave like RocksDB's POSIX file system without mmap or direct I/O.
std::shared_ptr<rocksdb::FileSystem> retrying_file_system(std::shared_ptr<rocksdb::FileSystem> base);

// For DBOptions::env: the default environment with the retrying file system. Never destroyed.
rocksdb::Env* retrying_env();

}  // namespace gabion
