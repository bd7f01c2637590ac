#include "server/config/admin_port_note.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "common/bytes.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "common/net/tls_context.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "server/config/addresses.h"

namespace gabion::serve {
namespace {

constexpr Duration kPortNoteInterval = std::chrono::seconds(1);
constexpr std::size_t kPortNoteMax = 64 * KiB;
constexpr std::string_view kNotedDriveWord = "drive ";  // every other line is a pin

// Network namespaces may share /dev/shm, and each has its own ports.
std::string port_note_path(uid_t user, const std::string& host, std::uint16_t port) {
  struct stat network{};
  (void)::stat("/proc/self/ns/net", &network);
  return fmt::format("/dev/shm/gabion-port-{}-{}-{}-{}", user, network.st_ino, local_host_word(host), port);
}

// Any user may read the note, so it has a hash in place of the path.
std::string noted_drive_line(const std::string& drive) {
  std::error_code ignored;
  const std::string path = (std::filesystem::absolute(drive, ignored) / "").lexically_normal().string();
  return fmt::format("{}{}\n", kNotedDriveWord, hex_encode(as_bytes(sha256(as_bytes(path)))).substr(0, 16));
}

std::string host_of_setting(const std::string& listen) {
  const auto address = listen_address(listen);
  return address ? address->host : std::string();
}

// Anybody can create files in /dev/shm, but only the owner can hold a write lock on this one.
std::optional<std::string> read_port_note(const std::string& path, uid_t user) {
  const int file = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  struct stat status{};
  struct flock lock{};
  lock.l_type = F_RDLCK;
  const bool is_own = ::fstat(file, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == user;
  const bool is_live = is_own && ::fcntl(file, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_WRLCK;
  std::string text(kPortNoteMax, '\0');
  const ssize_t size = is_live ? ::read(file, text.data(), text.size()) : -1;
  ::close(file);
  if (size < 0) return std::nullopt;
  text.resize(static_cast<std::size_t>(size));
  return text;
}

}  // namespace

std::string local_host_word(const std::string& host) {
  for (const char* const name : {"", "0.0.0.0", "::", "::1", "127.0.0.1", "localhost"}) {
    if (host == name) return "local";
  }
  return host;
}

AdminPortNote::AdminPortNote(const Config& config, std::uint16_t port, std::shared_ptr<net::TlsContext> tls, Clock& clock)
    : path_(port_note_path(::geteuid(), host_of_setting(config.admin_listen), port)), tls_(std::move(tls)), clock_(clock) {
  for (const std::string& drive : config.drives) drive_lines_ += noted_drive_line(drive);
  update();
  if (!tls_) return;
  thread_ = std::make_unique<IoThread>("port-note");
  spawn(thread_->executor(), gate_, "admin port note", follow_certificates());
}

AdminPortNote::~AdminPortNote() {
  stopping_.set();
  if (thread_) block_on(thread_->executor(), gate_.close());
  withdraw();
}

task<void> AdminPortNote::follow_certificates() {
  while (!stopping_) {
    update();
    co_await stopping_.sleep(clock_, kPortNoteInterval);
  }
}

void AdminPortNote::update() {
  const std::vector<std::string> chains = tls_ ? tls_->chains() : std::vector<std::string>();
  if (chains_ == chains) return;
  chains_ = chains;
  const auto write = [&]() -> Result<void> {
    std::string text = drive_lines_;
    for (const std::string& chain : chains) {
      TRY(const std::string pin, pki::public_key_pin(chain));
      text += pin + "\n";
    }
    return publish(text);
  };
  const Result<void> written = write();
  if (written) return;
  withdraw();
  LOG(info, "serve", "gabion admin will look for the certificate in the configuration", field("error", written.error().message));
}

Result<void> AdminPortNote::publish(const std::string& text) {
  const std::string fresh = path_ + ".new";
  ::unlink(fresh.c_str());
  const int file = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0) return errno_error(errno, "create", fresh);
  struct flock lock{};
  lock.l_type = F_WRLCK;
  const bool is_done = ::fcntl(file, F_OFD_SETLK, &lock) == 0 && ::fchmod(file, S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH) == 0 &&
                       ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       std::rename(fresh.c_str(), path_.c_str()) == 0;
  if (!is_done) {
    Error error = errno_error(errno, "write", path_);
    ::unlink(fresh.c_str());
    ::close(file);
    return error;
  }
  if (file_ >= 0) ::close(file_);
  file_ = file;
  return {};
}

void AdminPortNote::withdraw() {
  if (file_ < 0) return;
  // The port is closed by now, so the name may be that of a successor's note.
  struct stat status{};
  if (::fstat(file_, &status) == 0 && status.st_nlink != 0) ::unlink(path_.c_str());
  ::close(file_);
  file_ = -1;
}

std::optional<std::vector<std::string>> noted_pins(const std::string& host, std::uint16_t port, const std::vector<uid_t>& users,
                                                   const std::vector<std::string>& drives) {
  for (const uid_t user : users) {
    const auto text = read_port_note(port_note_path(user, host, port), user);
    const auto is_noted = [&](const std::string& drive) { return text->find(noted_drive_line(drive)) != std::string::npos; };
    if (!text || (!drives.empty() && std::ranges::none_of(drives, is_noted))) continue;
    std::vector<std::string> pins;
    for (const std::string_view line : split(*text, '\n')) {
      if (!line.empty() && !line.starts_with(kNotedDriveWord)) pins.emplace_back(line);
    }
    return pins;
  }
  return std::nullopt;
}

}  // namespace gabion::serve
