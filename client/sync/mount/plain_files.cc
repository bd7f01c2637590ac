#include "client/sync/mount/plain_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

namespace gabion::sync::mount {

Result<std::unique_ptr<Volume>> open_unmounted(const std::string& directory, Fetcher& fetcher, const Clock& clock, Rng& rng) {
  const VolumeOptions keeping{.directory = directory, .cache_bytes = UINT64_MAX, .spare_bytes = 0, .may_evict = false};
  ::unlink((directory + "/ballast").c_str());  // the drive may be full
  return Volume::open(keeping, {fetcher, [](const auto& task) { task(); }, clock, rng});
}

Result<> make_whole(Volume& volume, Volume::Lock& lock, const Row& row, const Waiter& waiter) {
  TRY_OK(volume.acquire(row, Volume::Use::read));
  Result<> whole = volume.verify(lock, row.inode, &waiter);
  if (whole) whole = volume.make_local(lock, row.inode, &waiter);
  volume.release(row.inode, Volume::Use::read);
  return whole;
}

// std::filesystem::copy_file reports a full drive as an I/O error.
Result<> copy_bytes(const std::filesystem::path& from, const FileHandle& target, std::uint64_t size) {
  const FileHandle source(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
  if (!source) return file_error(errno, "open the file");
  std::vector<std::byte> buffer;
  for (std::uint64_t offset = 0; offset < size; offset += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(MiB, size - offset));
    TRY_OK(read_exactly(source.get(), offset, buffer));
    TRY_OK(write_exactly(target.get(), offset, buffer));
  }
  return {};
}

void copy_attributes(const Row& row, const std::filesystem::path& to) {
  const timespec times[] = {timespec_of(row.atime_ns), timespec_of(row.mtime_ns)};
  ::utimensat(AT_FDCWD, to.c_str(), times, 0);
  ::chmod(to.c_str(), (row.mode & ACCESSPERMS) | (row.is_folder() ? S_IRWXU : 0));
}

}  // namespace gabion::sync::mount
