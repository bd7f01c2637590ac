// The terminal of system.h on Windows.
#include <fmt/format.h>
#include <algorithm>
#include "client/sync/platform/system.h"
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync {
namespace {

DWORD usual_input_mode = 0;

BOOL WINAPI restore_input_mode(DWORD /*signal*/) {
  SetConsoleMode(GetStdHandle(STD_INPUT_HANDLE), usual_input_mode);
  return FALSE;
}

std::string read_console_line(HANDLE console, Echo echo, std::size_t length_max) {
  SetConsoleCtrlHandler(restore_input_mode, TRUE);
  if (echo == Echo::off) SetConsoleMode(console, usual_input_mode & ~DWORD{ENABLE_ECHO_INPUT});
  std::wstring line(length_max + 2, L'\0');
  DWORD count = 0;
  ReadConsoleW(console, line.data(), line.size(), &count, nullptr);
  SetConsoleMode(console, usual_input_mode);
  SetConsoleCtrlHandler(restore_input_mode, FALSE);
  if (echo == Echo::off) write_text("\n", stderr);
  return narrow(line.substr(0, std::min<std::size_t>(count, line.find(L'\n'))));
}

}  // namespace

// A console gets UTF-16, whatever its code page. Files and pipes get UTF-8.
void write_text(std::string_view text, std::FILE* stream) {
  HANDLE handle = GetStdHandle(stream == stderr ? STD_ERROR_HANDLE : STD_OUTPUT_HANDLE);
  DWORD mode = 0, written = 0;
  if (GetConsoleMode(handle, &mode)) {
    const std::wstring units = wide(text);
    WriteConsoleW(handle, units.data(), units.size(), &written, nullptr);
  } else {
    WriteFile(handle, text.data(), text.size(), &written, nullptr);
  }
}

bool can_rewrite_lines() {
  DWORD mode = 0;
  return GetConsoleMode(GetStdHandle(STD_OUTPUT_HANDLE), &mode);
}

void rewrite_line(std::string_view text) {
  CONSOLE_SCREEN_BUFFER_INFO screen{};
  GetConsoleScreenBufferInfo(GetStdHandle(STD_OUTPUT_HANDLE), &screen);
  const int width = std::max(screen.dwSize.X - 1, 1);
  write_text(fmt::format("\r{:{}}\r", text.substr(0, width), width), stdout);
}

std::string read_line(std::string_view prompt, Echo echo, std::size_t bytes_max) {
  if (HANDLE input = GetStdHandle(STD_INPUT_HANDLE); GetConsoleMode(input, &usual_input_mode)) {
    write_text(prompt, stderr);
    return read_console_line(input, echo, bytes_max);
  }
  std::string line;
  for (int byte = std::getchar(); byte != EOF && byte != '\n' && line.size() <= bytes_max; byte = std::getchar()) {
    line += static_cast<char>(byte);
  }
  return line;
}

}  // namespace gabion::sync
