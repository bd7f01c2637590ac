// The process of system.h on Linux.
#include <fcntl.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "client/sync/platform/system.h"

namespace gabion::sync {

std::vector<std::string> start_process(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a write beyond the file size limit then fails like any other
  return {argv + std::min(argc, 1), argv + argc};
}

Result<FileHandle> become_daemon() {
  // The daemon must not keep a drive from being unmounted.
  if (::chdir("/") != 0) return errno_error(errno, "Cannot change to the directory", "/");
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action{};
    ::sigaction(number, nullptr, &action);
    if (number != SIGHUP || action.sa_handler != SIG_IGN) ::sigaddset(&signals, number);  // nohup ignores SIGHUP
  }
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return FileHandle(::signalfd(-1, &signals, SFD_CLOEXEC));
}

std::string home_directory() {
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0') return home;
  const passwd* user = ::getpwuid(::getuid());
  return user != nullptr ? user->pw_dir : "";
}

std::string host_name() {
  std::array<char, 65> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

SystemProxy system_proxy() { return {}; }

std::tm local_calendar(std::time_t at) {
  std::tm parts{};
  ::localtime_r(&at, &parts);
  return parts;
}

// Without a desktop, xdg-open would start a browser in the terminal.
void open_in_browser(std::string url) {
  if (std::getenv("DISPLAY") == nullptr && std::getenv("WAYLAND_DISPLAY") == nullptr) return;
  std::string program = "xdg-open";
  const std::array<char*, 3> arguments = {program.data(), url.data(), nullptr};
  posix_spawn_file_actions_t streams;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&streams);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);  // Ctrl-C must not close the browser
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    ::posix_spawn_file_actions_addopen(&streams, stream, "/dev/null", O_RDWR, 0);
  }
  ::posix_spawnp(nullptr, program.c_str(), &streams, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&streams);
}

// Not iconv, which loads a module that must match the C library.
std::optional<std::string> utf8_of_utf16(std::string bytes_with_mark) {
  if (bytes_with_mark.size() % 2 != 0) return std::nullopt;
  const std::size_t high = bytes_with_mark.starts_with('\xfe') ? 0 : 1;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes_with_mark[at]); };
  std::u16string units;
  for (std::size_t at = 2; at < bytes_with_mark.size(); at += 2) {
    units.push_back(static_cast<char16_t>(byte(at + high) << 8 | byte(at + 1 - high)));
  }
  try {
    return std::filesystem::path(units).string();
  } catch (const std::filesystem::filesystem_error&) {
    return std::nullopt;
  }
}

}  // namespace gabion::sync
