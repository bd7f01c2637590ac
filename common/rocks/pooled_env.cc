#include "common/rocks/pooled_env.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "common/rocks/retrying_env.h"

namespace gabion {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSRandomAccessFile;
using rocksdb::IOStatus;

class Allowance {
 public:
  explicit Allowance(std::size_t descriptors) : left_(descriptors) {}
  bool take() {
    for (std::size_t left = left_; left != 0;) {
      if (left_.compare_exchange_weak(left, left - 1)) return true;
    }
    return false;
  }
  void give_back() { ++left_; }

 private:
  std::atomic<std::size_t> left_;
};

// Holds one descriptor of the allowance.
class HeldFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  HeldFile(std::unique_ptr<FSRandomAccessFile> file, Allowance& allowance)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), allowance_(allowance) {}
  HeldFile(const HeldFile&) = delete;
  HeldFile& operator=(const HeldFile&) = delete;
  ~HeldFile() override { allowance_.give_back(); }

 private:
  Allowance& allowance_;
};

// RocksDB neither changes nor deletes a table that is in use, so the path keeps naming the same bytes.
class ReopenedFile final : public FSRandomAccessFile {
 public:
  ReopenedFile(rocksdb::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions& options, rocksdb::Slice* result, char* scratch,
                rocksdb::IODebugContext* debug) const override {
    std::unique_ptr<FSRandomAccessFile> file;
    IOStatus opened = files_.NewRandomAccessFile(path_, FileOptions(), &file, debug);
    if (!opened.ok()) return opened;
    file->Hint(kRandom);  // without Prefetch(), RocksDB reads ahead by itself
    return file->Read(offset, size, options, result, scratch, debug);
  }

 private:
  rocksdb::FileSystem& files_;
  const std::string path_;
};

class PooledFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  explicit PooledFileSystem(std::size_t descriptors)
      : FileSystemWrapper(retrying_env()->GetFileSystem()), allowance_(descriptors) {}

  const char* Name() const override { return "PooledFileSystem"; }

  IOStatus NewRandomAccessFile(const std::string& path, const FileOptions& options, std::unique_ptr<FSRandomAccessFile>* file,
                               rocksdb::IODebugContext* debug) override {
    IOStatus opened = target()->NewRandomAccessFile(path, options, file, debug);
    if (!opened.ok()) return opened;
    if (allowance_.take()) {
      *file = std::make_unique<HeldFile>(std::move(*file), allowance_);
    } else {
      *file = std::make_unique<ReopenedFile>(*target(), path);
    }
    return opened;
  }

 private:
  Allowance allowance_;
};

}  // namespace

std::shared_ptr<rocksdb::Env> pooled_env(std::size_t descriptors) {
  return rocksdb::NewCompositeEnv(std::make_shared<PooledFileSystem>(descriptors));
}

}  // namespace gabion
