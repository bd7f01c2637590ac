// LimitedExchange stands next to the connection and lets bodies pass as fast as the bandwidth of the tenant, user and bucket
// allows: the client is not refused but waits, as the connection takes or gives nothing meanwhile. While the client is
// waited for, the turn of its request rests; large pieces take part in the rounds of the thread as requests do.
// For one request, on its task; everything outlives it.
#pragma once

#include "gateway/limits/limiter.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::objects {

class LimitedExchange final : public http::RelayedExchange {
 public:
  LimitedExchange(http::Exchange& inner, limits::Permit& permit) : RelayedExchange(inner), permit_(permit) {}

  task<Result<ByteView>> read_body() override;
  task<Result<void>> reserve_memory(http::BodyMemoryUse use, std::size_t bytes) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> write(Bytes piece) override;

 private:
  limits::Permit& permit_;
};

}  // namespace gabion::gateway::objects
