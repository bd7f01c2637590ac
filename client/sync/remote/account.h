// Account makes the requests behind the commands of gabion-sync. Calls block. Not thread-safe.
//
// Errc::denied is a refused password or key or a missing right, Errc::not_found a missing disk or file, and Errc::unavailable a
// server that cannot be reached. Every message is a sentence for the user. Paths are those of node.h. They are exactly what the
// server sent, so they must be escaped for a terminal; all other texts are free of control characters.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/sync/feed.h"
#include "client/sync/node.h"
#include "client/sync/remote/server.h"
#include "common/clock.h"

namespace gabion::sync::remote {

struct Login {
  std::string tenant;  // empty: the default one
  std::string user;
  std::string password;
  std::string code;  // the second factor. The server does not say whether a failure is for the lack of it
  std::string device;
};

struct DeviceKey {
  std::string tenant;
  std::string user;
  std::string access_key;
  std::string secret_key;
};

// Where the user approves a sign-in, and with which code.
struct Approval {
  std::string url;
  std::string code;
};

struct DiskInfo {
  std::string name;
  std::string role;  // reader, editor or manager
  bool is_home = false;
  std::string title = {};  // that of the disk, the name of a shared folder or file, or else `name`
  std::string owner = {};  // of somebody else's home disk, or where a share is from
  bool is_shared = false;
  bool is_file = false;

  std::string label() const { return owner.empty() ? title : title + " (" + owner + ")"; }
};

// A file or folder, a version of a file, or an item of the trash.
struct DiskEntry {
  RemoteNode node;  // in a history, `deleted` marks a deletion
  std::string path;
  WallMicros time = 0;  // when the server stored this version, or when the item was deleted
  bool is_current = false;
  std::string deletion;         // of an item of the trash
  bool is_name_reused = false;  // likewise: a later file has had its path
};

// A file that somebody has open over WebDAV, or a folder, whose path then ends with a slash.
struct OpenFile {
  std::string path;
  std::string holder;
};

struct LinkOptions {
  std::string access = "download";    // view, download or upload
  std::string code;                   // that visitors must enter
  std::optional<WallMicros> expires;  // absent: the server's default of 7 days
  bool never_expires = false;
  std::optional<std::uint64_t> max_downloads;
};

struct Link {
  std::string url;
  std::optional<WallMicros> expires;
};

class Account {
 public:
  static constexpr std::size_t kEntriesMax = 100'000;

  // The clock must outlive it.
  Account(Server server, const Clock& clock);
  ~Account();

  // Needs no key. Refuses to send the password over plain HTTP, except to this computer.
  Result<DeviceKey> log_in(const Login& login);
  // Likewise. Gives the key, once, after the user has approved the secret in a browser.
  Result<std::variant<Approval, DeviceKey>> log_in_with_secret(const std::string& secret, const std::string& device);
  // Revokes the key in use, which must be one of log_in().
  Result<> revoke_device();
  Result<std::vector<DiskInfo>> list_disks();
  // Its entry in list_disks(), in one short attempt.
  Result<DiskInfo> describe_disk(const std::string& disk);
  Result<> create_disk(const std::string& name);

  Result<DiskEntry> find(const std::string& disk, const std::string& path);
  Result<DiskEntry> find_node(const std::string& disk, const std::string& id);
  // The bytes of the current files at or below the path. The server counts them, which takes a while in a large folder.
  Result<std::uint64_t> size_of(const std::string& disk, const std::string& path);
  // The folders directly in one.
  Result<std::vector<DiskEntry>> subfolders(const std::string& disk, const std::string& path);
  // One short attempt.
  Result<FeedPage> changes(const std::string& disk, const std::string& cursor);
  // Whether the cursor has seen changes that a restore has left out.
  Result<bool> has_seen_left_out(const std::string& disk, const std::string& cursor);
  Result<std::vector<OpenFile>> open_files(const std::string& disk);  // likewise
  // With the folders above it.
  Result<> create_folder(const std::string& disk, const std::string& path);
  Result<Link> create_link(const std::string& disk, const std::string& path, const LinkOptions& options);
  // The newest first, at most kEntriesMax. The file may be deleted.
  Result<std::vector<DiskEntry>> history(const std::string& disk, const std::string& path);
  // Makes a copy of the version with this revision the current one of `file`, which is from find().
  Result<> revert(const std::string& disk, const DiskEntry& file, const std::string& revision);
  // The items at or below `path`, at most kEntriesMax.
  Result<std::vector<DiskEntry>> trash(const std::string& disk, const std::string& path);
  // `path` may also be inside a deleted folder. `deletion` may be empty; that of trash() lets an interrupted restore finish.
  Result<> restore(const std::string& disk, const std::string& path, const std::string& deletion);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::sync::remote
