#include "tools/admin/secret_input.h"

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include <cstdio>

#include "common/bytes.h"
#include "common/text_file.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kHiddenBytesMax = 64 * KiB;

// What is typed is not shown.
class Hidden {
 public:
  Hidden() : changed_(tcgetattr(STDIN_FILENO, &before_) == 0) {
    if (!changed_) return;
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  }
  ~Hidden() {
    if (changed_) tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
  }
  Hidden(const Hidden&) = delete;
  Hidden& operator=(const Hidden&) = delete;

 private:
  termios before_{};
  const bool changed_;
};

Error about_input(const std::string& file, const Error& error) {
  return error.with_message(fmt::format("{} {}", file == "-" ? "standard input" : file, error.message)).as(Errc::invalid);
}

}  // namespace

Result<std::string> read_hidden(Session& session, const std::string& file, std::string_view what) {
  if (file != "-") return read_text_file(file, kHiddenBytesMax);
  const Hidden hidden;
  if (isatty(STDIN_FILENO) != 0) session.terminal.err(fmt::format("{}: ", what));
  std::string bytes;
  // UTF-16, which has zero bytes, is read to its end.
  for (int c = std::getchar(); c != EOF && (c != '\n' || bytes.find('\0') != std::string::npos); c = std::getchar()) {
    if (bytes.size() == kHiddenBytesMax) return about_input(file, Error(Errc::invalid, "is too long"));
    bytes.push_back(static_cast<char>(c));
  }
  if (isatty(STDIN_FILENO) != 0) session.terminal.err("\n");
  auto text = decode_text(bytes);
  if (!text) return about_input(file, text.error());
  return text;
}

Result<std::string> read_secret_input(Session& session, const std::string& file, std::string_view what) {
  TRY(const std::string text, read_hidden(session, file, what));
  auto secret = secret_of(text);
  if (!secret) return Error(Errc::invalid, fmt::format("no {}: {}", what, about_input(file, secret.error()).message));
  return secret;
}

}  // namespace gabion::admin
