// Resource is what a location held when it was looked up. It belongs to one task. References must outlive the tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "gateway/webdav/methods.h"
#include "gateway/webdav/webdav.pb.h"

namespace gabion::gateway::webdav {

struct Resource {
  Resource(const objects::Call& of, Location where) : call(of), at(std::move(where)) {}

  bool is_folder() const { return entry && (at.path.empty() || entry->state().is_folder()); }
  bool is_file() const { return entry && !is_folder(); }
  // The path as the object layer has it, for what is there or for what is to be.
  std::string key() const { return key_for(is_folder()); }
  std::string key_for(bool folder) const { return folder && !at.path.empty() ? at.path + '/' : at.path; }

  const objects::Call& call;  // that has the disk open
  Location at;
  std::optional<objects::Entry> entry;  // absent: nothing is there
  LockTable locks;                      // of the disk
};

// Disks::open(). A user's home disk is created if this is the first sign-in.
task<Outcome<>> open_disk(const Service& service, objects::Call& call, const std::string& disk);
// Absent if nothing is there. Fails for a caller that may not know.
task<Outcome<std::optional<objects::Entry>>> find_entry(const Service& service, const objects::Call& call, std::string path);
// The entry and the locks.
task<Outcome<Resource>> look_up(const Service& service, const objects::Call& call, Location at);
// The node id of the folder that the resource is or would be in. kNoParent.
task<Outcome<std::string>> find_parent(const Service& service, const Resource& resource);
// Authorizes an action ahead of steps that could not be undone if it were denied.
task<Outcome<>> authorize(const Service& service, const objects::Call& call, std::string_view action, std::string key);
// Replaces the dead properties of a file or explicit folder, and gives it the content type of `version`. Fails if that version is
// no longer the current one, or has other attributes by now.
task<Outcome<>> save_properties(const Service& service, const objects::Call& call, std::string key, metadata::Version version,
                                const StoredProperties& properties, std::optional<std::int64_t> mtime_ns = {});
// After a deletion or move: ends the locks below the resource, and with `itself` its own. They expire if this fails.
// If the file `is_set_aside` by a save, its name stays reserved for a moment.
task<void> drop_locks(const Service& service, const Resource& resource, bool itself, bool is_set_aside = false);

}  // namespace gabion::gateway::webdav
