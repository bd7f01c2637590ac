// What the commands of gabion-sync print with --json, as plain data. A field that is missing has its default value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/tray/selection.h"

namespace gabion::sync::tray {

struct FileNote {
  std::string path;
  std::string reason;
  std::string cause;  // of a withheld item
};

struct FileNotes {
  std::uint64_t count = 0;
  std::vector<FileNote> first;
};

struct RecentFile {
  std::string time;
  std::string what;
  std::string path;
};

// Why a folder has stopped, if the user can do something particular about it.
enum class Obstacle { none, signed_out, no_access, certificate };

struct FolderState {
  std::string path;
  std::string url;
  std::string label;  // the title and the owner of the disk
  std::string user;
  std::string state;
  std::string message;
  std::string account;  // "read-only", "suspended" or empty
  std::vector<std::string> warnings;
  FileNotes held_on_server;
  FileNotes held_locally;
  FileNotes withheld;  // these are taken out of the failures and the unsyncable
  FileNotes waiting;
  FileNotes failures;
  FileNotes unsyncable;
  FileNotes conflicts;
  std::vector<RecentFile> recent;
  Obstacle obstacle = Obstacle::none;
  std::uint64_t missing_bytes = 0;  // of the downloads that wait for room on this computer
  bool is_up_to_date = true;        // an idle folder may have files that cannot be synced
  bool is_on_demand = false;
  bool holds_older_versions = false;  // and not only deletions

  std::string server() const { return url.substr(0, url.find('/', url.find("://") + 3)); }
  std::uint64_t held() const { return held_on_server.count + held_locally.count; }
};

struct SyncState {
  bool running = false;
  std::string state;  // empty if the status could not be read
  std::string error;  // why not
  std::string server;
  std::string user;
  std::uint64_t done_bytes = 0;
  std::uint64_t remaining_bytes = 0;
  std::uint64_t remaining_items = 0;
  std::uint64_t bytes_per_second = 0;
  std::uint64_t seconds_left = 0;  // 0 if unknown
  std::uint64_t upload_limit = 0;  // bytes a second; 0 if there is none
  std::uint64_t download_limit = 0;
  std::vector<FolderState> folders;
};

struct DiskChoice {
  std::string label;
  std::string url;
  bool is_home = false;
  bool is_read_only = false;
};

struct Fit {
  bool fits = true;
  std::uint64_t needed_bytes = 0;
  std::uint64_t room = 0;  // the free space less the reserve
};

struct UntrustedCertificate {
  std::string server;
  std::string subject;
  std::string fingerprint;  // empty if there is no such certificate
};

SyncState parse_status(std::string_view json);
// Of `login` and `disks`. The home disk comes first.
std::vector<DiskChoice> parse_disks(std::string_view json);
// Of `add --dry-run`.
Fit parse_fit(std::string_view json);
Selection parse_subfolders(std::string_view json);
// Of `trust`.
UntrustedCertificate parse_certificate(std::string_view json);

}  // namespace gabion::sync::tray
