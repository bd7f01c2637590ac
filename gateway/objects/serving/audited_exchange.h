// AuditedExchange stands between the connection and an operation, and tells the audit log what became of the request: once, when
// it is over. Where the log is strict, a success that has changed something is held back until its record is durable; if
// that fails the client gets 503, as if nobody knew what became of its request.
//
// Not in the log: health checks, and preflight requests of browsers that are allowed. For one request, on its task; everything
// outlives it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "gateway/audit/trail.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/objects/serving/recording.h"

namespace gabion::gateway::objects {

class HttpCall;

class AuditedExchange final : public http::RelayedExchange {
 public:
  // `trail`: nullptr when there is no log.
  AuditedExchange(http::Exchange& inner, audit::Trail* trail) : RelayedExchange(inner), trail_(trail) {}
  // The request that is answered through this.
  void follow(HttpCall& call);
  void finish(const Summary& summary, const Completion& completion);

  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> begin_chunked(int status) override;

 private:
  bool waits(int status) const { return holds_ && !recorded_ && status < 400; }
  void release_headers();
  task<bool> keep(int status, std::uint64_t bytes_out);
  task<Result<void>> respond_when_kept(int status, std::string body);
  task<Result<void>> begin_when_kept(int status, std::optional<std::uint64_t> content_length);
  task<Result<void>> refuse();

  audit::Trail* const trail_;
  HttpCall* call_ = nullptr;
  bool holds_ = false;     // a success needs a durable record first
  bool recorded_ = false;
  std::vector<std::pair<std::string, std::string>> headers_;  // held back with the answer
};

}  // namespace gabion::gateway::objects
