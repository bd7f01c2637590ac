#include "common/disk/watched_disk.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace gabion {
namespace {

Error retired_drive() { return {Errc::unavailable, "the drive is no longer in use"}; }

}  // namespace

bool is_write_rejection(int error_number) {
  return error_number == EROFS || error_number == EPERM || error_number == EACCES || error_number == EIO;
}

WatchedDisk::WatchedDisk(Disk& disk, Clock& clock, const std::optional<Error>& rejection)
    : disk_(disk),
      clock_(clock),
      rejection_(rejection.value_or(Error())),
      read_only_(rejection.has_value()),
      was_writable_(!read_only_) {}

Duration WatchedDisk::note_duration(TimePoint began) {
  const Duration took = clock_.now() - began;
  if (took >= kSlowCall) suspect_ = true;
  return took;
}

template <class Call>
auto WatchedDisk::run_change(Call call) -> decltype(call()) {
  if (retired_) return retired_drive();
  if (read_only_) return rejection().as(Errc::exhausted);
  const TimePoint began = clock_.now();
  auto result = call();
  note_duration(began);
  if (result || !is_write_rejection(result.error().cause().error_number)) return result;
  const std::lock_guard lock(mutex_);
  rejection_ = result.error();
  read_only_ = true;
  return result.error().as(Errc::exhausted);
}

template <class Call>
Result<void> WatchedDisk::run_sync(Call call) {
  const TimePoint began = clock_.now();
  Result<void> synced = call();
  sync_latency_ = note_duration(began);
  // ext4 rejects syncs after it has turned read-only. That loses nothing if this process has never written to it.
  if (synced || (!was_writable_ && is_write_rejection(synced.error().cause().error_number))) return {};
  if (synced.error().code != Errc::not_found) failed_sync_ = true;
  return synced;
}

template <class Call>
Result<std::size_t> WatchedDisk::run_read(Call call) {
  const TimePoint began = clock_.now();
  auto got = call();
  note_duration(began);
  if (got) {
    bytes_ += *got;
  } else {
    suspect_ = true;
  }
  return got;
}

class WatchedDisk::WatchedFile final : public File {
 public:
  WatchedFile(WatchedDisk& disk, std::unique_ptr<File> file) : disk_(disk), file_(std::move(file)) {}

  Result<std::size_t> read(std::uint64_t offset, MutableBytes into, ReadMode mode) override {
    if (mode == ReadMode::cached_only) return file_->read(offset, into, mode);
    return disk_.run_read([&] { return file_->read(offset, into, mode); });
  }
  Result<std::size_t> read_direct(std::uint64_t offset, MutableBytes into) override {
    return disk_.run_read([&] { return file_->read_direct(offset, into); });
  }
  Result<void> write(std::uint64_t offset, std::span<const ByteView> pieces) override {
    count(pieces);
    return disk_.run_change([&] { return file_->write(offset, pieces); });
  }
  Result<void> write_direct(std::uint64_t offset, std::span<const ByteView> pieces) override {
    count(pieces);
    return disk_.run_change([&] { return file_->write_direct(offset, pieces); });
  }
  Result<void> sync() override {
    return disk_.run_sync([&] { return file_->sync(); });
  }
  Result<std::uint64_t> size() override { return file_->size(); }
  Result<void> truncate(std::uint64_t size) override {
    return disk_.run_change([&] { return file_->truncate(size); });
  }
  Result<bool> reserve(std::uint64_t bytes) override {
    return disk_.run_change([&] { return file_->reserve(bytes); });
  }
  Result<bool> prefill(std::uint64_t offset, std::size_t bytes) override {
    return disk_.run_change([&] { return file_->prefill(offset, bytes); });
  }
  Result<bool> punch(std::uint64_t offset, std::uint64_t bytes) override {
    return disk_.run_change([&] { return file_->punch(offset, bytes); });
  }
  std::uint64_t allocated() override { return file_->allocated(); }
  bool is_shared() override { return file_->is_shared(); }
  Result<void> forget_cached() override { return file_->forget_cached(); }
  std::unique_ptr<DeviceLine::Place> wait_for_device() override { return file_->wait_for_device(); }

 private:
  void count(std::span<const ByteView> pieces) {
    std::uint64_t bytes = 0;
    for (const ByteView piece : pieces) bytes += piece.size();
    disk_.bytes_ += bytes;
  }

  WatchedDisk& disk_;
  const std::unique_ptr<File> file_;
};

Result<std::unique_ptr<File>> WatchedDisk::open(const std::string& path, OpenMode mode) {
  if (retired_) return retired_drive();
  const auto call = [&] { return disk_.open(path, mode); };
  TRY(auto file, mode == OpenMode::read ? call() : run_change(call));
  return std::unique_ptr<File>(std::make_unique<WatchedFile>(*this, std::move(file)));
}

Result<void> WatchedDisk::make_dir(const std::string& path) {
  return run_change([&] { return disk_.make_dir(path); });
}

Result<void> WatchedDisk::rename(const std::string& from, const std::string& to) {
  return run_change([&] { return disk_.rename(from, to); });
}

Result<void> WatchedDisk::remove(const std::string& path) {
  return run_change([&] { return disk_.remove(path); });
}

Result<void> WatchedDisk::sync_dir(const std::string& path) {
  return run_sync([&] { return disk_.sync_dir(path); });
}

Result<DiskSpace> WatchedDisk::space() {
  TRY(DiskSpace space, disk_.space());
  if (read_only_) space.available_bytes = 0;
  return space;
}

Sickness WatchedDisk::sickness() const {
  if (down_) return Sickness::down;
  if (read_only_) return Sickness::read_only;
  return slow_ ? Sickness::slow : Sickness::none;
}

Error WatchedDisk::rejection() const {
  const std::lock_guard lock(mutex_);
  return rejection_;
}

void WatchedDisk::set_writable() {
  was_writable_ = true;
  read_only_ = false;
}

}  // namespace gabion
