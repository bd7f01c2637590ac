// The process of system.h on Windows.
#include <fcntl.h>
#include <io.h>
#include <algorithm>
#include <array>
#include "client/sync/platform/system.h"
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync {
namespace {

HANDLE stop_event = nullptr;

BOOL WINAPI on_console_signal(DWORD signal) {
  SetEvent(stop_event);
  // After any other signal, Windows ends the process as soon as this returns.
  if (signal != CTRL_C_EVENT && signal != CTRL_BREAK_EVENT) Sleep(INFINITE);
  return TRUE;
}

void CALLBACK on_quit_event(void* /*context*/, BOOLEAN /*timed_out*/) { SetEvent(stop_event); }

bool read_internet_setting(const wchar_t* name, DWORD type, void* out, DWORD size) {
  const wchar_t* key = LR"(Software\Microsoft\Windows\CurrentVersion\Internet Settings)";
  return RegGetValueW(HKEY_CURRENT_USER, key, name, type, nullptr, out, &size) == ERROR_SUCCESS;
}

std::string internet_setting(const wchar_t* name) {
  std::array<wchar_t, 16 * KiB> text{};
  return read_internet_setting(name, RRF_RT_REG_SZ, text.data(), sizeof text) ? narrow(text.data()) : "";
}

}  // namespace

// The arguments of main() have lost the characters that the system's code page lacks.
std::vector<std::string> start_process(int /*argc*/, char** /*argv*/) {
  SetDefaultDllDirectories(LOAD_LIBRARY_SEARCH_SYSTEM32);  // the current directory may hold other users' files
  SetErrorMode(SEM_FAILCRITICALERRORS);                    // no dialog for a drive that is gone
  for (std::FILE* stream : {stdin, stdout, stderr}) _setmode(_fileno(stream), _O_BINARY);
  int count = 0;
  wchar_t** words = CommandLineToArgvW(GetCommandLineW(), &count);
  std::vector<std::string> arguments;
  for (int i = 1; i < count; ++i) arguments.push_back(narrow(words[i]));
  LocalFree(static_cast<void*>(words));
  return arguments;
}

Result<FileHandle> become_daemon() {
  static const FileHandle kQuit = open_quit_event();
  FileHandle stop = make_event();
  std::array<wchar_t, MAX_PATH> system{};
  GetSystemDirectoryW(system.data(), system.size());
  HANDLE self = GetCurrentProcess(), wait = nullptr;
  if (!SetCurrentDirectoryW(system.data()) ||
      !DuplicateHandle(self, stop.get(), self, &stop_event, 0, FALSE, DUPLICATE_SAME_ACCESS) ||
      !SetConsoleCtrlHandler(on_console_signal, TRUE) ||
      !RegisterWaitForSingleObject(&wait, kQuit.get(), on_quit_event, nullptr, INFINITE, WT_EXECUTEONLYONCE)) {
    return windows_error(GetLastError(), "start");
  }
  return stop;
}

std::string home_directory() {
  std::string home = environment_variable(L"USERPROFILE");
  std::ranges::replace(home, '\\', '/');
  return home;
}

std::string host_name() {
  std::array<wchar_t, 65> name{};
  DWORD size = name.size();
  return GetComputerNameExW(ComputerNameDnsHostname, name.data(), &size) ? narrow(name.data()) : "";
}

SystemProxy system_proxy() {
  for (const wchar_t* name : {L"http_proxy", L"https_proxy", L"all_proxy"}) {
    if (!environment_variable(name).empty()) return {};
  }
  DWORD is_enabled = 0;
  if (!read_internet_setting(L"ProxyEnable", RRF_RT_DWORD, &is_enabled, sizeof is_enabled) || is_enabled == 0) return {};
  return {internet_setting(L"ProxyServer"), internet_setting(L"ProxyOverride")};
}

std::tm local_calendar(std::time_t at) {
  std::tm parts{};
  if (localtime_s(&parts, &at) != 0) return {};
  return parts;
}

// The shell would also start a program, and puts the address on the browser's command line.
void open_in_browser(std::string url) {
  if (!url.starts_with("https://") && !url.starts_with("http://")) return;
  if (url.find_first_of("\" ") != std::string::npos) return;
  ShellExecuteW(nullptr, L"open", wide(url).c_str(), nullptr, nullptr, SW_SHOWNORMAL);
}

std::optional<std::string> utf8_of_utf16(std::string bytes_with_mark) {
  if (bytes_with_mark.size() % 2 != 0) return std::nullopt;
  const std::size_t high = bytes_with_mark.starts_with('\xFE') ? 0 : 1;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes_with_mark[at]); };
  std::wstring units;
  for (std::size_t at = 2; at < bytes_with_mark.size(); at += 2)
    units += static_cast<wchar_t>(byte(at + high) << 8 | byte(at + 1 - high));
  std::string text = narrow(units);
  if (wide(text) != units) return std::nullopt;
  return text;
}

}  // namespace gabion::sync
