#include "common/rng.h"

#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace gabion {
namespace {

TEST_CASE("the system's generator repeats no bytes, whatever sizes are drawn") {
  constexpr std::size_t kWindow = 12;
  SystemRng rng;
  std::string drawn;
  for (int round = 0; round < 4; ++round) {
    for (std::size_t size = 0; size <= 100; ++size) {
      drawn.resize(drawn.size() + size);
      rng.fill(std::as_writable_bytes(std::span(drawn).last(size)));
    }
  }
  std::set<std::string_view> windows;
  for (std::size_t at = 0; at + kWindow <= drawn.size(); ++at) windows.insert(std::string_view(drawn).substr(at, kWindow));
  CHECK(windows.size() == drawn.size() - kWindow + 1);
}

TEST_CASE("a child process does not draw the random bytes of its parent") {
  SystemRng rng;
  // Twice, because the first time the parent may have used up what it drew ahead.
  for (int round = 0; round < 2; ++round) {
    rng.next();
    int ends[2];
    REQUIRE(::pipe(ends) == 0);
    const pid_t child = ::fork();
    REQUIRE(child >= 0);
    const std::uint64_t own = rng.next();
    if (child == 0) ::_exit(::write(ends[1], &own, sizeof own) < 0 ? 1 : 0);
    ::close(ends[1]);
    std::uint64_t of_child = own;
    CHECK(::read(ends[0], &of_child, sizeof of_child) > 0);
    ::close(ends[0]);
    CHECK(::waitpid(child, nullptr, 0) == child);
    CHECK(of_child != own);
  }
}

}  // namespace
}  // namespace gabion
