// The one tree that the apps see. Its root is the user's home. Each other disk and share is *mounted* in the root under its
// title, with a label if something else has that name. A file or folder of the home always keeps its name.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "gateway/nextcloud/request.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::nextcloud {

using DiskPtr = std::shared_ptr<const objects::SyncDisk>;

struct Mount {
  // The names to try, in order. The first that the home lacks is the mount's.
  std::string name_at(std::size_t attempt) const;
  bool may_be_named(std::string_view name) const;

  DiskPtr disk;
  std::string stem, extension, label;
  bool has_namesake = false;  // its title is reserved, or is that of another mount, whatever the case
};

// As it was read at one moment.
struct UserTree {
  // Changes with each mount and anything in it.
  std::string root_tag(std::string_view home_tag) const;
  // For oc:data-fingerprint. Mounts that come and go do not change it, unless they alone have lost changes.
  std::string fingerprint() const;

  DiskPtr home;  // nullptr: the user has none, and the root has only mounts
  std::vector<Mount> mounts;
};
using TreePtr = std::shared_ptr<const UserTree>;

// What a path of the tree names, whether or not anything is there.
struct Place {
  Place() = default;

  DiskPtr disk;  // nullptr: it is in the root of a user without a home
  webdav::Location location;
  bool is_mount = false;  // it is the entry in the root for the disk or share
};

Place place_in(DiskPtr disk, std::string path);

// Remembers each caller's tree for some seconds, as reading it costs more than most requests do. It authorizes nothing.
// Thread-safe. All that it is given must outlive it, and references must outlive the tasks.
class UserTrees {
 public:
  UserTrees(const objects::Layer& layer, const iam::Directory& directory) : layer_(layer), directory_(directory) {}

  task<Outcome<TreePtr>> read(const objects::Call& call);
  task<Outcome<TreePtr>> recent(const objects::Call& call);
  task<Outcome<std::string>> name_of(const objects::Call& call, const UserTree& tree, const Mount& mount) const;
  // `path` is from tree_path(). A request that `creates` something in the root need not learn of a new mount first.
  task<Outcome<Place>> resolve(const objects::Call& call, std::string path, bool creates = false);
  // Opens the disk of a place in the request, unless a restore has closed it. `place.disk` is set.
  task<Outcome<>> open(Request& request, const Place& place) const;

 private:
  struct Recent {
    TimePoint until;
    TreePtr tree;
  };

  const objects::Layer& layer_;
  const iam::Directory& directory_;
  std::mutex mutex_;
  std::map<std::string, Recent> recent_;  // by access key; guarded by mutex_
};

}  // namespace gabion::gateway::nextcloud
