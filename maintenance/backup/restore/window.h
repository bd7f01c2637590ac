// Window runs the pieces of a pass over a bucket side by side on the loading threads, and counts them in the order in which they
// were added. So the tracker always names a key up to which all is done. It bounds the number and the size of the pieces under
// way. For one task, which must call close(). The services and the tracker outlive it.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "common/async.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

class Window {
 public:
  using Ticket = std::uint64_t;  // from 1

  Window(const Services& services, Tracker& tracker) : services_(services), tracker_(tracker) {}

  // Waits for room. `ends`: the key that is done with this piece; empty if more of it follows. Fails once a piece has failed.
  task<Result<Ticket>> add(std::string ends, std::uint64_t bytes, task<Result<Yield>> work);
  // Counted with the next piece, or at the end.
  void carry(Yield yield) { carried_.add(std::move(yield)); }
  task<Result<void>> wait_for(Ticket ticket);
  // Waits for the pieces added so far.
  task<Result<void>> drain();
  // Waits for all pieces. `fed` is how adding them ended. Returns the first error.
  task<Result<void>> close(Result<void> fed);

 private:
  struct Piece {
    Piece() = default;
    std::string ends;
    std::uint64_t weight = 0;
    Yield yield;
    bool done = false;
  };

  task<void> run(Piece& piece, Executor executor, task<Result<Yield>> work);
  void retire();

  const Services& services_;
  Tracker& tracker_;
  std::deque<Piece> pieces_;  // that are not counted yet
  Ticket retired_ = 0;
  std::size_t running_ = 0;
  std::uint64_t weight_ = 0;
  Yield carried_, of_open_key_;
  std::optional<Error> error_;
  Event finished_;
  Gate gate_;
};

}  // namespace gabion::backup::restore
