// What a removed on-demand folder leaves on this computer.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "client/sync/mount/fuse_mount.h"
#include "client/sync/mount/on_demand.h"
#include "client/sync/names.h"
#include "client/sync/platform/system.h"
#include "client/sync/remote/content_fetcher.h"

namespace gabion::sync::mount {
namespace {

namespace fs = std::filesystem;

// Returns the name that it has used. A hard link needs no space.
Result<fs::path> link_or_copy(const fs::path& from, const fs::path& wanted) {
  std::error_code error;
  fs::path to = wanted;
  for (int label = 2; path_exists(to); ++label) {
    if (fs::equivalent(from, to, error)) return to;
    to.replace_filename(labelled_name(wanted.filename().native(), false, std::to_string(label)));
  }
  fs::create_directories(to.parent_path(), error);
  if (!error && ::link(from.c_str(), to.c_str()) != 0 && !fs::copy_file(from, to, error)) ::unlink(to.c_str());
  if (error) return errno_error(error.value(), "Cannot write", to.native());
  return to;
}

}  // namespace

Result<std::uint64_t> export_local_files(const std::string& directory, const std::string& mount_point) {
  TRY_OK(clear_dead_mount(mount_point));
  const RealClock clock;
  SystemRng rng;
  remote::Traffic traffic(clock);
  remote::ContentFetcher offline("", traffic, clock);
  TRY(const auto volume, Volume::open({directory, UINT64_MAX}, {offline, [](const auto& task) { task(); }, clock, rng}));
  Volume::Lock lock = volume->lock();
  Catalog& catalog = volume->catalog();
  std::vector<std::pair<Inode, fs::path>> exported;
  const auto export_row = [&](const Row& row) -> Result<> {
    // The cache may have all blocks of a placeholder.
    const Waiter waiter;
    TRY_OK(volume->acquire(row, Volume::Use::read));
    const bool is_whole = volume->make_local(lock, row.inode, &waiter).has_value();
    volume->release(row.inode, Volume::Use::read);
    if (!is_whole) return {};
    TRY(fs::path path, link_or_copy(volume->local_path(row.inode), fs::path(mount_point) / catalog.path_of(row)));
    exported.emplace_back(row.inode, std::move(path));
    return {};
  };
  for (const Shelf shelf : {Shelf::unsynced, Shelf::pinned}) TRY_OK(catalog.for_shelf(shelf, export_row));
  if (exported.empty()) return 0;
  const FileHandle folder(::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || ::syncfs(folder.get()) != 0) return errno_error(errno, "Cannot write", mount_point);
  // Last, as this also changes the volume's own files.
  for (const auto& [inode, path] : exported) {
    const std::optional<Row> row = catalog.get(inode);
    if (!row) continue;
    const timespec times[] = {timespec_of(row->atime_ns), timespec_of(row->mtime_ns)};
    ::utimensat(AT_FDCWD, path.c_str(), times, 0);
    ::chmod(path.c_str(), row->mode & S_IRWXU);
  }
  return exported.size();
}

}  // namespace gabion::sync::mount
