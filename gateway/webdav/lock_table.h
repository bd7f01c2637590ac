// LockTable is the locks of one disk at one moment. Paths are as in Location. A plain value; the pointers that it returns are
// valid until it changes.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "gateway/webdav/webdav.pb.h"

namespace gabion::gateway::webdav {

inline constexpr std::size_t kLocksPerDiskMax = 1000;
inline constexpr std::size_t kLocksPerRootMax = 16;  // a listing repeats the deep locks of a folder for each child

class LockTable {
 public:
  using Found = std::vector<const Lock*>;

  // Leaves out what has expired. Absent if the page is damaged.
  static std::optional<LockTable> decode(std::string_view page, WallMicros now);
  std::string encode() const;
  // Shows only the locks in a folder, whose path ends with a slash, by their paths below it. With `file`, only those of that
  // name. A deep lock above becomes an anonymous one of the root. encode() still gives the locks of the whole disk.
  void confine(std::string folder, std::string_view file);

  std::size_t size() const { return locks_.size() + hidden_.size(); }
  const std::vector<Lock>& all() const { return locks_; }
  // Locks of the path itself, and deep ones of the folders above it.
  Found covering(std::string_view path) const;
  // The one of them that has this token, or nullptr.
  const Lock* find(std::string_view path, std::string_view token) const;
  // Locks whose roots are inside the folder.
  Found below(std::string_view path) const;
  // A lock that `wanted` cannot exist beside, or nullptr.
  const Lock* conflict_with(const Lock& wanted) const;

  // Replaces a lock with the same token.
  void add(Lock lock);
  void remove(std::string_view token);

  // A save by rename ends the file's lock, but the program still has the document open. These are such locks.
  const std::vector<Lock>& ended() const { return ended_; }
  // Keeps a file's lock as an ended one. Call it before remove().
  void retain(std::string_view token, WallMicros reserved_until);
  // The user's locks of the file, including ended ones.
  Found held_by(std::string_view creator, std::string_view path) const;
  void set_known_content(std::string_view creator, std::string_view path, std::uint64_t content);

 private:
  std::vector<Lock> locks_;  // by root
  std::vector<Lock> hidden_;
  std::vector<Lock> ended_, hidden_ended_;
  std::string folder_;
};

// The DAV:activelock element.
std::string active_lock(const Lock& lock, std::string_view disk, WallMicros now);

}  // namespace gabion::gateway::webdav
