// Opening a volume. Its catalog and its files may disagree, after a crash or because some of them were lost or put back.
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <tuple>

#include "client/sync/mount/volume.h"
#include "client/sync/names.h"
#include "client/sync/platform/system.h"
#include "client/sync/state/database.h"
#include "common/text.h"

namespace gabion::sync::mount {
namespace {

std::int64_t random_identity(Rng& rng) {
  std::int64_t identity = 0;
  rng.fill(std::as_writable_bytes(std::span(&identity, 1)));
  return identity;
}

Result<std::vector<Inode>> inodes_in(const std::string& directory) {
  std::vector<Inode> inodes;
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error), end; !error && each != end; each.increment(error)) {
    const auto number = parse_u64(each->path().filename().native());
    if (number && *number < INT64_MAX / 2) inodes.push_back(static_cast<Inode>(*number));
  }
  if (error) return errno_error(error.value(), "Cannot read", directory);
  std::ranges::sort(inodes);
  return inodes;
}

bool has_seal(const struct stat& file) { return file.st_mtim.tv_sec < kSealSecondsMax && file.st_mtim.tv_nsec == 0; }

}  // namespace

Volume::Volume(VolumeOptions options, Services services) : options_(std::move(options)), services_(std::move(services)) {}

Volume::~Volume() {
  if (!catalog_ || catalog_->state() || catalog_->state().error().code != Errc::corrupt) return;
  catalog_.reset();
  std::ignore = set_database_aside(catalog_path());  // otherwise the next start finds the damage again
}

Result<std::unique_ptr<Volume>> Volume::open(const VolumeOptions& options, const Services& services) {
  for (bool is_first = true;; is_first = false) {
    std::unique_ptr<Volume> volume(new Volume(options, services));
    const Result<> recovered = volume->recover();
    if (recovered) return volume;
    if (recovered.error().code != Errc::corrupt || !is_first) return recovered.error();
  }
}

void Volume::renew_identity() { catalog_->set_identity(random_identity(services_.rng)); }

void Volume::require_flushes(std::int64_t flushes) {
  if (std::exchange(flushes_at_start_, std::nullopt).value_or(flushes) < flushes) renew_identity();
}

Result<> Volume::recover() {
  std::error_code ignored;
  std::filesystem::remove_all(directory() + "/downloads", ignored);
  for (const char* name : {"", "/files", "/blocks", "/sums", "/downloads"}) TRY_OK(make_private_directory(directory() + name));
  for (const char* name : {"/..", "", "/files", "/blocks"}) changed_directories_.insert(directory() + name);
  files_ = FileHandle(::open((directory() + "/files").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  signals_ = FileHandle(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!files_ || !signals_) return errno_error(errno, "Cannot open", directory());
  if (is_drive_full()) ::unlink(ballast_path().c_str());
  catalog_.emplace(catalog_path(), random_identity(services_.rng));
  flushes_at_start_ = catalog_->flushes();
  TRY(const std::vector<Inode> files, inodes_in(directory() + "/files"));
  if (!files.empty()) catalog_->skip_inode(files.back());
  if (!catalog_->get(kRootInode)) {
    Row root = new_row(S_IFDIR | 0755);
    root.inode = root.parent = kRootInode;
    catalog_->put(root);
  }
  for (const Shelf shelf : {Shelf::cached, Shelf::pinned, Shelf::unsynced}) {
    TRY_OK(catalog_->for_shelf(shelf, [&](Row row) { return recover_row(std::move(row)); }));
  }
  TRY(const std::vector<Inode> cached, inodes_in(directory() + "/blocks"));
  for (const Inode inode : cached) {
    std::optional<Row> row = catalog_->get(inode);
    TRY_OK(catalog_->state());
    if (row && !row->is_local && !row->is_folder()) {
      row->block_bytes = measure_blocks(inode);
      catalog_->put(*row);
    } else {
      ::unlink(blocks_path(inode).c_str());
    }
  }
  for (const Inode inode : files) TRY_OK(recover_stray_file(inode));
  TRY(const std::vector<Inode> summed, inodes_in(directory() + "/sums"));
  for (const Inode inode : summed) {
    if (const auto row = catalog_->get(inode); !row || !row->is_local) ::unlink(sums_path(inode).c_str());
  }
  return catalog_->commit();
}

Result<> Volume::recover_row(Row row) {
  struct stat file{};
  const bool exists = row.is_local && ::stat(local_path(row.inode).c_str(), &file) == 0;
  if (row.is_local && !exists && errno != ENOENT) return errno_error(errno, "Cannot read", local_path(row.inode));
  const auto size = static_cast<std::uint64_t>(file.st_size);
  if (row.has_source()) {
    row.is_local = exists && size == row.size && has_seal(file) && file.st_mtim.tv_sec == row.seal % kSealSecondsMax;
    if (!row.is_local) row.block_bytes = measure_blocks(row.inode);
  } else if (exists) {
    // Its last writes may not have reached the catalog.
    if (nanoseconds_of(file.st_mtim) > row.ctime_ns) row.mtime_ns = nanoseconds_of(file.st_mtim);
    if (row.backing == Backing::rewriting) row.backing = Backing::incomplete;
    row.size = size;
    row.ctime_ns = now_ns();
  } else {
    // The user has not deleted it. An empty file records its name.
    renew_identity();
    Row record = new_row(row.mode);
    TRY_OK(adopt(record));
    set_aside(record, join_path(kLostFolder, catalog_->path_of(row)));
    catalog_->erase(row.inode);
    return {};
  }
  catalog_->put(row);
  return {};
}

Result<> Volume::recover_stray_file(Inode inode) {
  const std::optional<Row> known = catalog_->get(inode);
  TRY_OK(catalog_->state());
  if (known && known->is_local) return {};
  const std::string path = local_path(inode);
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return errno_error(errno, "Cannot read", path);
  if (file.st_size == 0 || has_seal(file)) {
    ::unlink(path.c_str());
    return {};
  }
  std::string name(kNameBytesMax, '\0');
  name.resize(std::max<ssize_t>(::getxattr(path.c_str(), kNameAttribute, name.data(), name.size()), 0));
  Row row = new_row(S_IFREG | S_IRUSR | S_IWUSR);
  row.size = static_cast<std::uint64_t>(file.st_size);
  row.mtime_ns = nanoseconds_of(file.st_mtim);
  TRY_OK(adopt(row, path));
  set_aside(row, join_path(kRecoveredFolder, is_valid_name(name) ? name : std::to_string(inode)));
  return {};
}

}  // namespace gabion::sync::mount
