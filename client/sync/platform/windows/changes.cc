#include "client/sync/platform/windows/changes.h"

#include <algorithm>
#include <vector>
#include "client/sync/names.h"
#include "client/sync/platform/windows/staging.h"
#include "client/sync/platform/windows/trash.h"

namespace gabion::sync {
namespace {

// Without access to the data, or to delete it, a handle would lock nobody out.
Opening without_writers(const Seen& entry, DWORD access) {
  return {access, entry.kind == Kind::folder ? kShareAll : FILE_SHARE_READ};
}

// A file system without permissions has none to copy.
void copy_permissions(const OpenEntry& from, const Result<OpenEntry>& to) {
  std::vector<char> descriptor(65 * KiB);
  DWORD size = 0;
  if (to && GetKernelObjectSecurity(from.handle.get(), DACL_SECURITY_INFORMATION, descriptor.data(), descriptor.size(), &size)) {
    SetKernelObjectSecurity(to->handle.get(), DACL_SECURITY_INFORMATION, descriptor.data());
  }
}

// A rename keeps the permissions of the private folder. An empty file, whose name is ignored, shows those that a new file gets.
void inherit_permissions(const FolderTree& tree, const std::string& folder, const Staged& staged) {
  const Opening temporary{READ_CONTROL | DELETE, kShareAll, FILE_CREATE, FILE_DELETE_ON_CLOSE | FILE_NON_DIRECTORY_FILE};
  const Result<OpenEntry> sample = tree.open_file(join_path(folder, "~" + staged.name + ".tmp"), temporary);
  if (sample) copy_permissions(*sample, tree.open_file(download_path(staged.name), {WRITE_DAC}));
}

}  // namespace

Result<OpenEntry> FolderChanges::open_parent(const Seen& parent, const std::string& name) const {
  if (!is_valid_name(name) || !is_users_on_windows(join_path(parent.path, name))) {
    return Error(Errc::invalid, "A synced folder cannot hold this name.");
  }
  return tree_->open_seen(parent, {FILE_TRAVERSE});
}

Result<OpenEntry> FolderChanges::open_download(const Staged& staged) const {
  if (!is_staging_name(staged.name)) return changed_meanwhile();
  const std::string path = download_path(staged.name);
  Result<OpenEntry> download = tree_->open_file(path, {DELETE | FILE_WRITE_ATTRIBUTES, FILE_SHARE_READ});
  if (download ? download->stamp.identity == staged.identity : tree_->open(path).has_value()) return download;
  return Error(Errc::unavailable, "The download has disappeared. A virus scanner may have removed it.");
}

// Whether the name leads to an entry that has it in another case, or as its short name.
bool FolderChanges::is_spelled_otherwise(const Seen& parent, const std::string& name) const {
  if (!tree_->open(join_path(parent.path, name))) return false;
  return !std::ranges::binary_search(tree_->entries_of(parent.path), name, {}, &Entry::name);
}

Error FolderChanges::refusal(const Seen& parent, const std::string& name, Error error) const {
  if (error.code != Errc::conflict || !is_spelled_otherwise(parent, name)) return error;
  return {Errc::invalid, "Another name in its folder differs only in case, or has this as its short name. Rename one of them."};
}

// With the stamp from before, the next scan reads the file again.
Stamp FolderChanges::current_stamp(OpenEntry& entry) const {
  std::ignore = tree_->refresh(entry);
  return entry.stamp;
}

Result<Stamp> FolderChanges::make_folder(const Seen& parent, const std::string& name) const {
  TRY_OK(open_parent(parent, name));
  const Result<OpenEntry> made = tree_->open_folder(join_path(parent.path, name), FILE_CREATE);
  if (!made) return refusal(parent, name, made.error());
  return made->stamp;
}

Result<Stamp> FolderChanges::place(const Staged& staged, Attributes attributes, const Seen& parent,
                                   const std::string& name) const {
  TRY(const OpenEntry folder, open_parent(parent, name));
  TRY(OpenEntry download, open_download(staged));
  TRY_OK(set_mtime(download, attributes.mtime_ns));
  if (!parent.path.empty()) inherit_permissions(*tree_, parent.path, staged);
  if (const Result<> placed = rename_entry(download, folder, name); !placed) return refusal(parent, name, placed.error());
  forget_download(*tree_, staged.name, download.stamp.size);
  return current_stamp(download);
}

Result<> FolderChanges::swap_in(const OpenEntry& download, const OpenEntry& old, const std::string& path) const {
  TRY(const OpenEntry folder, tree_->open_folder(parent_path(path)));
  TRY_OK(move_to_trash(*tree_, old, path, now_));
  Result<> placed = rename_entry(download, folder, last_name(path));
  if (!placed) std::ignore = rename_entry(old, folder, last_name(path));
  return placed;
}

Result<Stamp> FolderChanges::replace(const Staged& staged, Attributes attributes, const Seen& file) const {
  TRY(OpenEntry download, open_download(staged));
  TRY_OK(set_mtime(download, attributes.mtime_ns));
  // The note comes first, so that the user's file is not held while the drive is flushed.
  TRY_OK(tree_->make_folders(kReplacingPath));
  TRY(const OpenEntry note, tree_->write_text(join_path(kReplacingPath, staged.name), file.path + "\n"));
  const Result<> swapped = [&]() -> Result<> {
    TRY(const OpenEntry old, tree_->open_seen(file, without_writers(file, DELETE | READ_CONTROL)));
    copy_permissions(old, tree_->open_file(download_path(staged.name), {WRITE_DAC}));
    TRY_OK(swap_in(download, old, file.path));
    const DWORD kept = old.flags & (FILE_ATTRIBUTE_HIDDEN | FILE_ATTRIBUTE_SYSTEM | FILE_ATTRIBUTE_READONLY);
    if (kept != 0) std::ignore = set_mtime(download, attributes.mtime_ns, kept | FILE_ATTRIBUTE_ARCHIVE);
    return {};
  }();
  std::ignore = delete_entry(note);
  TRY_OK(swapped);
  forget_download(*tree_, staged.name, download.stamp.size);
  return current_stamp(download);
}

// If the name is taken, the first rename has not happened. If the download is gone, the second one has.
Result<> FolderChanges::finish_replacements() const {
  for (const Entry& entry : tree_->entries_of(kReplacingPath)) {
    const std::string note = join_path(kReplacingPath, entry.name);
    const Result<std::string> text = tree_->read_text(note, 64 * KiB);
    const std::string path = text && text->ends_with('\n') ? text->substr(0, text->size() - 1) : "";
    const Result<OpenEntry> folder = tree_->open_folder(parent_path(path));
    const Result<OpenEntry> download = tree_->open_file(download_path(entry.name), {DELETE, FILE_SHARE_READ});
    if (is_users_on_windows(path) && folder && download) std::ignore = rename_entry(*download, *folder, last_name(path));
    // Otherwise it could later install an unfinished download of the same name.
    if (!tree_->erase(note)) return Error(Errc::unavailable, "Cannot delete " + note + ".");
  }
  return {};
}

Result<Stamp> FolderChanges::set_attributes(const Seen& file, Attributes attributes) const {
  TRY(OpenEntry found, tree_->open_seen(file, without_writers(file, FILE_READ_DATA | FILE_WRITE_ATTRIBUTES)));
  TRY_OK(set_mtime(found, attributes.mtime_ns));
  return current_stamp(found);
}

Result<Stamp> FolderChanges::move(const Seen& entry, const Seen& parent, const std::string& name) const {
  const std::string path = join_path(parent.path, name);
  if (path.starts_with(entry.path + "/")) return Error(Errc::conflict, "A folder cannot be moved into itself.");
  TRY(const OpenEntry folder, open_parent(parent, name));
  TRY(OpenEntry found, tree_->open_seen(entry, without_writers(entry, DELETE)));
  // A rename to another name of the same file succeeds: to its short name, or to a hard link.
  const bool changes_case = folded(wide(path)) == folded(wide(entry.path));
  if (!changes_case && tree_->open(path)) return refusal(parent, name, windows_error(ERROR_ALREADY_EXISTS, "move it"));
  if (const Result<> moved = rename_entry(found, folder, name); !moved) return refusal(parent, name, moved.error());
  if (changes_case && is_spelled_otherwise(parent, name)) {  // some file systems then do nothing
    TRY_OK(rename_entry(found, folder, labelled_name(name, entry.kind == Kind::folder, "renaming")));
    if (const Result<> moved = rename_entry(found, folder, name); !moved) {
      std::ignore = rename_entry(found, folder, last_name(entry.path));
      return moved.error();
    }
  }
  return current_stamp(found);
}

Result<> FolderChanges::set_aside(const Seen& file) const {
  TRY(const OpenEntry found, tree_->open_seen(file, without_writers(file, DELETE)));
  return move_below(*tree_, kLeftOutFolder, found, file.path, now_);
}

Result<> FolderChanges::remove(const Seen& entry) const {
  const bool is_folder = entry.kind == Kind::folder;
  TRY(const OpenEntry found,
      tree_->open_seen(entry, without_writers(entry, is_folder ? DELETE | FILE_WRITE_ATTRIBUTES : DELETE)));
  return is_folder ? delete_entry(found) : move_to_trash(*tree_, found, entry.path, now_);
}

Result<> FolderChanges::erase(const Seen& entry) const {
  TRY(const OpenEntry found, tree_->open_seen(entry, without_writers(entry, DELETE | FILE_WRITE_ATTRIBUTES)));
  return delete_entry(found);
}

}  // namespace gabion::sync
