// The daemon's UNIX socket. A connection carries one request and one response, each a JSON object that ends where its sender
// stops writing. Strings hold the raw bytes of names. The socket is in the state directory, which only its user can enter.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <optional>

#include "client/sync/app/profile.h"

namespace gabion::sync::app {

using Response = Result<boost::json::object>;
// Is called once, from any thread.
using Reply = std::function<void(Response)>;

struct Request {
  // The values are sent.
  enum class Command {
    status,
    report,   // bring the status up to date, which may have to wait for a server
    reload,   // the settings
    refresh,  // read both sides of all folders again
    approve,  // the held deletions of `folder`
    reject,
    why,      // `path` in `folder`
    release,  // what is withheld there
  };
  Command command = Command::status;
  std::string folder{};  // its id
  std::string path{};
};

// A JSON object whose strings may hold any bytes.
std::optional<boost::json::object> parse_message(std::string_view text);
Result<Request> parse_request(std::string_view text);

// The caller holds the state lock. The result does not block.
Result<FileHandle> listen_for_requests(const Profile& profile);
// Takes one waiting connection, if there is one. Waits at most a second for a client that does not write.
void accept_request(int listener, const std::function<void(const Request&, Reply)>& answer);

// nullopt if no daemon listens, or if it ended without a response.
std::optional<Response> ask_daemon(const Profile& profile, const Request& request);

}  // namespace gabion::sync::app
