#include "gateway/s3/slow_exchange.h"

namespace gabion::gateway::s3 {
namespace {

// The SDK for JavaScript looks for the end of an error in the first 3,000 bytes.
constexpr std::size_t kSlowBodyBytes = 2900;
constexpr std::size_t kSlowSpacesMax = 1000;  // hours of them
constexpr std::string_view kXmlDeclaration = R"(<?xml version="1.0" encoding="UTF-8"?>)";

}  // namespace

task<Result<void>> SlowExchange::keep_alive() {
  if (clock_.now() < told_ + kSilenceMax || bytes_out() >= kSlowSpacesMax) co_return Result<void>();
  told_ = clock_.now();
  if (std::exchange(begun_, true)) co_return co_await inner_.write(Bytes::copy_of(std::string_view(" ")));
  inner_.set_header("Content-Type", "application/xml");
  CO_CHECK(co_await inner_.begin(200, kSlowBodyBytes));
  co_return co_await inner_.write(Bytes::copy_of(kXmlDeclaration));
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
  if (document.starts_with(kXmlDeclaration)) document.erase(0, kXmlDeclaration.size());
  const std::size_t left = kSlowBodyBytes - bytes_out();
  // The body stays short then, which ends the connection: no client takes that for a success.
  if (document.size() > left) co_return Error(Errc::too_large, "the response is longer than its declared length");
  document.insert(0, left - document.size(), ' ');
  co_return co_await inner_.write(Bytes::copy_of(std::string_view(document)));
}

}  // namespace gabion::gateway::s3
