#include "maintenance/backup/restore/window.h"

#include <algorithm>
#include <utility>

#include "common/bytes.h"

namespace gabion::backup::restore {
namespace {

constexpr std::size_t kRunningMax = 64;
constexpr std::size_t kUncountedMax = 10'000;  // behind one that takes long
// A write holds about two blocks, however large it is.
constexpr std::uint64_t kPieceWeightMax = 16 * MiB, kWeightMax = 128 * MiB;

}  // namespace

task<Result<Window::Ticket>> Window::add(std::string ends, std::uint64_t bytes, task<Result<Yield>> work) {
  const std::uint64_t weight = std::min(bytes, kPieceWeightMax);
  while (!error_ && (running_ >= kRunningMax || weight_ + weight > kWeightMax || pieces_.size() >= kUncountedMax)) {
    co_await finished_.wait();
  }
  CO_CHECK(co_await tracker_.pace());
  if (error_) co_return *error_;
  Piece& piece = pieces_.emplace_back();
  piece.ends = std::move(ends);
  piece.weight = weight;
  piece.yield = std::exchange(carried_, Yield());
  ++running_;
  weight_ += weight;
  const Ticket ticket = retired_ + pieces_.size();
  const Executor home = co_await asio::this_coro::executor;
  spawn(home, gate_, "restore a key", run(piece, services_.loaders[ticket % services_.loaders.size()], std::move(work)));
  co_return ticket;
}

task<void> Window::run(Piece& piece, Executor executor, task<Result<Yield>> work) {
  auto result = co_await run_on(std::move(executor), std::move(work));
  --running_;
  weight_ -= piece.weight;
  if (result) {
    piece.yield.add(*std::move(result));
    piece.done = true;
    retire();
  } else if (!error_) {
    error_ = result.error();
  }
  finished_.set();
}

void Window::retire() {
  for (; !pieces_.empty() && pieces_.front().done; pieces_.pop_front()) {
    Piece& piece = pieces_.front();
    ++retired_;
    of_open_key_.add(std::move(piece.yield));
    if (piece.ends.empty()) continue;
    tracker_.count(std::exchange(of_open_key_, Yield()));
    tracker_.progress().set_after(std::move(piece.ends));
  }
}

task<Result<void>> Window::wait_for(Ticket ticket) {
  while (!error_ && ticket > retired_ && !pieces_[ticket - retired_ - 1].done) co_await finished_.wait();
  co_return error_ ? Result<void>(*error_) : Result<void>();
}

task<Result<void>> Window::drain() {
  while (!error_ && running_ != 0) co_await finished_.wait();
  co_return error_ ? Result<void>(*error_) : Result<void>();
}

task<Result<void>> Window::close(Result<void> fed) {
  co_await gate_.close();
  if (error_) co_return *error_;
  CO_CHECK(fed);
  of_open_key_.add(std::move(carried_));
  tracker_.count(std::move(of_open_key_));
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
