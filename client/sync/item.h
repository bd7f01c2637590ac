// An Item is one file or folder in the three trees of a sync: as it is on the server, as it is on this computer, and as it was
// when both last agreed. Comparing each side with that merge base tells which of them changed. Plain data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/sync/node.h"
#include "common/clock.h"

namespace gabion::sync {

inline constexpr Key kRoot = 1;
// The parent of a local entry that has left its folder. It may yet be found in another one.
inline constexpr Key kMissing = -1;
// While only a subfolder is synced: the parent on the server of what is in the disk's root.
inline constexpr Key kOutside = -2;

struct Place {
  // 0 in a merge base: unknown, so that the server's place wins. It then has a name only while the client removes the entry.
  Key parent = 0;
  std::string name;
  bool operator==(const Place&) const = default;
};

struct Local {
  Place place;
  Key former_parent = 0;  // while the parent is kMissing
  Skip skip = Skip::none;
  Stamp stamp;
  std::string digest;  // empty until the file is hashed
  // It is new, and the server has forbidden it. It stays here until the user changes or includes it.
  bool is_refused = false;
  // The named encryption key that it has had on the server, or has inherited. It is uploaded with that key as a new file too.
  std::string kms_key = {};
  // It or its folder has left this place by a move, or was replaced. It is not uploaded until the user includes it.
  bool is_moved_away = false;
  // It has taken the name of the file in the merge base, and is not uploaded yet. It may be unrelated to that file.
  bool is_successor = false;
  // With is_moved_away: the node may have been deleted instead, so this may be its only copy outside the trash.
  bool is_fate_unknown = false;
  bool operator==(const Local&) const = default;
};

struct Remote {
  Place place;
  std::string revision;
  std::string content;
  std::string digest;
  std::uint64_t size = 0;
  Attributes attributes;
  std::string locator = {};
  std::string kms_key = {};
  bool operator==(const Remote&) const = default;
};

struct Synced {
  Place place;
  std::string content;
  std::string digest;
  // These differ if the local file system rounds times or has no executable bit.
  Attributes remote_attributes;
  Attributes local_attributes;
  bool operator==(const Synced&) const = default;
};

// An intent: a request that was recorded before it was sent. When the feed shows its effect, that becomes the merge base.
struct Sent {
  // The last three stand for a change that a restore has lost, whichever computer sends it again. The values are stored.
  enum class Change : std::uint8_t { create, update, move, remove, create_again, update_again, move_again };
  Change change = Change::create;
  Place place;
  std::string digest;
  Attributes attributes;
  WallMicros at = 0;
  bool creates() const { return change == Change::create || change == Change::create_again; }
  bool updates() const { return change == Change::update || change == Change::update_again; }
  bool operator==(const Sent&) const = default;
};

// An intent: a download or a new folder that was recorded before it was put in place. If a scan finds it, `base` is the merge
// base. A file is known by its identity, and a folder by its place.
struct Placing {
  Identity identity;
  Synced base;
  bool operator==(const Placing&) const = default;
};

// The list that an item is on. The values are stored.
enum class Queue : std::uint8_t {
  none,
  changed,
  gone_locally,  // or reverted: see is_reverted()
  gone_remotely,
  unsyncable,     // at rest, and shown to the user
  conflict_copy,  // likewise
  placing,
};

struct Item {
  Key key = 0;
  std::string id;  // of the node on the server; set from before it is created
  Kind kind = Kind::file;
  Queue queue = Queue::none;
  std::optional<Remote> remote;
  std::optional<Local> local;
  std::optional<Synced> synced;
  std::vector<Sent> sent;
  std::optional<Placing> placing;
  // A restore has put it into another folder than it is in here. Nobody has chosen that folder for unsent work.
  bool is_moved_by_restore = false;
  bool operator==(const Item&) const = default;
};

// The server has it in another folder than this computer.
inline bool has_two_parents(const Item& item) {
  return item.synced && item.local && item.remote && item.local->place.parent != item.remote->place.parent;
}

// The file has kept its modification time in a copy or a move.
inline bool has_copied_time(const Stamp& stamp) {
  constexpr std::int64_t kSecondNs = 1'000'000'000;
  return stamp.attributes.mtime_ns / kSecondNs < stamp.ctime_ns / kSecondNs;
}

// The local file was replaced by one that was given an earlier time, as by a copy from a backup.
inline bool is_reverted(const Item& item) {
  if (!item.synced || !item.local || !item.remote || item.remote->content != item.synced->content) return false;
  const std::int64_t mtime_ns = item.local->stamp.attributes.mtime_ns;
  return item.local->digest != item.synced->digest && mtime_ns < item.synced->local_attributes.mtime_ns &&
         has_copied_time(item.local->stamp);
}

}  // namespace gabion::sync
