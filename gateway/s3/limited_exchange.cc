#include "gateway/s3/limited_exchange.h"

#include <algorithm>

namespace gabion::gateway::s3 {
namespace {

using Direction = limits::Permit::Direction;

// Under a bandwidth a body goes out in pieces of this size, so that a client hears something often enough.
constexpr std::size_t kPiece = 64 * KiB;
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

task<Result<void>> LimitedExchange::write(Bytes piece) {
  if (piece.size() >= kLargePiece) co_await inner_.wait_for_round();
  permit_.rest();
  Result<void> sent;
  if (!permit_.has_bandwidth(Direction::out)) {
    sent = co_await inner_.write(std::move(piece));
  } else {
    for (std::size_t done = 0; sent && done < piece.size(); done += kPiece) {
      const std::size_t length = std::min(kPiece, piece.size() - done);
      co_await permit_.pay(Direction::out, length);
      sent = co_await inner_.write(piece.slice(done, length));
    }
  }
  permit_.go_on();
  co_return sent;
}

}  // namespace gabion::gateway::s3
