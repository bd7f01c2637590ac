#include "common/service_manager.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <system_error>

namespace gabion {
namespace {

// A service manager whose queue is full must not block the caller for longer.
constexpr timeval kNotifyTimeout{.tv_sec = 5, .tv_usec = 0};

// Returns 0 or an errno value. `name` is an absolute path, or '@' and a name in the abstract namespace.
int send_notification(std::string_view name, std::string_view message) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (!name.starts_with('/') && !name.starts_with('@')) return EAFNOSUPPORT;
  if (name.size() >= sizeof address.sun_path) return ENAMETOOLONG;
  name.copy(address.sun_path, name.size());
  if (name.starts_with('@')) address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());

  const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return errno;
  ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &kNotifyTimeout, sizeof kNotifyTimeout);
  const auto* target = reinterpret_cast<const sockaddr*>(&address);
  int error = 0;
  do {
    error = ::sendto(descriptor, message.data(), message.size(), MSG_NOSIGNAL, target, length) < 0 ? errno : 0;
  } while (error == EINTR);
  ::close(descriptor);
  return error;
}

}  // namespace

Result<> notify_service_manager(std::string_view message) {
  const char* name = std::getenv("NOTIFY_SOCKET");
  if (name == nullptr || *name == '\0') return {};
  if (const int error = send_notification(name, message); error != 0) {
    return Error(Errc::unavailable, std::generic_category().message(error));
  }
  return {};
}

}  // namespace gabion
