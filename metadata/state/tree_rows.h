// How a disk's rows are named and what they mean, for commands and reads alike. See docs/design/disks.md.
//
// A row of a disk is stored under its *stored key*: the number of its folder in 16 hexadecimal digits, and its name. The name of
// a folder ends with a slash. A file has the rows of any versioned key. A folder has one row, in one of three forms:
//   explicit   an empty object
//   deleted    a delete marker with a version id: the empty object was deleted
//   hidden     a delete marker without one, which no listing shows
// A folder in either of the last two forms is live (`implied`) while a child is. A hidden row goes with the last row below it.
// A kept folder stays implied without live children, and becomes explicit with the last row below it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/metadata.h"
#include "metadata/state/kv_store.h"

namespace gabion::metadata::tree {

inline constexpr std::uint64_t kRootFolder = 0;
inline constexpr std::size_t kNodeSize = 16;
inline constexpr std::size_t kNameMax = 255;
inline constexpr std::size_t kPathMax = 1024;
inline constexpr std::size_t kFolderDigits = 16;
inline constexpr std::size_t kVersionsMovedMax = 1000;  // with the current one

std::string stored_key(std::uint64_t folder, std::string_view name);
std::uint64_t folder_in(std::string_view stored_key);
inline std::string_view name_in(std::string_view stored_key) { return stored_key.substr(kFolderDigits); }

// Of a path, a name or a stored key.
inline bool is_folder(std::string_view path) { return path.ends_with('/'); }
inline std::string_view without_slash(std::string_view name) { return name.substr(0, name.size() - (is_folder(name) ? 1 : 0)); }
// Whether each name in it is one that a disk can have.
bool is_valid_path(std::string_view path);

inline bool is_live(const Version& row) { return !row.delete_marker() || row.entry().implied(); }
inline bool is_hidden(const Version& row) { return row.delete_marker() && row.version_id().empty(); }
// Empty if the version has no SHA-256 checksum.
std::string_view digest_of(const Version& version);

// See DiskEntry.arrivals. 0 if the row has none for this node.
WallMicros arrival_below(const Version& row, std::string_view folder);

// `parent` is the node id of its folder.
NodeState state_of(std::string_view stored_key, const std::string& parent, const Version& row);

using GetRow = std::function<Result<Row>(Table table, std::string_view key)>;
Result<std::optional<Version>> get_version(const GetRow& get, std::string_view row);

// The rows of the folders that a path leads through, live or not, as far as they exist.
struct Walk {
  struct Folder {
    std::string key;      // stored
    std::size_t end = 0;  // the length of its path
    Version row;
  };

  std::uint64_t last_number() const { return folders.empty() ? kRootFolder : folders.back().row.entry().folder(); }
  std::size_t last_end() const { return folders.empty() ? 0 : folders.back().end; }
  // The node id of the folder at `depth`, where 0 is the root.
  const std::string& node_at(std::size_t depth) const;
  const std::string& parent() const { return node_at(folders.size()); }

  std::vector<Folder> folders;
  std::string key;  // the stored key of the path; empty if a folder is missing
};

Result<Walk> walk(const GetRow& get, BucketId bucket, std::string_view path);

// Where the name of the next folder of `path` ends, if one begins at `from`. The last name is not among the folders.
std::optional<std::size_t> folder_end(std::string_view path, std::size_t from);

}  // namespace gabion::metadata::tree
