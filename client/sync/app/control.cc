#include "client/sync/app/control.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <memory>
#include <utility>

#include "common/bytes.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

constexpr std::size_t kRequestBytesMax = 64 * KiB;
constexpr std::size_t kResponseBytesMax = 256 * MiB;
constexpr int kClientSeconds = 1;
constexpr int kDaemonSeconds = 120;

// Names the socket through a descriptor of its directory, as an address holds only 107 bytes.
class SocketAddress {
 public:
  explicit SocketAddress(const Profile& profile)
      : directory_(::open(profile.state_directory().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
    address_.sun_family = AF_UNIX;
    fmt::format_to_n(address_.sun_path, sizeof address_.sun_path - 1, "/proc/self/fd/{}/socket", directory_.get());
  }
  const char* path() const { return address_.sun_path; }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }

 private:
  FileHandle directory_;
  sockaddr_un address_{};
};

void limit_waits(int socket, int seconds) {
  const timeval limit{.tv_sec = seconds, .tv_usec = 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) ::setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
}

// A failure shows at the other end as a message that is not complete.
void send_message(int socket, const json::object& message) {
  const std::string text = json::serialize(message);
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t sent = ::send(socket, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) break;
    if (sent > 0) rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  ::shutdown(socket, SHUT_WR);
}

Result<std::string> receive_message(int socket, std::size_t limit) {
  std::string text;
  std::array<char, 16 * KiB> buffer{};
  while (text.size() <= limit) {
    const ssize_t received = ::recv(socket, buffer.data(), buffer.size(), 0);
    if (received == 0) return text;
    if (received < 0 && errno != EINTR) return errno_error(errno, "Cannot read the message");
    if (received > 0) text.append(buffer.data(), static_cast<std::size_t>(received));
  }
  return Error(Errc::too_large, "The message is too long.");
}

}  // namespace

std::optional<json::object> parse_message(std::string_view text) {
  json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::system::error_code error;
  json::value value = json::parse(text, error, {}, options);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

Result<Request> parse_request(std::string_view text) {
  json::object message = parse_message(text).value_or(json::object());
  const json::value command = message["command"], folder = message["folder"], path = message["path"];
  if (!command.is_int64() || command.get_int64() < 0 || command.get_int64() > static_cast<int>(Request::Command::release) ||
      !folder.is_string() || !path.is_string()) {
    return Error(Errc::invalid, "The daemon does not understand the request. Restart it.");
  }
  return Request{static_cast<Request::Command>(command.get_int64()), std::string(folder.get_string()),
                 std::string(path.get_string())};
}

Result<FileHandle> listen_for_requests(const Profile& profile) {
  const SocketAddress address(profile);
  ::unlink(address.path());
  FileHandle listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!listener || ::bind(listener.get(), address.get(), sizeof(sockaddr_un)) != 0 || ::chmod(address.path(), 0600) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return errno_error(errno, "Cannot create a socket in", profile.state_directory());
  }
  return listener;
}

void accept_request(int listener, const std::function<void(const Request&, Reply)>& answer) {
  const auto connection = std::make_shared<FileHandle>(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
  if (!*connection) return;
  limit_waits(connection->get(), kClientSeconds);
  const auto text = receive_message(connection->get(), kRequestBytesMax);
  if (!text) return;
  const Reply reply = [connection](Response response) {
    if (!response)
      response = json::object{{"error", response.error().message}, {"code", static_cast<int>(response.error().code)}};
    send_message(connection->get(), *response);
  };
  const auto request = parse_request(*text);
  if (request) {
    answer(*request, reply);
  } else {
    reply(request.error());
  }
}

std::optional<Response> ask_daemon(const Profile& profile, const Request& request) {
  const SocketAddress address(profile);
  const FileHandle connection(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  limit_waits(connection.get(), kDaemonSeconds);
  if (::connect(connection.get(), address.get(), sizeof(sockaddr_un)) != 0) return std::nullopt;
  send_message(connection.get(),
               {{"command", static_cast<int>(request.command)}, {"folder", request.folder}, {"path", request.path}});
  const auto text = receive_message(connection.get(), kResponseBytesMax);
  if (!text && text.error().code == Errc::would_block) {
    return Response(Error(Errc::unavailable, "The daemon has not responded for two minutes."));
  }
  auto message = text ? parse_message(*text) : std::nullopt;
  if (!message) return std::nullopt;
  if (!message->contains("error")) return Response(*std::move(message));
  return Response(Error(static_cast<Errc>(message->at("code").as_int64()), std::string(message->at("error").as_string())));
}

}  // namespace gabion::sync::app
