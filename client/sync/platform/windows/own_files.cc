// The paths and files of system.h on Windows.
#include <fmt/format.h>
#include <algorithm>
#include <filesystem>
#include "client/sync/file_path.h"
#include "client/sync/platform/system.h"
#include "client/sync/platform/windows/win32.h"
#include "client/sync/platform/windows_names.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr DWORD kPathLengthMax = 32768;

std::string plain_path(std::wstring_view native) {
  std::string path = narrow(native);
  std::ranges::replace(path, '\\', '/');
  if (path.starts_with("//?/UNC/")) path.erase(2, 6);
  if (path.starts_with("//?/")) path.erase(0, 4);
  if (path.ends_with('/')) path.pop_back();
  return path;
}

template <class Spell>
std::string respelled(std::string_view path, const Spell& spell) {
  std::string out;
  for (const std::string_view name : split(path, '/')) out += "/" + spell(name);
  return out.erase(0, 1);
}

DATA_BLOB blob_of(std::string& bytes) { return {static_cast<DWORD>(bytes.size()), reinterpret_cast<BYTE*>(bytes.data())}; }

std::string take_blob(const DATA_BLOB& blob) {
  std::string bytes(reinterpret_cast<const char*>(blob.pbData), blob.cbData);
  LocalFree(blob.pbData);
  return bytes;
}

}  // namespace

bool is_absolute_path(std::string_view path) {
  return (path.starts_with("//") || path.find(":/") == 1) && path.find('\\') == std::string_view::npos;
}

// The part that exists also gets the case and the long names that it has on the drive.
Result<std::string> resolve_path(const std::string& path) {
  std::wstring buffer(kPathLengthMax, L'\0');
  const auto fits = [](DWORD length) { return length > 0 && length < kPathLengthMax; };
  if (!fits(GetFullPathNameW(wide(path).c_str(), kPathLengthMax, buffer.data(), nullptr)) || buffer.starts_with(LR"(\\.\)")) {
    return Error(Errc::invalid, fmt::format("\"{}\" is not a path that Windows allows.", path));
  }
  std::string full = plain_path(buffer.data());
  const auto with_root = [](const std::string& each) { return each.ends_with(':') ? each + "/" : each; };
  for (std::size_t end = full.size(); end != std::string::npos && end > 1; end = full.rfind('/', end - 1)) {
    const FileHandle existing = open_path(with_root(full.substr(0, end)), 0);
    if (!existing || !fits(GetFinalPathNameByHandleW(existing.get(), buffer.data(), kPathLengthMax, 0))) continue;
    full.replace(0, end, plain_path(buffer.data()));
    break;
  }
  return with_root(full);
}

bool path_exists(const std::string& path) { return GetFileAttributesW(literal_path(path).c_str()) != INVALID_FILE_ATTRIBUTES; }

// A name without a spelling becomes one that cannot exist.
std::string local_spelling(std::string_view path) {
  return respelled(path, [](std::string_view name) { return to_windows_name(name).value_or(name.empty() ? "" : "?"); });
}

std::string disk_spelling(std::string_view path) {
  std::string with_slashes(path);
  std::ranges::replace(with_slashes, '\\', '/');
  return respelled(with_slashes, from_windows_name);
}

Result<std::string> make_own_directory(OwnDirectory which) {
  std::string base = environment_variable(L"GABION_SYNC_HOME");
  if (base.empty()) base = environment_variable(L"LOCALAPPDATA") + "/gabion-sync";
  std::ranges::replace(base, '\\', '/');
  if (!is_absolute_path(base)) return Error(Errc::invalid, "Set GABION_SYNC_HOME or LOCALAPPDATA to an absolute path.");
  TRY(std::string path, resolve_path(base + (which == OwnDirectory::settings ? "/settings" : "/state")));
  TRY_OK(make_private_directory(path));
  return path;
}

// It inherits the permissions of the user's profile.
Result<> make_private_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(file_path(path), error);
  if (error) return errno_error(error.default_error_condition().value(), "Cannot create", path);
  return {};
}

Result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max, std::string_view title) {
  const FileHandle file = open_path(path, GENERIC_READ);
  if (file) return read_to_end(file, bytes_max, title);
  const DWORD code = GetLastError();
  Error error = windows_error(code, fmt::format("read {}", title));
  if (is_missing(code)) error.code = Errc::not_found;
  return error;
}

Result<> replace_whole_file(const std::string& path, const std::string& text) {
  constexpr int kAttempts = 200;
  constexpr DWORD kPauseMs = 10;
  const std::string draft = path + ".new", action = "write " + path;
  {
    const FileHandle file = open_path(draft, GENERIC_WRITE, CREATE_ALWAYS);
    if (!file) return windows_error(GetLastError(), action);
    TRY_OK(write_exactly(file, 0, as_bytes(text)));
    TRY_OK(flush_file(file));
  }
  // A file cannot be replaced while another command or a virus scanner reads it.
  for (int attempt = 1;; ++attempt) {
    if (MoveFileExW(literal_path(draft).c_str(), literal_path(path).c_str(), MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH))
      return {};
    if (attempt == kAttempts) return windows_error(GetLastError(), action);
    Sleep(kPauseMs);
  }
}

// A file that is not marked as sparse gets its clusters when it grows.
void allocate_file(const std::string& path, std::uint64_t bytes) {
  if (!replace_whole_file(path, {})) return;
  std::error_code error;
  std::filesystem::resize_file(file_path(path), bytes, error);
  if (error) std::filesystem::remove(file_path(path), error);
}

Result<std::string> protect_secret(std::string text) {
  DATA_BLOB in = blob_of(text), out{};
  if (CryptProtectData(&in, L"gabion-sync", nullptr, nullptr, nullptr, CRYPTPROTECT_UI_FORBIDDEN, &out)) return take_blob(out);
  return windows_error(GetLastError(), "encrypt the keys");
}

Result<std::string> reveal_secret(std::string stored) {
  DATA_BLOB in = blob_of(stored), out{};
  if (CryptUnprotectData(&in, nullptr, nullptr, nullptr, nullptr, CRYPTPROTECT_UI_FORBIDDEN, &out)) return take_blob(out);
  return Error(Errc::denied, "Windows cannot decrypt it for this user on this computer. Delete it, and log in again.");
}

Result<FileHandle> lock_file(const std::string& path, IfLocked if_locked) {
  FileHandle file = open_path(path, GENERIC_READ | GENERIC_WRITE, OPEN_ALWAYS, FILE_SHARE_READ | FILE_SHARE_WRITE);
  OVERLAPPED start{};
  const DWORD flags = LOCKFILE_EXCLUSIVE_LOCK | (if_locked == IfLocked::fail ? LOCKFILE_FAIL_IMMEDIATELY : 0);
  if (file && LockFileEx(file.get(), flags, 0, 1, 0, &start)) return file;
  const DWORD code = GetLastError();
  Error error = windows_error(code, "lock " + path);
  if (code == ERROR_LOCK_VIOLATION) error.code = Errc::would_block;
  return error;
}

bool is_deleted(const FileHandle& file) {
  FILE_STANDARD_INFO info{};
  return GetFileInformationByHandleEx(file.get(), FileStandardInfo, &info, sizeof info) && info.NumberOfLinks == 0;
}

}  // namespace gabion::sync
