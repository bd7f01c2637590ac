// Stages makes the requests of a busy thread advance side by side: all that are ready are received, then all are handled, then
// all are answered. One request alone runs through more code, ours and the kernel's, than the processor's caches hold. One stage
// fits, so only the first request of each stage misses them. No stage waits for a request that has not arrived. One thread.
#pragma once

#include <cstddef>
#include <utility>

namespace gabion::gateway::http {

class Stages {
 public:
  // A request of this connection begins. Whether others may be ready too, so that it should let them be received first.
  bool begin(const void* connection) {
    ++unanswered_;
    return std::exchange(previous_, connection) != connection;
  }
  // Its response is ready. Whether others are under way, so that it should let them be handled first.
  bool answer() { return --unanswered_ != 0; }

 private:
  const void* previous_ = nullptr;  // only compared
  std::size_t unanswered_ = 0;
};

}  // namespace gabion::gateway::http
