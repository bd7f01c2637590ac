// TimedExchange notes how long a request takes from its last byte to the first of the answer: what is up to the server, and
// not to the client. For one request, on its task; `clock` outlives it.
#pragma once

#include <algorithm>

#include "common/clock.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::objects {

class TimedExchange final : public http::RelayedExchange {
 public:
  TimedExchange(http::Exchange& inner, Clock& clock)
      : RelayedExchange(inner), clock_(clock), received_(clock.now()), answered_(received_) {}

  Duration turnaround() const { return std::max(answered_ - received_, Duration::zero()); }

  // Who reads the whole body asks once more after its last piece.
  task<Result<ByteView>> read_body() override {
    received_ = clock_.now();
    return inner_.read_body();
  }
  task<Result<void>> respond(int status, std::string body) override {
    answered_ = clock_.now();
    return inner_.respond(status, std::move(body));
  }
  task<Result<void>> begin(int status, std::uint64_t content_length) override {
    answered_ = clock_.now();
    return inner_.begin(status, content_length);
  }
  task<Result<void>> begin_chunked(int status) override {
    answered_ = clock_.now();
    return inner_.begin_chunked(status);
  }

 private:
  Clock& clock_;
  TimePoint received_, answered_;
};

}  // namespace gabion::gateway::objects
