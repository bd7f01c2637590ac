// Sender writes users' content into a response, and stops when the right to it has ended. It belongs to one task.
#pragma once

#include <chrono>
#include <functional>
#include <string_view>

#include "gateway/objects/envelope.h"

namespace gabion::gateway::links {

inline constexpr Duration kRecheckInterval = std::chrono::seconds(2);
// For how long a transfer goes on while its check fails by a fault of the server, such as an election.
inline constexpr Duration kRecheckPatience = std::chrono::seconds(30);

// Only for the logs: a response has begun by then.
inline constexpr s3::ErrorCode kClientGone{"ClientDisconnected", 499, "The client closed the connection."};

// For every response: it is not cached, indexed or sniffed, and its URL is not passed on.
// send_preview() adds for how long a browser may keep a thumbnail.
void set_private_headers(http::Exchange& exchange);
// For users' content, which must never run in the server's origin. `preview`: the type to show it with; empty for a download.
void set_content_headers(http::Exchange& exchange, std::string_view name, std::string_view preview);

class Sender {
 public:
  using Recheck = std::function<task<objects::Outcome<>>()>;

  // `exchange` and `clock` must outlive the sender.
  Sender(http::Exchange& exchange, Clock& clock, Recheck recheck)
      : exchange_(exchange), clock_(clock), recheck_(std::move(recheck)), checked_(clock.now()), confirmed_(checked_) {}

  // After a failure the caller leaves the body incomplete, which closes the connection.
  task<objects::Outcome<>> write(Bytes piece);
  // Checks at once if anything was written since the last check, as a write may have waited for the client.
  task<objects::Outcome<>> confirm();

 private:
  task<objects::Outcome<>> check();

  http::Exchange& exchange_;
  Clock& clock_;
  const Recheck recheck_;
  TimePoint checked_, confirmed_;
  bool has_written_ = false;
};

}  // namespace gabion::gateway::links
