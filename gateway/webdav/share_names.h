// ShareNames gives a user's list of disks names for people: "TITLE (NAME)" for a disk, and "TITLE (OWNER, LABEL)" for a share. No
// disk can have such a name, and the fixed names work as well. Thread-safe. All that it is given must outlive it.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "gateway/objects/layer.h"
#include "gateway/webdav/location.h"

namespace gabion::gateway::iam {
class Directory;
class TenantView;
}  // namespace gabion::gateway::iam

namespace gabion::gateway::webdav {

// At most `most` bytes of whole characters, which Windows accepts in a name.
std::string name_part(std::string_view text, std::size_t most);
// "OWNER, LABEL", which never passes to another share. `tenant` may be nullptr.
std::string share_label(const iam::TenantView* tenant, const objects::VisibleDisk& share);

class ShareNames {
 public:
  ShareNames(const objects::Layer& layer, const iam::Directory& directory) : layer_(layer), directory_(directory) {}

  // The name to list for each of the caller's disks.
  std::vector<std::string> assign(const objects::Call& call, const std::vector<objects::VisibleDisk>& disks);
  // Replaces a listed name with the fixed one. Any other name stays. It authorizes nothing.
  task<Outcome<Location>> resolve(const objects::Call& call, Location location);

 private:
  // Listing the disks for each request would cost more than most requests do.
  struct Recent {
    TimePoint until;
    std::map<std::string, Location> shares;  // by the listed name in lower case
  };

  bool resolve_recent(const objects::Call& call, Location& location);

  const objects::Layer& layer_;
  const iam::Directory& directory_;
  std::mutex mutex_;
  std::map<std::string, Recent> recent_;  // by access key; guarded by mutex_
};

}  // namespace gabion::gateway::webdav
