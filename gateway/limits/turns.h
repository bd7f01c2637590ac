// Turns says which requests a gateway works on at once. While one tenant alone sends requests, all of them. When several do,
// a number that keeps the processors busy: whoever's tenant has fewest under way goes first, and a tenant's first few
// never wait. So a flood of one tenant waits behind itself, and another's requests share the processors and drives with a
// bounded number of it.
//
// While a request waits for its client, to send or to take a piece of a body, its turn rests and does not count: slow clients
// take no turn from others. A turn that goes on again never waits, as the request may hold memory that others need for theirs.
// Thread-safe. Turns may outlive it.
#pragma once

#include <memory>
#include <mutex>

#include "common/async.h"
#include "common/clock.h"
#include "common/context.h"
#include "common/fair_line.h"
#include "common/result.h"
#include "common/sharing.h"

namespace gabion::gateway::limits {

class Turns {
 private:
  struct State;

 public:
  // Of each thread, at most. A request that waits for drives most of its time leaves the processor to so many others.
  static constexpr std::size_t kTogether = 16;
  // Of one tenant; more are refused (exhausted).
  static constexpr std::size_t kWaitingMax = 4096;

  Turns(Clock& clock, std::size_t threads, std::size_t together = kTogether);

  enum class Began { alone, beside_others, after_waiting };

  // Ends when it is destroyed.
  class Turn {
   public:
    Turn() = default;
    Turn(Turn&& other) noexcept { *this = std::move(other); }
    Turn& operator=(Turn&& other) noexcept;
    ~Turn() { end(); }
    void rest();
    void go_on();
    Began began() const { return began_; }

   private:
    friend class Turns;
    Turn(std::shared_ptr<State> state, std::uint32_t tenant, Began began)
        : state_(std::move(state)), tenant_(tenant), began_(began) {}
    void end();
    std::shared_ptr<State> state_;  // nullptr: over
    std::uint32_t tenant_ = 0;
    Began began_ = Began::alone;
    bool resting_ = false;
  };

  // For a request of ctx.tenant.
  task<Result<Turn>> take(Context ctx);

  // Ten times a second: which part of their time the processors have worked for this process. When that is most of it, more
  // turns get no more done, and only stand in line where nobody can pass them: so they become fewer, down to one a thread.
  void adjust(double busy);

  std::size_t under_way() const;
  std::size_t waiting() const;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace gabion::gateway::limits
