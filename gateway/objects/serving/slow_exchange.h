// SlowExchange keeps a client waiting for an operation that takes longer than clients wait for a first byte. As AWS does for
// copies, it sends a status early and then white space, and later the result or the error as the body. Headers that are known
// only by then, as the id of the new version, are not sent. The operation sees the response that it gave.
// For one request, on its task; `clock` outlives it. Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html
#pragma once

#include "common/clock.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::objects {

struct EarlyResponse {
  int status = 200;
  std::string_view content_type;
  std::string_view prolog;  // sent first, and left out where the final body begins with it
  std::size_t length = 0;   // to which the body is padded; 0: it is chunked
  Duration silence{};       // the longest time without a byte
};

class SlowExchange final : public http::RelayedExchange {
 public:
  SlowExchange(http::Exchange& inner, Clock& clock, TimePoint began) : RelayedExchange(inner), clock_(clock), told_(began) {}

  // The work goes on, and will be answered by respond(). Fails when the client is gone. `early` must outlive the exchange.
  task<Result<void>> keep_alive(const EarlyResponse& early);

  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  bool responded() const override { return status() != 0; }
  int status() const override { return begun_ ? status_ : inner_.status(); }

 private:
  task<Result<void>> end_with(std::string document);

  Clock& clock_;
  TimePoint told_;  // when the client last heard of us
  const EarlyResponse* begun_ = nullptr;
  int status_ = 0;  // of the document in the body
};

}  // namespace gabion::gateway::objects
