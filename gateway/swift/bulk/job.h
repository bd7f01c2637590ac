// BulkJob is what bulk deletion and extraction share: authentication, subrequests that wait for the tenant's rate limit,
// heartbeats, and the final report. It belongs to the request's task.
#pragma once

#include <string_view>

#include "gateway/http/response_memory.h"
#include "gateway/swift/bulk/report.h"
#include "gateway/swift/web/request.h"
#include "gateway/swift/web/subrequest.h"

namespace gabion::gateway::swift::front {

class BulkJob {
 public:
  static constexpr int kRateLimited = 498;
  static constexpr auto kHeartbeat = std::chrono::seconds(10);

  BulkJob(const Request& request, std::string_view operation) : request_(request), responder_(request.responder(operation)) {}

  // False if it has refused the request.
  task<bool> start();
  // These return the status. Several try_once() may run at once. send() retries at the rate limit, and runs alone.
  task<int> try_once(http::RequestHead head, Subrequest::Source source = nullptr);
  task<int> send(http::RequestHead head, Subrequest::Source source = nullptr);
  // Call it between items. Lets other requests run, and sends white space so that the client does not time out. Fails if the
  // client is gone, or if the memory budget has no room for the failures so far.
  task<Result<void>> keep_alive();
  // Sends the report. An error replaces its status and message.
  task<void> finish(Result<void> outcome);

  Report report;

 private:
  const Request& request_;
  Responder responder_;
  std::string_view type_;
  TimePoint last_heartbeat_;
  http::ResponseHold hold_{request_.exchange.response_account()};
};

}  // namespace gabion::gateway::swift::front
