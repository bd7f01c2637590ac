// A program that saves by renaming a file aside and making a new one would send the file's history and links to the backup.
// SetAside remembers such renames at this gateway for a minute, so that the file can return to its name. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "gateway/webdav/resource.h"

namespace gabion::gateway::webdav {

class SetAside {
 public:
  struct File {
    std::string node;
    std::string path;  // where it is now; empty: it was deleted
    TimePoint expires;
    std::string encryption;  // as in its version
    std::string user;        // the write of another is no part of this save
  };

  // After a file was moved within the disk of `from`.
  void note_move(const Resource& from, const std::string& to, TimePoint now);
  // After a file was deleted, as some programs do before they rename the new one. Only its named key is passed on.
  void note_deletion(const Resource& file, TimePoint now);
  std::string encryption_at(const Resource& vacant, TimePoint now);
  // The file that has left this path; it is forgotten.
  std::optional<File> take(const Resource& vacant, TimePoint now);

 private:
  void note(const Resource& from, const std::string& to, TimePoint now);

  std::mutex mutex_;
  std::map<std::pair<std::uint64_t, std::string>, File> files_;  // by disk and former path; guarded by mutex_
};

// Whether a move within a disk gives a file a backup name.
bool sets_aside(const Resource& from, std::string_view to);

// The named key of the file that a write replaces, or that has just left its path. Call it before bring_back().
objects::EncryptionChoice inherited_key(const Service& service, const Resource& target);

// Call it before a file is written to `vacant`, unless that is the node `incoming`. If a file was set aside from there, it moves
// back and leaves a copy, and `conditions` then let the write replace it. After a failure the write makes a new file.
task<void> bring_back(const Service& service, const Resource& vacant, metadata::Preconditions& conditions,
                      std::string incoming = {});

}  // namespace gabion::gateway::webdav
