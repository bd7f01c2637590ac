// The values that describe a file or folder, on this computer and on the server. Plain data.
//
// A path is relative to the synced folder, with '/' between its names and none at either end. The root's path is empty.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gabion::sync {

// The client's own number for a file or folder. It is never reused.
using Key = std::int64_t;

inline constexpr std::string_view kRootId = "root";
inline constexpr std::string_view kPrivateFolder = ".gabion";           // in the root; never synced
inline constexpr std::string_view kLeftOutFolder = ".gabion/left-out";  // by a restore of the disk; never emptied

enum class Kind : std::uint8_t { file, folder, other };

// The directions in which a folder is synced. `add` uploads, but never replaces, moves or deletes.
enum class Flow : std::uint8_t { both, download, upload, add };

// Why a local entry of Kind::other is not synced. The values are stored.
enum class Skip : std::uint8_t { none, ignored, clutter, symlink, special, bad_name, other_device, withheld, reserved_name };

struct Attributes {
  std::int64_t mtime_ns = 0;
  bool executable = false;
  bool operator==(const Attributes&) const = default;
};

// What stays the same when a local file is renamed or written. All zero on a file system without stable inode numbers.
struct Identity {
  std::uint64_t inode = 0;
  std::int64_t birth_ns = 0;
  std::string text() const { return std::to_string(inode) + " " + std::to_string(birth_ns); }
  bool operator==(const Identity&) const = default;
};

// A local file whose stamp is unchanged has not been written. For anything but a file, only the identity is set.
struct Stamp {
  Identity identity;
  std::uint64_t size = 0;
  std::int64_t ctime_ns = 0;
  Attributes attributes;
  bool operator==(const Stamp&) const = default;
};

// A node of the disk, as the listing and the change feed report it. Ids, revisions and digests are only compared for equality.
struct RemoteNode {
  std::string id;
  std::string parent;
  std::string name;
  Kind kind = Kind::file;
  bool deleted = false;
  std::string revision;
  std::string content;  // changes when the file is written
  std::string digest;   // empty unless it is what hashing the same bytes here would give
  std::uint64_t size = 0;
  Attributes attributes;
  std::int64_t stored_us = 0;  // by the server's clock; only in a listing, and 0 if the server does not tell
  std::string locator = {};    // finds the content also in the trash; only for a folder that fetches on demand
  std::string kms_key = {};    // the name of its encryption key, if it has one
  bool moved_away = false;     // it was deleted by a move, as to another disk or out of a share
};

}  // namespace gabion::sync
