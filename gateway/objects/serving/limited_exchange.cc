#include "gateway/objects/serving/limited_exchange.h"

#include <algorithm>

namespace gabion::gateway::objects {
namespace {

using Direction = limits::Permit::Direction;

// Under a bandwidth a body goes out in pieces of this size, so that a client hears something often enough.
constexpr std::size_t kPiece = 64 * KiB;
constexpr std::size_t kSharedPiece = 256 * KiB;  // likewise beside other tenants, who come in between
constexpr std::size_t kLargePiece = 16 * KiB;  // takes the processor about as long as a small request

}  // namespace

task<Result<ByteView>> LimitedExchange::read_body() {
  permit_.rest();
  auto piece = co_await inner_.read_body();
  if (piece && !piece->empty() && permit_.has_bandwidth(Direction::in)) co_await permit_.pay(Direction::in, piece->size());
  permit_.go_on();
  if (piece && piece->size() >= kLargePiece) co_await inner_.wait_for_round();
  co_return piece;
}

// The requests that hold the memory may need this admission slot to finish.
task<Result<void>> LimitedExchange::reserve_memory(http::BodyMemoryUse use, std::size_t bytes) {
  permit_.rest();
  auto reserved = co_await inner_.reserve_memory(use, bytes);
  permit_.go_on();
  co_return reserved;
}

// The client may take long to read a large body, and the request has no more work to do.
task<Result<void>> LimitedExchange::respond(int status, std::string body) {
  if (body.size() >= kLargePiece) permit_.rest();
  return inner_.respond(status, std::move(body));
}

task<Result<void>> LimitedExchange::write(Bytes piece) {
  const bool paid = permit_.has_bandwidth(Direction::out);
  const std::size_t most = paid ? kPiece : permit_.is_shared() ? kSharedPiece : piece.size();
  for (std::size_t done = 0; done < piece.size(); done += most) {
    const std::size_t length = std::min(most, piece.size() - done);
    if (length >= kLargePiece) co_await inner_.wait_for_round();
    permit_.rest();
    if (paid) co_await permit_.pay(Direction::out, length);
    const auto sent = co_await inner_.write(piece.slice(done, length));
    permit_.go_on();
    if (!sent) co_return sent;
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::objects
