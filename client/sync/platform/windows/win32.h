// Text, handles and errors of the Windows API. Thread-safe.
#pragma once

#include <windows.h>
#include <string>
#include <string_view>
#include "client/sync/platform/handle.h"
#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

inline constexpr DWORD kShareAll = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;

// What is not valid becomes U+FFFD.
std::wstring wide(std::string_view text);
std::string narrow(std::wstring_view text);
// In upper case, as the file system compares names.
std::wstring folded(std::wstring_view text);
std::wstring with_backslashes(std::string_view path);
// An absolute path in the form that Windows neither shortens nor interprets.
std::wstring literal_path(std::string_view path);
// Empty if it is not set.
std::string environment_variable(const wchar_t* name);

// Both null and INVALID_HANDLE_VALUE give an empty handle.
FileHandle owned(HANDLE handle);
// It stays set until it is reset.
FileHandle make_event();
// Setting it ends the daemon and the tray of this session.
FileHandle open_quit_event();
// Follows links. If it is empty, GetLastError() tells why.
FileHandle open_path(std::string_view path, DWORD access, DWORD disposition = OPEN_EXISTING, DWORD sharing = kShareAll,
                     DWORD flags = 0);

// `action` completes "Cannot ...". What another program can cause is Errc::conflict.
Error windows_error(DWORD code, std::string_view action);
bool is_missing(DWORD code);
Error changed_meanwhile();

// Errc::conflict if the file ends first.
Result<> read_exactly(const FileHandle& file, std::uint64_t offset, MutableBytes out);
Result<> write_exactly(const FileHandle& file, std::uint64_t offset, ByteView bytes);
Result<> flush_file(const FileHandle& file);
Result<std::string> read_to_end(const FileHandle& file, std::size_t bytes_max, std::string_view title);

}  // namespace gabion::sync
