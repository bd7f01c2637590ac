#include "client/sync/tray/commands.h"
#include <array>
#include <future>
#include <thread>
#include "client/sync/tray/summary.h"
#include "client/sync/tray/windows/window.h"

namespace gabion::sync::tray {
namespace {

// As CommandLineToArgvW reads it: backslashes are doubled only before a quotation mark.
std::wstring quote_argument(const std::wstring& word) {
  std::wstring out = L"\"";
  std::size_t backslashes = 0;
  for (const wchar_t c : word) {
    if (c == L'"') out.append(backslashes + 1, L'\\');
    backslashes = c == L'\\' ? backslashes + 1 : 0;
    out += c;
  }
  return out.append(backslashes, L'\\') + L'"';
}

struct Pipe {
  Pipe() {
    HANDLE from = nullptr, to = nullptr;
    CreatePipe(&from, &to, nullptr, 0);
    reading = owned(from);
    writing = owned(to);
  }
  FileHandle reading;
  FileHandle writing;
};

// Only the main thread starts processes, so that none inherits the streams of another.
Result<FileHandle> spawn_client(const std::vector<std::string>& arguments, std::array<FileHandle, 3> streams) {
  const std::wstring program = with_backslashes(program_folder() + "/gabion-sync.exe");
  std::wstring line = quote_argument(program);
  for (const std::string& word : arguments) line += L' ' + quote_argument(wide(word));
  for (const FileHandle& stream : streams) SetHandleInformation(stream.get(), HANDLE_FLAG_INHERIT, HANDLE_FLAG_INHERIT);
  STARTUPINFOW start{};
  start.cb = sizeof start;
  start.dwFlags = STARTF_USESTDHANDLES | STARTF_FORCEOFFFEEDBACK;
  start.hStdInput = streams[0].get();
  start.hStdOutput = streams[1].get();
  start.hStdError = streams[2].get();
  PROCESS_INFORMATION process{};
  if (!CreateProcessW(program.c_str(), line.data(), nullptr, nullptr, TRUE, DETACHED_PROCESS, nullptr, nullptr, &start,
                      &process)) {
    return windows_error(GetLastError(), "start gabion-sync.exe");
  }
  CloseHandle(process.hThread);
  return FileHandle(process.hProcess);
}

std::string drain(const FileHandle& pipe) {
  std::string text;
  std::array<char, 16 * KiB> block{};
  for (DWORD count = 0; ReadFile(pipe.get(), block.data(), block.size(), &count, nullptr);) text.append(block.data(), count);
  return text;
}

void await_client(FileHandle process, std::array<Pipe, 3> pipes, std::string input, CommandDone done) {
  auto errors = std::async(std::launch::async, [&] { return drain(pipes[2].reading); });
  DWORD written = 0, status = 1;
  if (!input.empty()) WriteFile(pipes[0].writing.get(), input.data(), input.size(), &written, nullptr);
  pipes[0].writing = FileHandle();
  CommandResult result{drain(pipes[1].reading), ""};
  WaitForSingleObject(process.get(), INFINITE);
  GetExitCodeProcess(process.get(), &status);
  if (status != 0) result.error = error_in(errors.get());
  post_to_main_thread([done = std::move(done), result = std::move(result)] { done(result); });
}

Result<> start_at_login() {
  const std::wstring line = quote_argument(with_backslashes(program_folder() + "/gabion-sync-tray.exe")) + L" --autostart";
  const LSTATUS status = RegSetKeyValueW(HKEY_CURRENT_USER, LR"(Software\Microsoft\Windows\CurrentVersion\Run)", L"Gabion Sync",
                                         REG_SZ, line.c_str(), (line.size() + 1) * sizeof(wchar_t));
  if (status != ERROR_SUCCESS) return windows_error(status, "make the sync start at login");
  return {};
}

}  // namespace

std::string program_folder() {
  std::wstring path(32 * KiB, L'\0');
  GetModuleFileNameW(nullptr, path.data(), path.size());
  return narrow(path.substr(0, path.rfind(L'\\')));
}

void run_client(std::vector<std::string> arguments, const std::string& input, CommandDone done) {
  std::array<Pipe, 3> pipes;
  auto process = spawn_client(arguments, {std::move(pipes[0].reading), std::move(pipes[1].writing), std::move(pipes[2].writing)});
  if (!process) return done({"", process.error().message});
  std::thread(await_client, *std::move(process), std::move(pipes), input, std::move(done)).detach();
}

// A second daemon ends by itself.
void start_daemon(Start when, CommandDone done) {
  const auto process = spawn_client({"run"}, {FileHandle(), FileHandle(), FileHandle()});
  if (!process) return done({"", process.error().message});
  const Result<> registered = when == Start::also_at_login ? start_at_login() : Result<>();
  done({"", registered ? "" : registered.error().message});
}

}  // namespace gabion::sync::tray
