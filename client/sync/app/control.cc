#include "client/sync/app/control.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>

#include "client/sync/platform/system.h"
#include "common/bytes.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

constexpr std::size_t kRequestBytesMax = 64 * KiB;
constexpr std::size_t kResponseBytesMax = 256 * MiB;
constexpr std::chrono::seconds kClientTimeout(1);
constexpr std::chrono::seconds kDaemonTimeout(120);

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
  if (!command.is_int64() || command.get_int64() < 0 || command.get_int64() > static_cast<int>(Request::Command::cursor) ||
      !folder.is_string() || !path.is_string()) {
    return Error(Errc::invalid, "The daemon does not understand the request. Restart it.");
  }
  return Request{static_cast<Request::Command>(command.get_int64()), std::string(folder.get_string()),
                 std::string(path.get_string())};
}

void accept_request(ChannelListener& listener, const std::function<void(const Request&, Reply)>& answer) {
  const auto connection = std::make_shared<FileHandle>(listener.accept());
  if (!*connection) return;
  const auto text = receive_message(*connection, kRequestBytesMax, kClientTimeout);
  if (!text) return;
  const Reply reply = [connection](Response response) {
    if (!response)
      response = json::object{{"error", response.error().message}, {"code", static_cast<int>(response.error().code)}};
    send_message(*connection, json::serialize(*response), kClientTimeout);
  };
  const auto request = parse_request(*text);
  if (request) {
    answer(*request, reply);
  } else {
    reply(request.error());
  }
}

std::optional<Response> ask_daemon(const Profile& profile, const Request& request) {
  const FileHandle connection = connect_to_channel(profile.state_directory(), kDaemonTimeout);
  if (!connection) return std::nullopt;
  const json::object sent{{"command", static_cast<int>(request.command)}, {"folder", request.folder}, {"path", request.path}};
  send_message(connection, json::serialize(sent), kDaemonTimeout);
  const auto text = receive_message(connection, kResponseBytesMax, kDaemonTimeout);
  if (!text && text.error().code == Errc::would_block) {
    return Response(Error(Errc::unavailable, "The daemon has not responded for two minutes."));
  }
  auto message = text ? parse_message(*text) : std::nullopt;
  if (!message) return std::nullopt;
  if (!message->contains("error")) return Response(*std::move(message));
  return Response(Error(static_cast<Errc>(message->at("code").as_int64()), std::string(message->at("error").as_string())));
}

}  // namespace gabion::sync::app
