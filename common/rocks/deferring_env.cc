#include "common/rocks/deferring_env.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

#include "common/disk/watched_disk.h"
#include "common/log.h"
#include "common/rocks/status.h"

namespace gabion {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;
using HeldContent = std::shared_ptr<std::string>;

bool can_be_deferred(const IOStatus& status) {
  if (!status.IsIOError()) return false;
  const int error_number = errno_in(status);
  return status.IsNoSpace() || error_number == EDQUOT || is_write_rejection(error_number);
}

Slice copy_range(const std::string& content, std::uint64_t offset, std::size_t size, char* scratch) {
  return {scratch, content.copy(scratch, size, std::min<std::uint64_t>(offset, content.size()))};
}

class HeldSequentialFile final : public rocksdb::FSSequentialFile {
 public:
  explicit HeldSequentialFile(std::string content) : content_(std::move(content)) {}
  IOStatus Read(std::size_t size, const IOOptions&, Slice* result, char* scratch, IODebugContext*) override {
    *result = copy_range(content_, offset_, size, scratch);
    return Skip(result->size());
  }
  IOStatus Skip(std::uint64_t size) override {
    offset_ += size;
    return IOStatus::OK();
  }

 private:
  const std::string content_;
  std::uint64_t offset_ = 0;
};

// A finished table. It is read from memory until it has been written back.
class HeldTable final : public rocksdb::FSRandomAccessFile {
 public:
  HeldTable(rocksdb::FileSystem& drive, std::string path, const HeldContent& content)
      : drive_(drive), path_(std::move(path)), content_(content) {}
  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) const override {
    if (const HeldContent content = content_.lock()) {
      *result = copy_range(*content, offset, size, scratch);
      return IOStatus::OK();
    }
    if (const std::lock_guard lock(mutex_); !file_) {
      if (IOStatus opened = drive_.NewRandomAccessFile(path_, {}, &file_, debug); !opened.ok()) return opened;
    }
    return file_->Read(offset, size, options, result, scratch, debug);
  }

 private:
  rocksdb::FileSystem& drive_;
  const std::string path_;
  const std::weak_ptr<std::string> content_;
  mutable std::mutex mutex_;
  mutable std::unique_ptr<rocksdb::FSRandomAccessFile> file_;
};

}  // namespace

class DeferringFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using Path = const std::string&;

  DeferringFileSystem(const std::shared_ptr<rocksdb::FileSystem>& base, std::string root, std::uint64_t limit)
      : FileSystemWrapper(base), root_(std::move(root)), limit_(limit) {}
  const char* Name() const override { return "DeferringFileSystem"; }

  IOStatus NewWritableFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    if (!covers(path)) return target()->NewWritableFile(path, options, file, debug);
    write_back().PermitUncheckedError();
    const auto real = std::make_shared<RealFile::element_type>();
    IOStatus status = change(path, std::make_shared<std::string>(),
                             [=, this] { return target()->NewWritableFile(path, options, real.get(), nullptr); });
    if (status.ok()) *file = std::make_unique<Writer>(*this, path, real);
    return status;
  }
  IOStatus NewDirectory(Path path, const IOOptions& options, std::unique_ptr<rocksdb::FSDirectory>* directory,
                        IODebugContext* debug) override {
    if (!covers(path)) return target()->NewDirectory(path, options, directory, debug);
    *directory = std::make_unique<Directory>(*this, path);
    return IOStatus::OK();
  }
  IOStatus CreateDirIfMissing(Path path, const IOOptions&, IODebugContext*) override {
    return change(path, std::make_shared<std::string>(), [=, this] { return target()->CreateDirIfMissing(path, {}, nullptr); });
  }
  IOStatus DeleteDir(Path path, const IOOptions& options, IODebugContext* debug) override {
    if (deferring_ && covers(path)) return IOStatus::IOError(path, "has deferred changes");
    return target()->DeleteDir(path, options, debug);
  }
  IOStatus DeleteFile(Path path, const IOOptions&, IODebugContext*) override {
    return change(path, nullptr, [=, this] {
      const IOStatus status = target()->DeleteFile(path, {}, nullptr);
      return status.IsPathNotFound() ? IOStatus::OK() : status;
    });
  }
  IOStatus RenameFile(Path from, Path to, const IOOptions&, IODebugContext*) override {
    const Step step = [=, this] { return target()->RenameFile(from, to, {}, nullptr); };
    if (auto status = try_now(from, step)) return *status;
    const std::lock_guard lock(mutex_);
    if (IOStatus loaded = hold(from); !loaded.ok()) return loaded;
    held_[to] = std::exchange(held_[from], nullptr);
    return defer({step});
  }
  // The lock of the whole drive keeps other processes out.
  IOStatus LockFile(Path path, const IOOptions& options, rocksdb::FileLock** lock, IODebugContext* debug) override {
    if (auto status = try_now(path, [&] { return target()->LockFile(path, options, lock, debug); })) return *status;
    *lock = &no_lock_;
    return IOStatus::OK();
  }
  IOStatus UnlockFile(rocksdb::FileLock* lock, const IOOptions& options, IODebugContext* debug) override {
    return lock == &no_lock_ ? IOStatus::OK() : target()->UnlockFile(lock, options, debug);
  }

  IOStatus NewSequentialFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override {
    const auto status = use_held(path, [&](const HeldContent& held) { *file = std::make_unique<HeldSequentialFile>(*held); });
    return status ? *status : target()->NewSequentialFile(path, options, file, debug);
  }
  IOStatus NewRandomAccessFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override {
    const auto status =
        use_held(path, [&](const HeldContent& held) { *file = std::make_unique<HeldTable>(*target(), path, held); });
    return status ? *status : target()->NewRandomAccessFile(path, options, file, debug);
  }
  IOStatus GetFileSize(Path path, const IOOptions& options, std::uint64_t* size, IODebugContext* debug) override {
    const auto status = use_held(path, [&](const HeldContent& held) { *size = held->size(); });
    return status ? *status : target()->GetFileSize(path, options, size, debug);
  }
  IOStatus FileExists(Path path, const IOOptions& options, IODebugContext* debug) override {
    const auto status = use_held(path, [](const HeldContent&) {});
    if (!status) return target()->FileExists(path, options, debug);
    return status->ok() ? IOStatus::OK() : IOStatus::NotFound();
  }
  IOStatus GetChildren(Path path, const IOOptions& options, std::vector<std::string>* names, IODebugContext* debug) override {
    if (!deferring_) return target()->GetChildren(path, options, names, debug);
    const std::lock_guard lock(mutex_);
    IOStatus listed = target()->GetChildren(path, options, names, debug);
    if (!listed.ok() && !(listed.IsNotFound() && held_.contains(path))) return listed;
    for (const auto& [file, content] : held_) {
      if (!file.starts_with(path + "/")) continue;
      const std::string name = file.substr(path.size() + 1);
      std::erase(*names, name);
      if (content) names->push_back(name);
    }
    return IOStatus::OK();
  }

 private:
  friend class DeferringEnv;
  using Step = std::function<IOStatus()>;
  using RealFile = std::shared_ptr<std::unique_ptr<rocksdb::FSWritableFile>>;  // empty until it is created on the drive
  struct Deferred {
    Step step;
    bool repeatable = true;
  };

  class Writer final : public rocksdb::FSWritableFile {
   public:
    Writer(DeferringFileSystem& files, std::string path, RealFile real)
        : files_(files), path_(std::move(path)), real_(std::move(real)) {}

    // A rejected append may have moved the file offset, so all later ones name their position.
    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
      auto status = files_.try_now(path_, [&] {
        return positioned_ ? (*real_)->PositionedAppend(data, size_, options, debug) : (*real_)->Append(data, options, debug);
      });
      if (!status) {
        positioned_ = true;
        status = files_.defer_append(path_, real_, size_, data);
      }
      if (status->ok()) size_ += data.size();
      return *status;
    }
    IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                    IODebugContext* debug) override {
      return Append(data, options, debug);
    }
    IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }  // POSIX files have no buffer
    IOStatus Sync(const IOOptions&, IODebugContext*) override {
      return files_.run_once([real = real_] { return (*real)->Sync({}, nullptr); });
    }
    IOStatus Close(const IOOptions&, IODebugContext*) override {
      return files_.run_once([real = real_] { return (*real)->Close({}, nullptr); });
    }
    bool IsSyncThreadSafe() const override { return true; }
    std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return size_; }

   private:
    DeferringFileSystem& files_;
    const std::string path_;
    const RealFile real_;
    std::uint64_t size_ = 0;
    bool positioned_ = false;
  };

  class Directory final : public rocksdb::FSDirectory {
   public:
    Directory(DeferringFileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
    IOStatus Fsync(const IOOptions&, IODebugContext*) override {
      return files_.run_once([drive = files_.target(), path = path_] {
        std::unique_ptr<rocksdb::FSDirectory> real;
        const IOStatus opened = drive->NewDirectory(path, {}, &real, nullptr);
        return opened.ok() ? real->Fsync({}, nullptr) : opened;
      });
    }
    IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }

   private:
    DeferringFileSystem& files_;
    const std::string path_;
  };

  bool covers(Path path) const {
    return path.starts_with(root_) && (path.size() == root_.size() || path[root_.size()] == '/' || path[root_.size()] == '.');
  }

  // nullopt: the change must be deferred. It takes no lock: changes that overlap in time do not depend on each other.
  std::optional<IOStatus> try_now(Path path, const Step& step) {
    if (!covers(path)) return step();
    if (deferring_) return std::nullopt;
    IOStatus status = step();
    if (!can_be_deferred(status)) return status;
    LOG(warn, "disk", "a database keeps its changes in memory until its drive takes writes", field("error", status.ToString()));
    return std::nullopt;
  }

  // `result` is what the path holds after the step.
  IOStatus change(Path path, HeldContent result, Step step) {
    if (auto status = try_now(path, step)) return *status;
    const std::lock_guard lock(mutex_);
    held_[path] = std::move(result);
    return defer({std::move(step)});
  }

  IOStatus run_once(Step step) {
    if (const std::lock_guard lock(mutex_); deferring_) return defer({std::move(step), false});
    return step();
  }

  IOStatus defer_append(Path path, const RealFile& real, std::uint64_t offset, const Slice& data) {
    const std::lock_guard lock(mutex_);
    if (bytes_ + data.size() > limit_) return IOStatus::NoSpace(path, "too many changes wait for the drive");
    if (IOStatus loaded = hold(path); !loaded.ok()) return loaded;
    const HeldContent content = held_[path];
    content->resize(offset);
    content->append(data.data(), data.size());
    bytes_ += data.size();
    return defer({[real, content, offset, size = data.size()] {
      return (*real)->PositionedAppend(Slice(content->data() + offset, size), offset, {}, nullptr);
    }});
  }

  // With the mutex, like the next.
  IOStatus defer(Deferred deferred) {
    queue_.push_back(std::move(deferred));
    deferring_ = true;
    ++deferrals_;
    return failure_;
  }

  IOStatus hold(Path path) {
    if (const auto held = held_.find(path); held != held_.end())
      return held->second ? IOStatus::OK() : IOStatus::PathNotFound(path);
    const auto content = std::make_shared<std::string>();
    IOStatus status = rocksdb::ReadFileToString(target(), path, content.get());
    if (status.ok()) held_[path] = content;
    return status;
  }

  // nullopt: the file is as the drive has it.
  std::optional<IOStatus> use_held(Path path, const std::function<void(const HeldContent&)>& use) {
    if (!deferring_) return std::nullopt;
    const std::lock_guard lock(mutex_);
    const auto held = held_.find(path);
    if (held == held_.end()) return std::nullopt;
    if (!held->second) return IOStatus::PathNotFound(path);
    use(held->second);
    return IOStatus::OK();
  }

  IOStatus write_back() {
    const std::lock_guard lock(mutex_);
    if (!failure_.ok()) return failure_;
    for (; !queue_.empty(); queue_.pop_front()) {
      IOStatus status = queue_.front().step();
      if (status.ok()) continue;
      if (queue_.front().repeatable && can_be_deferred(status)) return status;
      failure_ = IOStatus::IOError(status.ToString());
      return failure_;
    }
    held_.clear();
    bytes_ = 0;
    deferring_ = false;
    return IOStatus::OK();
  }

  const std::string root_;
  const std::uint64_t limit_;
  rocksdb::FileLock no_lock_;
  std::atomic<bool> deferring_{false};
  std::atomic<std::uint64_t> deferrals_{0};
  std::mutex mutex_;  // guards the rest
  std::deque<Deferred> queue_;
  std::map<std::string, HeldContent> held_;  // the whole of each file with deferred changes; nullptr: it is deleted
  std::uint64_t bytes_ = 0;
  IOStatus failure_;
};

DeferringEnv::DeferringEnv(rocksdb::Env& base, std::string path, std::uint64_t limit_bytes)
    : files_(std::make_shared<DeferringFileSystem>(base.GetFileSystem(), std::move(path), limit_bytes)),
      env_(rocksdb::NewCompositeEnv(files_)) {}

DeferringEnv::~DeferringEnv() = default;

rocksdb::Status DeferringEnv::write_back() { return files_->write_back(); }

bool DeferringEnv::is_deferring() const { return files_->deferring_; }

bool DeferringEnv::has_failed() const {
  const std::lock_guard lock(files_->mutex_);
  return !files_->failure_.ok();
}

std::uint64_t DeferringEnv::deferrals() const { return files_->deferrals_; }

}  // namespace gabion
