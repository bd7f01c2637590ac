#include "common/backoff.h"

#include <catch2/catch_test_macros.hpp>
#include <set>

namespace gabion {

TEST_CASE("a backoff doubles up to its limit, and jitter takes off at most a quarter") {
  using std::chrono::seconds;
  std::set<Duration> firsts;
  for (int start = 0; start < 100; ++start) {
    const TimePoint now(std::chrono::milliseconds(1000 + start));
    Backoff backoff(seconds(1), seconds(5));
    for (const int full : {1, 2, 4, 5, 5}) {
      const Duration pause = backoff.next(now);
      CHECK(pause <= seconds(full));
      CHECK(pause >= Duration(seconds(full)) * 3 / 4);
      CHECK(backoff.is_at_limit() == (full == 5));
    }
    backoff.reset();
    CHECK_FALSE(backoff.has_failed());
    firsts.insert(backoff.next(now));
  }
  CHECK(firsts.size() > 50);
  CHECK(*firsts.rbegin() <= seconds(1));
}

}  // namespace gabion
