#include "client/sync/platform/windows/win32.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include "common/check.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kTransferBytesMax = 16 * MiB;
constexpr DWORD kErrorDiskQuotaExceeded = 1295;  // mingw-w64 10 lacks it

Result<> seek(const FileHandle& file, std::uint64_t offset) {
  if (SetFilePointerEx(file.get(), {.QuadPart = static_cast<LONGLONG>(offset)}, nullptr, FILE_BEGIN)) return {};
  return windows_error(GetLastError(), "seek in the file");
}

std::string system_message(DWORD code) {
  std::array<wchar_t, 512> text{};
  const DWORD flags = FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_IGNORE_INSERTS | FORMAT_MESSAGE_MAX_WIDTH_MASK;
  FormatMessageW(flags, nullptr, code, 0, text.data(), text.size(), nullptr);
  const std::string message = narrow(text.data());
  return fmt::format("{} (error {})", message.substr(0, message.find_last_not_of(". ") + 1), code);
}

}  // namespace

FileHandle::~FileHandle() {
  if (native_ == kNoHandle) return;
  const DWORD saved = GetLastError();
  CloseHandle(native_);
  SetLastError(saved);
}

std::wstring wide(std::string_view text) {
  std::wstring out(text.size(), L'\0');
  out.resize(
      MultiByteToWideChar(CP_UTF8, 0, text.data(), static_cast<int>(text.size()), out.data(), static_cast<int>(out.size())));
  return out;
}

std::string narrow(std::wstring_view text) {
  std::string out(3 * text.size(), '\0');
  out.resize(WideCharToMultiByte(CP_UTF8, 0, text.data(), static_cast<int>(text.size()), out.data(), static_cast<int>(out.size()),
                                 nullptr, nullptr));
  return out;
}

std::wstring folded(std::wstring_view text) {
  std::wstring out(text);
  const int size = static_cast<int>(text.size());
  LCMapStringW(LOCALE_INVARIANT, LCMAP_UPPERCASE, out.data(), size, out.data(), size);
  return out;
}

std::wstring with_backslashes(std::string_view path) {
  std::wstring out = wide(path);
  std::ranges::replace(out, L'/', L'\\');
  return out;
}

std::wstring literal_path(std::string_view path) {
  std::wstring rest = with_backslashes(path);
  // A name that is joined to the root of a drive follows two separators.
  rest.erase(std::ranges::unique(rest, [](wchar_t a, wchar_t b) { return a == L'\\' && a == b; }).begin(), rest.end());
  return (path.starts_with("//") ? LR"(\\?\UNC)" : LR"(\\?\)") + rest;
}

std::string environment_variable(const wchar_t* name) {
  const wchar_t* value = _wgetenv(name);
  return value != nullptr ? narrow(value) : "";
}

FileHandle owned(HANDLE handle) { return FileHandle(handle == INVALID_HANDLE_VALUE ? kNoHandle : handle); }

FileHandle make_event() {
  FileHandle event(CreateEventW(nullptr, TRUE, FALSE, nullptr));
  GABION_CHECK(event.get() != kNoHandle, "the process must be able to create an event");
  return event;
}

FileHandle open_quit_event() {
  FileHandle event(CreateEventW(nullptr, TRUE, FALSE, L"Local\\gabion-sync-quit"));
  return event ? std::move(event) : make_event();  // another user of this session has it
}

FileHandle open_path(std::string_view path, DWORD access, DWORD disposition, DWORD sharing, DWORD flags) {
  return owned(CreateFileW(literal_path(path).c_str(), access, sharing, nullptr, disposition, flags | FILE_FLAG_BACKUP_SEMANTICS,
                           nullptr));
}

bool is_missing(DWORD code) { return code == ERROR_FILE_NOT_FOUND || code == ERROR_PATH_NOT_FOUND || code == ERROR_DIRECTORY; }

Error changed_meanwhile() { return {Errc::conflict, "The file or its folder was changed, moved or deleted in the meantime."}; }

Error windows_error(DWORD code, std::string_view action) {
  const auto because = [&](Errc kind, std::string_view cause) {
    return Error(kind, fmt::format("Cannot {}: {}.", action, cause));
  };
  if (is_missing(code)) return because(Errc::conflict, "it does not exist");
  switch (code) {
    case ERROR_FILE_EXISTS:
    case ERROR_ALREADY_EXISTS: return because(Errc::conflict, "the name is taken");
    case ERROR_DIR_NOT_EMPTY: return because(Errc::conflict, "the folder is not empty");
    case ERROR_SHARING_VIOLATION:
    case ERROR_LOCK_VIOLATION:
    case ERROR_DELETE_PENDING:
    case ERROR_USER_MAPPED_FILE: return because(Errc::conflict, "another program has it open");
    case ERROR_DISK_FULL:
    case ERROR_HANDLE_DISK_FULL: return because(Errc::exhausted, "the drive is full");
    case kErrorDiskQuotaExceeded: return because(Errc::exhausted, "the user's quota on the drive is used up");
    case ERROR_ACCESS_DENIED: return because(Errc::denied, "permission denied");
    case ERROR_WRITE_PROTECT: return because(Errc::denied, "the drive is read-only");
    case ERROR_FILE_TOO_LARGE: return because(Errc::too_large, "the file is too large for this file system");
    case ERROR_INVALID_NAME: return because(Errc::invalid, "the file system does not allow this name");
    case ERROR_FILENAME_EXCED_RANGE: return because(Errc::invalid, "the name is too long for this file system");
    default: return because(Errc::unavailable, system_message(code));
  }
}

Result<> read_exactly(const FileHandle& file, std::uint64_t offset, MutableBytes out) {
  TRY_OK(seek(file, offset));
  for (DWORD count = 0; !out.empty(); out = out.subspan(count)) {
    const bool is_read = ReadFile(file.get(), out.data(), std::min(out.size(), kTransferBytesMax), &count, nullptr);
    if (!is_read) return windows_error(GetLastError(), "read the file");
    if (count == 0) return Error(Errc::conflict, "The file became shorter while it was read.");
  }
  return {};
}

Result<> write_exactly(const FileHandle& file, std::uint64_t offset, ByteView bytes) {
  TRY_OK(seek(file, offset));
  for (DWORD count = 0; !bytes.empty(); bytes = bytes.subspan(count)) {
    if (!WriteFile(file.get(), bytes.data(), std::min(bytes.size(), kTransferBytesMax), &count, nullptr) || count == 0) {
      return windows_error(GetLastError(), "write to the folder");
    }
  }
  return {};
}

Result<> flush_file(const FileHandle& file) {
  if (!FlushFileBuffers(file.get())) return windows_error(GetLastError(), "write to the drive");
  return {};
}

Result<std::string> read_to_end(const FileHandle& file, std::size_t bytes_max, std::string_view title) {
  FILE_STANDARD_INFO info{};
  if (!GetFileInformationByHandleEx(file.get(), FileStandardInfo, &info, sizeof info) || info.Directory) {
    return Error(Errc::invalid, fmt::format("Cannot read {}: it is not a regular file.", title));
  }
  const auto size = static_cast<std::size_t>(info.EndOfFile.QuadPart);
  if (size > bytes_max)
    return Error(Errc::too_large, fmt::format("Cannot read {}: it is larger than {}.", title, format_size(bytes_max)));
  std::string text(size, '\0');
  TRY_OK(read_exactly(file, 0, std::as_writable_bytes(std::span(text))));
  return text;
}

}  // namespace gabion::sync
