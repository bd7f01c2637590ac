// LogicalTime orders the events of this process without a clock. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>

namespace gabion {

class LogicalTime {
 public:
  LogicalTime() = default;  // precedes nothing, and follows nothing

  static LogicalTime current() { return LogicalTime(counter().load()); }
  // Follows exactly the moments that were taken before this call.
  static LogicalTime next() { return LogicalTime(++counter()); }
  bool precedes(LogicalTime other) const { return number_ != 0 && number_ < other.number_; }

 private:
  explicit LogicalTime(std::uint64_t number) : number_(number) {}
  static std::atomic<std::uint64_t>& counter() {
    static std::atomic<std::uint64_t> value{1};
    return value;
  }

  std::uint64_t number_ = 0;
};

}  // namespace gabion
