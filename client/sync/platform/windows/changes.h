// FolderChanges carries out the changes of files.h on Windows. A file is checked and changed through one handle that admits no
// writer, so no write can come between the two. For the engine's thread, and for the length of one call.
#pragma once

#include <string>
#include "client/sync/platform/windows/tree.h"

namespace gabion::sync {

// While a file is replaced, a note here has the download's name, and holds the file's path and a line feed.
inline constexpr std::string_view kReplacingPath = ".gabion/replacing";

class FolderChanges {
 public:
  FolderChanges(SharedTree tree, WallMicros now) : tree_(std::move(tree)), now_(now) {}

  Result<Stamp> make_folder(const Seen& parent, const std::string& name) const;
  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) const;
  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) const;
  Result<Stamp> set_attributes(const Seen& file, Attributes attributes) const;
  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) const;
  Result<> remove(const Seen& entry) const;
  // Removes it without the trash, which takes room and frees none.
  Result<> erase(const Seen& entry) const;
  Result<> set_aside(const Seen& file) const;

  // Of a process that ended between the two renames.
  Result<> finish_replacements() const;

 private:
  Result<OpenEntry> open_parent(const Seen& parent, const std::string& name) const;
  Result<OpenEntry> open_download(const Staged& staged) const;
  Result<> swap_in(const OpenEntry& download, const OpenEntry& old, const std::string& path) const;
  bool is_spelled_otherwise(const Seen& parent, const std::string& name) const;
  Error refusal(const Seen& parent, const std::string& name, Error error) const;
  Stamp current_stamp(OpenEntry& entry) const;

  SharedTree tree_;
  WallMicros now_;
};

}  // namespace gabion::sync
