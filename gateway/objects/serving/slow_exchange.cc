#include "gateway/objects/serving/slow_exchange.h"

#include "gateway/http/response_memory.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kSlowSpacesMax = 1000;  // hours of them, in a body of a fixed length

}  // namespace

task<Result<void>> SlowExchange::keep_alive(const EarlyResponse& early) {
  if (clock_.now() < told_ + early.silence || (early.length != 0 && bytes_out() >= kSlowSpacesMax)) co_return Result<void>();
  told_ = clock_.now();
  if (std::exchange(begun_, &early)) co_return co_await inner_.write(Bytes::copy_of(std::string_view(" ")));
  inner_.set_header("Content-Type", early.content_type);
  auto beginning = early.length == 0 ? inner_.begin_chunked(early.status) : inner_.begin(early.status, early.length);
  CO_CHECK(co_await std::move(beginning));
  co_return co_await inner_.write(Bytes::copy_of(early.prolog));
}

void SlowExchange::set_header(std::string_view name, std::string_view value) {
  if (!begun_) inner_.set_header(name, value);
}

task<Result<void>> SlowExchange::respond(int status, std::string body) {
  if (!begun_) return inner_.respond(status, std::move(body));
  status_ = status;
  return end_with(std::move(body));
}

task<Result<void>> SlowExchange::end_with(std::string document) {
  if (document.starts_with(begun_->prolog)) document.erase(0, begun_->prolog.size());
  if (begun_->length == 0) {
    http::ResponseHold hold(response_account());
    (void)hold.resize(document.size());  // it is too late to refuse
    CO_CHECK(co_await inner_.write(Bytes::unowned(as_bytes(document))));
    co_return co_await inner_.end_chunked();
  }
  const std::size_t left = begun_->length - bytes_out();
  // The body stays short then, which ends the connection: no client takes that for a success.
  if (document.size() > left) co_return Error(Errc::too_large, "the response is longer than its declared length");
  document.insert(0, left - document.size(), ' ');
  co_return co_await inner_.write(Bytes::copy_of(std::string_view(document)));
}

}  // namespace gabion::gateway::objects
