#include "client/sync/platform/windows/anchor.h"

#include <array>
#include "client/sync/names.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/system.h"

namespace gabion::sync {
namespace {

Result<FileHandle> open_root(const std::string& path) {
  FileHandle root = open_path(path, FILE_LIST_DIRECTORY | FILE_TRAVERSE);
  if (root) return root;
  const DWORD code = GetLastError();
  if (!is_missing(code) && code != ERROR_NOT_READY) return windows_error(code, "open the folder");
  return Error(Errc::not_found, "The folder is missing. It was moved or deleted, or its drive is not connected.");
}

Result<std::string> marker_of(const FolderTree& tree) {
  TRY(std::string id, tree.read_text(kMarkerPath, 4 * KiB));
  if (id.empty())
    return Error(Errc::not_found, "The folder lacks its marker, .gabion/folder-id. Another drive may have its letter.");
  if (id.ends_with('\n')) id.pop_back();
  return id;
}

}  // namespace

Result<> create_marker(const std::string& folder, const std::string& id) {
  TRY(FileHandle root, open_root(folder));
  const Result<OpenEntry> home = FolderTree(std::move(root), false).open_folder(kPrivateFolder, FILE_OPEN_IF);
  if (!home && home.error().code != Errc::conflict) return home.error();
  if (!home) return Error(Errc::invalid, "The folder has an entry .gabion that is not a folder.");
  SetFileAttributesW(literal_path(join_path(folder, kPrivateFolder)).c_str(), FILE_ATTRIBUTE_HIDDEN);
  return replace_whole_file(join_path(folder, kMarkerPath), id + "\n");
}

Result<std::string> read_marker(const std::string& folder) {
  TRY(FileHandle root, open_root(folder));
  return marker_of(FolderTree(std::move(root), false));
}

// The ids of FAT change with a move, those of ReFS need 128 bits, and a file server may invent them.
bool FolderAnchor::has_ids(const FileHandle& root) {
  IO_STATUS_BLOCK io{};
  FILE_INTERNAL_INFORMATION id{};
  if (path_.starts_with("//") || NtQueryInformationFile(root.get(), &io, &id, sizeof id, FileInternalInformation) < 0)
    return false;
  const std::lock_guard lock(mutex_);
  if (std::exchange(examined_root_, id.IndexNumber.QuadPart) == id.IndexNumber.QuadPart) return has_ids_;
  std::array<wchar_t, MAX_PATH + 1> name{};
  GetVolumeInformationByHandleW(root.get(), nullptr, 0, nullptr, nullptr, nullptr, name.data(), name.size());
  has_ids_ = std::wstring_view(name.data()) == L"NTFS";
  return has_ids_;
}

Result<FolderAnchor::Found> FolderAnchor::find() {
  TRY(FileHandle root, open_root(path_));
  const bool is_ntfs = has_ids(root);
  const auto tree = std::make_shared<const FolderTree>(std::move(root), is_ntfs);
  TRY(const std::string marker, marker_of(*tree));
  if (marker != id_) return Error(Errc::not_found, "The folder's marker, .gabion/folder-id, is that of another synced folder.");
  TRY(const OpenEntry top, tree->open_folder(""));
  return Found{tree, top.stamp.identity};
}

bool FolderAnchor::accept(const Found& found) {
  const std::lock_guard lock(mutex_);
  open_ = found.tree;
  return std::exchange(accepted_, found.identity).value_or(found.identity) != found.identity;
}

Result<SharedTree> FolderAnchor::open() {
  if (const std::lock_guard lock(mutex_); open_) return open_;
  const Result<Found> found = find();
  if (!found) return Error(Errc::conflict, found.error().message);
  const std::lock_guard lock(mutex_);
  if (accepted_ != found->identity) return changed_meanwhile();
  open_ = found->tree;
  return open_;
}

void FolderAnchor::release() {
  const std::lock_guard lock(mutex_);
  open_.reset();
}

}  // namespace gabion::sync
