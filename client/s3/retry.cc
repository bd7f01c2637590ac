#include "client/s3/retry.h"

#include "common/backoff.h"

namespace gabion::s3client {
namespace {

constexpr int kAttemptsOfRequest = 9;
constexpr Duration kStopPoll = std::chrono::milliseconds(100);

class RetryingClient final : public Client {
 public:
  RetryingClient(std::shared_ptr<Client> inner, Clock& clock) : inner_(std::move(inner)), clock_(clock) {}

  task<Result<std::unique_ptr<Download>>> send(Request request) override {
    Backoff backoff(std::chrono::milliseconds(50), std::chrono::seconds(4));
    const bool can_repeat = !request.body.source || request.body.reopen;
    for (int attempt = 1;; ++attempt) {
      auto download = co_await inner_->send(request);
      if (download || !can_repeat || attempt == kAttemptsOfRequest) co_return download;
      if (!is_refusal(download.error()) || !retry_helps(download.error())) co_return download;
      const TimePoint until = clock_.now() + backoff.next(clock_.now());
      while (clock_.now() < until) {
        if (request.stopping && request.stopping()) co_return download;
        co_await clock_.sleep(std::min(kStopPoll, until - clock_.now()));
      }
      if (request.body.reopen) request.body.source = request.body.reopen();
    }
  }

 private:
  const std::shared_ptr<Client> inner_;
  Clock& clock_;
};

}  // namespace

std::shared_ptr<Client> with_retries(std::shared_ptr<Client> client, Clock& clock) {
  return std::make_shared<RetryingClient>(std::move(client), clock);
}

}  // namespace gabion::s3client
