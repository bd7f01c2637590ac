// HeldExchange holds back the end of an answer until release(): all of one that is given at once, the last byte of one that comes
// in pieces. Those above it see the answer as sent, so the operation ends and frees its memory: the work that the answer
// waits for may need that. For one request, on its task.
#pragma once

#include <functional>

#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::objects {

class HeldExchange final : public http::RelayedExchange {
 public:
  using RelayedExchange::RelayedExchange;

  task<void> release();

  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> write(Bytes piece) override;
  task<Result<void>> begin_chunked(int status) override;
  task<Result<void>> end_chunked() override;
  bool responded() const override { return status_ != 0; }
  int status() const override { return status_; }
  std::uint64_t bytes_out() const override { return send_end_ && !chunked_ ? length_ : inner_.bytes_out(); }

 private:
  void announce(int status, std::uint64_t content_length);

  int status_ = 0;
  bool chunked_ = false;
  std::uint64_t length_ = 0;  // of the body that is to be sent
  std::function<task<Result<void>>()> send_end_;
};

}  // namespace gabion::gateway::objects
