// From an on-demand folder to a plain one. Placeholders leave the merge base, so that the engine downloads them.
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "client/sync/mount/conversion_steps.h"
#include "client/sync/mount/on_demand.h"
#include "client/sync/mount/tracking_store.h"
#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/system.h"

namespace gabion::sync::mount {
namespace {

class PlainBuilder {
 public:
  PlainBuilder(const Conversion& folder, Store& store, Volume& volume)
      : folder_(folder), store_(store), volume_(volume), catalog_(volume.catalog()) {}

  Result<> run(const FolderTree& tree) {
    const std::optional<Row> root = catalog_.get(kRootInode);
    TRY_OK(catalog_.state());
    for (const Inode inode : catalog_.subtree(*root)) {
      const std::optional<Row> row = catalog_.get(inode);
      TRY_OK(catalog_.state());
      if (const Result<> added = add(*row); !added) {
        return Error(added.error().code, fmt::format("\"{}\": {}", catalog_.path_of(*row), added.error().message));
      }
    }
    TRY_OK(volume_.flush());
    TRY_OK(walk_folder(tree, std::string(kConvertedPath), [&](const std::string& path, const Entry& entry) -> Result<> {
      const std::optional<Row> row = catalog_.resolve(std::string_view(path).substr(kConvertedPath.size()));
      if (!row) return changed_meanwhile();
      successors_[row->inode].identity = entry.stamp.identity;
      return {};
    }));
    TRY_OK(sync_drive(folder_.path));
    hand_over(store_, successors_, volume_.stamp_of(*root).identity, tree.origin().identity);
    return {};
  }

 private:
  // Whether a download would give the placeholder as it is, where it is.
  bool is_unchanged(const Row& row) {
    return std::ranges::any_of(store_.with_inode(row.inode), [&](const ItemPtr& item) {
      return item->synced && item->local->stamp == volume_.stamp_of(row) && item->local->place == item->synced->place &&
             item->local->stamp.attributes == item->synced->local_attributes && row.backing == Backing::server;
    });
  }

  Result<> add(const Row& row) {
    if (folder_.is_cancelled()) return Error(Errc::cancelled, "It was interrupted.");
    if (row.is_half_saved()) return Error(Errc::invalid, "Its last save failed. Save it again, or delete it.");
    const std::string from = volume_.local_path(row.inode);
    const std::string to = fmt::format("{}/{}/{}", folder_.path, kConvertedPath, catalog_.path_of(row));
    Successor& successor = successors_[row.inode] = {volume_.stamp_of(row).identity, std::nullopt};
    if (row.is_folder()) return ::mkdir(to.c_str(), S_IRWXU) == 0 ? Result<>() : file_error(errno, "create the folder");
    if (!row.is_local && row.block_bytes < row.size && is_unchanged(row)) return {};
    if (const Result<> whole = make_whole(volume_, lock_, row, {.is_cancelled = folder_.is_cancelled}); !whole) {
      return whole.error().code == Errc::not_found ? Result<>() : whole;
    }
    if (is_stand_in(row.source.digest)) {
      successor.stand_in = row.source.digest;
      TRY(successor.digest, digest_of_file(from, row.size));
    }
    return ::link(from.c_str(), to.c_str()) == 0 ? Result<>() : copy_to_new_file(from, to, row.size);
  }

  const Conversion& folder_;
  Store& store_;
  Volume& volume_;
  Volume::Lock lock_ = volume_.lock();
  Catalog& catalog_;
  Successors successors_;
};

// Moves the entries of the built folder at `below` to their places. What the user has put there meanwhile gets another name.
Result<> move_converted(const Conversion& folder, const FolderTree& tree, const std::string& below) {
  const std::string source = std::string(kConvertedPath) + below, target = folder.path + below;
  if (!path_exists(join_path(folder.path, source))) return {};
  TRY(const std::vector<std::string> names, read_names(tree, source));
  for (const std::string& name : names) {
    const std::string from = fmt::format("{}/{}/{}", folder.path, source, name), to = join_path(target, name);
    std::string spare = to;
    for (int label = 2; path_exists(spare); ++label) spare = join_path(target, labelled_name(name, false, std::to_string(label)));
    const bool displaces = spare != to && below.empty();
    if (displaces && std::rename(to.c_str(), spare.c_str()) != 0) return errno_error(errno, "Cannot rename", to);
    if (std::rename(from.c_str(), (displaces ? to : spare).c_str()) != 0) return errno_error(errno, "Cannot rename", from);
  }
  if (::rmdir(join_path(folder.path, source).c_str()) != 0) return errno_error(errno, "Cannot delete", source);
  return {};
}

}  // namespace

Result<> prepare_plain(const Conversion& folder, Store& store, Volume& volume) {
  check_catalog_age(store, volume);
  TRY_OK(prepare_mount_point(folder.path));
  TRY_OK(create_marker(folder.path, folder.id));
  TRY(const FolderTree tree, FolderTree::open_root(folder.path, folder.id, real_system_calls()));
  return PlainBuilder(folder, store, volume).run(tree);
}

Result<> finish_plain(const Conversion& folder) {
  TRY(const FolderTree tree, FolderTree::open_root(folder.path, folder.id, real_system_calls()));
  if (path_exists(join_path(folder.path, kConvertedPath))) {
    // Only now, as this breaks the seals of the volume's own files.
    Catalog catalog(folder.directory + "/tree.db", 0);
    TRY_OK(walk_folder(tree, std::string(kConvertedPath), [&](const std::string& path, const Entry&) -> Result<> {
      const std::optional<Row> row = catalog.resolve(std::string_view(path).substr(kConvertedPath.size()));
      if (row) copy_attributes(*row, join_path(folder.path, path));
      return {};
    }));
  }
  TRY_OK(move_converted(folder, tree, fmt::format("/{}", kPrivateFolder)));
  TRY_OK(move_converted(folder, tree, ""));
  TRY_OK(sync_drive(folder.path));
  return delete_volume(folder.directory);
}

}  // namespace gabion::sync::mount
