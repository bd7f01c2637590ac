// What the HTTP sessions of one thread share: handler, limits, clock, metrics, the date line of the current
// second, and the source of request ids. One thread, apart from the metrics.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/metrics.h"
#include "common/rng.h"
#include "gateway/http/exchange.h"
#include "gateway/http/input_buffer.h"
#include "gateway/http/parser_types.h"
#include "gateway/http/proxies.h"
#include "gateway/http/rounds.h"
#include "gateway/http/stages.h"

namespace gabion::gateway::http {

struct SessionLimits {
  Duration head_time =
      std::chrono::seconds(10);  // for a whole head; also how long a new connection may stay silent
  Duration idle_time = std::chrono::seconds(75);  // between requests
  // A body must bring so many bytes a second, averaged over each `body_grace` of waiting for it. The time
  // that the handler takes does not count.
  Duration body_grace = std::chrono::seconds(30);
  std::uint64_t body_bytes_per_second = 1 * KiB;
  Duration write_stall = std::chrono::seconds(60);  // for each kWritePiece of a response
  // A body that the handler has not read is thrown away within these, for the sake of the next request.
  std::size_t drain_bytes = 256 * KiB;
  Duration drain_time = std::chrono::seconds(5);
  // A larger one ends the connection, but is still read and thrown away while it keeps coming. Otherwise a client that sends all
  // before it reads, as nginx does, would get a reset instead of the response.
  Duration linger_pause = std::chrono::seconds(2);
  Duration linger_time = std::chrono::minutes(10);
  ParserLimits parser;
};

struct HttpMetrics {
  Gauge connections;
  Gauge connections_max;
  Counter accepted;
  Counter rejected;  // over the limit of connections
  Counter requests;
  Counter malformed;  // refused before a handler saw them
  Counter timeouts;
  Counter bytes_in;
  Counter bytes_out;
  // Under gabion_http_*, with labels such as R"(port="s3")".
  void register_with(MetricsRegistry& registry, const std::string& labels) const;
};

// Is told, on any thread, of each request and connection that is refused before a handler sees it. Must not block.
using OnRefusal = std::function<void(std::string_view peer, const Refusal&)>;

// Waits for memory on behalf of Context::tenant, which keeps it until the returned object is destroyed. Called on any thread.
using ReserveMemory = std::function<task<Result<std::shared_ptr<void>>>(Context, BodyMemoryUse, std::size_t bytes)>;

class ResponseBudget;

class SessionHost {
 public:
  // `fixed_headers`: whole lines, each with its CR LF, that every response has.
  // `proxies` must outlive the host; with nullptr forwarding headers are ignored. Without `reserve_memory` there is no budget.
  // The same holds for `responses`, which must outlive the host.
  SessionHost(Clock& clock, Rng& rng, Handler& handler, const SessionLimits& limits, HttpMetrics& metrics,
              std::string fixed_headers = {}, OnRefusal on_refusal = nullptr, Proxies* proxies = nullptr,
              ReserveMemory reserve_memory = nullptr, ResponseBudget* responses = nullptr);

  Clock& clock() { return clock_; }
  Handler& handler() { return handler_; }
  const SessionLimits& limits() const { return limits_; }
  HttpMetrics& metrics() { return metrics_; }
  const std::string& host_id() const { return host_id_; }  // x-amz-id-2
  const std::string& fixed_headers() const { return fixed_headers_; }
  LargeBufferQuota& large_buffers() { return large_buffers_; }
  Proxies* proxies() { return proxies_; }
  const ReserveMemory& reserve_memory() const { return reserve_memory_; }
  ResponseBudget* responses() const { return responses_; }
  Rounds& rounds() { return rounds_; }
  Stages& stages() { return stages_; }
  void tell_refusal(std::string_view peer, const Refusal& refusal) const {
    if (on_refusal_) on_refusal_(peer, refusal);
  }
  std::string_view date();     // valid until the next call
  std::uint64_t next_trace();  // random, and not 0

 private:
  Clock& clock_;
  Rng& rng_;
  Handler& handler_;
  const SessionLimits limits_;
  HttpMetrics& metrics_;
  const std::string fixed_headers_;
  const OnRefusal on_refusal_;
  Proxies* const proxies_;
  const ReserveMemory reserve_memory_;
  ResponseBudget* const responses_;
  LargeBufferQuota large_buffers_;
  Rounds rounds_;
  Stages stages_;
  std::string host_id_;
  std::array<std::uint64_t, 32> traces_{};  // drawn at once, as the system is asked for them
  std::size_t traces_left_ = 0;
  WallMicros date_second_ = 0;
  std::string date_;
};

}  // namespace gabion::gateway::http
