// SyncView reads disks for clients that have no change feed. They compare the tags of folders, and take what a listing lacks for
// deleted. Thread-safe. References must outlive the tasks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/objects/layer.h"

namespace gabion::gateway::objects {

// A live file or folder, with what the caller may do to it.
struct SyncEntry {
  SyncEntry() = default;

  Entry entry;
  // Of a file: its ETag. Of a folder: it changes with anything below, and with the caller's rights.
  std::string tag;
  bool may_read = false, may_write = false, may_delete = false;  // to write a folder is to create something in it
};

struct SyncDisk : VisibleDisk {
  SyncDisk() = default;

  SyncEntry top;           // its root, or the file that is shared
  bool is_closed = false;  // a restore is changing it
  // These change when the server has lost changes that a client may have seen, but not when somebody has undone them.
  std::string history;      // it is also another for each disk
  WallMicros restored = 0;  // when a restore with lost changes began; 0: never
  std::string skipped;      // greater after each loss of the end of its group's log; empty: none
};

class SyncView {
 public:
  explicit SyncView(const Layer& layer) : backend_(*layer.backend_) {}

  // As Disks::sign_in(), without the homes of others unless the caller is a member. It fails if the caller may not list
  // its own home, or while a restore may hide a share or has yet to tell what was lost.
  task<Outcome<std::vector<SyncDisk>>> disks(Call& call) const;
  // Whether the root of the caller's own home has a file or folder of this name.
  task<Outcome<bool>> home_has(const Call& call, const SyncDisk& home, std::string name) const;
  // The live file or folder of that disk whose id begins with these bytes, as a path. It authorizes nothing.
  task<Outcome<std::optional<std::string>>> path_by_id(const Call& call, const SyncDisk& disk, std::string id_start) const;

  // --- Of Call::bucket. ---

  // Visits what is at the path, and `with_children` then all that is in it. A tag is never newer than what follows it. Fails with
  // kChangedMeanwhile if a rename may have hidden a child; `more` tells that this can still happen.
  using Visitor = std::function<task<Outcome<>>(const std::vector<SyncEntry>& entries, bool more)>;
  task<Outcome<>> list(const Call& call, const std::string& path, bool with_children, const Visitor& visit) const;
  // For an entry from Trees. A folder then has a tag that list() never gives.
  SyncEntry describe(const Call& call, Entry entry) const;

 private:
  const Backend& backend_;
};

}  // namespace gabion::gateway::objects
