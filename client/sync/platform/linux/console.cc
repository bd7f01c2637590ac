// The terminal of system.h on Linux.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>
#include <array>
#include <csignal>
#include <cstdlib>

#include "client/sync/platform/system.h"

namespace gabion::sync {
namespace {

// Turns a terminal's echo off, and on again even if a signal ends the program.
class HiddenInput {
 public:
  HiddenInput() {
    ::tcgetattr(STDIN_FILENO, &saved);
    for (const int number : kSignals) std::signal(number, restore_and_end);
    termios hidden = saved;
    hidden.c_lflag = (hidden.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
  }
  ~HiddenInput() {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &saved);
    for (const int number : kSignals) std::signal(number, SIG_DFL);
  }
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;

 private:
  static void restore_and_end(int number) {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &saved);
    std::signal(number, SIG_DFL);
    std::raise(number);
  }

  static constexpr std::array kSignals = {SIGINT, SIGTERM, SIGQUIT};
  static inline termios saved{};
};

}  // namespace

void write_text(std::string_view text, std::FILE* stream) {
  std::fwrite(text.data(), 1, text.size(), stream);
  std::fflush(stream);
}

bool can_rewrite_lines() {
  const char* kind = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) != 0 && (kind == nullptr || std::string_view(kind) != "dumb");
}

void rewrite_line(std::string_view text) {
  winsize window{};
  const bool knows_width = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 0;
  write_text(fmt::format("\r{}\033[K", text.substr(0, knows_width ? window.ws_col - 1U : text.size())), stdout);
}

std::string read_line(std::string_view prompt, Echo echo, std::size_t bytes_max) {
  std::optional<HiddenInput> hidden;
  if (::isatty(STDIN_FILENO) != 0) {
    if (echo == Echo::off) hidden.emplace();
    write_text(prompt, stderr);
  }
  std::string line;
  for (int byte = std::getchar(); byte != EOF && byte != '\n' && line.size() <= bytes_max; byte = std::getchar()) {
    line += static_cast<char>(byte);
  }
  return line;
}

}  // namespace gabion::sync
