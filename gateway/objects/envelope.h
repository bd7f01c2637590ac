// Envelope is what surrounds every HTTP request of every dialect: bandwidth limits, the audit record (durable before the response
// if the log is strict), metering, the access log, and the delay of refusals. It lives on the request's task.
//
//   Envelope envelope(layer, connection);
//   Request request(envelope.exchange());  // derives from HttpCall
//   envelope.attach(request);
//   co_await envelope.finish(co_await run(request));
#pragma once

#include "gateway/http/claimed_client.h"
#include "gateway/http/exchange.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/layer.h"
#include "gateway/objects/serving/audited_exchange.h"
#include "gateway/objects/serving/held_exchange.h"
#include "gateway/objects/serving/limited_exchange.h"
#include "gateway/objects/serving/slow_exchange.h"
#include "gateway/objects/serving/timed_exchange.h"

namespace gabion::gateway::objects {

// Refusals are sent at a multiple of this time after Call::received. Finding a bucket and evaluating its policy takes a few
// microseconds, which a few hundred requests would otherwise reveal.
inline constexpr Duration kRefusalTime = std::chrono::milliseconds(5);

// A call that arrived over HTTP. `exchange` must outlive it.
class HttpCall : public Call {
 public:
  explicit HttpCall(http::Exchange& e) : Call(e.context()), exchange(e), head(e.head()) {}

  // Sends the error in the dialect's format.
  virtual task<void> write_error(const Failure& error) = 0;

  Transport transport() const override;
  void note_policy_use(std::string_view condition_key) const override { head.note_policy_use(condition_key); }
  std::string edge_client() const override { return http::edge_client(head); }
  // Does nothing unless `early` is set.
  task<Result<void>> keep_alive() const override;
  void set_tenant(std::string_view tenant) override { exchange.set_tenant(tenant); }
  task<void> wait_for_round() override { return exchange.wait_for_round(); }
  // Waits for the time of a refusal. Envelope::finish() does so for the 403 that it sends.
  task<void> hold_refusal(Clock& clock) const;
  // For the dialects other than S3: a write that asks for encryption or a lock with S3's headers must not succeed without it.
  Outcome<> refuse_s3_protection_headers() const;
  // Meters the bytes of the response so far, for one that may last for months. Envelope::finish() meters the rest.
  void meter_sent_bytes();

  http::Exchange& exchange;
  const http::RequestHead& head;
  // How keep_alive() begins the response before its outcome is known. The dialect then still answers with respond().
  const EarlyResponse* early = nullptr;
  bool sent_error_document = false;  // a website's, which is metered whatever the status

 private:
  friend class Envelope;
  SlowExchange* slow_ = nullptr;
  usage::Meter* meter_ = nullptr;
  std::uint64_t metered_bytes_ = 0;
};

class Envelope {
 public:
  Envelope(const Layer& layer, http::Exchange& connection);

  // The dialect reads the body from it and responds through it.
  http::Exchange& exchange() { return audited_; }
  // `call` must live until finish() returns.
  void attach(HttpCall& call);
  // Sends the error if no response was begun, and records the call. Returns its latency.
  task<Duration> finish(const Outcome<>& result);

 private:
  const Backend& backend_;
  const TimePoint start_;
  const WallMicros began_;
  limits::Permit permit_;
  LimitedExchange limited_;
  TimedExchange timed_;
  const std::unique_ptr<HeldExchange> held_;
  SlowExchange slow_;
  AuditedExchange audited_;
  HttpCall* call_ = nullptr;
};

}  // namespace gabion::gateway::objects
