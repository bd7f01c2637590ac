#include "server/cluster/slow_drives.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::serve {
namespace {

// How many of these rounds end with the drive slow.
int slow_rounds(SlownessJudge& judge, int rounds, int own_ms, const std::vector<int>& peers_ms) {
  std::vector<Duration> peers;
  peers.reserve(peers_ms.size());
  for (const int each : peers_ms) peers.emplace_back(std::chrono::milliseconds(each));
  int slow = 0;
  for (int i = 0; i < rounds; ++i) {
    judge.note_round(std::chrono::milliseconds(own_ms), peers);
    slow += judge.is_slow() ? 1 : 0;
  }
  return slow;
}

}  // namespace

TEST_CASE("a drive is slow only if it lags far behind most peers for a while") {
  SlownessJudge judge;
  CHECK(slow_rounds(judge, 100, 100, {1, 1}) == 0);  // a hard disk among SSDs
  CHECK(slow_rounds(judge, 3, 1500, {1, 1}) == 0);
  CHECK(slow_rounds(judge, 100, 4000, {}) == 0);
  CHECK(slow_rounds(judge, 100, 4000, {1, 2000, 3000}) == 0);
  CHECK(slow_rounds(judge, 10, 4000, {1, 1, 1}) == 0);  // the last to finish a common load
  CHECK(slow_rounds(judge, 100, 4000, {1, 1, 4000}) > 80);
}

TEST_CASE("a slow drive returns later after each relapse, and always within minutes") {
  SlownessJudge judge;
  const auto relapse = [&] {
    REQUIRE(slow_rounds(judge, 10, 4000, {1}) != 0);
    return slow_rounds(judge, 600, 1, {1});
  };
  const int first = relapse();
  CHECK(relapse() >= 2 * first);
  for (int i = 0; i < 10; ++i) CHECK(relapse() < 500);
  slow_rounds(judge, 2000, 1, {1});
  CHECK(relapse() == first);
}

}  // namespace gabion::serve
