// What a removed on-demand folder leaves on this computer.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <tuple>

#include "client/sync/filter.h"
#include "client/sync/mount/confirmation.h"
#include "client/sync/mount/fuse_mount.h"
#include "client/sync/mount/on_demand.h"
#include "client/sync/mount/plain_files.h"
#include "client/sync/names.h"
#include "client/sync/platform/system.h"
#include "client/sync/remote/content_fetcher.h"
#include "client/sync/state/database.h"

namespace gabion::sync::mount {
namespace {

namespace fs = std::filesystem;

class Exporter {
 public:
  Exporter(Volume& volume, fs::path top) : volume_(volume), catalog_(volume.catalog()), top_(std::move(top)) {}

  Result<> run(const fs::path& directory, Exported& out) {
    const std::optional<Row> root = catalog_.get(kRootInode);
    if (!root) return catalog_.state();
    const auto is_kept = [&](const std::optional<Row>& row) {
      if (!row || row->is_folder()) return false;
      return !out.confirmation || !row->has_source() || row->backing != Backing::server || row->shelf() == Shelf::pinned;
    };
    // The cache may have all blocks of a placeholder. A damaged file gets a new row, which is kept too.
    for (const Inode inode : catalog_.subtree(*root)) {
      const std::optional<Row> row = catalog_.get(inode);
      if (is_kept(row) && (row->is_local || row->block_bytes != 0)) std::ignore = make_whole(volume_, lock_, *row, {});
    }
    std::string missing;
    for (const Inode inode : catalog_.subtree(*root)) {
      const std::optional<Row> row = catalog_.get(inode);
      if (!is_kept(row)) continue;
      if (row->is_local) {
        TRY_OK(link_or_copy(*row));
        out.unsent += row->has_source() ? 0 : 1;
      } else {
        ++out.missing;
        missing += catalog_.path_of(*row) + "\n";
      }
    }
    TRY_OK(catalog_.state());
    out.kept = files_.size();
    if (!missing.empty()) {
      out.missing_list = lists_.emplace_back(top_ / kPrivateFolder / "missing.txt");
      TRY_OK(make_folder(top_ / kPrivateFolder));
      TRY_OK(replace_whole_file(out.missing_list, missing));
    }
    if (files_.empty()) return {};
    TRY_OK(keep_withheld(directory / "withheld"));
    const FileHandle folder(::open(top_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder || ::syncfs(folder.get()) != 0) return errno_error(errno, "Cannot write", top_.native());
    set_attributes();
    return {};
  }

  // The folder can only be mounted again if it is empty.
  void undo() const {
    for (const auto& [inode, path] : files_) ::unlink(path.c_str());
    for (const fs::path& path : lists_) ::unlink(path.c_str());
    for (const fs::path& path : folders_) {
      if (path != top_) ::rmdir(path.c_str());
    }
  }

 private:
  Result<> make_folder(const fs::path& path) {
    folders_.insert(top_);
    for (fs::path above = path; folders_.insert(above).second;) above = above.parent_path();
    std::error_code error;
    fs::create_directories(path, error);
    if (error) return errno_error(error.value(), "Cannot create", path.native());
    return {};
  }

  // Without this list, adding the folder again would upload what is withheld.
  Result<> keep_withheld(const fs::path& list) {
    const Result<std::string> text = read_whole_file(list, kWithheldBytesMax, list.native());
    if (!text && text.error().code != Errc::not_found) return text.error();
    if (!text || text->empty()) return {};
    TRY_OK(make_folder(top_ / kPrivateFolder));
    return replace_whole_file(lists_.emplace_back(top_ / kPrivateFolder / list.filename()), *text);
  }

  // A hard link needs no space.
  Result<> link_or_copy(const Row& row) {
    const fs::path from = volume_.local_path(row.inode);
    fs::path to = top_ / catalog_.path_of(row);
    if (row.is_half_saved()) to.replace_filename(labelled_name(row.name, false, "incomplete"));
    TRY_OK(make_folder(to.parent_path()));
    std::error_code ignored;
    for (int label = 2; path_exists(to) && !fs::equivalent(from, to, ignored); ++label) {
      to.replace_filename(labelled_name(row.name, false, std::to_string(label)));
    }
    if (fs::equivalent(from, to, ignored) || ::link(from.c_str(), to.c_str()) == 0) {
      files_.emplace_back(row.inode, to);
      return {};
    }
    const FileHandle target(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!target) return errno_error(errno, "Cannot write", to.native());
    files_.emplace_back(row.inode, to);
    const Result<> copied = copy_bytes(from, target, row.size);
    if (!copied) return Error(copied.error().code, to.native() + ": " + copied.error().message);
    return {};
  }

  // Last, as this also changes the volume's own files. A private folder is closed before its files become readable.
  void set_attributes() {
    for (const fs::path& path : folders_) {
      const std::optional<Row> row = catalog_.resolve(path == top_ ? "" : path.lexically_relative(top_).native());
      std::error_code ignored;
      if (row) fs::permissions(path, static_cast<fs::perms>(~row->mode & (S_IRWXG | S_IRWXO)), fs::perm_options::remove, ignored);
    }
    for (const auto& [inode, path] : files_) {
      const std::optional<Row> row = catalog_.get(inode);
      if (row) copy_attributes(*row, path);
    }
  }

  Volume& volume_;
  Volume::Lock lock_ = volume_.lock();
  Catalog& catalog_;
  const fs::path top_;
  std::vector<std::pair<Inode, fs::path>> files_;
  std::vector<fs::path> lists_;
  std::set<fs::path, std::greater<>> folders_;  // children first
};

}  // namespace

Result<Exported> export_local_files(const OnDemand::Options& options, const Result<remote::Server>& server) {
  TRY_OK(clear_dead_mount(options.mount_point));
  const RealClock clock;
  SystemRng rng;
  remote::Traffic traffic(clock);
  remote::ContentFetcher offline("", traffic, clock);
  TRY(const auto volume, open_unmounted(options.directory, offline, clock, rng));
  const auto store = open_database(options.directory + "/state.db");
  Exported exported;
  exported.confirmation = store ? confirm_disk(server, options.disk, **store, clock) : Result<>(store.error());
  Exporter exporter(*volume, options.mount_point);
  const Result<> done = exporter.run(options.directory, exported);
  if (done) return exported;
  exporter.undo();
  return done.error();
}

}  // namespace gabion::sync::mount
