#include "client/sync/platform/windows/tree.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <set>
#include "client/sync/names.h"
#include "client/sync/platform/windows_names.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// The headers of mingw-w64 have these only for drivers.
constexpr ULONG kDontReparse = 0x1000;
constexpr auto kStatusDeletePending = static_cast<NTSTATUS>(0xC0000056);
constexpr auto kStatusReparsePointEncountered = static_cast<NTSTATUS>(0xC000050B);

constexpr std::int64_t kTickNs = 100;
constexpr std::int64_t kTicksUntil1970 = 116'444'736'000'000'000;

DWORD code_of(NTSTATUS status) {
  if (status == kStatusReparsePointEncountered) return ERROR_PATH_NOT_FOUND;
  return status == kStatusDeletePending ? ERROR_DELETE_PENDING : RtlNtStatusToDosError(status);
}

// Saturates outside the years 1678 to 2262.
std::int64_t nanoseconds_of(LARGE_INTEGER time) {
  constexpr std::int64_t kRange = INT64_MAX / kTickNs;
  return (std::clamp(time.QuadPart, kTicksUntil1970 - kRange, kTicksUntil1970 + kRange) - kTicksUntil1970) * kTickNs;
}

Kind kind_of(DWORD flags) {
  if ((flags & FILE_ATTRIBUTE_REPARSE_POINT) != 0) return Kind::other;
  return (flags & FILE_ATTRIBUTE_DIRECTORY) != 0 ? Kind::folder : Kind::file;
}

// A creation time is no part of the identity: programs set it, and Windows passes it to the next file of the same name.
template <class Info>
Stamp stamp_of(const Info& info, LARGE_INTEGER size, LARGE_INTEGER id, bool has_ids) {
  Stamp stamp;
  if (has_ids) stamp.identity.inode = static_cast<std::uint64_t>(id.QuadPart);
  if (kind_of(info.FileAttributes) != Kind::file) return stamp;
  stamp.size = static_cast<std::uint64_t>(size.QuadPart);
  stamp.attributes.mtime_ns = nanoseconds_of(info.LastWriteTime);
  stamp.ctime_ns = nanoseconds_of(has_ids ? info.ChangeTime : info.LastWriteTime);  // FAT has no change time
  return stamp;
}

Entry entry_of(const FILE_ID_BOTH_DIR_INFO& info, std::wstring_view local, bool has_ids) {
  Entry entry;
  entry.name = from_windows_name(narrow(local));
  entry.kind = kind_of(info.FileAttributes);
  entry.stamp = stamp_of(info, info.EndOfFile, info.FileId, has_ids);
  entry.has_other_links = entry.kind == Kind::file;  // a listing does not tell
  if (entry.kind == Kind::other) entry.skip = Skip::symlink;
  if (wide(to_windows_name(entry.name).value_or("")) != local) {
    entry.kind = Kind::other;
    entry.skip = Skip::reserved_name;
  }
  return entry;
}

// A file that is really called "aux" may lie beside the spelling of that name.
void make_names_unique(std::vector<Entry>& entries) {
  const auto reserved = std::ranges::partition(entries, [](const Entry& entry) { return entry.skip != Skip::reserved_name; });
  if (reserved.empty()) return;
  std::set<std::string> names;
  for (Entry& entry : entries) {
    while (!names.insert(entry.name).second && entry.skip == Skip::reserved_name) entry.name += "\uFFFD";
  }
}

Result<> set_information(const OpenEntry& entry, FILE_INFORMATION_CLASS kind, void* info, ULONG size, std::string_view action) {
  IO_STATUS_BLOCK io{};
  const NTSTATUS status = NtSetInformationFile(entry.handle.get(), &io, info, size, kind);
  if (status < 0) return windows_error(code_of(status), action);
  return {};
}

}  // namespace

Result<std::wstring> native_path(std::string_view path) {
  std::string local;
  if (path.empty()) return std::wstring();
  for (const std::string_view name : split(path, '/')) {
    const std::optional<std::string> spelled = to_windows_name(name);
    if (!spelled)
      return Error(Errc::invalid, "Its name has a character that stands for another one on Windows. Rename it on the server.");
    local = join_path(local, *spelled);
  }
  if (local.size() > UINT16_MAX / sizeof(wchar_t)) return windows_error(ERROR_FILENAME_EXCED_RANGE, "open it");
  return with_backslashes(local);
}

bool is_users_on_windows(std::string_view path) {
  return is_user_path(path) && !equals_ignoring_case(path.substr(0, path.find('/')), kPrivateFolder);
}

Result<> rename_entry(const OpenEntry& entry, const OpenEntry& folder, std::string_view name) {
  TRY(const std::wstring local, native_path(name));
  const std::size_t bytes = local.size() * sizeof(wchar_t);
  std::vector<char> buffer(sizeof(FILE_RENAME_INFORMATION) + bytes);
  auto* info = reinterpret_cast<FILE_RENAME_INFORMATION*>(buffer.data());
  info->RootDirectory = folder.handle.get();
  info->FileNameLength = bytes;
  std::memcpy(buffer.data() + offsetof(FILE_RENAME_INFORMATION, FileName), local.data(), bytes);
  Result<> renamed = set_information(entry, FileRenameInformation, info, buffer.size(), "move it");
  if (renamed || entry.kind != Kind::folder || renamed.error().code != Errc::denied) return renamed;
  return Error(Errc::conflict, "Cannot move the folder: another program has something in it open, or permission is denied.");
}

Result<> delete_entry(const OpenEntry& entry) {
  // Explorer marks a folder with a custom icon as read-only.
  const auto set_flags = [&](DWORD flags) {
    FILE_BASIC_INFORMATION info{};
    info.FileAttributes = flags;
    if ((entry.flags & FILE_ATTRIBUTE_READONLY) != 0)
      std::ignore = set_information(entry, FileBasicInformation, &info, sizeof info, "");
  };
  set_flags(FILE_ATTRIBUTE_NORMAL);
  FILE_DISPOSITION_INFORMATION disposition{TRUE};
  Result<> deleted = set_information(entry, FileDispositionInformation, &disposition, sizeof disposition, "delete it");
  if (!deleted) set_flags(entry.flags);
  return deleted;
}

Result<> set_mtime(const OpenEntry& file, std::int64_t mtime_ns, DWORD flags) {
  constexpr std::int64_t kFatEpochNs = 315'619'200'000'000'000;  // 2 January 1980
  FILE_BASIC_INFORMATION info{};
  info.LastWriteTime.QuadPart = mtime_ns / kTickNs + kTicksUntil1970;
  info.FileAttributes = flags;
  Result<> set = set_information(file, FileBasicInformation, &info, sizeof info, "set the file's modification time");
  if (!set && mtime_ns < kFatEpochNs) return set_mtime(file, kFatEpochNs, flags);
  return set;
}

Result<OpenEntry> FolderTree::open_reporting(std::string_view path, Opening how, DWORD& error) const {
  TRY(std::wstring local, native_path(path));
  const auto bytes = static_cast<USHORT>(local.size() * sizeof(wchar_t));
  UNICODE_STRING name{bytes, bytes, local.data()};
  OBJECT_ATTRIBUTES object{};
  InitializeObjectAttributes(&object, &name, OBJ_CASE_INSENSITIVE | kDontReparse, root_.get(), nullptr);
  IO_STATUS_BLOCK io{};
  HANDLE handle = nullptr;
  const NTSTATUS status = NtCreateFile(&handle, how.access | FILE_READ_ATTRIBUTES | SYNCHRONIZE, &object, &io, nullptr,
                                       FILE_ATTRIBUTE_NORMAL, how.sharing, how.disposition,
                                       how.options | FILE_OPEN_REPARSE_POINT | FILE_SYNCHRONOUS_IO_NONALERT, nullptr, 0);
  if (status < 0) {
    error = code_of(status);
    return is_missing(error) ? changed_meanwhile() : windows_error(error, how.disposition == FILE_OPEN ? "use it" : "create it");
  }
  OpenEntry entry;
  entry.handle = FileHandle(handle);
  TRY_OK(refresh(entry));
  if (path.empty()) entry.kind = Kind::folder;  // the user has chosen it, whatever it is
  return entry;
}

Result<OpenEntry> FolderTree::open(std::string_view path, Opening how) const {
  DWORD error = 0;
  return open_reporting(path, how, error);
}

Result<OpenEntry> FolderTree::open_file(std::string_view path, Opening how) const {
  TRY(OpenEntry file, open(path, how));
  if (file.kind != Kind::file) return changed_meanwhile();
  return file;
}

Result<OpenEntry> FolderTree::open_folder(std::string_view path, ULONG disposition) const {
  TRY(OpenEntry folder, open(path, {FILE_LIST_DIRECTORY | FILE_TRAVERSE, kShareAll, disposition, FILE_DIRECTORY_FILE}));
  if (folder.kind != Kind::folder) return changed_meanwhile();
  return folder;
}

Result<OpenEntry> FolderTree::open_seen(const Seen& seen, Opening how) const {
  if (seen.path.empty() && (how.access & DELETE) == 0) return open_folder("");
  if (!is_users_on_windows(seen.path)) return Error(Errc::invalid, "The path does not lie in the synced folder.");
  TRY(OpenEntry entry, open(seen.path, how));
  Stamp expected = seen.stamp;
  expected.attributes.executable = false;
  // The engine also gives Kind::other to files and folders that it ignores.
  if (seen.kind != Kind::other && entry.kind != seen.kind) return changed_meanwhile();
  if (seen.kind == Kind::file ? entry.stamp != expected : entry.stamp.identity != expected.identity) return changed_meanwhile();
  return entry;
}

Result<OpenEntry> FolderTree::make_folders(std::string_view path) const {
  Result<OpenEntry> folder = open_folder(path);
  if (folder || parent_path(path).empty()) return folder;  // never the private folder, which holds the marker
  TRY_OK(make_folders(parent_path(path)));
  return open_folder(path, FILE_OPEN_IF);
}

Result<> FolderTree::refresh(OpenEntry& entry) const {
  IO_STATUS_BLOCK io{};
  const auto query = [&](auto& out, FILE_INFORMATION_CLASS kind) {
    return NtQueryInformationFile(entry.handle.get(), &io, &out, sizeof out, kind);
  };
  FILE_BASIC_INFORMATION info{};
  FILE_STANDARD_INFORMATION sizes{};
  FILE_INTERNAL_INFORMATION id{};
  id.IndexNumber.QuadPart = static_cast<LONGLONG>(entry.stamp.identity.inode);
  NTSTATUS status = query(info, FileBasicInformation);
  if (status >= 0 && kind_of(info.FileAttributes) == Kind::file) status = query(sizes, FileStandardInformation);
  if (status >= 0 && has_ids_ && id.IndexNumber.QuadPart == 0) status = query(id, FileInternalInformation);
  if (status < 0) return windows_error(code_of(status), "read its attributes");
  entry.links = sizes.NumberOfLinks;
  entry.flags = info.FileAttributes;
  entry.kind = kind_of(entry.flags);
  entry.stamp = stamp_of(info, sizes.EndOfFile, id.IndexNumber, has_ids_);
  return {};
}

Result<std::vector<Entry>> FolderTree::list(const OpenEntry& folder) const {
  std::vector<Entry> entries;
  std::vector<char> buffer(64 * KiB);
  while (GetFileInformationByHandleEx(folder.handle.get(), FileIdBothDirectoryInfo, buffer.data(), buffer.size())) {
    for (std::size_t at = 0, step = 1; step != 0; at += step) {
      const auto& info = *reinterpret_cast<const FILE_ID_BOTH_DIR_INFO*>(buffer.data() + at);
      const std::wstring_view name(info.FileName, info.FileNameLength / sizeof(wchar_t));
      if (name != L"." && name != L"..") entries.push_back(entry_of(info, name, has_ids_));
      step = info.NextEntryOffset;
    }
  }
  if (GetLastError() != ERROR_NO_MORE_FILES) return windows_error(GetLastError(), "read the folder");
  make_names_unique(entries);
  std::ranges::sort(entries, {}, &Entry::name);
  if (std::ranges::adjacent_find(entries, {}, &Entry::name) != entries.end()) return changed_meanwhile();
  return entries;
}

std::vector<Entry> FolderTree::entries_of(std::string_view path) const {
  const Result<OpenEntry> folder = open_folder(path);
  Result<std::vector<Entry>> entries = folder ? list(*folder) : folder.error();
  return entries ? *std::move(entries) : std::vector<Entry>();
}

Result<std::string> FolderTree::read_text(std::string_view path, std::size_t bytes_max) const {
  DWORD error = 0;
  const Result<OpenEntry> file = open_reporting(path, {FILE_READ_DATA}, error);
  if (is_missing(error)) return std::string();
  if (!file) return error != 0 ? windows_error(error, fmt::format("read {}", path)) : file.error();
  if (file->kind != Kind::file) return Error(Errc::invalid, fmt::format("Cannot read {}: it is not a regular file.", path));
  return read_to_end(file->handle, bytes_max, path);
}

Result<OpenEntry> FolderTree::write_text(std::string_view path, std::string_view text) const {
  TRY(OpenEntry file, open_file(path, {GENERIC_WRITE | DELETE, kShareAll, FILE_OVERWRITE_IF}));
  TRY_OK(write_exactly(file.handle, 0, as_bytes(text)));
  TRY_OK(flush_file(file.handle));
  return file;
}

bool FolderTree::erase(std::string_view path) const {
  const Result<OpenEntry> entry = open(path, {DELETE | FILE_WRITE_ATTRIBUTES, FILE_SHARE_READ});
  return entry && delete_entry(*entry);
}

FolderTree::Space FolderTree::space() const {
  IO_STATUS_BLOCK io{};
  FILE_FS_SIZE_INFORMATION info{};
  if (NtQueryVolumeInformationFile(root_.get(), &io, &info, sizeof info, FileFsSizeInformation) < 0) return {};
  const std::uint64_t unit = std::uint64_t{info.SectorsPerAllocationUnit} * info.BytesPerSector;
  const Space space{unit * info.TotalAllocationUnits.QuadPart, unit * info.AvailableAllocationUnits.QuadPart};
  return space.total == 0 ? Space() : space;
}

}  // namespace gabion::sync
