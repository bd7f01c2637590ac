// SlowExchange keeps a client waiting for a copy that takes longer than SDKs wait for a first byte (a minute). As AWS does,
// it says 200 early and sends white space, and then the result or the error as the body. Headers that are known only by then, as
// the id of the new version, are not told. Those above it see the answer that they gave.
// For one request, on its task; `clock` outlives it. Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html
#pragma once

#include "common/clock.h"
#include "gateway/s3/relayed_exchange.h"

namespace gabion::gateway::s3 {

class SlowExchange final : public RelayedExchange {
 public:
  static constexpr Duration kSilenceMax = std::chrono::seconds(20);

  SlowExchange(http::Exchange& inner, Clock& clock, TimePoint began) : RelayedExchange(inner), clock_(clock), told_(began) {}

  // The work goes on, and will be answered by respond() with a short document of XML. Fails when the client is gone.
  task<Result<void>> keep_alive();

  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  bool responded() const override { return status() != 0; }
  int status() const override { return begun_ ? status_ : inner_.status(); }

 private:
  task<Result<void>> end_with(std::string document);

  Clock& clock_;
  TimePoint told_;  // when the client last heard of us
  bool begun_ = false;
  int status_ = 0;  // of the document in the body
};

}  // namespace gabion::gateway::s3
