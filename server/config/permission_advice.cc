#include "server/config/permission_advice.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>

namespace gabion::serve {
namespace {

// In a container, the user often has only a number.
std::string process_user_name() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> texts{};
  ::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &found);
  return found != nullptr ? found->pw_name : std::to_string(::geteuid());
}

}  // namespace

std::string with_permission_advice(const Error& error) {
  if (error.cause().error_number == EROFS) {
    return error.message +
           ". Under systemd, add the path to ReadWritePaths= with `systemctl edit gabion`, and restart the service; otherwise "
           "mount it for writing";
  }
  if (error.cause().error_number != EACCES) return error.message;
  const bool is_service = std::getenv("INVOCATION_ID") != nullptr;
  return fmt::format("{}. The server runs as user {}. Give it the path (chown -R {}:{}), {}", error.message, process_user_name(),
                     ::geteuid(), ::getegid(),
                     is_service ? "and use none below /home or /root, which the service cannot reach"
                                : "or run it as the path's owner (`user:` in a Compose file)");
}

std::string with_sudo_advice(const Error& error) {
  if (error.cause().error_number != EACCES) return error.message;
  return error.message + ". Run this command as the server's user, e.g. with: sudo -u gabion";
}

}  // namespace gabion::serve
