// FolderChanges carries out the changes of files.h in an open folder. For the engine's thread, and for the length of one call.
#pragma once

#include <string>

#include "client/sync/platform/linux/flusher.h"
#include "client/sync/platform/linux/late_writes.h"
#include "client/sync/platform/linux/seen.h"
#include "client/sync/platform/linux/trash.h"

namespace gabion::sync {

class FolderChanges {
 public:
  FolderChanges(FolderTree tree, const Clock& clock, Flusher& flusher, LateWrites& late_writes)
      : tree_(std::move(tree)), clock_(clock), flusher_(flusher), late_writes_(late_writes) {}

  Result<Stamp> make_folder(const Seen& parent, const std::string& name);
  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name);
  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file);
  Result<Stamp> set_attributes(const Seen& file, Attributes attributes);
  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name);
  Result<> remove(const Seen& entry);
  // Removes a file without the trash, which takes room and frees none.
  Result<> erase(const Seen& file);
  Result<> set_aside(const Seen& file);

 private:
  Result<FileHandle> open_parent(const Seen& parent, const std::string& name) const;
  // Gives the download its attributes, and the permissions of `replaced` unless that is null.
  Result<FoundEntry> prepare(const Staged& staged, Attributes attributes, const FoundEntry* replaced) const;
  Result<> swap_in(const FoundEntry& download, const FoundEntry& old, const TrashPlace& trash) const;
  Result<> respell(const FoundEntry& entry, const Slot& target) const;
  bool is_taken_by_other_spelling(const Slot& slot) const;
  bool is_impossible_name(const std::string& name) const;
  Error refusal(const Slot& slot, Error error) const;
  Stamp stamp_after_rename(const Slot& slot, const Stamp& before) const;

  FolderTree tree_;
  const Clock& clock_;
  Flusher& flusher_;
  LateWrites& late_writes_;
};

}  // namespace gabion::sync
