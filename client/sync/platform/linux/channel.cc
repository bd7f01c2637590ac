// The channel of system.h on Linux.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>
#include <array>
#include <cerrno>

#include "client/sync/platform/system.h"
#include "common/bytes.h"

namespace gabion::sync {
namespace {

// Names the socket through a descriptor of its directory, as an address holds only 107 bytes.
class SocketAddress {
 public:
  explicit SocketAddress(const std::string& directory) : directory_(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
    address_.sun_family = AF_UNIX;
    fmt::format_to_n(address_.sun_path, sizeof address_.sun_path - 1, "/proc/self/fd/{}/socket", directory_.get());
  }
  const char* path() const { return address_.sun_path; }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }

 private:
  FileHandle directory_;
  sockaddr_un address_{};
};

void limit_waits(int socket, std::chrono::seconds timeout) {
  const timeval limit{.tv_sec = timeout.count(), .tv_usec = 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) ::setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
}

class SocketListener final : public ChannelListener {
 public:
  explicit SocketListener(FileHandle socket) : socket_(std::move(socket)) {}
  NativeHandle arrivals() const override { return socket_.get(); }
  FileHandle accept() override { return FileHandle(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC)); }

 private:
  FileHandle socket_;
};

}  // namespace

Result<std::unique_ptr<ChannelListener>> listen_on_channel(const std::string& state_directory) {
  const SocketAddress address(state_directory);
  ::unlink(address.path());
  FileHandle listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!listener || ::bind(listener.get(), address.get(), sizeof(sockaddr_un)) != 0 || ::chmod(address.path(), 0600) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return errno_error(errno, "Cannot create a socket in", state_directory);
  }
  return std::make_unique<SocketListener>(std::move(listener));
}

FileHandle connect_to_channel(const std::string& state_directory, std::chrono::seconds timeout) {
  const SocketAddress address(state_directory);
  FileHandle connection(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  limit_waits(connection.get(), timeout);
  if (::connect(connection.get(), address.get(), sizeof(sockaddr_un)) != 0) return FileHandle();
  return connection;
}

void send_message(const FileHandle& connection, std::string_view text, std::chrono::seconds timeout) {
  limit_waits(connection.get(), timeout);
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t sent = ::send(connection.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) break;
    if (sent > 0) rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  ::shutdown(connection.get(), SHUT_WR);
}

Result<std::string> receive_message(const FileHandle& connection, std::size_t limit, std::chrono::seconds timeout) {
  limit_waits(connection.get(), timeout);
  std::string text;
  std::array<char, 16 * KiB> buffer{};
  while (text.size() <= limit) {
    const ssize_t received = ::recv(connection.get(), buffer.data(), buffer.size(), 0);
    if (received == 0) return text;
    if (received < 0 && errno != EINTR) return errno_error(errno, "Cannot read the message");
    if (received > 0) text.append(buffer.data(), static_cast<std::size_t>(received));
  }
  return Error(Errc::too_large, "The message is too long.");
}

}  // namespace gabion::sync
