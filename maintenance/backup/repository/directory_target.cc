#include <algorithm>
#include <mutex>
#include <set>

#include "common/async.h"
#include "common/disk/disk.h"
#include "maintenance/backup/repository/target.h"

namespace gabion::repository {
namespace {

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? std::string() : path.substr(0, slash);
}

class DirectoryTarget final : public Target {
 public:
  DirectoryTarget(std::shared_ptr<Disk> disk, Executor blocking) : disk_(std::move(disk)), blocking_(std::move(blocking)) {}

  task<Result<void>> put(std::string name, Bytes content) override {
    const auto work = [&] { return publish(name, content.view()); };
    co_return co_await offload(blocking_, work);
  }

  task<Result<Bytes>> get(std::string name, std::uint64_t offset, std::size_t length) override {
    const auto work = [&]() -> Result<Bytes> {
      TRY(const auto file, disk_->open(name, OpenMode::read));
      TRY(const std::uint64_t size, file->size());
      const Buffer buffer(std::min<std::uint64_t>(length, size - std::min(size, offset)));
      const auto read = file->read(offset, buffer.span(), ReadMode::wait);
      // A bad sector stays bad. As damage it costs one object, while any other error would end a whole restore each time.
      if (!read && is_medium_error(read.error())) return read.error().as(Errc::corrupt);
      TRY_OK(read);
      return Bytes(buffer).slice(0, *read);
    };
    co_return co_await offload(blocking_, work);
  }

  task<Result<std::vector<FileInfo>>> list(std::string folder, std::size_t limit) override {
    const auto work = [&] { return list_folder(folder, limit); };
    co_return co_await offload(blocking_, work);
  }

  task<Result<void>> remove(std::string name) override {
    const auto work = [&]() -> Result<void> {
      const auto removed = disk_->remove(name);
      if (!removed) return removed.error().code == Errc::not_found ? Result<void>() : removed;
      return disk_->sync_dir(parent_of(name));
    };
    co_return co_await offload(blocking_, work);
  }

  // A prune needs room for a catalogue, which is far below 1% of what it describes, and for a pack.
  task<std::optional<Room>> room() override {
    const auto space = co_await offload(blocking_, [this] { return disk_->space(); });
    if (!space || space->total_bytes == 0) co_return std::nullopt;
    const std::uint64_t total = space->total_bytes;
    co_return Room{space->available_bytes, std::clamp<std::uint64_t>(total / 100, std::min(total / 10, 128 * MiB), 16 * GiB)};
  }

  // A directory keeps no old versions.
  task<Result<void>> erase_deleted(std::string) override { co_return Result<void>(); }

 private:
  static bool is_medium_error(const Error& error) { return error.cause().error_number == EIO; }

  // A folder that exists may not be durable yet, so each one is synced once.
  Result<void> make_folder(const std::string& folder) {
    {
      const std::lock_guard lock(mutex_);
      if (folder.empty() || durable_folders_.contains(folder)) return {};
    }
    TRY_OK(make_folder(parent_of(folder)));
    TRY_OK(disk_->make_dir(folder));
    TRY_OK(disk_->sync_dir(parent_of(folder)));
    const std::lock_guard lock(mutex_);
    durable_folders_.insert(folder);
    return {};
  }

  Result<void> write_file(const std::string& path, ByteView content) {
    auto file = disk_->open(path, OpenMode::create);
    if (!file && file.error().code == Errc::already_exists) {
      TRY_OK(disk_->remove(path));
      file = disk_->open(path, OpenMode::create);
    }
    if (!file) return file.error();
    TRY_OK((*file)->write(0, content));
    return (*file)->sync();
  }

  Result<void> publish(const std::string& name, ByteView content) {
    const std::string temporary = name + ".tmp";
    auto done = make_folder(parent_of(name));
    if (done) done = write_file(temporary, content);
    if (done) done = disk_->rename(temporary, name);
    if (done) done = disk_->sync_dir(parent_of(name));
    if (done) return done;
    // It frees the space of a full disk. If this fails too, a prune deletes the file.
    (void)disk_->remove(temporary);
    const std::lock_guard lock(mutex_);
    durable_folders_.clear();
    return done.error().code == Errc::not_found ? done.error().as(Errc::unavailable) : done.error();
  }

  Result<std::vector<FileInfo>> list_folder(const std::string& folder, std::size_t limit) {
    std::vector<FileInfo> files;
    const auto names = disk_->list(folder);
    if (!names && names.error().code == Errc::not_found) return files;
    if (!names) return names.error();
    for (const std::string& name : *names) {
      if (files.size() == limit) break;
      files.push_back({name, 0});
      if (folder.find('/') == std::string::npos) continue;
      const auto file = disk_->open(std::string(folder).append("/").append(name), OpenMode::read);
      if (!file && file.error().code == Errc::not_found) {
        files.pop_back();
        continue;
      }
      if (!file) return file.error();
      TRY(files.back().size, (*file)->size());
    }
    return files;
  }

  const std::shared_ptr<Disk> disk_;
  const Executor blocking_;
  std::mutex mutex_;
  std::set<std::string> durable_folders_;  // guarded by mutex_
};

}  // namespace

std::shared_ptr<Target> directory_target(std::shared_ptr<Disk> disk, Executor blocking) {
  return std::make_shared<DirectoryTarget>(std::move(disk), std::move(blocking));
}

}  // namespace gabion::repository
