// The ways in which a person reaches the disk. All paths are those of the whole disk, as this person sees it.
#pragma once

#include "tests/sim/sync/sim_client.h"
#include "tests/sim/sync_mount/mount_client.h"
#include "tests/sim/sync_people/expectations.h"

namespace gabion::sync::sim {

// A change returns false if the person is told that it has failed.
class Desk {
 public:
  virtual ~Desk() = default;
  virtual Picture view() = 0;
  // A new file or folder, or an edit.
  virtual bool write(const std::string& path, Kind kind, Token token) = 0;
  virtual bool move(const std::string& from, const std::string& to) = 0;
  virtual bool remove(const std::string& path) = 0;
};

// A synced folder of the disk's folder `top`, or the server itself.
class FolderDesk : public Desk {
 public:
  explicit FolderDesk(Replica& side, std::string top = {}) : side_(side), top_(std::move(top)) {}

  Picture view() override {
    Picture picture;
    if (!top_.empty()) picture.emplace(top_, Leaf{Kind::folder, 0, false});
    for (const auto& [path, leaf] : side_.nodes.picture()) picture.emplace(join_path(top_, path), leaf);
    return picture;
  }
  bool write(const std::string& path, Kind kind, Token token) override {
    const Number file = find(path), folder = find(folder_of(path));
    if (folder == kNone || (view().contains(path) && !may_change(file))) return false;
    if (file == kNone) side_.create(folder, name_of(path), kind, token);
    if (file != kNone) side_.write(file, token, token % 2 == 0 ? Replica::How::in_place : Replica::How::by_rename);
    return true;
  }
  bool move(const std::string& from, const std::string& to) override {
    if (!may_change(find(from)) || find(folder_of(to)) == kNone) return false;
    side_.move(find(from), find(folder_of(to)), name_of(to));
    return true;
  }
  bool remove(const std::string& path) override { return remove_tree(find(path)); }

 protected:
  virtual Number find(const std::string& path) {
    const Node* const node = side_.nodes.resolve(top_.empty() ? path : path.substr(std::min(path.size(), top_.size() + 1)));
    return node != nullptr ? node->number : kNone;
  }
  virtual bool may_change(Number number) { return number != kNone; }

 private:
  bool remove_tree(Number number) {
    if (!may_change(number)) return false;
    for (const Node& child : std::vector(side_.nodes.all)) {
      if (child.parent == number) remove_tree(child.number);
    }
    if (!side_.nodes.has_children(number)) side_.remove(number);
    return true;
  }

  Replica& side_;
  const std::string top_;
};

// S3 and WebDAV, which go by the present paths.
class ProtocolDesk final : public FolderDesk {
 public:
  explicit ProtocolDesk(SimServer& server) : FolderDesk(server), server_(server) {}

 private:
  bool may_change(Number number) override { return number != kNone && !server_.holds_lock(number); }

  SimServer& server_;
};

// A page that was loaded some time ago, and sends ids and its cursor.
class BrowserDesk final : public FolderDesk {
 public:
  explicit BrowserDesk(SimServer& server) : FolderDesk(server), server_(server) {}

  void reload() {
    page_ = server_.nodes;
    cursor_ = server_.head();
  }
  Picture view() override { return page_.picture(); }
  // A move takes what is in the folder by now, which the next page shows.
  bool move(const std::string& from, const std::string& to) override {
    return view() == server_.nodes.picture() && FolderDesk::move(from, to);
  }

 private:
  Number find(const std::string& path) override {
    const Node* const node = page_.resolve(path);
    return node != nullptr && server_.nodes.find(node->number) != nullptr ? node->number : kNone;
  }
  bool may_change(Number number) override {
    return number != kNone && !server_.holds_lock(number) && server_.was_seen(number, cursor_);
  }

  SimServer& server_;
  Nodes page_;
  std::string cursor_;
};

class MountDesk final : public Desk {
 public:
  explicit MountDesk(MountClient& client) : client_(client) {}

  Picture view() override {
    Picture picture;
    for (const auto& [path, row] : rows()) {
      if (path.empty() || path.starts_with(kPrivateFolder)) continue;
      picture.emplace(path,
                      row.is_folder() ? Leaf{Kind::folder, 0, false} : Leaf{Kind::file, static_cast<Token>(row.size), false});
    }
    return picture;
  }
  bool write(const std::string& path, Kind kind, Token token) override {
    constexpr auto kWrite = mount::Volume::Use::write;
    if (kind == Kind::folder) return user().create(name_at(path), S_IFDIR | 0755).has_value();
    const bool is_open = rows().contains(path) ? user().open(rows().at(path).inode, kWrite).has_value()
                                               : user().create(name_at(path), S_IFREG | 0644).has_value();
    require(is_open, "a file of the mount opens");
    const mount::Inode inode = rows().at(path).inode;
    const bool is_written = user().write(inode, 0, as_bytes(bytes_of(token)), &waiter_).has_value();
    user().close(inode, kWrite);
    return is_written;
  }
  bool move(const std::string& from, const std::string& to) override {
    return user().rename(name_at(from), name_at(to), true).has_value();
  }
  bool remove(const std::string& top) override {
    const Picture picture = view();
    return std::all_of(picture.rbegin(), picture.rend(), [&](const auto& each) {
      return !is_at_or_below(each.first, top) || user().remove(name_at(each.first), each.second.kind).has_value();
    });
  }

 private:
  mount::FileSystem& user() { return client_.process().user; }
  mount::FileSystem::Name name_at(const std::string& path) { return {rows().at(folder_of(path)).inode, name_of(path)}; }
  std::map<std::string, mount::Row> rows() {
    mount::Catalog& catalog = client_.process().volume->catalog();
    std::map<std::string, mount::Row> all;
    for (const mount::Inode inode : catalog.subtree(*catalog.get(mount::kRootInode))) {
      all.emplace(catalog.path_of(*catalog.get(inode)), *catalog.get(inode));
    }
    return all;
  }

  MountClient& client_;
  const mount::Waiter waiter_ = {};
};

}  // namespace gabion::sync::sim
