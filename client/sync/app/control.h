// Requests to the daemon and its responses. Each is a JSON object whose strings hold the raw bytes of names.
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
    pin,
    unpin,
    free,
    cursor,  // of the feed of `folder`, which only its own disk accepts
  };
  Command command = Command::status;
  std::string folder{};  // its id
  std::string path{};
};

// A JSON object whose strings may hold any bytes.
std::optional<boost::json::object> parse_message(std::string_view text);
Result<Request> parse_request(std::string_view text);

// Takes one waiting connection, if there is one. Waits at most a second for a client that does not write.
void accept_request(ChannelListener& listener, const std::function<void(const Request&, Reply)>& answer);

// nullopt if no daemon listens, or if it ended without a response.
std::optional<Response> ask_daemon(const Profile& profile, const Request& request);

}  // namespace gabion::sync::app
