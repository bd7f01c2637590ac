// Sharing says whether several tenants use something. While one is alone it is served in the way that gets most done; else in a
// way that keeps nobody waiting for long. Its owner locks.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "common/clock.h"

namespace gabion {

class Sharing {
 public:
  static constexpr Duration kLasts = std::chrono::seconds(10);  // after a request of another tenant

  void notice(std::uint64_t tenant, TimePoint now) {
    if (std::exchange(last_, tenant).value_or(tenant) != tenant) notice_others(now);
  }
  void notice_others(TimePoint now) { until_ = now + kLasts; }
  bool is_shared(TimePoint now) const { return now < until_; }

 private:
  std::optional<std::uint64_t> last_;
  TimePoint until_ = TimePoint::min();
};

}  // namespace gabion
