// From a plain folder to an on-demand one. The files enter the volume as unsent, and can be evicted only after the engine has
// hashed them. If the volume is on another drive, those that the server has become placeholders instead.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <ranges>

#include "client/sync/mount/confirmation.h"
#include "client/sync/mount/conversion_steps.h"
#include "client/sync/mount/fuse_library.h"
#include "client/sync/mount/on_demand.h"
#include "client/sync/mount/tracking_store.h"
#include "client/sync/names.h"
#include "client/sync/platform/linux/open_files.h"
#include "client/sync/remote/change_feed.h"

namespace gabion::sync::mount {
namespace {

// What only a plain folder needs of its private folder.
bool is_bookkeeping(const std::string& path) {
  constexpr std::string_view kOwn[] = {".gabion/folder-id/", ".gabion/downloads/", ".gabion/replaced/", ".gabion/probe/",
                                       ".gabion/withheld/"};
  return std::ranges::any_of(kOwn, [with_slash = path + '/'](std::string_view own) { return with_slash.starts_with(own); });
}

// A plain folder has not asked for them.
Result<> fetch_locators(const Conversion& folder, Store& store, const Clock& clock) {
  if (!folder.server) return folder.server.error();
  SystemRng rng;
  remote::Traffic traffic(clock);
  remote::Upstream upstream{*folder.server, traffic, clock};
  remote::ChangeFeed feed(upstream, folder.disk, rng, [] {}, true);
  for (std::string next; !folder.is_cancelled();) {
    TRY(const ListingPage page, feed.list(next));
    for (const RemoteNode& node : page.nodes) {
      const ItemPtr known = store.with_id(node.id);
      if (!known || !known->remote || known->remote->revision != node.revision) continue;
      auto item = std::make_shared<Item>(*known);
      item->remote->locator = node.locator;
      store.put(std::move(item));
    }
    next = page.next;
    if (next.empty()) return {};
  }
  return Error(Errc::cancelled, "It was interrupted.");
}

class VolumeBuilder {
 public:
  VolumeBuilder(const Conversion& folder, Store& store, Volume& volume, const FolderTree& tree)
      : folder_(folder), store_(store), volume_(volume), catalog_(volume.catalog()), tree_(tree) {}

  Result<> run() {
    TRY_OK(walk_folder(tree_, "", [this](const std::string& path, const Entry& entry) { return add(path, entry); }));
    if (has_placeholders_) {
      const Result<> confirmed = confirm_disk(folder_.server, folder_.disk, store_, volume_.clock());
      if (!confirmed) return Error(Errc::unavailable, confirmed.error().message + " First run: gabion-sync run --once");
    }
    TRY_OK(sync_drive(folder_.directory));
    TRY_OK(volume_.flush());
    hand_over(store_, successors_, tree_.origin().identity, {kRootInode, catalog_.identity()});
    store_.set(Setting::volume_flushes, std::to_string(catalog_.flushes()));
    return {};
  }

 private:
  Result<> add(const std::string& path, const Entry& entry) {
    if (folder_.is_cancelled()) return Error(Errc::cancelled, "It was interrupted.");
    if (is_bookkeeping(path)) return {};
    if (entry.kind == Kind::other) {
      return Error(Errc::invalid, "An on-demand folder holds no links, special files or other drives. Move it elsewhere.");
    }
    TRY(const FileHandle opened, tree_.open(path, O_RDONLY));
    struct stat status{};
    if (::fstat(opened.get(), &status) != 0) return file_error(errno, "open the file");
    Row row = volume_.new_row(status.st_mode);
    if (!row.is_folder()) {
      if (tree_.has_writer(opened)) return being_written();
      FolderTree::end_lease(opened);
      row.size = entry.stamp.size;
      row.mtime_ns = entry.stamp.attributes.mtime_ns;
      // The volume changes the times of its files, which must not show elsewhere.
      TRY_OK(take_bytes(path, entry, !entry.has_other_links && status.st_uid == ::geteuid(), row));
    }
    const std::optional<Row> parent = catalog_.resolve(parent_path(path));
    TRY_OK(catalog_.state());
    volume_.link(row, parent->inode, entry.name);
    successors_[entry.stamp.identity.inode] = {entry.stamp.identity, volume_.stamp_of(row).identity};
    return {};
  }

  Result<> take_bytes(const std::string& path, const Entry& entry, bool may_link, Row& row) {
    const std::string from = join_path(folder_.path, path), to = volume_.local_path(row.inode);
    row.is_local = may_link && ::link(from.c_str(), to.c_str()) == 0;
    if (row.is_local) return {};
    for (const ItemPtr& item : store_.with_inode(entry.stamp.identity.inode)) {
      const bool is_synced = item->remote && item->local->stamp == entry.stamp && item->local->digest == item->remote->digest;
      if (!is_synced || item->local->digest.empty() || item->remote->locator.empty() || entry.has_other_links) continue;
      const Remote& remote = *item->remote;
      row.set_source({item->id, remote.content, remote.locator, remote.place.name, remote.digest});
      row.backing = Backing::server;
      has_placeholders_ = true;
      return {};
    }
    row.is_local = true;
    return copy_to_new_file(from, to, row.size);
  }

  const Conversion& folder_;
  Store& store_;
  Volume& volume_;
  const Volume::Lock lock_ = volume_.lock();
  Catalog& catalog_;
  const FolderTree& tree_;
  Successors successors_;
  bool has_placeholders_ = false;
};

}  // namespace

Result<> prepare_on_demand(const Conversion& folder, Store& store, Volume& volume) {
  TRY_OK(libfuse().file.check("libfuse3", "files on demand need the package fuse3"));
  TRY_OK(check_fuse_device());
  TRY_OK(fetch_locators(folder, store, volume.clock()));
  TRY(const FolderTree tree, FolderTree::open_root(folder.path, folder.id, real_system_calls()));
  return VolumeBuilder(folder, store, volume, tree).run();
}

// What has been added or changed since stays, and keeps the folder from being mounted.
Result<> finish_on_demand(const Conversion& folder, Volume& volume) {
  TRY(const FolderTree tree, FolderTree::open_root(folder.path, folder.id, real_system_calls()));
  const Volume::Lock lock = volume.lock();
  std::vector<std::string> folders;
  TRY_OK(walk_folder(tree, "", [&](const std::string& path, const Entry& entry) -> Result<> {
    const std::optional<Row> row = volume.catalog().resolve(path);
    const std::string plain = join_path(folder.path, path);
    if (!row || entry.kind == Kind::other) return volume.catalog().state();
    if (entry.kind == Kind::folder) {
      ::chmod(folders.emplace_back(plain).c_str(), S_IRWXU);
      return {};
    }
    if (row->size != entry.stamp.size || row->mtime_ns != entry.stamp.attributes.mtime_ns) return {};
    ::chmod(volume.local_path(row->inode).c_str(), S_IRUSR | S_IWUSR);
    return ::unlink(plain.c_str()) == 0 ? Result<>() : file_error(errno, "move the file");
  }));
  for (const std::string& path : std::views::reverse(folders)) ::rmdir(path.c_str());
  return {};
}

}  // namespace gabion::sync::mount
