// The RocksDB environment of one database on a drive that may be full or read-only. RocksDB cannot open without writing, and
// stops for good after a failed write. So from the first change that the drive rejects, this environment keeps all changes in
// memory, and later writes them in their order. The drive always holds what a crash at an earlier moment would have left.
//
// A flush is therefore durable only once write_back() has succeeded after it. That suits databases whose contents are replayed
// from a log. A failed sync is never retried. Thread-safe. It outlives its database; what is still deferred then is dropped.
#pragma once

#include <rocksdb/status.h>

#include <cstdint>
#include <memory>
#include <string>

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace gabion {

class DeferringFileSystem;

class DeferringEnv {
 public:
  // Covers the directory `path`, its files, and files named `path`.SUFFIX. Past `limit_bytes` in memory, writes fail.
  DeferringEnv(rocksdb::Env& base, std::string path, std::uint64_t limit_bytes = 256U << 20U);
  ~DeferringEnv();

  rocksdb::Env* env() const { return env_.get(); }
  // Writes what was deferred, as far as the drive takes it. OK if nothing is left.
  rocksdb::Status write_back();
  bool is_deferring() const;
  // After a failed write_back(): no later one can succeed.
  bool has_failed() const;
  // The number of changes that were ever deferred.
  std::uint64_t deferrals() const;

 private:
  std::shared_ptr<DeferringFileSystem> files_;
  std::unique_ptr<rocksdb::Env> env_;
};

}  // namespace gabion
