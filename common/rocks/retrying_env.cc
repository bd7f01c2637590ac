#include "common/rocks/retrying_env.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "common/disk/shortage.h"
#include "common/rocks/status.h"

namespace gabion {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

// The errno of a shortage, or 0.
int shortage_in(const IOStatus& status) {
  const int error_number = errno_in(status);
  if (std::ranges::count(kShortageErrors, error_number) != 0) return error_number;
  return 0;
}

template <class Call>
IOStatus retry_io(Call call) {
  for (ShortageWait wait;;) {
    IOStatus status = call();
    if (status.ok() || !wait.should_retry(shortage_in(status))) return status;
  }
}

class RetryingSequentialFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  // A failed read keeps the bytes that it has already consumed.
  IOStatus Read(std::size_t size, const IOOptions& options, Slice* result, char* scratch, IODebugContext* debug) override {
    std::size_t done = 0;
    IOStatus status = retry_io([&] {
      Slice part;
      IOStatus read = target()->Read(size - done, options, &part, scratch + done, debug);
      done += part.size();
      return read;
    });
    *result = Slice(scratch, done);
    return status;
  }
};

class RetryingRandomAccessFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  using FSRandomAccessFileOwnerWrapper::FSRandomAccessFileOwnerWrapper;

  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) const override {
    return retry_io([&] { return target()->Read(offset, size, options, result, scratch, debug); });
  }
};

class RetryingWritableFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  // A failed append may have written a part and moved the file offset, but GetFileSize() counts only complete appends. From the
  // first shortage on, this file therefore writes at that position.
  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    if (!offset_unknown_) {
      IOStatus status = target()->Append(data, options, debug);
      if (shortage_in(status) == 0) return status;
      offset_unknown_ = true;
    }
    return retry_io([&] { return target()->PositionedAppend(data, target()->GetFileSize(options, debug), options, debug); });
  }
  // The POSIX file system ignores the checksum.
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }

 private:
  bool offset_unknown_ = false;
};

class RetryingFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  using Path = const std::string&;

  const char* Name() const override { return "RetryingFileSystem"; }

  IOStatus NewSequentialFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override {
    return open<RetryingSequentialFile>(*file, [&] { return target()->NewSequentialFile(path, options, file, debug); });
  }
  IOStatus NewRandomAccessFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override {
    return open<RetryingRandomAccessFile>(*file, [&] { return target()->NewRandomAccessFile(path, options, file, debug); });
  }
  IOStatus NewWritableFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    return open<RetryingWritableFile>(*file, [&] { return target()->NewWritableFile(path, options, file, debug); });
  }
  // The file is opened with O_APPEND, where positioned writes do not work, so only the open is retried.
  IOStatus ReopenWritableFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSWritableFile>* file,
                              IODebugContext* debug) override {
    return retry_io([&] { return target()->ReopenWritableFile(path, options, file, debug); });
  }
  IOStatus NewDirectory(Path path, const IOOptions& options, std::unique_ptr<rocksdb::FSDirectory>* directory,
                        IODebugContext* debug) override {
    return retry_io([&] { return target()->NewDirectory(path, options, directory, debug); });
  }
  IOStatus LockFile(Path path, const IOOptions& options, rocksdb::FileLock** lock, IODebugContext* debug) override {
    return retry_io([&] { return target()->LockFile(path, options, lock, debug); });
  }
  IOStatus GetChildren(Path path, const IOOptions& options, std::vector<std::string>* names, IODebugContext* debug) override {
    return retry_io([&] { return target()->GetChildren(path, options, names, debug); });
  }
  IOStatus GetChildrenFileAttributes(Path path, const IOOptions& options, std::vector<rocksdb::FileAttributes>* files,
                                     IODebugContext* debug) override {
    return retry_io([&] { return target()->GetChildrenFileAttributes(path, options, files, debug); });
  }
  IOStatus GetFileSize(Path path, const IOOptions& options, std::uint64_t* size, IODebugContext* debug) override {
    return retry_io([&] { return target()->GetFileSize(path, options, size, debug); });
  }
  IOStatus CreateDir(Path path, const IOOptions& options, IODebugContext* debug) override {
    return retry_io([&] { return target()->CreateDir(path, options, debug); });
  }
  IOStatus CreateDirIfMissing(Path path, const IOOptions& options, IODebugContext* debug) override {
    return retry_io([&] { return target()->CreateDirIfMissing(path, options, debug); });
  }
  IOStatus DeleteFile(Path path, const IOOptions& options, IODebugContext* debug) override {
    return retry_io([&] { return target()->DeleteFile(path, options, debug); });
  }
  IOStatus RenameFile(Path from, Path to, const IOOptions& options, IODebugContext* debug) override {
    return retry_io([&] { return target()->RenameFile(from, to, options, debug); });
  }
  IOStatus LinkFile(Path from, Path to, const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = retry_io([&] { return target()->LinkFile(from, to, options, debug); });
    // RocksDB copies a file only after NotSupported. exFAT has no hard links and gives EPERM, and FUSE may give ENOSYS.
    const int error_number = errno_in(status);
    return error_number == EPERM || error_number == ENOSYS ? IOStatus::NotSupported("no hard links") : status;
  }

 private:
  // Retries `call`, which sets `file`, and wraps the opened file.
  template <class Wrapper, class File, class Call>
  static IOStatus open(std::unique_ptr<File>& file, Call call) {
    IOStatus status = retry_io(call);
    if (status.ok()) file = std::make_unique<Wrapper>(std::move(file));
    return status;
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> retrying_file_system(std::shared_ptr<rocksdb::FileSystem> base) {
  return std::make_shared<RetryingFileSystem>(std::move(base));
}

rocksdb::Env* retrying_env() {
  static rocksdb::Env* const env = rocksdb::NewCompositeEnv(retrying_file_system(rocksdb::FileSystem::Default())).release();
  return env;
}

}  // namespace gabion
