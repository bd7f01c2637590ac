// Slots limits how many transfers run at once. Tasks get theirs in the order in which they ask. For the tasks of one thread.
#pragma once

#include <cstddef>
#include <deque>

#include "common/async.h"

namespace gabion::replication {

class Slots {
 public:
  explicit Slots(std::size_t count) : free_(count) {}

  task<void> take() {
    if (free_ != 0) {
      --free_;
      co_return;
    }
    Event given;
    waiting_.push_back(&given);
    co_await given.wait();
  }
  void give_back() {
    if (waiting_.empty()) {
      ++free_;
      return;
    }
    waiting_.front()->set();
    waiting_.pop_front();
  }

 private:
  std::size_t free_;
  std::deque<Event*> waiting_;
};

}  // namespace gabion::replication
