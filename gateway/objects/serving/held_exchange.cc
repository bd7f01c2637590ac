#include "gateway/objects/serving/held_exchange.h"

namespace gabion::gateway::objects {

void HeldExchange::announce(int status, std::uint64_t content_length) {
  status_ = status;
  length_ = head().method == "HEAD" || status == 204 || status == 304 ? 0 : content_length;
}

task<Result<void>> HeldExchange::respond(int status, std::string body) {
  announce(status, body.size());
  send_end_ = [this, whole = std::move(body)]() mutable { return inner_.respond(status_, std::move(whole)); };
  co_return Result<void>();
}

task<Result<void>> HeldExchange::begin(int status, std::uint64_t content_length) {
  announce(status, content_length);
  if (length_ != 0) co_return co_await inner_.begin(status, content_length);
  send_end_ = [this, content_length] { return inner_.begin(status_, content_length); };
  co_return Result<void>();
}

task<Result<void>> HeldExchange::begin_chunked(int status) {
  status_ = status;
  chunked_ = true;
  return inner_.begin_chunked(status);
}

task<Result<void>> HeldExchange::end_chunked() {
  send_end_ = [this] { return inner_.end_chunked(); };
  co_return Result<void>();
}

task<Result<void>> HeldExchange::write(Bytes piece) {
  if (chunked_) co_return co_await inner_.write(std::move(piece));
  if (length_ == 0 || piece.empty()) co_return Result<void>();
  if (bytes_out() + piece.size() != length_) co_return co_await inner_.write(std::move(piece));
  const std::size_t before = piece.size() - 1;
  CO_CHECK(co_await inner_.write(piece.slice(0, before)));
  send_end_ = [this, last = Bytes::copy_of(piece.text().substr(before))] { return inner_.write(last); };
  co_return Result<void>();
}

task<void> HeldExchange::release() {
  if (const auto send = std::exchange(send_end_, nullptr)) co_await send();
}

}  // namespace gabion::gateway::objects
