// Caller signs requests, turns refusals into failures and repeats what may succeed in a moment. For one thread, as its
// Connection.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "client/s3/signer.h"
#include "client/sync/remote/connection.h"
#include "client/sync/remote/server_facts.h"

namespace gabion::sync::remote {

// Whether the server is away, as all callers of a session see it. Thread-safe.
class Reachability {
 public:
  explicit Reachability(const Clock& clock) : clock_(clock) {}

  void note_answer();
  // The server counts as away unless it has answered another request since `began`.
  void note_failure(TimePoint began, const Error& error);
  // Present for a few seconds after that, or until the next answer.
  std::optional<Error> outage() const;
  // Until the next answer.
  bool is_failing() const;
  TimePoint last_failure() const;

 private:
  const Clock& clock_;
  mutable std::mutex mutex_;
  TimePoint answered_at_ = TimePoint::min();
  TimePoint failed_at_ = TimePoint::min();
  Error error_;
};

// What the callers of one server share.
struct Upstream {
  Server server;
  Traffic& traffic;
  const Clock& clock;
  Reachability reachability{clock};
  std::atomic<std::int64_t> clock_lead_us = 0;  // of the server, once it has refused a request for its time
  std::atomic<std::uint64_t> broken_connections = 0;
  std::atomic<bool> is_release_checked = false;
  ServerFacts facts{};
};

// "/_disk/v1/DISK/ROUTE", or without a disk "/_disk/v1/ROUTE".
std::string api_path(std::string_view disk, std::string_view route);
std::string object_path(std::string_view disk, std::string_view path);

class Caller {
 public:
  Caller(Upstream& upstream, int retries);

  Connection& connection() { return connection_; }
  const Server& server() const { return upstream_.server; }

  // One attempt, which fails unless the status is 2xx.
  Outcome<Response> attempt(const Request& request);
  // Calls `work` again after a pause while it fails transiently, up to `retries` times in a row without progress.
  Outcome<> retry(const std::function<Outcome<>()>& work);

  // Fails if the server is too old for this client, or cannot be reached. Sends no request once it has passed for this upstream.
  Outcome<> check_release();

  // These retry. The last two also find a failure that follows the status 200.
  Outcome<Response> send(const Request& request);
  Outcome<std::string> send_for_xml(const Request& request, std::string_view root);
  Outcome<boost::json::object> send_for_json(const Request& request);
  Outcome<boost::json::object> attempt_for_json(const Request& request);
  Outcome<boost::json::object> json_of(const Response& response, Access access) const;

 private:
  Outcome<Response> sign_and_perform(const Request& request);

  Upstream& upstream_;
  const int retries_;
  bench::Signer signer_;
  Connection connection_;
  // At the end of the last request.
  std::uint64_t broken_connections_ = 0;
  WallMicros used_at_ = 0;
};

}  // namespace gabion::sync::remote
