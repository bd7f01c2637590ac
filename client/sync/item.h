// An Item is one file or folder in the three trees of a sync: as it is on the server, as it is on this computer, and as it was
// when both last agreed. Comparing each side with that merge base tells which of them changed. Plain data.
#pragma once

#include <algorithm>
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

// Why local work has no place to go. It stays on this computer until its user includes or moves it. The values are stored.
enum class Hold : std::uint8_t {
  none,
  moved_away,  // its file or folder has left what this folder syncs
  vanished,    // likewise, or it was deleted: a listing does not say why it lacks a node
  forbidden,
  left_out,   // by a restore
  unignored,  // by somebody else
  earlier,    // for a reason that an earlier database had
};

// Whether a local file is in the history of the server's. The values are stored.
enum class History : std::uint8_t { unchecked, new_version, earlier_version };

struct Local {
  Place place;
  Key former_parent = 0;  // while the parent is kMissing
  Skip skip = Skip::none;
  Stamp stamp;
  std::string digest;  // empty until the file is hashed
  Hold hold = Hold::none;
  History history = History::unchecked;
  std::string kms_key = {};  // the named encryption key that it has had on the server, which a conflict copy keeps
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
  // What a restore of the disk has done to this version. The values are stored.
  enum class Fate : std::uint8_t {
    kept,
    left_out,
    undone,     // in place, so the disk's history still has it
    overtaken,  // it was lost, and the disk has had another one since
  };

  Place place;
  std::string content;  // empty if the server's id for these bytes is unknown
  std::string digest;
  // These differ if the local file system rounds times or has no executable bit.
  Attributes remote_attributes;
  Attributes local_attributes;
  Fate fate = Fate::kept;
  bool operator==(const Synced&) const = default;
};

// An intent: a request that was recorded before it was sent. When the feed shows its effect, that becomes the merge base.
struct Sent {
  // The values are stored.
  enum class Change : std::uint8_t {
    create,
    update,
    move,
    remove,
    // A change that a restore has lost, whichever computer sends it again
    create_again,
    update_again,
    move_again,
    // The two ends of a move between synced folders
    move_out,
    move_in,
  };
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

// What is left of a local side that the user has taken away.
struct Gone {
  Stamp stamp;
  bool is_moved = false;  // to another synced folder

  bool operator==(const Gone&) const = default;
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
  std::optional<Gone> gone = {};
  bool operator==(const Item&) const = default;
};

// Null if the item has no such intent.
inline const Sent* find_sent(const Item& item, Sent::Change change) {
  const auto found = std::ranges::find(item.sent, change, &Sent::change);
  return found == item.sent.end() ? nullptr : &*found;
}

// Of a local item: it is a new or edited file.
inline bool is_unsent_file(const Item& item) {
  if (item.kind != Kind::file) return false;
  if (!item.synced) return true;
  const Local& local = *item.local;
  return local.digest.empty() ? local.stamp.attributes != item.synced->local_attributes : local.digest != item.synced->digest;
}

// The merge base is a version that the restored disk is not to get back.
inline bool is_left_out(const Item& item) {
  return item.synced && (item.synced->fate == Synced::Fate::left_out || item.synced->fate == Synced::Fate::undone);
}

// The server has it in another folder than this computer.
inline bool has_two_parents(const Item& item) {
  return item.synced && item.local && item.remote && item.local->place.parent != item.remote->place.parent;
}

// The local file was replaced by one of its earlier versions, as by a copy from a backup. Until its history is checked, any
// file with an earlier time counts.
inline bool is_reverted(const Item& item) {
  if (!item.synced || !item.local || !item.remote || item.remote->content != item.synced->content) return false;
  return item.local->digest != item.synced->digest && item.local->history != History::new_version &&
         item.local->stamp.attributes.mtime_ns < item.synced->local_attributes.mtime_ns;
}

}  // namespace gabion::sync
