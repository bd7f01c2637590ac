// Speaks the admin API of one node: signs each request with the root credentials and reads the JSON that comes back. Blocks;
// one thread.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/json.hpp>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/s3/endpoint.h"
#include "client/s3/signer.h"
#include "common/async.h"
#include "common/clock.h"
#include "common/curl/client.h"

namespace gabion::admin {

// How `gabion admin` ends, as its users know it.
enum class Exit {
  ok = 0, no_change = 1, usage = 2, denied = 3, not_found = 4, refused = 5, conflict = 6, timeout = 7, partial = 8,
  unavailable = 9, job_failed = 10, health_warn = 11, health_error = 12, interrupted = 130
};

struct Answer {
  Exit exit = Exit::ok;
  std::string message;  // why it did not work
  boost::json::object body;
  std::string reason = {};  // the same as data: see common/reasons.h
};

using QueryParameters = std::map<std::string, std::string>;  // empty values are not sent

// The certificate of the server on this machine, which is trusted whatever its issuer, names and dates.
struct OwnCertificate {
  std::function<std::vector<std::string>()> pins = {};  // asked for each request, as it may be renewed; none: it is not known
  bool is_required = false;                             // where it is known, no other is accepted
};

class Client {
 public:
  // `trust` says which certificates an endpoint with https may show. No proxy is used.
  Client(bench::Endpoint endpoint, bench::Credentials credentials, Clock& clock, curl::Options trust = curl::Options(),
         OwnCertificate own = OwnCertificate());

  bool is_private() const;  // nobody on the way can read what is sent
  Answer get(std::string_view path);  // "nodes": below /admin/v1/
  Answer post(std::string_view path, const boost::json::object& body);
  // An action of AWS's query APIs; `service` is "iam" or "sts". Its result is told as query_answer.h says.
  Answer query(std::string_view service, std::string_view action, const QueryParameters& parameters);
  // Lets time pass; false when Ctrl-C came instead. From the first call on Ctrl-C no longer ends the program.
  bool pause(Duration duration);

 private:
  Answer ask(std::string_view method, std::string_view path, const std::string& body);
  std::optional<Answer> unanswered(const Result<curl::Response>& received) const;
  // Signed for `service`. `path` is percent-encoded, and below the endpoint's.
  curl::Request signed_request(std::string_view service, std::string_view method, std::string_view path, std::string body) const;
  Result<curl::Response> send(curl::Request request);
  Result<curl::Response> send_by(curl::Client& transport, curl::Request request);
  task<void> send_into(Result<curl::Response>& received, bool& done, curl::Client& transport, curl::Request request);
  bool wait(Duration duration);  // as pause(), but Ctrl-C keeps its effect
  task<void> sleep(Duration duration, bool& done);
  void watch_for_interrupt();
  // Runs the loop until `done`; false when `limit` has passed or Ctrl-C came first.
  bool run_until(const bool& done, Duration limit);

  std::string url() const;

  const bench::Endpoint endpoint_;
  Clock& clock_;
  const bench::Credentials credentials_;
  const OwnCertificate own_;
  asio::io_context io_{1};
  asio::signal_set signals_{io_};
  bool watching_ = false;
  std::atomic<bool> interrupted_{false};
  curl::Client transport_;
};

}  // namespace gabion::admin
